/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_MESSAGES_INNER_H
#define BELFRY_ACTORS_MESSAGES_INNER_H

#include "actors/messages/limits.h"
#include "actors/messages/messages.h"
#include "actors/spaces/record.h"

#define MESSAGE_CLEAR(ptr, member) FIELD_CLEAR(message_fields, ptr, struct message, member)

/* ---- message.c ---- */

/* The message, if the caller may see it; of arena memory. Errors: ERR_NOT_FOUND. */
enum err message_find_shown(struct rows *rows, struct arena *arena, const struct caller *caller, struct id channel,
                            struct id id, struct channel_access *out_access, struct message *out) MUST_USE;
/* The same, and also the caller's own message in a channel that they can no longer read; *out_access allows nothing
 * then. */
enum err message_find_shown_or_own(struct rows *rows, struct arena *arena, const struct caller *caller,
                                   struct id channel, struct id id, struct channel_access *out_access,
                                   struct message *out) MUST_USE;
/* For reads by id: as these two, but they find no post of a withheld wall. Reducers do find it, so that a user can
 * take a reaction back. */
enum err message_find_readable(struct rows *rows, struct arena *arena, const struct caller *caller, struct id channel,
                               struct id id, struct message *out) MUST_USE;
enum err message_find_readable_or_own(struct rows *rows, struct arena *arena, const struct caller *caller,
                                      struct id channel, struct id id, struct message *out) MUST_USE;
/* Writes or erases the rows of all indexes but that of changes. */
enum err message_index(struct rows *rows, const struct message *message, bool there) MUST_USE;
/* The message counts for its community's quota from now on (1), or no more (-1). */
enum err message_count(struct rows *rows, const struct message *message, int by) MUST_USE;
enum err message_store(struct rows *rows, const struct message *message) MUST_USE;
/* Writes a message that is another one now, and logs it. indexes: other rows may have to change too. Both are of memory
 * that outlives a write. */
enum err message_rewrite(struct command_context *ctx, const struct message *before, struct message *after,
                         bool indexes) MUST_USE;
enum err message_delete(struct command_context *ctx, const struct message *message) MUST_USE;

/* ---- told.c: whom a message tells ---- */

/* The key of a row of TABLE_MENTION. who: an account; for roles the community. */
struct told {
    struct id who, at;
};
struct mentioned {
    struct told rows[2 * LIMIT_MENTIONS + 1];
    size_t len;
};
enum err message_mentioned(const struct message *message, struct mentioned *out) MUST_USE;
/* The message of a row. ERR_NOT_FOUND. */
enum err mention_row_message(struct rows *rows, struct bytes value, struct message *out,
                             struct bytes *out_packed) MUST_USE;
/* Is it this row that tells the account of the message? Of several only the first one does. row->who none: any at that
 * place. */
enum err mention_row_tells(struct rows *rows, const struct told *row, const struct message *message, struct id account,
                           bool *out) MUST_USE;
bool mentions_name_role(struct bytes mentions);
/* In a reducer: those of an edited text. Who was named before has been told. Arena memory. */
enum err mentions_edit(struct command_context *ctx, struct bytes before, struct bytes mentions,
                       struct bytes *out) MUST_USE;

/* ---- log.c: what happened lately in a partition, in its order ---- */

/* Logs that a message was written; then that it changed, which takes the place of its last change. */
enum err message_log_new(struct command_context *ctx, const struct message *message) MUST_USE;
enum err message_log_change(struct command_context *ctx, const struct message *before,
                            const struct message *after) MUST_USE;
/* After damage: whoever resumes is told of a gap. */
enum err message_log_restart(struct rows *rows) MUST_USE;

/* ---- mention.c: names in texts ---- */

/* The text with <@id> in place of @username and @role, and whom it names (of struct mention); arena memory. Not in
 * links, code and quoted lines. A role's name stays as it is if the caller may not mention roles in the channel. False:
 * it depends on this node's rows, which may be old. */
