/* The filters of a search's query, apart from its author: in:CHANNEL, after:, before: and on:DAY, and has:link, file or
 * image. A term that is no such filter stays a word. */
#ifndef BELFRY_ACTORS_MESSAGES_SEARCH_FILTER_H
#define BELFRY_ACTORS_MESSAGES_SEARCH_FILTER_H

#include "actors/messages/messages.h"

enum { SEARCH_HAS_LINK = 1, SEARCH_HAS_FILE = 2, SEARCH_HAS_IMAGE = 4, SEARCH_HAS_ANY = 7, LIMIT_SEARCH_IN = 8 };

struct search_filter {
    struct bytes in[LIMIT_SEARCH_IN]; /* channels' names as typed, or tags; any of them matches */
    size_t in_len;
    bool has_too_many_in;      /* an error only if they name channels */
    int64_t from_ms, until_ms; /* from_ms <= created_at < until_ms */
    unsigned has;
};
static inline struct search_filter search_filter_none(void)
{
    return (struct search_filter){.from_ms = INT64_MIN, .until_ms = INT64_MAX};
}
bool search_filter_is_set(const struct search_filter *filter);

/* Adds the filter `name`:`value`. Errors: ERR_NOT_FOUND, there is no such filter. */
enum err search_filter_add(struct search_filter *filter, struct bytes name, struct bytes value) MUST_USE;
/* Call it once after the last search_filter_add: the days are those of this zone. Errors: ERR_INVALID_FIELDS. */
enum err search_filter_set_zone(struct search_filter *filter, struct bytes name, struct reply *reply) MUST_USE;

/* *out: the channel is to be searched. */
enum err search_filter_covers(const struct search_filter *filter, struct rows *rows, struct id id, bool *out) MUST_USE;
/* Returns those of the wanted SEARCH_HAS_ bits that the message has. */
unsigned search_content_of(const struct message *message, unsigned wanted);
/* Takes the message as it is stored, as a block does: the name of a tagged channel is no link. */
bool search_filter_matches(const struct search_filter *filter, const struct message *message);

/* Messages are in the order of cluster time, but filters compare dates. These tell from one message that all older
 * ones of its channel, or all newer ones, are outside the days, even if the clock was set back by up to an hour. */
bool search_filter_excludes_older(const struct search_filter *filter, const struct message *message);
bool search_filter_excludes_newer(const struct search_filter *filter, const struct message *message);

#endif
