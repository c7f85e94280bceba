/* The operations of spaces, and who carries them out. The files of this kind share it. */
#ifndef BELFRY_ACTORS_SPACES_INNER_H
#define BELFRY_ACTORS_SPACES_INNER_H

#include "actors/spaces/announce.h"
#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"

/* A step: sends the command to the partition that the id names, with the operation's input. Errors: ERR_NOT_FOUND. */
enum err spaces_send(struct procedure *p, enum spaces_op op) MUST_USE;
/* In a step, for the `name` of a request. Errors: ERR_INVALID_FIELDS, it has only spaces. */
enum err spaces_check_name(struct procedure *p, struct bytes name) MUST_USE;
/* struct op.address */
enum err spaces_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                        struct address *out);

/* What was deleted and has rows left; the letters are stored. */
enum erase_type { ERASE_SPACE = 's', ERASE_DIRECT = 'd', ERASE_FOLDER = 'f', ERASE_ROLE = 'r' };

/* space.c */
/* Writes a new community, of which the caller has set all but updated_at, with its owner and the role of everybody.
 * Errors: ERR_LIMIT_REACHED. */
enum err space_found(struct command_context *ctx, struct space *space, bool closed) MUST_USE;
enum err space_delete_any(struct command_context *ctx, const void *in, struct reply *reply);
/* As the caller sees it. Errors: ERR_NOT_FOUND. */
enum err space_answer(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                      struct reply *reply) MUST_USE;
enum err space_discover_query(struct query_context *ctx, const void *in, struct reply *reply);
/* For administrators of the cluster, who need not be members. */
enum err space_list_all_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err space_get_any_query(struct query_context *ctx, const void *in, struct reply *reply);
/* The same to who has an invitation, though he is no member yet. */
enum err space_answer_invited(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                              struct reply *reply) MUST_USE;
/* Takes the space away from everybody; its rows go in steps. */
enum err space_end(struct command_context *ctx, const struct standing *who) MUST_USE;
enum err space_tag(const struct command_context *ctx, const void *in, uint64_t *out);
enum err space_get_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err space_list_query(struct query_context *ctx, const void *in, struct reply *reply);
extern const struct step space_patch_steps[], space_delete_steps[], space_delete_any_steps[];

/* create.c */
struct space_create_state {
    struct space_in in;
};
extern const struct step space_create_steps[];

/* channel.c */
enum err channel_tag(const struct command_context *ctx, const void *in, uint64_t *out);
enum err channel_get_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err channel_list_query(struct query_context *ctx, const void *in, struct reply *reply);
extern const struct step channel_create_steps[], channel_patch_steps[], channel_delete_steps[];
/* Takes the row and its index away; its messages are left to be erased. */
enum err channel_erase(struct rows *rows, const struct channel *channel) MUST_USE;

/* A channel that the caller may manage. Errors: ERR_NOT_FOUND; ERR_FORBIDDEN, after which the results are set too. */
enum err channel_manage(struct command_context *ctx, struct id id, struct standing *who, struct channel *out,
                        unsigned *out_rights) MUST_USE;
/* Writes it, and answers with what the caller sees of it. */
enum err channel_store(struct command_context *ctx, struct channel *channel, struct standing *who,
                       enum space_audit action, struct reply *reply) MUST_USE;

