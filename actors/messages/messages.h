/* Messages of channels: posts on walls, and what is said in communities and direct conversations. messages.md has
 * routes, tables and invariants. Who may read and write is not said here but by channel_access
 * (actors/spaces/spaces.h). */
#ifndef BELFRY_ACTORS_MESSAGES_H
#define BELFRY_ACTORS_MESSAGES_H

#include "actors/auth/visibility.h"
#include "actors/parcels/script.h"
#include "actors/shared/blocks.h"
#include "actors/shared/message_table.h"
#include "actors/shared/page.h"
#include "actors/spaces/spaces.h"

extern const struct kind messages_kind;
extern const struct table messages_tables[];

/* Never reused. */
enum { KIND_MESSAGES = 7 };
enum {
    /* 90: actors/shared/message_table.h */
    TABLE_MESSAGE_LOG = 91,         /* change: what happened lately to messages, in its order (log.c) */
    TABLE_MESSAGE_PUBLIC = 92,      /* message: posts of walls, for the public timeline; value: the wall */
    TABLE_MESSAGE_BY_AUTHOR = 93,   /* author | message; value: the channel. Not for one's own wall */
    TABLE_MESSAGE_NONCE = 94,       /* week | digest of author, channel and nonce; value: the message */
    TABLE_REACTION_BY_ACCOUNT = 95, /* account | message | emoji; value: the channel */
    TABLE_MESSAGE_PIN = 96,         /* channel | message */
    TABLE_REACTION = 97,            /* message | length of the emoji | emoji | account; value: the username */
    TABLE_MENTION = 98,             /* who | when he was told; value: channel | message (told.c) */
    TABLE_READ_MARKER = 99,         /* account | channel; value: the last message that was read | when */
    TABLE_MESSAGE_ERASE = 100,      /* message: its reactions are still to be erased */
    TABLE_SEARCH_BLOCK = 104,       /* channel | last message: which words are in which messages (search.h) */
    TABLE_SEARCH_EDITED = 105,      /* channel | message: its block does not know its text; value: the change */
    TABLE_SEARCH_DUE = 106,         /* second (8 bytes) | channel: it may have messages for a new block */
    TABLE_SEARCH_RENEWED = 107      /* one row: how far blocks of an older version were made again (search_seal.c) */
};

/* Whom a message names: its text has <@id> there. */
struct mention {
    struct fieldset set;
    struct id id;
    struct bytes username; /* or the role's name; as it was */
    bool role;             /* everybody who has this role of the community */
    struct id told;        /* by which edit; none: when the message was written */
};
extern const struct field mention_fields[];

/* How many reacted to a message with this. */
struct reaction_count {
    struct fieldset set;
    struct bytes emoji;
    int64_t count;
    bool me; /* the reader is one of them; never stored (view.h) */
};
extern const struct field reaction_count_fields[];

/* The record: TABLE_MESSAGE. A deleted message keeps its row, without text, as long as the log tells of it. */
struct message {
    struct fieldset set;
    struct id id, channel;
    struct bytes author; /* the username, as it was */
    struct id author_id; /* none: the system, or a webhook */
    struct bytes text;
    struct id reply_to;
    struct bytes nonce; /* as its author sent it; whoever sees the message sees it */
    int64_t created_at, edited_at;
    bool pinned, deleted;
    bool hidden; /* by moderation: only moderators and the author see it */
    bool automatic;
    bool only_author;       /* others never see it: its author was blocked when he wrote it, or a program of the one
                               who was to get it dropped it */
    struct bytes mentions;  /* of struct mention */
    struct bytes reactions; /* of struct reaction_count */
    struct bytes channels;  /* of struct tagged_channel, for one reader; never stored (channel_tag.h) */
    struct bytes files;     /* of struct attachment (actors/files/files.h) */
    struct id answered;     /* who wrote reply_to; he is told as if he were named */
    struct id change;       /* its last one in TABLE_MESSAGE_LOG; none: it never changed */
    struct id webhook;      /* that posted it; `author` is its name then */
    struct id space;        /* the community of the roles that it names; none: it names none */
    /* Ids, one behind the other: members of a group whose scripts dropped it. */
    struct bytes dropped_for;
};
extern const struct field message_fields[];
#define MESSAGE_SET(ptr, member, value) FIELD_SET(message_fields, ptr, struct message, member, value)
#define MESSAGE_HAS(ptr, member) FIELD_HAS(message_fields, ptr, struct message, member)

