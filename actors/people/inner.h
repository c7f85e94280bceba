/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_PEOPLE_INNER_H
#define BELFRY_ACTORS_PEOPLE_INNER_H

#include "actors/people/people.h"
#include "actors/spaces/spaces.h"

/* ---- follow.c: the rows ---- */

enum err followed_take(struct command_context *ctx, struct id account, struct bytes data);
enum err unfollowed_take(struct command_context *ctx, struct id account, struct bytes data);
enum err follow_ended_take(struct command_context *ctx, struct id account, struct bytes data);
enum err follows_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);
enum err follows_check(struct rows *rows, struct arena *arena);
enum err follows_repair(struct rows *rows);

/* Both lists lose these two. In a reducer of the account's partition. */
enum err follows_cut(struct command_context *ctx, struct id account, struct id other) MUST_USE;

/* ---- pair.c: two accounts, where their pair lives ---- */

enum err pairs_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);
/* What the pair's rows say that the account's contact should be. */
enum err pair_contact_state(struct rows *rows, struct id account, struct id other, enum contact_state *out) MUST_USE;
enum err pairs_check(struct rows *rows);
enum err pairs_repair(struct rows *rows);

/* Of a pair that there is. Errors: ERR_CONFLICT, the account has a later name already. */
enum err pair_rename(struct command_context *ctx, struct id account, struct id other, struct bytes username,
                     int64_t at_ms) MUST_USE;

/* ---- renamed.c: another username for somebody in lists ---- */

/* `to` follows the account, or is followed by it. */
enum err follow_tell_name(struct command_context *ctx, struct id to, struct id account, struct bytes username) MUST_USE;
enum err people_renamed(struct command_context *ctx, struct id account, struct bytes username);
enum err renaming_take(struct command_context *ctx, struct id account, struct bytes data);
enum err renamed_take(struct command_context *ctx, struct id account, struct bytes data);
enum err pair_renamed_take(struct command_context *ctx, struct id account, struct bytes data);

/* ---- contact_updates.c: from a pair to the contacts ---- */

struct contact_update {
    struct fieldset set;
    int64_t type; /* PARCEL_CONTACT or PARCEL_RENAMED */
    struct id account;
    struct bytes data; /* as in that parcel */
};
extern const struct field contact_update_fields[];
/* In a reducer of the pair's partition. */
enum err contact_update_send(struct command_context *ctx, struct id account, uint8_t type, const struct field *fields,
                             const void *record) MUST_USE;
enum err contact_update_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- contact.c: what an account is shown of its pairs ---- */

enum err contacts_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);
enum err contacts_check(struct rows *rows);
enum err contacts_repair(struct rows *rows);
enum err contact_take(struct command_context *ctx, struct id account, struct bytes data);
struct contacts_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
    int state;
};
extern const struct field contacts_in_fields[];
enum err contacts_query(struct query_context *ctx, const void *in, struct reply *reply);
struct pair_state {
    struct bytes name;
    struct digest key;
    struct pair_in pair;
};
extern const struct step put_friend_steps[], delete_friend_steps[], put_block_steps[], delete_block_steps[],
    part_steps[], accept_friend_steps[];
/* A step after all partitions were read: asks the pair of the caller and that user to do it. */
enum err pair_send(struct procedure *p, struct pair_state *st, struct bytes username, enum pair_action action) MUST_USE;

/* ---- direct.c: conversations ---- */

/* In a reducer: answers with it. */
void conversation_answer(struct reply *reply, struct id id, const struct direct_member *members, size_t len);
struct direct_in {
    struct fieldset set;
    struct bytes usernames;
};
extern const struct field direct_in_fields[];
struct direct_state {
    struct pair_state pair; /* of two */
    struct group_in group;  /* of others */
    struct digest group_key;
};
extern const struct step post_direct_steps[];
/* PEOPLE_GROUP: as group_reduce, but from command version 2 on the same members get the same conversation. */
enum err group_open_reduce(struct command_context *ctx, const void *in, struct reply *reply);
void talker_add(struct buf *out, struct id id, struct bytes username);

/* ---- direct_list.c: the caller's conversations ---- */

extern const struct field direct_list_fields[], message_preview_fields[];

/* ---- privacy.c: who may start a conversation with an account ---- */

struct privacy {
    struct fieldset set;
    int direct_messages;
};
extern const struct field privacy_fields[], privacy_in_fields[];
enum err privacy_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err privacy_reduce(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step put_privacy_steps[];
extern const struct privacy_policy people_privacy_policy;
enum err privacy_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);
/* In a step after all partitions were read. ERR_FORBIDDEN: the user refuses the caller; the reply says so. */
enum err privacy_admit(struct procedure *p, const struct direct_member *user) MUST_USE;

/* ---- suggest.c: users whom the caller knows ---- */

struct suggest_in {
    struct fieldset set;
    struct bytes q;
    int64_t limit;
};
extern const struct field suggest_fields[];
enum err suggest_query(struct query_context *ctx, const void *in, struct reply *reply);

/* ---- procedures.c: somebody is named by his username ---- */

extern const struct field person_fields[], person_page_fields[], timeline_in_fields[];
struct person_state {
    struct bytes name;
    struct id account;
    struct follow_in follow;
};
/* How two accounts stand to each other: GET /v1/users/{username}/follow. */
struct relation {
    struct fieldset set;
    int64_t following, followers;
    bool followed, follows_you;
};
extern const struct field relation_fields[];
extern const struct step put_follow_steps[], delete_follow_steps[], get_follow_steps[], following_steps[],
    followers_steps[];

/* ---- timeline.c, latest.c ---- */

enum err latest_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