/* override.c: what a channel's place and its own words make of its rights. */
enum err override_put(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step override_put_steps[], override_delete_steps[];
/* The channel goes into the folder, or out of any (NULL); old: where it is (NULL: in none). It is not stored yet.
 * Errors: ERR_FORBIDDEN, if that gave anybody a right that the caller lacks. */
enum err override_move(struct command_context *ctx, struct channel *channel, unsigned rights, const struct channel *old,
                       const struct channel *folder, bool history) MUST_USE;
/* Gives a new channel, which is not stored yet, the overrides of its request. Each is checked as override_put would.
 * Errors: ERR_FORBIDDEN, ERR_INVALID_FIELDS. */
enum err overrides_init(struct command_context *ctx, const struct standing *who, struct bytes items,
                        struct channel *channel, struct reply *reply) MUST_USE;

/* member.c */
/* The account becomes a member; who has the space and its counts, which are not written yet. Errors:
 * ERR_LIMIT_REACHED. */
enum err member_add(struct command_context *ctx, struct standing *who, struct id account, struct bytes username,
                    bool owner) MUST_USE;
/* Does the same to each index row of a member: rows_del, member_row_put, or a check. */
typedef enum err (*member_row)(struct rows *rows, uint8_t table, struct bytes key);
enum err member_row_put(struct rows *rows, uint8_t table, struct bytes key) MUST_USE;
enum err member_index(struct rows *rows, struct id space, const struct member *member, member_row on) MUST_USE;
/* A member whose position is below his. Errors: ERR_NOT_FOUND, ERR_FORBIDDEN. */
enum err member_find_below(struct command_context *ctx, const struct standing *who, struct id member,
                           struct standing *out) MUST_USE;
enum err member_set_roles(struct rows *rows, struct id space, struct member *member, struct bytes roles) MUST_USE;
enum err member_join(struct command_context *ctx, const void *in, struct reply *reply);
enum err member_leave(struct command_context *ctx, const void *in, struct reply *reply);
/* A member goes; a community has an administrator left. Errors: ERR_CONFLICT, it would have none. */
enum err member_go(struct command_context *ctx, struct standing *who, const struct member *member) MUST_USE;
/* The same, and the member's stream names this reason. */
enum err member_go_for(struct command_context *ctx, struct standing *who, const struct member *member,
                       enum activity_type reason) MUST_USE;
/* Takes all rows of a member away. */
enum err member_erase(struct rows *rows, struct id space, const struct member *member) MUST_USE;

/* owner.c */
/* Another administrator becomes the owner; without one, and with `anybody`, another member. The caller erases the
 * member `from`. Errors: ERR_NOT_FOUND, there is no heir. */
enum err member_inherit(struct command_context *ctx, struct id space, struct id from, bool anybody) MUST_USE;
/* The oldest account among those of the highest rank, other than the ids in `but`. Errors: ERR_NOT_FOUND. */
enum err member_find_heir(struct rows *rows, struct id space, struct bytes but, bool anybody, struct id *out) MUST_USE;
/* The owner stays a member, and the heir inherits as with member_inherit. */
enum err member_replace_heir(struct command_context *ctx, struct standing *owner, struct id heir) MUST_USE;
enum err space_transfer(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct field space_transfer_fields[];
extern const struct step space_transfer_steps[];

/* direct.c */
/* The member leaves a group conversation, which ends with its last member. Errors: ERR_CONFLICT, it is no group. */
enum err direct_leave(struct command_context *ctx, struct standing *who) MUST_USE;

/* member_list.c: showing members, and the steps that change them. */
void member_show(struct arena *arena, const struct standing *member, struct member_out *out);
enum err member_list_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                             struct address *out);
enum err member_list_query(struct query_context *ctx, const void *in, struct reply *reply);
/* The names that begin so: a prefix of keys in TABLE_SPACE_NAME; type: u for usernames, n for nicknames. */
struct bytes member_name_prefix(struct arena *arena, struct id space, char type, struct bytes name);
struct join_state {
    struct member_in in;
};
extern const struct step member_join_steps[], member_leave_steps[], member_remove_steps[], member_patch_steps[];

/* role.c */
bool role_is_colour(struct bytes text);
enum err role_list_query(struct query_context *ctx, const void *in, struct reply *reply);
extern const struct step role_create_steps[], role_patch_steps[], role_delete_steps[], role_give_steps[],
    role_take_steps[];
/* One holder of a deleted role has it no more. ERR_NOT_FOUND: nobody has it. */
enum err role_erase_holder(struct rows *rows, struct arena *arena, struct id space, struct id role) MUST_USE;

/* restriction.c */
/* Whether the role allows anything, and denies anything, anywhere in the space. */
enum err role_effect(struct rows *rows, struct id space, struct id role, bool *out_allows, bool *out_denies) MUST_USE;
/* The member goes: the space remembers which roles deny him something. */
enum err restrictions_keep(struct rows *rows, struct id space, const struct member *member) MUST_USE;
/* He has just come in: what they still deny holds for him again. */
enum err restrictions_restore(struct command_context *ctx, struct id space, struct member *member) MUST_USE;
/* Who is no member has these roles (ids, one behind another) to come back to. */
enum err restrictions_put(struct rows *rows, struct id space, struct id account, struct bytes roles) MUST_USE;
enum err restrictions_erase(struct rows *rows, struct id space, struct id account) MUST_USE;

/* renamed.c */
enum err members_rename(struct command_context *ctx, struct id account, struct bytes username);
enum err member_renamed_take(struct command_context *ctx, struct id nobody, struct bytes data);

/* invitation.c */
enum err invitation_create(struct command_context *ctx, const void *in, struct reply *reply);
enum err invitation_delete(struct command_context *ctx, const void *in, struct reply *reply);
enum err invitation_accept(struct command_context *ctx, const void *in, struct reply *reply);
enum err invitation_list_query(struct query_context *ctx, const void *in, struct reply *reply);
/* The code names the partition. */
enum err invitation_address(const void *raw, struct arena *arena, unsigned partitions, struct address *out);
enum err invitation_erase(struct rows *rows, struct id space, const struct invitation *invitation) MUST_USE;
/* Erases it, and notifies its invitee. The caller stores who->state. */
enum err invitation_end(struct command_context *ctx, struct standing *who,
                        const struct invitation *invitation) MUST_USE;
/* Errors: ERR_NOT_FOUND, it has expired, or its creator may no longer invite. */
enum err invitation_check_valid(struct rows *rows, struct id space, const struct invitation *invitation,
                                int64_t wall_ms, struct standing *out_creator) MUST_USE;
enum { INVITATION_CODE_BYTES = 2 + 16 };
struct invitation_state {
    struct invitation_in in;
    struct bytes code; /* partition (2) and secret, or that of signup_link.h */
    struct digest digest;
    struct address address;
    struct id space, creator;
    struct bytes name; /* the key of the invitee's username */
};
extern const struct step invitation_create_steps[], invitation_get_steps[], invitation_delete_steps[],
    invitation_accept_steps[], invitation_accept_received_steps[];

/* export.c */
extern const struct export_part spaces_exports[];

/* ban.c */
enum err ban_put(struct command_context *ctx, const void *in, struct reply *reply);
enum err ban_delete(struct command_context *ctx, const void *in, struct reply *reply);
enum err ban_list_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err ban_store(struct rows *rows, struct id space, const struct ban *ban) MUST_USE;
enum err ban_erase(struct rows *rows, struct id space, struct id account) MUST_USE;
struct ban_state {
    struct ban_in in;
};
extern const struct step ban_put_steps[], ban_delete_steps[];

/* channel_webhook.c */
enum err channel_webhook_create(struct command_context *ctx, const void *in, struct reply *reply);
enum err channel_webhook_patch(struct command_context *ctx, const void *in, struct reply *reply);
enum err channel_webhook_delete(struct command_context *ctx, const void *in, struct reply *reply);
enum err channel_webhooks_erase(struct rows *rows, struct id channel) MUST_USE;
/* Deletes the webhooks that the account created in the community. */
enum err channel_webhooks_revoke(struct command_context *ctx, struct id space, struct id account) MUST_USE;
struct channel_webhook_state {
    struct channel_webhook_in in;
    uint8_t seed[DIGEST_BYTES];
    struct digest digest;
};
/* For struct sealed_field.derive. */
bool channel_webhook_derive_key(struct procedure *p, const void *record, struct buf *out, unsigned *out_n);
extern const struct step channel_webhook_create_steps[], channel_webhook_list_steps[], channel_webhook_patch_steps[],
    channel_webhook_delete_steps[];

/* notify.c */
enum err notify_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err notify_put(struct command_context *ctx, const void *in, struct reply *reply);
enum err notify_delete(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step notify_put_steps[], notify_delete_steps[];

/* quota.c */
enum err space_quota_put(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step space_quota_get_steps[], space_quota_put_steps[];

/* audit.c */
/* As space_audit, about a channel or its webhooks: only those who may view the channel read the line. */
enum err audit_channel(struct command_context *ctx, struct id space, enum space_audit action, struct id channel,
                       struct bytes detail) MUST_USE;
enum err audit_channel_deleted(struct command_context *ctx, const struct channel *channel) MUST_USE;
/* The member goes: erases the nicknames that moderators gave them. */
enum err audit_erase_nicknames(struct command_context *ctx, struct id space, const struct member *member) MUST_USE;
/* Who created a webhook whose row does not say so. *out is none if the audit log no longer has the line. */
enum err audit_find_creator(struct rows *rows, struct id space, const struct channel_webhook *webhook,
                            struct id *out) MUST_USE;
enum err audit_list_query(struct query_context *ctx, const void *in, struct reply *reply);

/* check.c, repair.c: see struct kind. */
enum err spaces_check(struct rows *rows, struct arena *arena);
enum err spaces_repair(struct rows *rows);
/* Was it deleted, and has rows left? what: as in spaces_erase_later. */
bool spaces_is_erased(struct rows *rows, struct id space, struct id what) MUST_USE;
/* The next space that has rows in a table whose keys begin with the space. ERR_NOT_FOUND: there is none. */
enum err spaces_next(struct rows *rows, uint8_t table, struct id *space) MUST_USE;

/* forget.c: what goes with an account. */
enum err spaces_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);

/* erase.c: what was deleted goes in steps. */
extern const struct field spaces_erase_fields[];
/* what: the folder or role; none: all of the space. */
enum err spaces_erase_later(struct rows *rows, struct id space, struct id what, enum erase_type type) MUST_USE;
enum err spaces_erase(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step spaces_erase_steps[];
struct erase_state {
    struct fieldset none; /* the command's input */
};

#endif
