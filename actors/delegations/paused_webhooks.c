/* Lists the paused incoming webhooks of all communities. A pause is not stored, so a page checks a bounded number of
 * webhooks. The cursor is the id of the next one, which names its partition. */
#include "actors/delegations/paused_webhooks.h"

#include "actors/shared/steps.h"
#include "actors/spaces/delegations.h"
#include "actors/spaces/record.h"
#include "node/base/walk.h"

struct paused_webhook {
    struct fieldset set;
    struct bytes path, name, space_name, channel_name;
    struct id space, creator_id;
    int paused_reason;
};
const struct field paused_webhook_fields[] = {
    FIELD_STRING(1, paused_webhook, path, 0, 0, FIELD_REQUIRED),
    FIELD_STRING(2, paused_webhook, name, 0, 0, FIELD_REQUIRED),
    FIELD_ID(3, paused_webhook, space, FIELD_REQUIRED),
    FIELD_STRING(4, paused_webhook, space_name, 0, 0, FIELD_REQUIRED),
    FIELD_STRING(5, paused_webhook, channel_name, 0, 0, FIELD_REQUIRED),
    FIELD_ID(6, paused_webhook, creator_id, FIELD_REQUIRED),
    FIELD_ENUM(7, paused_webhook, paused_reason, channel_webhook_pauses, FIELD_REQUIRED),
    FIELDS_NAMED("PausedWebhook")};
const struct field paused_webhooks_in_fields[] = {FIELD_INT(1, paused_webhooks_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                                  FIELD_CURSOR(2, paused_webhooks_in), FIELDS_END};

#define ITEM_SET(member, value) FIELD_SET(paused_webhook_fields, &item, struct paused_webhook, member, value)

static void add_id(struct buf *out, const char *before, struct id id)
{
    char text[ID_TEXT_BYTES];
    id_format(id, text);
    buf_add_str(out, before);
    buf_add(out, text, sizeof text);
}

/* Errors: ERR_NOT_FOUND, the webhook is not paused, or its channel is deleted. */
static enum err add_if_paused(struct procedure *p, struct rows *rows, const struct channel_webhook *webhook)
{
    struct paused_webhook item = {0};
    struct channel channel = {0};
    struct space space = {0};
    struct buf path = {0}, packed = {0};
    struct id creator;
    enum channel_webhook_pause pause;
    TRY(channel_webhook_creator(rows, webhook, &creator));
    TRY(channel_webhook_find_pause(p, webhook->channel, creator, &pause));
    if (pause == PAUSE_NONE) {
        return ERR_NOT_FOUND;
    }
    TRY(channel_find(rows, webhook->channel));
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&webhook->channel), channel_fields, &channel));
    TRY(record_load(rows, NULL, TABLE_SPACE, id_bytes(&channel.space), space_fields, &space));
    add_id(&path, "/v1/channels/", webhook->channel);
    add_id(&path, "/webhooks/", webhook->id);
    ITEM_SET(path, buf_bytes(&path));
    ITEM_SET(name, webhook->name);
    ITEM_SET(space, channel.space);
    ITEM_SET(space_name, space.name);
    ITEM_SET(channel_name, channel.name);
    ITEM_SET(creator_id, creator);
    ITEM_SET(paused_reason, (int)pause);
    field_pack(&packed, paused_webhook_fields, &item);
    reply_item(p->reply, paused_webhook_fields, buf_bytes(&packed));
    buf_free(&packed);
    buf_free(&path);
    return OK;
}

struct paused_webhook_scan {
    struct id from;
    int64_t items_left, rows_left;
};

/* Sets the reply's cursor if the page ends in this partition. */
static enum err scan_partition(struct procedure *p, unsigned partition, struct paused_webhook_scan *scan)
{
    struct rows *rows = procedure_rows(p, partition);
    struct walk walk = walk_of(rows, TABLE_CHANNEL_WEBHOOK, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    if (partition == id_partition(scan->from)) {
        walk_begin(&walk, id_bytes(&scan->from));
    }
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct channel_webhook webhook = {0};
        TRY(field_unpack(channel_webhook_fields, value, &webhook));
        if (scan->items_left == 0 || scan->rows_left == 0) {
            add_id(&p->reply->cursor, "", webhook.id);
            return OK;
        }
        scan->rows_left--;
        err = add_if_paused(p, rows, &webhook);
        if (err != ERR_NOT_FOUND) {
            TRY(err);
            scan->items_left--;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err list(struct procedure *p)
{
    const struct paused_webhooks_in *in = p->in;
    struct paused_webhook_scan scan = {.items_left = in->limit > 0 ? in->limit : LIMIT_PAGE_DEFAULT,
                                       .rows_left = LIMIT_PAGE};
    unsigned partition = 1;
    if (in->cursor.len > 0) {
        if (!id_parse(in->cursor, &scan.from) || !id_is_placed(scan.from, p->partitions)) {
            return ERR_INVALID_CURSOR;
        }
        partition = id_partition(scan.from);
    }
    p->reply->fields = paused_webhook_fields;
    for (; partition <= p->partitions && p->reply->cursor.len == 0; partition++) {
        TRY(scan_partition(p, partition, &scan));
    }
    return OK;
}

const struct step paused_webhooks_steps[] = {{"read", step_read_all, false}, {"list", list, false}, {0}};