bool mentions_resolve(struct procedure *p, struct id channel, struct bytes text, struct bytes *out_text,
                      struct bytes *out_mentions);
/* The same after a read barrier. Errors: ERR_NO_QUORUM, the result depends on a partition that is down; ERR_NOT_FOUND
 * in its place, if the caller cannot see the channel. */
enum err mentions_resolve_fresh(struct procedure *p, struct id channel, struct bytes text, struct bytes *out_text,
                                struct bytes *out_mentions) MUST_USE;
/* False: the text has no at sign, and so names nobody. */
bool mentions_possible(struct bytes text);

/* ---- post.c ---- */

struct send_state {
    struct message_post post;
    struct bytes text;                /* as the caller wrote it, or as his program has rewritten it */
    struct direct_member self, other; /* if it goes to a conversation of two, */
    bool direct;                      /* which this says */
    struct direct_member *members;    /* if it goes to a group: all but `self`. `other` is the one whose script runs */
    size_t members_len, members_asked;
    struct script_run run;
    bool runs;      /* the step before asked for the run */
    bool no_direct; /* the channel is known to be a wall or a community's */
    bool fresh;     /* all partitions have been read behind a barrier */
};
extern const struct step message_send_steps[];
enum err message_post_reduce(struct command_context *ctx, const void *in, struct reply *reply);
/* Writes a message that check has let pass, and what goes with it. Its author has read up to read_to. */
enum err message_write(struct command_context *ctx, const struct channel_access *access, const struct message *message,
                       struct bytes packed, struct id read_to) MUST_USE;
/* The step behind message_send: answers with the record. */
enum err message_sent(struct procedure *p) MUST_USE;
/* The caller's username as this node's rows have it, which is never another one. ERR_NOT_FOUND: they may be old. */
enum err message_caller_name(struct procedure *p, struct bytes *out) MUST_USE;

/* ---- program.c: people's own programs see direct messages ---- */

/* In a step of message_send_steps: the next one runs when the program of whoever sends the message, or is to get it,
 * has run. Does nothing if he has none. */
enum err message_ask_program(struct procedure *p, struct id channel, enum script_event event) MUST_USE;
/* In that next step: the post gets what the program wants done. */
void message_take_program(struct procedure *p);
/* Behind it: the post gets the answer that whoever gets it gives everybody, if he does. */
enum err message_add_auto_reply(struct procedure *p) MUST_USE;
/* Before the command: whom of those named it is to call. */
void message_find_called(struct procedure *p, struct message_post *post);
enum err message_call(struct command_context *ctx, const struct message *message, struct bytes called) MUST_USE;
/* Whether a reducer may send the message to this account, or to its script. The mentions were resolved before the
 * command, so a block may have come in between. Errors: ERR_NOT_FOUND, it may not. */
enum err message_reaches(const struct command_context *ctx, const struct message *message, struct id account,
                         struct channel_access *out_access) MUST_USE;
enum err message_says_take(struct command_context *ctx, struct id channel, struct bytes data);
/* In the reducer, behind the message itself. */
enum err message_carry_out(struct command_context *ctx, struct id channel, const struct message_post *post) MUST_USE;

/* ---- by_webhook.c ---- */

struct by_webhook_state {
    struct id channel, creator;
    struct bytes parts[LIMIT_WEBHOOK_PARTS]; /* of the text: one message each */
    size_t parts_len, sent;
};
extern const struct step message_by_webhook_steps[];

/* ---- change.c ---- */

enum err message_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                         struct address *out);
enum err message_get_query(struct query_context *ctx, const void *in, struct reply *reply);
struct message_change_state {
    struct message_in change;
};
extern const struct step message_patch_steps[], message_delete_steps[], message_pin_steps[], message_unpin_steps[];
enum err message_change_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err message_tag(const struct command_context *ctx, const void *in, uint64_t *out);

/* ---- file.c ---- */

/* ---- react.c ---- */

