/* Indexes of an account's direct conversations, by their last message and by the names of their other members. They
 * are in each conversation's partition, and keep an ended conversation until its members are erased.
 *
 * A conversation's **bound** is the greatest of its own id and those of its messages, visible or not. */
#ifndef BELFRY_ACTORS_SPACES_DIRECT_INDEX_H
#define BELFRY_ACTORS_SPACES_DIRECT_INDEX_H

#include "actors/shared/index_state.h"
#include "actors/spaces/name_search.h"
#include "actors/spaces/record.h"
#include "node/base/walk.h"

/* Never reused. */
enum {
    TABLE_DIRECT_BOUND = 118,  /* conversation: its bound; no row: it is not indexed yet */
    TABLE_DIRECT_RECENT = 119, /* account | bound: the conversation */
    TABLE_DIRECT_NAME = 120    /* account | u | folded username | 0 | that member | conversation: the username */
};

extern const struct late_index direct_index;

/* ---- reducers ---- */

/* Call it when a new conversation has its members. */
enum err direct_index_begin(struct rows *rows, struct id space) MUST_USE;
enum err direct_index_message(struct rows *rows, struct id space, struct id message) MUST_USE;
/* Call these before the member's row changes. They ignore members of communities. */
enum err direct_index_leave(struct rows *rows, struct id space, const struct member *member) MUST_USE;
enum err direct_index_rename(struct rows *rows, struct id space, const struct member *member,
                             struct bytes username) MUST_USE;
/* See struct kind. */
enum err direct_index_check(struct rows *rows) MUST_USE;
enum err direct_index_reset(struct rows *rows) MUST_USE;

/* ---- queries ---- */

/* Walks through the users with this prefix who share a conversation with the account, by name and each once. */
struct name_search direct_partners(struct rows *rows, struct arena *arena, struct id account, struct bytes prefix);
/* Errors: ERR_NOT_FOUND at the end. */
enum err direct_partners_next(struct name_search *search, struct direct_member *out) MUST_USE;

#endif
