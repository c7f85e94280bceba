/* The iCalendar feed of an account: a secret address that shows the account's reminders to a calendar program, which
 * cannot sign in. The address holds a token of the account's id and a secret. The state keeps only a digest of the
 * secret (TABLE_FEED, key = account id). A token ends when a new one is made, when the token is deleted, and when the
 * account is deleted.
 *
 * The feed of a list has the key `account | list`, and its token ends with the list's id. The row is in the account's
 * partition, so whatever ends the account's feed ends it too. It grants nothing: each read checks the membership. */
#ifndef BELFRY_ACTORS_REMINDERS_FEED_H
#define BELFRY_ACTORS_REMINDERS_FEED_H

#include "actors/reminders/reminders.h"

struct feed {
    struct fieldset set;
    struct bytes secret; /* its digest */
    int64_t created_at;
    struct id list;
};
extern const struct field feed_fields[];

/* POST, GET and DELETE of the feed's token, and the feed itself. */
struct feed_made {
    struct fieldset set;
    struct bytes token, url;
};
extern const struct field feed_made_fields[];
struct feed_query_in {
    struct fieldset set;
    struct bytes token;
};
extern const struct field feed_query_fields[];
extern const struct field feed_drop_fields[]; /* of struct feed */

extern const struct step feed_make_steps[], feed_drop_steps[], list_feed_make_steps[], list_feed_drop_steps[];

enum err feed_token_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                            struct address *out);
enum err feed_get_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err list_feed_get_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err feed_ics_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err feed_tag(const struct command_context *ctx, const void *in, uint64_t *out);
enum err feed_put_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err feed_drop_reduce(struct command_context *ctx, const void *in, struct reply *reply);

enum { FEED_MAKE = 16, FEED_GET, FEED_DROP, FEED_ICS, FEED_DO_PUT = 48, FEED_DO_DROP };
enum { LIST_FEED_MAKE = 94, LIST_FEED_GET, LIST_FEED_DROP };
enum { FEED_STATE_BYTES = 256 };

/* See struct kind. */
enum err feed_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased) MUST_USE;
enum err feed_check(struct rows *rows) MUST_USE;

#endif
