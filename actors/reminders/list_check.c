/* Checks and repairs the tables that are derived from the records of lists and reminders. */
#include "actors/reminders/attribution.h"
#include "actors/reminders/listed.h"
#include "node/base/walk.h"

static const uint8_t indexes[] = {TABLE_LIST_BY_OWNER, TABLE_LIST_BY_MEMBER, TABLE_LIST_ITEM,
                                  TABLE_REMINDER_ATTRIBUTION};

struct list_audit {
    struct rows *rows;
    bool repairs;
    uint64_t index_rows;
};

static enum err require_row(struct list_audit *audit, uint8_t table, struct bytes key, struct bytes value)
{
    struct bytes found;
    audit->index_rows += table != TABLE_LIST_CLEANUP;
    if (audit->repairs) {
        return rows_put(audit->rows, table, key, value);
    }
    return rows_get(audit->rows, table, key, &found) == OK && bytes_eq(found, value) ? OK : ERR_CORRUPT;
}

static enum err require_pair(struct list_audit *audit, uint8_t table, struct id_pair key, struct bytes value)
{
    return require_row(audit, table, id_pair_bytes(&key), value);
}

static enum err audit_list(struct list_audit *audit, struct bytes packed)
{
    struct reminder_list list = {0};
    struct list_member member;
    TRY(field_unpack(reminder_list_fields, packed, &list));
    for (struct bytes rest = list.members; list_members_next(&rest, &member);) {
        uint8_t status = (uint8_t)member.status;
        if (id_eq(member.id, list.owner_id) || list_is_left_by(audit->rows, list.id, member.id)) {
            return ERR_CORRUPT;
        }
        TRY(require_pair(audit, TABLE_LIST_BY_MEMBER, id_pair(member.id, list.id), bytes_of(&status, 1)));
    }
    return require_pair(audit, TABLE_LIST_BY_OWNER, id_pair(list.owner_id, list.id), BYTES_NONE);
}

static enum err audit_reminder(struct list_audit *audit, struct bytes packed)
{
    struct reminder r = {0};
    struct reminder_list list;
    TRY(field_unpack(reminder_fields, packed, &r));
    const struct attributions named = attributions_of(&r);
    for (size_t i = 0; i < named.len; i++) {
        TRY(require_pair(audit, TABLE_REMINDER_ATTRIBUTION, id_pair(named.accounts[i], r.id), BYTES_NONE));
    }
    if (!reminder_is_listed(&r)) {
        return id_is_none(r.author_id) ? OK : ERR_CORRUPT;
    }
    enum err err = list_load(audit->rows, NULL, r.list, &list);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (r.of_tasks || (err == OK && !id_eq(list.owner_id, r.owner))) {
        return ERR_CORRUPT;
    }
    struct listed_keys keys = listed_keys_of(&r);
    for (size_t i = 0; i < keys.len; i++) {
        struct id account = keys.keys[i].account;
        bool needs_membership = id_eq(account, r.author_id) || !id_eq(account, r.assignee_id);
        bool needs_cleanup = err != OK;
        if (!id_is_none(account)) {
            needs_cleanup =
                err == OK && needs_membership && list_membership(audit->rows, r.list, account) != LIST_MEMBER;
        }
        if (needs_cleanup) {
            TRY(require_pair(audit, TABLE_LIST_CLEANUP, id_pair(account, r.list), BYTES_NONE));
        }
        TRY(require_row(audit, TABLE_LIST_ITEM, bytes_of(&keys.keys[i], sizeof *keys.keys), BYTES_NONE));
    }
    return OK;
}

static enum err audit_table(struct list_audit *audit, uint8_t table,
                            enum err (*visit)(struct list_audit *audit, struct bytes packed))
{
    struct walk walk = walk_of(audit->rows, table, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct buf copy = {0}; /* a repair's writes end the value */
        buf_add_bytes(&copy, value);
        err = visit(audit, buf_bytes(&copy));
        buf_free(&copy);
        TRY(err);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err lists_check(struct rows *rows)
{
    struct list_audit audit = {.rows = rows};
    uint64_t found = 0;
    TRY(audit_table(&audit, TABLE_LIST, audit_list));
    TRY(audit_table(&audit, TABLE_REMINDER, audit_reminder));
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        uint64_t count;
        TRY(walk_count(rows, indexes[i], BYTES_NONE, &count));
        found += count;
    }
    return found == audit.index_rows ? OK : ERR_CORRUPT;
}

enum err lists_repair(struct rows *rows)
{
    struct list_audit audit = {.rows = rows, .repairs = true};
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        TRY(walk_erase(rows, indexes[i], BYTES_NONE));
    }
    TRY(audit_table(&audit, TABLE_LIST, audit_list));
    return audit_table(&audit, TABLE_REMINDER, audit_reminder);
}
