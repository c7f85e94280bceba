/* The descriptions, examples and errors of the OpenAPI document, compiled from node/api/descriptions/. */
#ifndef BELFRY_OPENAPI_TEXTS_H
#define BELFRY_OPENAPI_TEXTS_H

#include <stddef.h>

#include "node/base/err.h"

struct openapi_text {
    const char *key; /* NULL ends a section */
    const char *text;
    enum err err; /* of the key error.CODE; otherwise OK */
};

struct openapi_section {
    const char *name;
    const struct openapi_text *texts;
};
extern const struct openapi_section openapi_sections[]; /* sorted by name */
extern const size_t openapi_sections_len;

/* A section that does not exist is empty. */
const struct openapi_text *openapi_texts(const char *section);
/* Returns the text of `key`, or of KEY.NAME unless `name` is NULL; NULL if there is none. */
const char *openapi_text(const char *section, const char *key, const char *name);

#endif
