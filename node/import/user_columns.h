/* The columns of a file of users, under belfry's names and under those of Django, Supabase and Keycloak. */
#ifndef BELFRY_IMPORT_USER_COLUMNS_H
#define BELFRY_IMPORT_USER_COLUMNS_H

#include <jansson.h>

#include "node/base/bytes.h"

enum { USER_FAULT_BYTES = 400 };

struct user_conversion {
    int64_t wall_ms; /* input: a ban that has ended by then disables nobody */
    bool is_csv;     /* input: a cell cannot tell the text NULL from no value */
    json_t *ignored; /* input: an object, which collects the names of unknown columns */
    json_t *user;    /* a new ImportedUser of the API, after a failure with the values that could be read */
    char fault[USER_FAULT_BYTES];
};

/* Whether these names, an array or NULL, include an id, and a username or an address. */
bool user_columns_suffice(const json_t *names);
/* Converts a record of user_file.h. */
bool user_columns_convert(json_t *record, struct user_conversion *conversion) MUST_USE;

#endif
