/* How much a community has, and how much it may have: by the cluster's quotas, or by its own. */
#include "actors/shared/audit_lines.h"
#include "actors/spaces/inner.h"

enum { MIB = 1 << 20 };

const struct field space_quota_put_fields[] = {FIELD_ID(1, space_quota_in, id, FIELD_QUERY | FIELD_REQUIRED),
                                               FIELD_INT(2, space_quota_in, members, 0, LIMIT_SPACE_MEMBERS, 0),
                                               FIELD_INT(3, space_quota_in, channels, 0, LIMIT_SPACE_CHANNELS, 0),
                                               FIELD_INT(4, space_quota_in, messages, 0, INT64_MAX, 0),
                                               FIELD_INT(5, space_quota_in, file_mib, 0, INT64_MAX / MIB, 0),
                                               FIELDS_NAMED("NewSpaceQuota")};

struct use {
    struct fieldset set;
    int64_t used, limit; /* not set: there is no limit */
    bool own;            /* an administrator has set it for this community */
};
static const struct field use_fields[] = {FIELD_INT(1, use, used, 0, INT64_MAX, FIELD_REQUIRED),
                                          FIELD_INT(2, use, limit, 0, INT64_MAX, 0),
                                          FIELD_BOOL(3, use, own, FIELD_REQUIRED), FIELDS_NAMED("QuotaUse")};

struct usage {
    struct fieldset set;
    struct use members, channels, messages, file_bytes;
};
const struct field space_usage_fields[] = {FIELD_OBJECT(1, usage, members, use_fields, FIELD_REQUIRED),
                                           FIELD_OBJECT(2, usage, channels, use_fields, FIELD_REQUIRED),
                                           FIELD_OBJECT(3, usage, messages, use_fields, FIELD_REQUIRED),
                                           FIELD_OBJECT(4, usage, file_bytes, use_fields, FIELD_REQUIRED),
                                           FIELDS_NAMED("SpaceQuota")};

#define STATE_HAS(state, member) FIELD_HAS(space_state_fields, state, struct space_state, member)

/* ---- counting ---- */

/* out->limit: INT64_MAX if there is none. */
static enum err measure(struct rows *rows, struct id space, enum quota quota, int64_t usual, struct use *out)
{
    struct space_state state = {0};
    TRY(record_load(rows, NULL, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state));
    *out = (struct use){0};
    if (quota == QUOTA_SPACE_MEMBERS) {
        out->own = STATE_HAS(&state, max_members);
        out->limit = out->own ? state.max_members : usual;
        out->used = state.members;
        return OK;
    }
    if (quota == QUOTA_SPACE_CHANNELS) {
        out->own = STATE_HAS(&state, max_channels);
        out->limit = out->own ? state.max_channels : usual;
        out->used = state.channels;
        return OK;
    }
    if (quota == QUOTA_SPACE_MESSAGES) {
        out->own = STATE_HAS(&state, max_messages);
        out->limit = out->own ? state.max_messages : usual;
        return quota_used(rows, TABLE_SPACE_MESSAGES, space, &out->used);
    }
    out->own = STATE_HAS(&state, max_file_mib);
    out->limit = out->own ? state.max_file_mib * MIB : usual;
    return quota_used(rows, TABLE_SPACE_FILE_BYTES, space, &out->used);
}

#define QUOTA_DETAIL "The community's quota is %lld %s: remove some, or ask an administrator to raise it"

enum err space_has_room(struct command_context *ctx, struct id space, enum quota quota, int64_t usual, int64_t more)
{
    struct use use;
    static const char *const units[QUOTAS] = {[QUOTA_SPACE_MEMBERS] = "members",
                                              [QUOTA_SPACE_CHANNELS] = "channels",
                                              [QUOTA_SPACE_MESSAGES] = "messages",
                                              [QUOTA_SPACE_FILE_MIB] = "MiB of files"};
    TRY(measure(ctx->rows, space, quota, usual, &use));
    if (use.used <= use.limit && more <= use.limit - use.used) {
        return OK;
    }
    long long limit = quota == QUOTA_SPACE_FILE_MIB ? use.limit / MIB : use.limit;
    return context_limit(ctx, ERR_SPACE_FULL, QUOTA_DETAIL, limit, units[quota]);
}

