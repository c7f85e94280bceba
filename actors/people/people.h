/* People: who follows whom, and the home timeline that comes of it. people.md has routes, tables and invariants.
 * What one account follows is in that account's partition; the followed account's partition has the mirror image. */
#ifndef BELFRY_ACTORS_PEOPLE_H
#define BELFRY_ACTORS_PEOPLE_H

#include "actors/auth/visibility.h"
#include "actors/shared/blocks.h"
#include "actors/shared/page.h"
#include "actors/shared/pairs.h"

extern const struct kind people_kind;

/* Never reused. */
enum { KIND_PEOPLE = 8 };
enum {
    TABLE_FOLLOW = 110,        /* follower | followed: struct follow */
    TABLE_FOLLOWER = 111,      /* followed | follower: struct follow */
    TABLE_FOLLOW_COUNTS = 112, /* account: struct follow_counts; no row: it has neither */
    TABLE_LATEST = 113,        /* one row: see PEOPLE_LATEST */
    TABLE_CONTACT = 115,       /* account | other, in the account's partition: struct contact */
    TABLE_PRIVACY = 117        /* account: struct privacy; no row: the defaults */
                               /* 114: actors/shared/pairs.h; 116: actors/shared/blocks.h */
};
enum {
    EVENT_FRIEND_ASKED = 10,  /* somebody asks this account to be friends: struct contact */
    EVENT_FRIEND_ADDED = 11,  /* the same record; since command version 2, as the next one */
    EVENT_FRIEND_REMOVED = 12 /* a friendship or a request has ended: struct talker */
};
enum {
    PARCEL_FOLLOWED = 220,
    PARCEL_UNFOLLOWED = 221,
    PARCEL_FOLLOW_ENDED = 222,
    PARCEL_CONTACT = 223,
    PARCEL_RENAMING,
    PARCEL_RENAMED,
    PARCEL_PAIR_RENAMED
};

/* One account in the list of another one. */
struct follow {
    struct fieldset set;
    struct id id; /* that account, and so its wall */
    struct bytes username;
    int64_t since;
    struct id number; /* of this following: who follows again has another one */
};
extern const struct field follow_fields[];

/* As many rows as there are in TABLE_FOLLOW and TABLE_FOLLOWER. */
struct follow_counts {
    struct fieldset set;
    int64_t following, followers;
};
extern const struct field follow_counts_fields[];
/* Errors: not ERR_NOT_FOUND. */
enum err follow_counts_load(struct rows *rows, struct id account, struct follow_counts *out) MUST_USE;
/* In the follower's partition: does he? Errors: ERR_NOT_FOUND. */
enum err follow_find(struct rows *rows, struct id follower, struct id followed) MUST_USE;

/* Commands to the follower's partition, key = follower, who is the caller. PEOPLE_FOLLOW: nobody follows himself, and
 * who follows already goes on. Errors: ERR_UNAUTHORIZED (he is being deleted), ERR_LIMIT_REACHED. */
enum { PEOPLE_FOLLOW = 32, PEOPLE_UNFOLLOW };
struct follow_in {
    struct fieldset set;
    struct id account;
    struct bytes username; /* of that account; PEOPLE_UNFOLLOW needs none */
};
extern const struct field follow_in_fields[];

/* How another account stands to one's own. */
enum contact_state {
    CONTACT_FRIEND,
    CONTACT_ASKED,
    CONTACT_ASKS_YOU,
    CONTACT_BLOCKED,
    CONTACT_NONE /* never stored */
};
struct contact {
    struct fieldset set;
    struct id id;
    struct bytes username;
    int state;
    struct id conversation; /* of friends */
    int64_t since;
};
extern const struct field contact_fields[];
/* In the account's partition: are they friends? ERR_NOT_FOUND: they are not. */
enum err contact_find_friend(struct rows *rows, struct id account, struct id other) MUST_USE;
/* The same for the other user's open friend request. The username borrows from the row. */
enum err contact_find_request(struct rows *rows, struct id account, struct id other, struct contact *out) MUST_USE;

/* The home timeline of an account that exists, as a page of messages. `of_facade` is as for post_reader_open. */
enum err timeline_fill(struct query_context *ctx, struct id reader, int64_t limit, struct bytes cursor,
                       author_condition *of_facade, struct reply *reply) MUST_USE;

