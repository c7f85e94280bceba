/* Lists an account's delegations. Those of topics and communities have no index by account, and the request is rare, so
 * it scans their tables, a bounded number of rows for each page. */
#include "actors/delegations/delegations.h"

#include "actors/auth/invite.h"
#include "actors/auth/limits.h"
#include "actors/delegations/paused_webhooks.h"
#include "actors/events/events.h"
#include "actors/queue/webhook.h"
#include "actors/reminders/reminders.h"
#include "actors/schedules/record.h"
#include "actors/shared/script.h"
#include "actors/shared/steps.h"
#include "actors/spaces/delegations.h"
#include "actors/spaces/record.h"
#include "node/base/endian.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum { ROWS_PER_PAGE = 1000, CURSOR_HEAD_BYTES = 3 /* type (1), partition (2); a key follows */ };

/* In the order of `sources`. */
static const char *const types[] = {
    "account_webhook", "topic_webhook", "channel_webhook", "invitation", "signup_invitation",
    "calendar_feed",   "script",        "auto_reply",      "schedule",   NULL};

struct delegation {
    struct fieldset set;
    int type;
    struct bytes path, name;
};
static const struct field delegation_fields[] = {
    FIELD_ENUM(1, delegation, type, types, FIELD_REQUIRED), FIELD_STRING(2, delegation, path, 0, 0, FIELD_REQUIRED),
    FIELD_STRING(3, delegation, name, 0, 0, 0), FIELDS_NAMED("Delegation")};

