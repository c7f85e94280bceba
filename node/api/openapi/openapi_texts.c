/* Looks up the texts of the OpenAPI document. */
#include "node/api/openapi/openapi_texts.h"

#include <stdlib.h>
#include <string.h>

static int compare_section(const void *name, const void *section)
{
    return strcmp(name, ((const struct openapi_section *)section)->name);
}

const struct openapi_text *openapi_texts(const char *section)
{
    static const struct openapi_text none[] = {{0}};
    const struct openapi_section *found =
        bsearch(section, openapi_sections, openapi_sections_len, sizeof openapi_sections[0], compare_section);
    return found == NULL ? none : found->texts;
}

const char *openapi_text(const char *section, const char *key, const char *name)
{
    size_t len = strlen(key);
    for (const struct openapi_text *text = openapi_texts(section); text->key != NULL; text++) {
        if (strncmp(text->key, key, len) != 0) {
            continue;
        }
        const char *rest = text->key + len;
        if (name == NULL ? rest[0] == 0 : rest[0] == '.' && strcmp(rest + 1, name) == 0) {
            return text->text;
        }
    }
    return NULL;
}
