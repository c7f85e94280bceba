/* The spelling of settings: comments and quotation marks in a config file, stray characters, and other variables. */
#ifndef BELFRY_CORE_CONFIG_TEXT_H
#define BELFRY_CORE_CONFIG_TEXT_H

#include "node/base/bytes.h"

/* The ways to read the text behind "name =". All point into that text. */
struct config_value {
    struct bytes text;        /* without quotation marks and comment; a comment begins with a # behind a blank */
    struct bytes before_hash; /* up to the first #, with any quotation marks */
    bool is_quoted;
};

struct config_value config_value_read(struct bytes behind_name);
/* Appends the value, in quotation marks if config_value_read needs them to give it back. */
void config_value_write(struct bytes value, bool keeps_hash, struct buf *out);
/* Returns a warning about characters in a value that were probably not meant, or NULL. */
const char *config_value_warning(struct bytes value);

/* Whether a BELFRY_ variable that is not a setting has another purpose: belfry's commands and tools read it, or
 * Kubernetes sets it for a service whose name begins with "belfry". */
bool config_variable_is_foreign(struct bytes name, struct bytes value);

#endif