struct list_delegations_in {
    struct fieldset set;
    struct bytes username, cursor;
    int64_t limit;
};
static const struct field list_delegations_fields[] = {
    FIELD_STRING(1, list_delegations_in, username, 1, LIMIT_USERNAME_CHARS, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_INT(2, list_delegations_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), FIELD_CURSOR(3, list_delegations_in),
    FIELDS_END};

/* ---- one row: each function returns ERR_NOT_FOUND unless the row acts for the account ---- */

struct candidate {
    struct rows *rows;
    struct id account;
    int64_t wall_ms;
    struct bytes key, value;
    struct buf path; /* results */
    struct bytes name;
};

static void add_id(struct buf *path, const char *before, struct id id)
{
    char text[ID_TEXT_BYTES];
    id_format(id, text);
    buf_add_str(path, before);
    buf_add(path, text, sizeof text);
}

static enum err describe_topic_webhook(struct candidate *row)
{
    struct webhook webhook = {0};
    struct topic_state state;
    struct topic topic;
    struct bytes name;
    TRY(row->key.len > sizeof(uint64_t) ? OK : ERR_CORRUPT);
    TRY(field_unpack(webhook_fields, row->value, &webhook));
    TRY(topic_state_find(row->rows, key_u64(row->key), &state, &name));
    TRY(topic_find(row->rows, name, &topic));
    text_percent_encode(&row->path, name);
    buf_add_lit(&row->path, "/groups/");
    text_percent_encode(&row->path, bytes_of(row->key.ptr + sizeof(uint64_t), row->key.len - sizeof(uint64_t)));
    buf_add_lit(&row->path, "/webhook");
    return id_eq(webhook_account(&webhook, topic.owner), row->account) ? OK : ERR_NOT_FOUND;
}

static enum err describe_channel_webhook(struct candidate *row)
{
    struct channel_webhook webhook = {0};
    struct id creator;
    TRY(field_unpack(channel_webhook_fields, row->value, &webhook));
    TRY(channel_webhook_creator(row->rows, &webhook, &creator));
    add_id(&row->path, "", webhook.channel);
    add_id(&row->path, "/webhooks/", webhook.id);
    row->name = webhook.name;
    return id_eq(creator, row->account) ? channel_find(row->rows, webhook.channel) : ERR_NOT_FOUND;
}

static enum err describe_invitation(struct candidate *row)
{
    struct invitation invitation = {0};
    struct space space = {0};
    TRY(row->key.len == sizeof(struct id_pair) ? OK : ERR_CORRUPT);
    TRY(field_unpack(invitation_fields, row->value, &invitation));
    if (!id_eq(invitation.by, row->account) || (invitation.expires_at != 0 && invitation.expires_at <= row->wall_ms)) {
        return ERR_NOT_FOUND;
    }
    TRY(record_load(row->rows, NULL, TABLE_SPACE, bytes_of(row->key.ptr, sizeof space.id), space_fields, &space));
    add_id(&row->path, "", space.id);
    add_id(&row->path, "/invitations/", invitation.id);
    row->name = space.name;
    return OK;
}

static enum err describe_signup_invitation(struct candidate *row)
{
    struct invite invite = {0};
    TRY(field_unpack(invite_fields, row->value, &invite));
    add_id(&row->path, "", invite.id);
    row->name = invite.note;
    bool is_usable = invite.uses < invite.max_uses && invite.expires_at > row->wall_ms;
    return is_usable && id_eq(invite.by, row->account) ? OK : ERR_NOT_FOUND;
}

static enum err describe_script(struct candidate *row)
{
    struct script script = {0};
    TRY(field_unpack(script_fields, row->value, &script));
    buf_add_str(&row->path, script_events[script.event]);
    return script.enabled ? OK : ERR_NOT_FOUND;
}

static enum err describe_auto_reply(struct candidate *row)
{
    struct auto_reply reply = {0};
    TRY(field_unpack(auto_reply_fields, row->value, &reply));
    return reply.enabled ? OK : ERR_NOT_FOUND;
}

static enum err describe_schedule(struct candidate *row)
{
    struct topic_schedule schedule = {0};
    TRY(field_unpack(topic_schedule_fields, row->value, &schedule));
    text_percent_encode(&row->path, schedule.topic);
    buf_add_lit(&row->path, "/schedules/");
    text_percent_encode(&row->path, schedule.name);
    row->name = schedule.name;
    return id_eq(schedule.account, row->account) ? OK : ERR_NOT_FOUND;
}

static const struct delegation_source {
    uint8_t table;
    bool is_by_account; /* its keys begin with the account, in the account's partition */
    const char *path;
    enum err (*describe)(struct candidate *row); /* completes the path; NULL: every row counts */
} sources[] = {{TABLE_EVENT_WEBHOOK, true, "/v1/users/me/webhook", NULL},
               {TABLE_QUEUE_WEBHOOK, false, "/v1/topics/", describe_topic_webhook},
               {TABLE_CHANNEL_WEBHOOK, false, "/v1/channels/", describe_channel_webhook},
               {TABLE_SPACE_INVITATION, false, "/v1/spaces/", describe_invitation},
               {TABLE_INVITE, false, "/v1/auth/invitations/", describe_signup_invitation},
               {TABLE_FEED, true, "/v1/reminders/feed", NULL},
               {TABLE_SCRIPT, true, "/v1/users/me/scripts/", describe_script},
               {TABLE_AUTO_REPLY, true, "/v1/users/me/auto-reply", describe_auto_reply},
               {TABLE_SCHEDULE, false, "/v1/topics/", describe_schedule}};
_Static_assert(ARRAY_LEN(sources) + 1 == ARRAY_LEN(types), "each source has a type");

/* ---- a page ---- */

struct delegation_scan {
    struct id account;
    unsigned type, partition;
    struct bytes from; /* the first key to read there */
    int64_t items_left, rows_left;
};

static enum err add_row(struct procedure *p, struct delegation_scan *scan, struct bytes key, struct bytes value)
{
    const struct delegation_source *source = &sources[scan->type];
    struct candidate row = {.rows = procedure_rows(p, scan->partition),
                            .account = scan->account,
                            .wall_ms = p->wall_ms,
                            .key = key,
                            .value = value};
    buf_add_str(&row.path, source->path);
    enum err err = source->describe == NULL ? OK : source->describe(&row);
    if (err == OK) {
        struct delegation item = {0};
        struct buf packed = {0};
        FIELD_SET(delegation_fields, &item, struct delegation, type, (int)scan->type);
        FIELD_SET(delegation_fields, &item, struct delegation, path, buf_bytes(&row.path));
        if (row.name.len > 0) {
            FIELD_SET(delegation_fields, &item, struct delegation, name, row.name);
        }
        field_pack(&packed, delegation_fields, &item);
        reply_item(p->reply, delegation_fields, buf_bytes(&packed));
        buf_free(&packed);
        scan->items_left--;
    }
    scan->rows_left--;
    buf_free(&row.path);
    return err == ERR_NOT_FOUND ? OK : err;
}

static void encode_cursor(const struct delegation_scan *scan, struct bytes key, struct buf *out)
{
    struct buf raw = {0};
    buf_add_be(&raw, 1, scan->type);
    buf_add_be(&raw, 2, scan->partition);
    buf_add_bytes(&raw, key);
    text_base64url_add(out, buf_bytes(&raw));
    buf_free(&raw);
}

static enum err decode_cursor(struct procedure *p, struct bytes cursor, struct delegation_scan *scan)
{
    size_t cap = CURSOR_HEAD_BYTES + LIMIT_KEY_BYTES - sizeof(struct id), len = 0;
    uint8_t *raw = arena_alloc(p->arena, cap);
    if (!text_base64url_decode(cursor, raw, cap, &len) || len < CURSOR_HEAD_BYTES) {
        return ERR_INVALID_CURSOR;
    }
    scan->type = raw[0];
    scan->partition = (unsigned)get_be(raw + 1, 2);
    scan->from = bytes_of(raw + CURSOR_HEAD_BYTES, len - CURSOR_HEAD_BYTES);
    bool is_valid = scan->type < ARRAY_LEN(sources) && scan->partition >= 1 && scan->partition <= p->partitions;
    return is_valid ? OK : ERR_INVALID_CURSOR;
}

/* Scans one table in one partition. Sets the reply's cursor if the page ends there. */
static enum err scan_table(struct procedure *p, struct delegation_scan *scan)
{
    const struct delegation_source *source = &sources[scan->type];
    if (source->is_by_account && scan->partition != id_partition(scan->account)) {
        return OK;
    }
    struct walk walk = walk_of(procedure_rows(p, scan->partition), source->table,
                               source->is_by_account ? id_bytes(&scan->account) : BYTES_NONE);
    struct bytes key, value;
    enum err err;
    if (scan->from.len > 0) {
        walk_begin(&walk, scan->from);
    }
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        if (scan->items_left == 0 || scan->rows_left == 0) {
            encode_cursor(scan, key, &p->reply->cursor);
            return OK;
        }
        TRY(add_row(p, scan, key, value));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err list(struct procedure *p)
{
    const struct list_delegations_in *in = p->in;
    struct delegation_scan scan = {
        .partition = 1, .items_left = in->limit > 0 ? in->limit : LIMIT_PAGE_DEFAULT, .rows_left = ROWS_PER_PAGE};
    struct bytes name = name_key(NAME_USERNAME, in->username, p->arena);
    TRY(in->cursor.len > 0 ? decode_cursor(p, in->cursor, &scan) : OK);
    TRY(name.len > 0 ? OK : ERR_NOT_FOUND);
    TRY(name_find(procedure_rows(p, partition_of_name(name, p->partitions)), name, &scan.account));
    p->reply->fields = delegation_fields;
    while (scan.type < ARRAY_LEN(sources) && p->reply->cursor.len == 0) {
        TRY(scan_table(p, &scan));
        scan.from = BYTES_NONE;
        if (++scan.partition > p->partitions) {
            scan.partition = 1;
            scan.type++;
        }
    }
    return OK;
}

static const struct step list_steps[] = {{"read", step_read_all, false}, {"list", list, false}, {0}};

static const struct table tables[] = {{0}};
static const struct op ops[] = {{.tag = 1,
                                 .type = OP_PROCEDURE,
                                 .flags = OP_PAGE,
                                 .role = ROLE_ADMIN,
                                 .success = 200,
                                 .name = "list_user_delegations",
                                 .method = METHOD_GET,
                                 .path = "/v1/users/{username}/delegations",
                                 .summary = "List the webhooks, invitations and scripts that act for an account",
                                 .in = list_delegations_fields,
                                 .in_size = sizeof(struct list_delegations_in),
                                 .out = delegation_fields,
                                 .steps = list_steps,
                                 .scope = NEEDS_SESSION},
                                {.tag = 2,
                                 .type = OP_PROCEDURE,
                                 .flags = OP_PAGE,
                                 .role = ROLE_ADMIN,
                                 .success = 200,
                                 .name = "list_paused_webhooks",
                                 .method = METHOD_GET,
                                 .path = "/v1/cluster/paused-webhooks",
                                 .summary = "List the paused incoming webhooks of all communities",
                                 .in = paused_webhooks_in_fields,
                                 .in_size = sizeof(struct paused_webhooks_in),
                                 .out = paused_webhook_fields,
                                 .steps = paused_webhooks_steps,
                                 .scope = NEEDS_SESSION},
                                {0}};

const struct kind delegations_kind = {.id = KIND_DELEGATIONS, .name = "delegations", .tables = tables, .ops = ops};