/* ---- writing ---- */

/* The command that writes a message. Coalesced: posts to one channel that come together become one log entry. Address:
 * the channel's partition, key = channel. Item: struct message_post, packed; answer: the record, packed. A facade sends
 * it for the procedure's caller by message_send. Errors: ERR_NOT_FOUND, ERR_FORBIDDEN, ERR_INVALID_FIELDS (there is no
 * message reply_to), ERR_CONFLICT (one of the files cannot be shown), ERR_SPACE_FULL. */
enum { MESSAGES_POST = 32 };
struct message_post {
    struct fieldset set;
    struct bytes text, nonce;
    struct id reply_to;
    struct bytes author;   /* the caller's username */
    struct bytes mentions; /* of struct mention */
    struct bytes files;    /* their ids, one behind the other */
    bool automatic;
    struct id webhook;        /* posts it instead of the caller; its name becomes the author */
    bool quiet;               /* who wrote reply_to is not told of the answer: its author blocks him */
    bool dropped;             /* a program of whoever was to get it does not want him to see it */
    struct bytes dropped_for; /* as in struct message */
    struct bytes ran;         /* of struct message_program */
    struct bytes called;      /* ids, one behind the other: those named whose programs want to know */
    int64_t space_quota;      /* message_send sets it */
    struct id read_to;        /* the last message that the author has seen, or none; absent: all */
};
/* What somebody's program, which saw the message before it was written, wants done with it (actors/parcels/script.h).
 */
struct message_program {
    struct fieldset set;
    struct id owner;
    struct bytes username; /* the owner's */
    struct bytes replies;  /* of struct script_value: he writes them, as automatic messages */
    struct bytes report;   /* script_report */
};
extern const struct field message_program_fields[];
/* To a channel's partition: somebody's program, which saw an event, writes there; data: struct message_program. */
enum { PARCEL_MESSAGE_SAYS = 242 };
extern const struct field message_post_fields[];
#define POST_SET(ptr, member, value) FIELD_SET(message_post_fields, ptr, struct message_post, member, value)

/* In a step of a procedure: sends it. In the next step the record is in p->answer.body. */
void message_send(struct procedure *p, struct id channel, const struct message_post *post);

/* ---- a community moves (actors/moves/) ---- */

/* In a reducer: a message that was written elsewhere, behind all others of its channel. Nobody hears of it. Its id is
 * no other message's in this partition, and it has no reactions yet. */
enum err message_import(struct command_context *ctx, struct id space, const struct message *message) MUST_USE;
struct reaction {
    struct fieldset set;
    struct bytes emoji, username;
    struct id account;
};
/* To such a message. Errors: ERR_NOT_FOUND; ERR_CONFLICT, it is there already; ERR_LIMIT_REACHED; ERR_BAD_REQUEST. */
enum err reaction_import(struct command_context *ctx, struct id channel, struct id message,
                         const struct reaction *reaction) MUST_USE;
/* Emoji and account of a row of TABLE_REACTION; rest is what follows the message in its key. */
enum err reaction_parse(struct bytes rest, struct reaction *out) MUST_USE;

/* ---- reading ---- */

/* ERR_NOT_FOUND. Strings borrow from the row. */
enum err message_find(struct rows *rows, struct id channel, struct id id, struct message *out,
                      struct bytes *out_packed) MUST_USE;
/* May the caller see it, and is it to be shown? Of a channel that channel_access opened. */
bool message_is_shown(const struct message *message, const struct channel_access *access,
                      const struct caller *caller) MUST_USE;
/* The same for lists, counts and streams: what somebody wrote whom the caller blocks is not in them. Of a single
 * message that he asks for by its id message_is_shown decides alone. */
