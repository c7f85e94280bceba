/* Where a text may name somebody, and where a name may end. This knows no accounts or roles. */
#ifndef BELFRY_ACTORS_MESSAGES_MENTION_SYNTAX_H
#define BELFRY_ACTORS_MESSAGES_MENTION_SYNTAX_H

#include "node/base/bytes.h"

/* The end of the link, code, escape or quoted line that begins at `at`, which holds no mention; `at` if none does. */
size_t mention_skip_verbatim(struct bytes text, size_t at);
/* The bytes of the at sign, @ or its full-width form, that stands at `at`; 0: none does. */
size_t mention_sign(struct bytes text, size_t at);
/* Whether the at sign at `at` is part of an email address or a path. */
bool mention_is_embedded(struct bytes text, size_t at);
/* Whether a name may end before `end`, which is not 0. */
bool mention_may_end(struct bytes text, size_t end);
/* Finds the first `most` places, at least 2, where a username that begins at `from` may end; that before the first
 * space is always among them. Returns their number. */
size_t mention_ends(struct bytes text, size_t from, size_t *out, size_t most);

#endif
