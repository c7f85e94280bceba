/* A community that comes from another cluster is written here part by part, for the kind `moves`. It is closed until
 * all is there: nobody finds it or has a right in it. The caller has chosen ids that nothing else in the partition has,
 * and believes nothing else of what it passes on. Each function runs in a reducer, and checks first and writes after.
 *
 * Errors of all: ERR_NOT_FOUND, something that is named is not there; ERR_CONFLICT, the thing is there already;
 * ERR_BAD_REQUEST, no community can have it; ERR_LIMIT_REACHED. */
#ifndef BELFRY_ACTORS_SPACES_IMPORT_H
#define BELFRY_ACTORS_SPACES_IMPORT_H

#include "actors/spaces/seal.h"

enum err space_import_begin(struct command_context *ctx, struct space *space) MUST_USE;
bool space_is_importing(struct rows *rows, struct id space);
/* That of everybody takes the place of the one that is there. */
enum err space_import_role(struct command_context *ctx, struct id space, const struct space_role *role) MUST_USE;
/* Behind the roles that it names, and behind its folder. */
enum err space_import_channel(struct command_context *ctx, const struct channel *channel) MUST_USE;
/* Appends a seal to those of a channel. It may name roles that no longer exist. */
enum err space_import_seal(struct command_context *ctx, struct id id, const struct history_seal *seal) MUST_USE;
/* Who has left, and the roles that he comes back to (restriction.c). */
enum err space_import_leaver(struct command_context *ctx, struct id space, const struct member *member) MUST_USE;
enum err space_import_ban(struct command_context *ctx, struct id space, const struct ban *ban) MUST_USE;
/* Who is banned stays out. The owner is there already, and gets his roles and his nickname. */
enum err space_import_member(struct command_context *ctx, struct id space, const struct member *member) MUST_USE;
enum err space_import_end(struct command_context *ctx, struct id space, bool public) MUST_USE;

#endif
