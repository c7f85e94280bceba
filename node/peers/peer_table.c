/* Finds, evicts and ages the entries of a table. A search is linear: most tables have one entry for each node. */
#include "node/peers/peer_table.h"

#include <stdlib.h>

#include "node/base/limits.h"

void peer_table_close(struct peer_table *table)
{
    for (size_t i = 0; i < table->len; i++) {
        free(table->entries[i].item);
    }
    free(table->entries);
}

struct peer_table_entry *peer_table_find(const struct peer_table *table, struct peer_key key)
{
    for (size_t i = 0; i < table->len; i++) {
        const struct peer_key *known = &table->entries[i].key;
        if (known->replica == key.replica && known->partition == key.partition && bytes_eq(known->name, key.name)) {
            return &table->entries[i];
        }
    }
    return NULL;
}

/* Returns an entry without an item: a further one, or in a full table the oldest. */
static struct peer_table_entry *make_room(struct peer_table *table)
{
    if (table->len < (table->report->capacity != 0 ? table->report->capacity : LIMIT_PEERS)) {
        table->entries = mem_realloc(table->entries, (table->len + 1) * sizeof *table->entries);
        return &table->entries[table->len++];
    }
    struct peer_table_entry *oldest = &table->entries[0];
    for (size_t i = 1; i < table->len; i++) {
        if (table->entries[i].updated_ms < oldest->updated_ms) {
            oldest = &table->entries[i];
        }
    }
    free(oldest->item);
    return oldest;
}

void *peer_table_update(struct peer_table *table, struct peer_key key, int64_t now_ms)
{
    struct peer_table_entry *entry = peer_table_find(table, key);
    if (entry == NULL) {
        const size_t size = table->report->size;
        uint8_t *item = mem_zalloc(size + key.name.len + 1); /* the name follows the item; both may be empty */
        if (key.name.len > 0) {
            key.name.ptr = memcpy(item + size, key.name.ptr, key.name.len);
        }
        entry = make_room(table);
        entry->key = key;
        entry->item = item;
    }
    entry->updated_ms = now_ms;
    return entry->item;
}

bool peer_table_is_fresh(const struct peer_table *table, const struct peer_table_entry *entry, int64_t now_ms)
{
    const struct peer_report *report = table->report;
    return entry != NULL && (report->fresh_ms == 0 || now_ms - entry->updated_ms < report->fresh_ms) &&
           (report->is_current == NULL || report->is_current(table->node, entry));
}

struct peer_table_entry *peer_table_next(const struct peer_table *table, const struct peer_table_entry *previous,
                                         int64_t now_ms)
{
    for (size_t i = previous == NULL ? 0 : (size_t)(previous - table->entries) + 1; i < table->len; i++) {
        if (peer_table_is_fresh(table, &table->entries[i], now_ms)) {
            return &table->entries[i];
        }
    }
    return NULL;
}
