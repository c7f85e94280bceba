/* A bounded table of the last report from each peer. Reports are soft state: a peer repeats its report, and one that is
 * not repeated expires, so a node that dies needs to withdraw nothing.
 *
 * Invariants: there is one entry for each key, and at most `capacity` of them. An entry stays, however old, until a new
 * key needs its place; then the one that was updated longest ago goes. An item is allocated when its key first appears.
 *
 * The table has no lock. peer_reports.h shares tables among a node's threads. */
#ifndef BELFRY_PEERS_PEER_TABLE_H
#define BELFRY_PEERS_PEER_TABLE_H

#include "node/base/bytes.h"

struct field;
struct node;

/* What a report is about. Most use only `replica`. */
struct peer_key {
    uint64_t replica;
    unsigned partition;
    struct bytes name; /* the table copies it */
};

struct peer_table_entry {
    struct peer_key key;
    int64_t updated_ms; /* boot clock */
    void *item;
};

/* Declares a kind of report, and all its rules. */
struct peer_report {
    uint8_t type;               /* of the message that brings it; a node has one table for each */
    const struct field *fields; /* of that message, for peer_report_unpack and peer_report_broadcast */
    bool needs_trust;           /* peer_report_unpack accepts it only from a run that runs_trusts */
    size_t size;                /* of an item, which must own no memory */
    size_t capacity;            /* 0: LIMIT_PEERS */
    int64_t fresh_ms;           /* it is stale at this age; 0: at no age */
    /* If set, it is also stale while this returns false. It runs under the table's lock. */
    bool (*is_current)(struct node *node, const struct peer_table_entry *entry);
};

/* Set `report`, and `node` if the report has `is_current`. */
struct peer_table {
    const struct peer_report *report;
    struct node *node;
    struct peer_table_entry *entries; /* stale ones too; an update may move them */
    size_t len;
};

static inline struct peer_key peer_key_of(uint64_t replica)
{
    return (struct peer_key){.replica = replica};
}

void peer_table_close(struct peer_table *table);
/* Returns the key's item for the caller to change, and restarts its age. A new one is zeroed. */
void *peer_table_update(struct peer_table *table, struct peer_key key, int64_t now_ms);
/* Returns the key's entry, fresh or stale, or NULL. */
struct peer_table_entry *peer_table_find(const struct peer_table *table, struct peer_key key);
/* Returns false for NULL. */
bool peer_table_is_fresh(const struct peer_table *table, const struct peer_table_entry *entry, int64_t now_ms);
/* Returns the first fresh entry after `previous`, which is NULL at the start. Returns NULL at the end. */
struct peer_table_entry *peer_table_next(const struct peer_table *table, const struct peer_table_entry *previous,
                                         int64_t now_ms);

/* Visits the fresh entries as `entry`. */
#define PEER_TABLE_EACH(table, now_ms) \
    for (const struct peer_table_entry *entry = NULL; (entry = peer_table_next(table, entry, now_ms)) != NULL;)

#endif
