/* All names under which commands can be typed, aliases included. A name is a noun, or a noun and a verb. */
#ifndef BELFRY_COMMAND_INDEX_H
#define BELFRY_COMMAND_INDEX_H

#include "node/cli/command.h"

enum { COMMAND_NAMES_MAX = 256 };

struct command_name {
    const char *text;
    struct bytes noun, verb; /* its words; the verb may be empty */
    const struct command *command;
    bool is_alias;
};

struct command_index {
    struct command_name names[COMMAND_NAMES_MAX]; /* in the order of the tables, then the aliases */
    size_t len;
};

void command_index_init(struct command_index *index, const struct command *own, const struct command_set *set);
/* Returns the longest name that matches both words or the first, or NULL. `second` may be NULL. */
const struct command_name *command_index_find(const struct command_index *index, const char *first, const char *second);
/* Whether there are commands like "accounts show" for the noun "accounts". */
bool command_index_has_verbs(const struct command_index *index, const char *noun);
/* Appends the command that two words probably mean, or nothing. `second` may be NULL. */
void command_index_suggest(const struct command_index *index, const char *first, const char *second, struct buf *out);

#endif