/* The load generator of MiniTwit numbers its requests, and asks which was the latest that arrived (facades/minitwit.h).
 * A coalesced command; item: the number (8 bytes, of this machine). */
enum { PEOPLE_LATEST = 34 };
struct address latest_address(unsigned partitions);
/* -1: none arrived yet. */
enum err latest_load(struct rows *rows, int64_t *out) MUST_USE;

/* ---- operations, as facades, imports and tests request them ---- */

/* In logs for ever: never reused. */
enum people_op {
    PEOPLE_PUT_FOLLOW = 1,
    PEOPLE_DELETE_FOLLOW,
    PEOPLE_GET_FOLLOW,
    PEOPLE_LIST_FOLLOWING,
    PEOPLE_LIST_FOLLOWERS,
    PEOPLE_TIMELINE,
    PEOPLE_LIST_FRIENDS,
    PEOPLE_PUT_FRIEND,
    PEOPLE_DELETE_FRIEND,
    PEOPLE_PUT_BLOCK,
    PEOPLE_DELETE_BLOCK,
    PEOPLE_POST_DIRECT,
    PEOPLE_LIST_DIRECT,
    PEOPLE_PART, /* as PEOPLE_DELETE_FRIEND, and erases their conversation: Beep's rule */
    PEOPLE_GET_PRIVACY,
    PEOPLE_PUT_PRIVACY,
    PEOPLE_SUGGEST,
    PEOPLE_ACCEPT,    /* as PEOPLE_PUT_FRIEND, but only in response to a request: Beep's rule */
    PEOPLE_PAIR = 40, /* commands */
    PEOPLE_GROUP,
    PEOPLE_SET_PRIVACY,
    PEOPLE_UPDATE_CONTACT
};

enum err follow_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err unfollow_reduce(struct command_context *ctx, const void *in, struct reply *reply);

enum pair_action {
    PAIR_ASK,
    PAIR_PART,
    PAIR_BLOCK,
    PAIR_UNBLOCK,
    PAIR_TALK,
    PAIR_UNFRIEND, /* as PAIR_PART, but their conversation stays */
    PAIR_ACCEPT    /* as PAIR_ASK, but ERR_NOT_FOUND unless the other one has asked */
};
/* To the pair's partition, from one of them about the other. The answer is struct conversation after PAIR_TALK. Errors:
 * ERR_NOT_FOUND, ERR_UNAUTHORIZED (one of them is being deleted), ERR_CONFLICT (first the caller must unblock). */
struct pair_in {
    struct fieldset set;
    struct id other;
    struct bytes username, other_username; /* the caller's, and the other one's */
    int64_t action;
};
extern const struct field pair_in_fields[];
/* The key borrows `key`. */
struct address pair_address(struct id one, struct id other, unsigned partitions, struct digest *key);
/* In the pair's partition. ERR_NOT_FOUND: the two are not friends. */
enum err pair_find_friends(struct rows *rows, struct id one, struct id other) MUST_USE;
enum err pair_reduce(struct command_context *ctx, const void *in, struct reply *reply);

struct talker {
    struct fieldset set;
    struct id id;
    struct bytes username;
};
extern const struct field talker_fields[];
/* A conversation's last message, as a list shows it. */
struct message_preview {
    struct fieldset set;
    struct id id, author_id;
    struct bytes author, text;
    int64_t files, created_at;
};
struct conversation {
    struct fieldset set;
    struct id id;         /* of the space, and of its channel */
    struct bytes members; /* TYPE_OBJECTS of struct talker */
    bool group;
    struct message_preview last_message;
};
extern const struct field conversation_fields[];
struct group_in {
    struct fieldset set;
    struct bytes members; /* as in struct conversation */
};
extern const struct field group_in_fields[];
/* Begins a group conversation, also if its members have one already. */
enum err group_reduce(struct command_context *ctx, const void *in, struct reply *reply);
struct direct_list_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
    int sort;
};
enum err direct_query(struct query_context *ctx, const void *in, struct reply *reply);

struct person_in {
    struct fieldset set;
    struct bytes username;
    int64_t limit;
    struct bytes cursor;
};

enum err timeline_query(struct query_context *ctx, const void *in, struct reply *reply);

#endif
