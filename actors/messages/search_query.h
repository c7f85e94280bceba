/* What a search asks for: words, phrases, an author (`from:NAME`) and filters. Names are resolved among the members of
 * each community or conversation, so a search reads no other partition. All memory is the arena's. */
#ifndef BELFRY_ACTORS_MESSAGES_SEARCH_QUERY_H
#define BELFRY_ACTORS_MESSAGES_SEARCH_QUERY_H

#include "actors/messages/search.h"
#include "actors/messages/search_filter.h"

struct search_query {
    struct bytes words, hashes;             /* folded; by which blocks are searched */
    struct bytes content_hashes;            /* of has: */
    struct bytes quoted;                    /* the phrases, folded; each ends with a line feed */
    struct bytes from;                      /* the author's folded name; empty: anybody */
    struct id from_me;                      /* the caller, for from:me */
    struct bytes terms[LIMIT_SEARCH_NAMES]; /* the first ones, as typed */
    size_t terms_len;
    struct search_filter filter;
};
/* Without `takes_in`, in:NAME is words. Errors: ERR_INVALID_FIELDS, with the reason in the reply. */
enum err search_query_parse(struct query_context *ctx, const struct search_in *in, bool takes_in,
                            struct search_query *out, struct reply *reply) MUST_USE;

/* The query in one community, conversation or wall. */
struct search_scope {
    const struct search_query *query;
    struct rows *rows;
    struct id author;                   /* the member named by from:; none: compare the stored name */
    struct bytes hashes;                /* of the author and the words */
    const struct named_member *renamed; /* members whose new name begins with a term: texts have their old one */
    size_t renamed_len;
    struct bytes other_hashes; /* each leads to texts that are shown with other words: their mentions, and tags */
};
enum err search_scope_open(struct query_context *ctx, const struct search_query *query, struct id space,
                           struct search_scope *out) MUST_USE;
/* The messages of a block that may match. */
void search_scope_candidates(const struct search_scope *scope, const struct search_block *block,
                             struct search_bits *out);
/* Compares the author and the words. `folded` is scratch space. */
bool search_scope_matches(const struct search_scope *scope, const struct message *message, struct buf *folded);

#endif