enum err message_is_listed(const struct message *message, const struct channel_access *access,
                           const struct caller *caller, const struct blocks *blocks, bool *out) MUST_USE;
/* Appends the text with @username in place of <@id>, for clients that know no ids. */
void message_plain_text(const struct message *message, struct buf *out);

/* Posts of walls as a page (actors/shared/page.h): add walls, or everybody's, then
 * page_fill(&page, message_fields, messages_want_post, &reader, reply). */
struct post_reader {
    struct author_filter authors;
    bool is_facade; /* it gets the stored records, without message_view */
    unsigned taken; /* posts so far */
};
/* `of_facade` says which accounts a facade shows; NULL: the list is one of /v1. */
enum err post_reader_open(struct query_context *ctx, author_condition *of_facade, struct post_reader *out) MUST_USE;
void messages_add_wall(struct page *page, const struct id *wall);
void messages_add_public(struct page *page);
bool messages_want_post(void *reader, const struct page_row *row, struct bytes *out_packed, enum err *out_err);
/* In a query of all partitions: the list has the position from which whoever follows these walls misses nothing; a
 * cursor of GET /v1/events. None for who is not signed in. */
enum err messages_add_position(struct query_context *ctx, struct reply *reply) MUST_USE;

/* ---- operations, as facades, imports and tests request them ---- */

/* In logs for ever: never reused. Of the commands MESSAGES_POST is 32. */
enum message_op {
    MESSAGES_SEND = 1,
    MESSAGES_SEND_POST,
    MESSAGES_LIST,
    MESSAGES_POSTS,
    MESSAGES_PUBLIC,
    MESSAGES_GET,
    MESSAGES_PATCH,
    MESSAGES_DELETE,
    MESSAGES_PIN,
    MESSAGES_UNPIN,
    MESSAGES_PINS,
    MESSAGES_REACT,
    MESSAGES_UNREACT,
    MESSAGES_REACTIONS,
    MESSAGES_READ,
    MESSAGES_UNREAD,
    MESSAGES_INBOX,
    MESSAGES_ERASE,
    MESSAGES_LIVE,
    MESSAGES_OWN_POSTS,
    MESSAGES_UNREAD_CHANNELS,
    MESSAGES_FILE,
    MESSAGES_SEARCH = 26,
    MESSAGES_SEARCH_SPACE,
    MESSAGES_SEAL,
    MESSAGES_BY_WEBHOOK = 31,
    MESSAGES_DO_CHANGE = 33,
    MESSAGES_DO_REACT,
    MESSAGES_DO_READ,
    MESSAGES_DO_ERASE,
    MESSAGES_DO_SEAL = 42,
    MESSAGES_MARK_UNREAD = 60,
    MESSAGES_DO_MARK_UNREAD = 61,
    MESSAGES_SEARCH_ALL,
    MESSAGES_CLEAR_REACTIONS,
    MESSAGES_PURGE,
    MESSAGES_DO_CLEAR_REACTIONS,
    MESSAGES_DO_PURGE,
    MESSAGES_BY_SLACK = 80,
    MESSAGES_BY_DISCORD
};

struct send_in {
    struct fieldset set;
    struct id id; /* the channel */
    struct bytes text, nonce;
    struct id reply_to;
    struct bytes files; /* TYPE_STRINGS: their ids */
    struct id read_to;
};
extern const struct field message_send_in_fields[], message_send_post_in_fields[];

/* Operations on one message: they begin alike. */
struct message_in {
    struct fieldset set;
    struct id id, message; /* the channel; the message */
    struct bytes text;
    bool hidden, pinned, deleted;
    struct bytes mentions;
};
extern const struct field message_in_fields[], message_patch_in_fields[], message_change_fields[];

struct message_file_in {
    struct fieldset set;
    struct id id; /* of the file */
    struct bytes link;
    bool thumbnail;
};
extern const struct field message_file_in_fields[];
enum err message_file_query(struct query_context *ctx, const void *in, struct reply *reply);

struct erase_in {
    struct fieldset set;
};
int64_t messages_erase_due(struct rows *rows);

#endif