struct react_in {
    struct fieldset set;
    struct id id, message;
    struct bytes emoji, username;
    bool off;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field message_react_in_fields[], message_react_fields[], message_reactions_in_fields[],
    reaction_fields[];
struct react_state {
    struct react_in change;
};
extern const struct step message_react_steps[], message_unreact_steps[];
enum err message_react_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err message_reactions_query(struct query_context *ctx, const void *in, struct reply *reply);
/* Takes one reaction off a message, and changes its counts in *message, which the caller writes. */
enum err reaction_remove(struct command_context *ctx, struct message *message, struct bytes emoji,
                         struct id account) MUST_USE;
/* The account's oldest reaction is taken back. ERR_NOT_FOUND: it has none. */
enum err reaction_forget(struct command_context *ctx, struct id account) MUST_USE;
/* Erases a reaction to a deleted message. ERR_NOT_FOUND: there is none left. */
enum err reaction_erase(struct rows *rows, struct id message) MUST_USE;
enum err reactions_repair(struct rows *rows) MUST_USE;
/* Counts one more reaction of the message: rest is what follows it in the key of a row. */
enum err reaction_count_again(struct arena *arena, struct message *message, struct bytes rest) MUST_USE;

/* ---- mark.c ---- */

extern const struct field message_read_in_fields[];
struct read_in {
    struct fieldset set;
    struct id id, message;
    bool first_unread; /* GET: also find that message */
    bool baseline;     /* GET: also return what a client needs to count on from events */
};
extern const struct step message_read_steps[], message_mark_unread_steps[];
enum err message_mark_unread_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err message_read_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err messages_inbox_query(struct query_context *ctx, const void *in, struct reply *reply);
/* Up to which message an account has read a channel, and when: edits since then may name it anew. */
struct marker {
    struct id message, at; /* none: it has read nothing */
};
enum err marker_find(struct rows *rows, struct id account, struct id channel, struct marker *out) MUST_USE;
enum err marker_move(struct rows *rows, struct id account, struct id channel, const struct marker *to) MUST_USE;

/* ---- unread.c ---- */

struct unread {
    struct fieldset set;
    struct id message;
    int64_t unread, mentions; /* of others; and those of them that name or answer him */
    struct id channel;
    struct id space; /* none: a direct conversation */
    struct id first_unread;
    struct id counted_to;
    struct notify_setting notifications;
};
extern const struct field message_unread_in_fields[], unread_fields[], unread_channel_fields[];
/* The caller's counts, as an item of GET /v1/unread. Errors: ERR_NOT_FOUND. */
enum err unread_of_channel(struct query_context *ctx, struct rows *rows, struct id channel,
                           struct unread *out) MUST_USE;
enum err message_unread_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err messages_unread_query(struct query_context *ctx, const void *in, struct reply *reply);

/* ---- list.c ---- */

/* One page of a channel: see GET /v1/channels/{id}/messages. */
struct list_in {
    struct fieldset set;
    struct id id; /* the channel */
    struct id before, after, around;
    int64_t limit;
    struct bytes cursor, username;
};
extern const struct field message_list_in_fields[], message_posts_in_fields[], message_page_in_fields[],
    message_pins_in_fields[], message_own_posts_in_fields[];
enum err messages_list_query(struct query_context *ctx, const void *in, struct reply *reply);
struct posts_state {
    struct bytes name;
    struct id wall;
};
extern const struct step message_posts_steps[];
enum err messages_own_posts_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err messages_public_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err messages_pins_query(struct query_context *ctx, const void *in, struct reply *reply);

/* ---- erase.c ---- */

extern const struct field message_erase_in_fields[];
extern const struct step message_erase_steps[];
enum err messages_erase_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err messages_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);
enum err messages_disown(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_done);

/* ---- export.c ---- */

extern const struct export_part messages_exports[];

/* ---- check.c ---- */

enum err messages_check(struct rows *rows, struct arena *arena);
enum err messages_repair(struct rows *rows);

#endif
