/* Attributes the rows and the growth of a community to its owner. */
#include "actors/spaces/space_storage.h"

#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"

static enum err find_owner(struct rows *rows, struct id id, struct id *out)
{
    struct space space = {0};
    TRY(record_load(rows, NULL, TABLE_SPACE, id_bytes(&id), space_fields, &space));
    *out = space.owner_id;
    return OK;
}

/* Nobody pays for a conversation, or for the rest of a deleted community. */
static enum err measure(struct row_usage *row, struct id space)
{
    enum err err = find_owner(row->rows, space, &row->payer);
    row->cost++;
    if (err == OK) {
        row->bytes = row->key.len + row->value.len;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err space_measure_child(struct row_usage *row)
{
    struct id space;
    if (row->key.len < sizeof space.b) {
        return ERR_CORRUPT;
    }
    memcpy(space.b, row->key.ptr, sizeof space.b);
    return measure(row, space);
}

enum err space_measure_channel(struct row_usage *row)
{
    struct channel channel = {0};
    TRY(field_unpack(channel_fields, row->value, &channel));
    return measure(row, channel.space);
}

enum err space_measure_webhook(struct row_usage *row)
{
    struct channel_webhook webhook = {0};
    struct id space;
    TRY(field_unpack(channel_webhook_fields, row->value, &webhook));
    TRY(space_of_channel(row->rows, webhook.channel, &space));
    row->cost++;
    return measure(row, space);
}

/* A stranger stays the payer, so that no refusal tells them about the community. */
enum err space_charge_owner(struct procedure *p)
{
    const struct space_ask *in = p->in;
    struct id space;
    if (!id_is_placed(in->id, p->partitions)) {
        return OK;
    }
    struct rows *rows = procedure_rows(p, id_partition(in->id));
    struct id *owner = arena_alloc(p->arena, sizeof *owner);
    TRY(space_of_channel(rows, in->id, &space));
    if (id_is_none(space)) {
        space = in->id;
    }
    enum err err = space_find_member(rows, space, p->caller.account);
    if (err == OK) {
        err = find_owner(rows, space, owner);
    }
    if (err == OK) {
        p->payer = owner;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
