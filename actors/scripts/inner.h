/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_SCRIPTS_INNER_H
#define BELFRY_ACTORS_SCRIPTS_INNER_H

#include "actors/messages/limits.h"
#include "actors/scripts/scripts.h"

/* In logs for ever: never reused. */
enum script_op {
    SCRIPTS_GET = 1,
    SCRIPTS_PUT,
    SCRIPTS_DELETE,
    SCRIPTS_TRY,
    SCRIPTS_RUNS,
    AUTO_REPLY_GET,
    AUTO_REPLY_PUT,
    AUTO_REPLY_DELETE,
    SCRIPTS_RUN,
    SCRIPTS_LIST,
    SCRIPTS_CHANGE = 32,
    AUTO_REPLY_CHANGE,
    SCRIPTS_SETTLE
};

struct script_in {
    struct fieldset set;
    int event;
    struct bytes source;
    bool enabled, groups;
    bool deleted; /* of the command alone */
};
extern const struct field script_in_fields[], script_put_fields[], script_change_fields[];

/* ---- change.c ---- */

struct script_put_state {
    struct script_run run; /* says whether it is a program */
    struct script_in change;
};
extern const struct step script_put_steps[], script_delete_steps[];
/* A step behind the command, which answers. Behind it this node has the change: the next message that comes here meets
 * it. */
enum err script_change_applied(struct procedure *p) MUST_USE;
enum err script_change_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err script_tag(const struct command_context *ctx, const void *in, uint64_t *out);

/* ---- try.c ---- */

struct script_try_in {
    struct fieldset set;
    int event;
    struct bytes source; /* not set: the program as it is kept */
    struct bytes text, from, to;
};
struct script_tried {
    struct fieldset set;
    struct bytes failure, log, text;
    bool dropped;
    struct bytes replies; /* TYPE_STRINGS */
};
extern const struct field script_try_fields[], script_tried_fields[];
extern const struct step script_try_steps[];

/* ---- auto_reply.c ---- */

struct auto_reply_in {
    struct fieldset set;
    struct bytes text;
    bool enabled;
    bool deleted; /* of the command alone */
};
extern const struct field auto_reply_in_fields[], auto_reply_change_fields[];
extern const struct step auto_reply_put_steps[], auto_reply_delete_steps[];
enum err auto_reply_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err auto_reply_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err auto_reply_tag(const struct command_context *ctx, const void *in, uint64_t *out);

/* ---- wait.c: events that a program sees after they happened ---- */

/* A text that goes to a channel. */
struct script_say {
    struct fieldset set;
    struct id channel;
    struct bytes text;
};
struct script_settle {
    struct fieldset set;
    struct id id; /* of the event */
    struct bytes says, report;
};
extern const struct field script_say_fields[], script_settle_fields[];
struct script_wait_state {
    struct id owner;
    struct script_waiting waiting;
    struct script_run run;
    struct script_settle settle;
};
extern const struct step script_wait_steps[];
enum err script_settle_reduce(struct command_context *ctx, const void *in, struct reply *reply);
/* PARCEL_SCRIPT_WAITS */
enum err script_waits_take(struct command_context *ctx, struct id account, struct bytes data);

/* ---- memory.c: what programs remember, and what is kept of their runs ---- */

/* PARCEL_SCRIPT_RAN */
enum err script_ran_take(struct command_context *ctx, struct id account, struct bytes data);

#endif
