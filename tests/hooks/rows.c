/* Lists every stored row with what its table declares, for tools/lib/explorer/audit.py. It finds a row's account by the
 * row's parents and not by the table's payer, which is what the list is compared with. */
#include "actors/auth/auth.h"
#include "actors/files/files.h"
#include "actors/queue/reducers/ownership.h"
#include "actors/queue/rows/topic_usage.h"
#include "actors/reminders/order.h"
#include "actors/spaces/record.h"
#include "actors/spaces/spaces.h"
#include "node/core/snapshot.h"
#include "node/core/unguarded_reads.h"
#include "tests/hooks/hooks.h"

struct listed_row {
    struct node_worker *worker;
    struct arena *arena;
    struct rows *rows;
    struct bytes key, value;
    /* The result. */
    bool is_orphan;
    struct id account, owner; /* the latter of its community */
    uint64_t bytes, items;
};

static bool exists(const struct listed_row *row, uint8_t table, struct id id)
{
    struct bytes value;
    return rows_get(unguarded_rows(snapshot_rows(row->worker, id_partition(id))), table, id_bytes(&id), &value) == OK;
}

static enum err find_reference(const struct listed_row *row, const struct table_parent *parent, struct bytes *out)
{
    const size_t len = parent->type == PARENT_TOPIC ? sizeof(uint64_t) : sizeof(struct id);
    struct bytes place = parent->place == PARENT_IN_KEY ? row->key : row->value;
    if (parent->place == PARENT_IN_RECORD) {
        void *record = arena_zalloc(row->arena, parent->record_size);
        TRY(field_unpack(parent->fields, row->value, record));
        place = bytes_of(record, parent->record_size);
    }
    if (place.len < parent->offset + len) {
        return ERR_CORRUPT;
    }
    *out = bytes_of(place.ptr + parent->offset, len);
    return OK;
}

static enum err find_owner(struct listed_row *row, enum parent_type type, struct id id)
{
    struct space space = {0};
    TRY(type == PARENT_CHANNEL ? space_of_channel(row->rows, id, &id) : OK);
    enum err err = record_load(row->rows, NULL, TABLE_SPACE, id_bytes(&id), space_fields, &space);
    row->owner = space.owner_id;
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err visit_parent(struct listed_row *row, const struct table_parent *parent)
{
    struct bytes reference;
    struct topic topic;
    struct id id;
    if (parent->type == PARENT_NONE) {
        return OK;
    }
    TRY(find_reference(row, parent, &reference));
    if (parent->type == PARENT_TOPIC) {
        if (topic_of_child(row->rows, reference, &topic) == OK) {
            row->account = *topic_storage_payer(&topic);
        } else if (key_u64(reference) != 0) {
            row->is_orphan = true;
        }
        return OK;
    }
    memcpy(id.b, reference.ptr, sizeof id.b);
    if (parent->type == PARENT_ACCOUNT) {
        row->account = id;
    } else {
        TRY(find_owner(row, parent->type, id));
    }
    if (id_is_placed(id, row->worker->node->data_partitions)) {
        const bool is_channel = parent->type == PARENT_CHANNEL; /* or a wall, or a conversation */
        row->is_orphan |= !((is_channel || parent->type == PARENT_ACCOUNT) && exists(row, TABLE_ACCOUNT, id)) &&
                          !((is_channel || parent->type == PARENT_SPACE) && exists(row, TABLE_SPACE_STATE, id)) &&
                          !(is_channel && exists(row, TABLE_CHANNEL, id));
    }
    return OK;
}

/* In the order of a list's reminders, the list takes the place of the account. Returns false for other rows. */
static bool visit_list_order(struct listed_row *row, const struct table *table)
{
    struct order_key key = {0};
    if (table->id == TABLE_REMINDER_ORDER && row->key.len == sizeof key) {
        memcpy(&key, row->key.ptr, sizeof key);
    }
    if (key.scope != ORDER_LIST) {
        return false;
    }
    row->is_orphan = !exists(row, TABLE_LIST, key.account);
    return true;
}

/* A topic's messages share rows, and a file's content is outside the state. */
static enum err add_contents(struct listed_row *row, uint8_t table)
{
    if (table == TABLE_TOPIC) {
        struct topic topic = {0};
        struct topic_state state;
        struct bytes name;
        TRY(field_unpack(topic_fields, row->value, &topic));
        TRY(topic_state_find(row->rows, (uint64_t)topic.tid, &state, &name));
        row->account = *topic_storage_payer(&topic);
        row->items += state.retained;
    } else if (table == TABLE_FILE) {
        struct file file = {0};
        TRY(field_unpack(file_fields, row->value, &file));
        row->bytes = (uint64_t)file.size;
    }
    return OK;
}

static void add_hex(struct buf *out, struct bytes bytes)
{
    buf_add_char(out, ' ');
    for (size_t i = 0; i < bytes.len; i++) {
        buf_add_char(out, "0123456789abcdef"[bytes.ptr[i] >> 4]);
        buf_add_char(out, "0123456789abcdef"[bytes.ptr[i] & 15]);
    }
}

static enum err list_table(struct listed_row blank, const struct table *table, struct buf *out)
{
    struct walk walk = walk_of(blank.rows, table->id, BYTES_NONE);
    enum err err;
    while ((err = walk_next(&walk, &blank.key, &blank.value)) == OK) {
        struct listed_row row = blank;
        row.bytes = row.key.len + row.value.len;
        arena_reset(row.arena);
        TRY(visit_list_order(&row, table) ? OK : visit_parent(&row, &table->parent));
        TRY(visit_parent(&row, &table->second_parent));
        TRY(add_contents(&row, table->id));
        bool is_paid = table->payer.measure != NULL || table->paid_through != 0;
        if (table->payer.categories == 1U << USAGE_COMMUNITIES) {
            row.account = row.owner;
            is_paid = !id_is_none(row.owner);
        }
        buf_printf(out, "%s %d %d %d %llu %llu", table->name, is_paid, table->stays != NULL, row.is_orphan,
                   (unsigned long long)row.bytes, (unsigned long long)row.items);
        add_hex(out, id_bytes(&row.account));
        add_hex(out, row.key);
        buf_add_char(out, '\n');
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

void rows_respond(struct node_worker *worker, struct http_conn *conn)
{
    struct arena arena = {0};
    struct buf out = {0};
    const struct table *table;
    const char *last = "the snapshot";
    enum err err = snapshot_renew(worker);
    for (unsigned partition = 0; partition <= worker->node->data_partitions && err == OK; partition++) {
        const struct listed_row blank = {worker, &arena, unguarded_rows(snapshot_rows(worker, partition)), .items = 1};
        for (struct table_cursor at = {0}; err == OK && (table = table_next(&at)) != NULL;) {
            last = table->name;
            err = list_table(blank, table, &out);
        }
    }
    if (err != OK) {
        out.len = 0;
        buf_printf(&out, "cannot read %s as declared: %s", last, err_code(err));
    }
    hook_respond(conn, err == OK ? 200 : 500, buf_bytes(&out));
    buf_free(&out);
    arena_close(&arena);
}
