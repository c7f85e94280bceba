/* The rows of a pair of accounts. The kind `people` writes them; `spaces` reads which conversation is the pair's. */
#ifndef BELFRY_ACTORS_SHARED_PAIRS_H
#define BELFRY_ACTORS_SHARED_PAIRS_H

#include "actors/context.h"

/* Never reused. */
enum { TABLE_PAIR = 114 /* account | other, in the pair's partition; and the same the other way round */ };

/* One row for each of the two: what that one has said. */
struct pair {
    struct fieldset set;
    struct bytes username;
    bool asked, blocks;
    struct id conversation; /* the same in both */
    int64_t named_ms;       /* of `username`; 0: it is the first one */
};
extern const struct field pair_fields[];

/* *out is none if the two have no conversation in this partition. */
enum err pair_conversation(struct rows *rows, struct id one, struct id other, struct id *out) MUST_USE;

#endif
