/* Writes and evaluates the seals of a channel's history. */
#include "actors/spaces/seal.h"

#include <sys/param.h>

#include "node/base/walk.h"

const struct field history_seal_fields[] = {FIELD_ID(1, history_seal, heir, 0),
                                            FIELD_INT(2, history_seal, sealed_ms, 0, INT64_MAX, 0),
                                            FIELD_INT(3, history_seal, from_ms, 0, INT64_MAX, 0), FIELDS_END};
#define SEAL_SET(row, member, value) FIELD_SET(history_seal_fields, row, struct history_seal, member, value)

static enum err seal_channel(struct command_context *ctx, struct channel *channel, struct id heir, int64_t from_ms)
{
    struct history_seal seal = {0};
    struct bytes rest = channel->seals, item;
    struct buf seals = {0};
    unsigned kept = 0;
    while (kept < LIMIT_CHANNEL_SEALS - 1 && field_objects_next(&rest, &item)) {
        kept++;
    }
    if (kept < LIMIT_CHANNEL_SEALS - 1) {
        SEAL_SET(&seal, heir, heir);
    }
    SEAL_SET(&seal, sealed_ms, ctx->order_ms);
    SEAL_SET(&seal, from_ms, from_ms); /* not before that of a seal which it replaces: that one bound the heir */
    buf_add_bytes(&seals, bytes_of(channel->seals.ptr, channel->seals.len - rest.len));
    field_objects_add(&seals, history_seal_fields, &seal);
    CHANNEL_SET(channel, seals, buf_bytes(&seals));
    enum err err = record_store(ctx->rows, TABLE_CHANNEL, id_bytes(&channel->id), channel_fields, channel);
    buf_free(&seals);
    return err;
}

enum err seals_add(struct command_context *ctx, struct id space, struct id heir)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct standing who;
    struct bytes id, value;
    enum err err;
    TRY(standing_load(ctx->rows, ctx->arena, space, heir, &who));
    if ((who.rights & RIGHT_ADMINISTRATOR) != 0) {
        return OK; /* they gain nothing */
    }
    while ((err = walk_next(&walk, &id, &value)) == OK) {
        struct channel channel = {0};
        unsigned rights = 0;
        int64_t from_ms = 0;
        TRY(record_load(ctx->rows, NULL, TABLE_CHANNEL, id, channel_fields, &channel));
        TRY(standing_in(ctx->rows, &who, &channel, &rights, &from_ms));
        if (channel.type != CHANNEL_FOLDER && (rights == 0 || from_ms > 0)) {
            TRY(seal_channel(ctx, &channel, heir, rights == 0 ? ctx->order_ms + 1 : from_ms));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err seals_apply(const struct channel *channel, const struct standing *who, int64_t *from_ms)
{
    struct bytes rest = channel->seals, item;
    int64_t unsealed_ms = 0, bound_ms = 0;
    while (field_objects_next(&rest, &item)) {
        struct history_seal seal = {0};
        TRY(field_unpack(history_seal_fields, item, &seal));
        unsealed_ms = MAX(unsealed_ms, seal.from_ms);
        if (id_is_none(seal.heir) || id_eq(seal.heir, who->member.id) || who->member.joined_ms >= seal.sealed_ms) {
            bound_ms = MAX(bound_ms, seal.from_ms);
        }
    }
    if ((who->rights & RIGHT_ADMINISTRATOR) != 0) {
        *from_ms = MIN(*from_ms, unsealed_ms);
    }
    *from_ms = MAX(*from_ms, bound_ms);
    return OK;
}