enum err space_refuse_message(struct procedure *p, struct id channel)
{
    struct rows *rows = procedure_rows(p, id_partition(channel));
    struct id space;
    struct use use;
    if (space_of_channel(rows, channel, &space) != OK ||
        measure(rows, space, QUOTA_SPACE_MESSAGES, quota_of_spaces(p, QUOTA_SPACE_MESSAGES), &use) != OK ||
        use.limit == INT64_MAX) {
        return ERR_SPACE_FULL; /* this replica lags behind the leader */
    }
    return reply_limit(p->reply, p->arena, ERR_SPACE_FULL, QUOTA_DETAIL, (long long)use.limit, "messages");
}

enum err space_of_channel(struct rows *rows, struct id id, struct id *out)
{
    struct channel channel = {0};
    struct bytes value;
    enum err err = record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel);
    *out = channel.space;
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    err = rows_get(rows, TABLE_CHANNEL_ERASED, id_bytes(&id), &value);
    if (err == OK && value.len == sizeof out->b) {
        memcpy(out->b, value.ptr, sizeof out->b);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- its own quotas ---- */

#define TAKE(from, to)                                                            \
    do {                                                                          \
        FIELD_CLEAR(space_state_fields, &state, struct space_state, to);          \
        if (FIELD_HAS(space_quota_put_fields, in, struct space_quota_in, from)) { \
            STATE_SET(&state, to, in->from);                                      \
        }                                                                         \
    } while (0)

/* What the community has already stays, also if it is more. */
enum err space_quota_put(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_quota_in *in = raw;
    struct space_state state = {0};
    (void)reply;
    TRY(record_load(ctx->rows, NULL, TABLE_SPACE_STATE, id_bytes(&in->id), space_state_fields, &state));
    TRY(state.direct ? ERR_NOT_FOUND : OK);
    TAKE(members, max_members);
    TAKE(channels, max_channels);
    TAKE(messages, max_messages);
    TAKE(file_mib, max_file_mib);
    return packed_row_put(ctx->rows, TABLE_SPACE_STATE, id_bytes(&in->id), space_state_fields, &state);
}

/* ---- procedures: a query would not know the cluster's quotas ---- */

static enum err read_space(struct procedure *p)
{
    struct address address;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_read(p, address.partition);
    return OK;
}

/* most: what no community exceeds, whatever its quota. */
static enum err show(struct procedure *p, struct id space, enum quota quota, int64_t most, struct use *out)
{
    TRY(measure(procedure_rows(p, id_partition(space)), space, quota, quota_of_spaces(p, quota), out));
    FIELD_SET(use_fields, out, struct use, used, out->used);
    FIELD_SET(use_fields, out, struct use, own, out->own);
    out->limit = out->limit < most ? out->limit : most;
    if (out->limit != INT64_MAX) {
        FIELD_SET(use_fields, out, struct use, limit, out->limit);
    }
    return OK;
}

#define SHOW(member, quota, most)                                         \
    do {                                                                  \
        TRY(show(p, id, quota, most, &use));                              \
        FIELD_SET(space_usage_fields, &usage, struct usage, member, use); \
    } while (0)

static enum err answer(struct procedure *p)
{
    struct id id = ((const struct space_ask *)p->in)->id;
    struct rows *rows = procedure_rows(p, id_partition(id));
    struct usage usage = {0};
    struct standing who;
    struct bytes value;
    struct use use;
    TRY(p->caller.role == ROLE_ADMIN ? rows_get(rows, TABLE_SPACE, id_bytes(&id), &value)
                                     : standing_check(rows, NULL, id, &p->caller, RIGHT_MANAGE_SPACE, &who));
    SHOW(members, QUOTA_SPACE_MEMBERS, LIMIT_SPACE_MEMBERS);
    SHOW(channels, QUOTA_SPACE_CHANNELS, LIMIT_SPACE_CHANNELS);
    SHOW(messages, QUOTA_SPACE_MESSAGES, INT64_MAX);
    SHOW(file_bytes, QUOTA_SPACE_FILE_MIB, INT64_MAX);
    reply_struct(p->reply, space_usage_fields, &usage);
    return OK;
}

static enum err send_put(struct procedure *p)
{
    char name[ID_TEXT_BYTES];
    id_format(((const struct space_ask *)p->in)->id, name);
    procedure_audit_command(p, "space_quota_set", BYTES_NONE, bytes_of(name, sizeof name));
    return spaces_send(p, SPACE_QUOTA_PUT);
}

const struct step space_quota_get_steps[] = {{"read", read_space, false}, {"answer", answer, false}, {0}};
const struct step space_quota_put_steps[] = {
    {"command", send_put, false}, {"read", read_space, false}, {"answer", answer, false}, {0}};
