/* Moderators remove reactions, and what a banned user left behind. Either may be any number of rows, so the procedure
 * repeats a bounded command until that is done; a request that fails halfway can be sent again. */
#ifndef BELFRY_ACTORS_MESSAGES_MODERATE_H
#define BELFRY_ACTORS_MESSAGES_MODERATE_H

#include "actors/messages/messages.h"

/* What one command did, and where the next one begins. */
struct moderation_progress {
    struct fieldset set;
    int64_t messages, reactions; /* deleted */
    bool more;
    struct bytes from; /* the rest of a key */
    bool at_reactions; /* of a purge: the messages are done */
};
extern const struct field moderation_progress_fields[], purged_fields[];

struct clear_reactions_in {
    struct fieldset set;
    struct id id, message; /* the channel; the message */
    struct bytes emoji;    /* empty: all */
    struct id account;     /* none: everybody's */
    struct bytes from;
};
extern const struct field clear_reactions_fields[];
extern const struct step clear_reactions_steps[];
enum err clear_reactions_reduce(struct command_context *ctx, const void *in, struct reply *reply);

struct ban_purge_in {
    struct fieldset set;
    struct id id, member; /* the community; the banned account */
    int64_t hours;
    struct bytes from;
    bool at_reactions;
};
struct ban_purge_state {
    struct ban_purge_in step;
    struct moderation_progress total;
};
extern const struct field ban_purge_fields[];
extern const struct step ban_purge_steps[];
enum err ban_purge_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
