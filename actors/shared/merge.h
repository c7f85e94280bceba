/* Merges the parts (part.h) of a sorted list. The same code runs at the leaders and at the entry node:
 *
 *     TRY(merge_open_all(&merge, ctx, BYTES_NONE));
 *     ... fill a page from the partitions for which merge_reads is true, calling merge_note after each row ...
 *     return merge_page(&merge, limit, LIMIT_PAGE_BYTES, reply);
 *
 * Invariant: each of these pages has all its partitions' items up to the key at which it stopped. The merged page ends
 * at the earliest such key at the latest, so its cursor skips nothing. It equals the page of a node that holds all
 * data, except that a limit on scanned rows applies to each part, so a short page may reach further.
 *
 * A zeroed merge, like that of a node with all partitions, reads everything and leaves the reply alone. */
#ifndef BELFRY_ACTORS_MERGE_H
#define BELFRY_ACTORS_MERGE_H

#include "actors/shared/part.h"

struct merge_state;

struct part_merge {
    /* Set by the query. */
    bool is_ascending;        /* keys are compared as bytes; by default the greatest comes first */
    bool continues_when_full; /* a full page has a cursor even if no row follows */
    size_t head_len;          /* of the reply's body, before the first item */
    int64_t count;            /* any number that a part sets; the entry node gets the sum when it opens the merge */
    /* For merge.c only. */
    struct merge_state *state;
};

/* Asks every remote partition for its part. Errors: as merge_ready. */
enum err merge_open_all(struct part_merge *merge, struct query_context *ctx, struct bytes args) MUST_USE;
/* The same in steps, for some partitions. merge_open returns false if there is nothing to merge: skip the other two. */
bool merge_open(struct part_merge *merge, struct query_context *ctx);
void merge_fetch(struct part_merge *merge, unsigned partition, struct bytes args);
/* Errors: ERR_NOT_FOUND, a part has not arrived, so the query will run again; ERR_INTERNAL, one is malformed. */
enum err merge_ready(const struct part_merge *merge) MUST_USE;

bool merge_state_reads(const struct merge_state *state, unsigned partition);
/* Whether this run of the query takes items from the partition's rows. */
static inline bool merge_reads(const struct part_merge *merge, unsigned partition)
{
    return merge->state == NULL || merge_state_reads(merge->state, partition);
}

void merge_state_note(struct merge_state *state, struct bytes key, const struct reply *reply);
/* Records a row's sort key. Whatever the reply's body has gained since the last call is that row's item. Rows without
 * an item need it only if they give a full page before them a cursor. */
static inline void merge_note(const struct part_merge *merge, struct bytes key, const struct reply *reply)
{
    if (UNLIKELY(merge->state != NULL)) {
        merge_state_note(merge->state, key, reply);
    }
}

/* At a leader, returns the reply's items as the part. At the entry node, replaces them by the merged page. `*stop` is
 * the key after which the list continues, or empty at its end: first that of the reply, then of the merged page. */
enum err merge_finish(const struct part_merge *merge, size_t limit, size_t bytes_max, struct reply *reply,
                      struct bytes *stop) MUST_USE;
/* The same for a list whose cursor is that key in base64url. */
enum err merge_page(const struct part_merge *merge, size_t limit, size_t bytes_max, struct reply *reply) MUST_USE;

#endif
