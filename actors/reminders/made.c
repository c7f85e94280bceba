#include "actors/reminders/made.h"

#include "actors/reminders/record.h"
#include "node/base/event_list.h"
#include "node/base/walk.h"

const struct field made_in_fields[] = {FIELD_CURSOR(1, made_in), FIELDS_END};

/* Where the stream begins: behind the newest one, if the client names none. */
static enum err begin(struct rows *rows, struct id account, struct bytes cursor, struct id *out_behind)
{
    struct id last;
    struct bytes key, value;
    if (cursor.len > 0) {
        return id_parse(cursor, out_behind) ? OK : ERR_INVALID_CURSOR;
    }
    memset(last.b, 0xff, sizeof last.b);
    struct id_pair end = id_pair(account, last);
    enum err err = rows_seek_lt(rows, TABLE_REMINDER_BY_OWNER, id_pair_bytes(&end), &key, &value);
    *out_behind = (struct id){{0}};
    if (err == OK && bytes_start_with(key, id_bytes(&account))) {
        memcpy(out_behind->b, key.ptr + sizeof account.b, sizeof out_behind->b);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static void add_start(struct id behind, struct buf *out)
{
    char text[ID_TEXT_BYTES];
    id_format(behind, text);
    event_list_end(out, event_list_begin(out, EVENT_LIST_START, bytes_of(text, sizeof text)));
}

static enum err tell(struct rows *rows, struct id id, struct buf *out)
{
    char text[ID_TEXT_BYTES];
    struct bytes packed;
    id_format(id, text);
    TRY(rows_get(rows, TABLE_REMINDER, id_bytes(&id), &packed));
    size_t event = event_list_begin(out, "reminder.created", bytes_of(text, sizeof text));
    TRY(field_json_from_pack(out, reminder_fields, packed));
    event_list_end(out, event);
    return OK;
}

/* Ids rise within a partition, and an account's reminders are all in its own. */
enum err reminders_made_stream(struct query_context *ctx, const void *raw, uint64_t *cursor, size_t room,
                               struct buf *out)
{
    const struct made_in *in = raw;
    struct id account = ctx->caller.account, behind;
    struct rows *rows = ctx->rows(ctx, id_partition(account));
    struct buf *place = ctx->stream->place;
    struct bytes rest, value;
    enum err err = OK;
    if (place->len == 0) {
        TRY(begin(rows, account, in->cursor, &behind));
        buf_add(place, behind.b, sizeof behind.b);
        *cursor = 0;
        add_start(id_is_none(behind) ? id_make(0, id_partition(account), 0) : behind, out);
    }
    memcpy(behind.b, place->ptr, sizeof behind.b);
    struct walk walk = walk_of(rows, TABLE_REMINDER_BY_OWNER, id_bytes(&account));
    walk_begin(&walk, id_bytes(&behind));
    while (out->len < room && (err = walk_next(&walk, &rest, &value)) == OK) {
        if (bytes_eq(rest, id_bytes(&behind))) {
            continue;
        }
        memcpy(behind.b, rest.ptr, sizeof behind.b);
        TRY(tell(rows, behind, out));
        memcpy(place->ptr, behind.b, sizeof behind.b);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
