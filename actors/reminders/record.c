#include "actors/reminders/record.h"
#include "actors/features.h"
#include "actors/reminders/feed.h"

#include "actors/auth/limits.h"
#include "actors/reminders/alert.h"
#include "actors/reminders/checklist.h"
#include "actors/reminders/due.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/undo.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

const char *const reminder_statuses[] = {"todo", "doing", "done", NULL};

const struct field reminder_fields[] = {
    FIELD_ID(1, reminder, id, FIELD_REQUIRED),
    FIELD_STRING(2, reminder, title, 1, LIMIT_TITLE_CHARS, FIELD_REQUIRED),
    FIELD_STRING(3, reminder, content, 0, LIMIT_CONTENT_BYTES, FIELD_REQUIRED),
    FIELD_WHEN(4, reminder, due_at, all_day, 0),
    FIELD_BOOL(5, reminder, public, FIELD_REQUIRED),
    FIELD_ENUM(6, reminder, status, reminder_statuses, FIELD_REQUIRED),
    FIELD_BOOL(7, reminder, completed, FIELD_REQUIRED),
    FIELD_STRING(8, reminder, assignee, 0, LIMIT_USERNAME_CHARS, 0),
    FIELD_STRING(9, reminder, created_by, 0, LIMIT_USERNAME_CHARS, FIELD_REQUIRED),
    FIELD_TIME(10, reminder, created_at, FIELD_REQUIRED),
    FIELD_TIME(11, reminder, updated_at, FIELD_REQUIRED),
    {.name = "owner_id", .tag = 12, .type = TYPE_ID, .offset = offsetof(struct reminder, owner)},
    FIELD_ID(13, reminder, assignee_id, 0),
    FIELD_INT(14, reminder, version, 0, INT64_MAX, FIELD_HIDDEN),
    FIELD_STRING(15, reminder, time_zone, 0, LIMIT_ZONE_BYTES, 0),
    FIELD_STRING(16, reminder, recurrence, 0, LIMIT_RECURRENCE_BYTES, FIELD_TEXT),
    FIELD_TIME(17, reminder, snoozed_until, 0),
    FIELD_TIME(18, reminder, fired_at, 0),
    FIELD_TIME(19, reminder, starts_at, FIELD_HIDDEN),
    FIELD_TIME(20, reminder, armed_at, FIELD_HIDDEN),
    FIELD_TIME(21, reminder, occurrence_at, 0),
    FIELD_TIME(22, reminder, next_at, FIELD_HIDDEN),
    FIELD_TIME(23, reminder, day_ends_at, FIELD_HIDDEN),
    FIELD_TIME(24, reminder, day_rings_at, FIELD_HIDDEN),
    FIELD_TIME(25, reminder, over_at, FIELD_HIDDEN),
    FIELD_TIME(26, reminder, finished_ms, FIELD_HIDDEN),
    FIELD_BOOL(40, reminder, of_tasks, FIELD_HIDDEN),
    {FIELD_AT(TYPE_BYTES, 41, reminder, undo, FIELD_HIDDEN), .since = UNDO_SINCE},
    {FIELD_AT(TYPE_TIME, 50, reminder, completed_at, 0), .since = COMPLETION_SINCE},
    {FIELD_AT(TYPE_STRING, 51, reminder, completed_by, 0), .max = LIMIT_USERNAME_CHARS, .since = COMPLETION_SINCE},
    {FIELD_AT(TYPE_ID, 52, reminder, snoozed_by, FIELD_HIDDEN), .since = SNOOZE_AUTHOR_SINCE},
    {FIELD_AT(TYPE_INT, 53, reminder, alert_before_ms, 0), .max = LIMIT_ALERT_MS, .since = EARLY_ALERT_SINCE},
    {FIELD_AT(TYPE_ID, 60, reminder, list, 0), .since = REMINDER_LISTS_SINCE},
    CHECKLIST_FIELD(61, reminder, reminder_step_fields, 0),
    {FIELD_AT(TYPE_ID, 62, reminder, author_id, 0), .since = REMINDER_LISTS_SINCE},
    {FIELD_AT(TYPE_ID, 63, reminder, created_by_id, FIELD_HIDDEN), .since = REMINDER_LISTS_SINCE},
    {FIELD_AT(TYPE_ID, 64, reminder, completed_by_id, 0), .since = COMPLETION_SINCE},
    FIELDS_NAMED("Reminder")};

enum err reminder_load(struct rows *rows, struct id id, struct reminder *out, struct bytes *out_packed)
{
    TRY(rows_get(rows, TABLE_REMINDER, id_bytes(&id), out_packed));
    return field_unpack(reminder_fields, *out_packed, out);
}

struct due_key due_key(int64_t armed_at, struct id id)
{
    struct due_key key = {{0}};
    uint64_t biased = (uint64_t)armed_at ^ 1ULL << 63; /* before 1970 comes first */
    put_be(key.b, 8, biased);
    memcpy(key.b + 8, id.b, sizeof id.b);
    return key;
}

int64_t due_key_time(struct bytes key)
{
    return (int64_t)(key_u64(key) ^ 1ULL << 63);
}

struct id due_key_id(struct bytes key)
{
    struct id id;
    CHECK(key.len >= 8 + sizeof id.b);
    memcpy(id.b, key.ptr + 8, sizeof id.b);
    return id;
}

enum err reminder_index(struct rows *rows, const struct reminder *r)
{
    return reminder_index_new(rows, r, BYTES_NONE);
}

enum err reminder_index_new(struct rows *rows, const struct reminder *r, struct bytes run_hint)
{
    struct id_pair mine = id_pair(r->owner, r->id), assigned = id_pair(r->assignee_id, r->id);
    TRY(rows_put(rows, TABLE_REMINDER_BY_OWNER, id_pair_bytes(&mine), run_hint));
    if (r->public) {
        TRY(rows_put(rows, TABLE_REMINDER_PUBLIC, id_bytes(&r->id), BYTES_NONE));
    }
    if (!id_is_none(r->assignee_id)) {
        TRY(rows_put(rows, TABLE_REMINDER_BY_ASSIGNEE, id_pair_bytes(&assigned), BYTES_NONE));
    }
    return OK;
}

enum err reminder_unindex(struct rows *rows, const struct reminder *r)
{
    struct id_pair mine = id_pair(r->owner, r->id), assigned = id_pair(r->assignee_id, r->id);
    TRY(rows_del(rows, TABLE_REMINDER_BY_OWNER, id_pair_bytes(&mine)));
    if (r->public) {
        TRY(rows_del(rows, TABLE_REMINDER_PUBLIC, id_bytes(&r->id)));
    }
    if (!id_is_none(r->assignee_id)) {
        TRY(rows_del(rows, TABLE_REMINDER_BY_ASSIGNEE, id_pair_bytes(&assigned)));
    }
    return OK;
}

/* ---- invariants ---- */

static const uint8_t indexes[] = {TABLE_REMINDER_BY_OWNER, TABLE_REMINDER_PUBLIC, TABLE_REMINDER_BY_ASSIGNEE,
                                  TABLE_REMINDER_DUE};

static enum err check_record(struct rows *rows, const struct reminder *r, uint64_t *out_indexes)
{
    struct id_pair mine = id_pair(r->owner, r->id), assigned = id_pair(r->assignee_id, r->id);
    struct bytes value;
    bool armed = REMINDER_HAS(r, armed_at), rings = REMINDER_HAS(r, due_at) && !r->completed;
    bool indexed = rows_get(rows, TABLE_REMINDER_BY_OWNER, id_pair_bytes(&mine), &value) == OK &&
                   (rows_get(rows, TABLE_REMINDER_PUBLIC, id_bytes(&r->id), &value) == OK) == r->public &&
                   (rows_get(rows, TABLE_REMINDER_BY_ASSIGNEE, id_pair_bytes(&assigned), &value) == OK) ==
                       !id_is_none(r->assignee_id) &&
                   (rings || !armed);
    bool times = (!REMINDER_HAS(r, next_at) || (armed && REMINDER_HAS(r, recurrence))) &&
                 (!REMINDER_HAS(r, snoozed_until) || (armed && r->armed_at == r->snoozed_until)) &&
                 REMINDER_HAS(r, starts_at) == REMINDER_HAS(r, recurrence) &&
                 ((!REMINDER_HAS(r, occurrence_at) && !REMINDER_HAS(r, over_at)) || REMINDER_HAS(r, recurrence)) &&
                 REMINDER_HAS(r, day_ends_at) == (r->all_day && REMINDER_HAS(r, due_at)) &&
                 REMINDER_HAS(r, day_rings_at) == REMINDER_HAS(r, day_ends_at);
    *out_indexes += 1U + r->public + !id_is_none(r->assignee_id) + alert_is_pending(rows, r);
    return indexed && times && r->completed == (r->status == DONE) ? due_check(rows, r, out_indexes) : ERR_CORRUPT;
}

enum err reminders_check(struct rows *rows, struct arena *arena)
{
    struct walk walk = walk_of(rows, TABLE_REMINDER, BYTES_NONE);
    struct bytes key, value;
    uint64_t wanted = 0, found = 0;
    enum err err;
    (void)arena;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct reminder r = {0};
        TRY(field_unpack(reminder_fields, value, &r));
        TRY(check_record(rows, &r, &wanted));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        uint64_t count;
        TRY(walk_count(rows, indexes[i], BYTES_NONE, &count));
        found += count;
    }
    return found == wanted ? feed_check(rows) : ERR_CORRUPT;
}

/* ---- repairing: the indexes are made anew from the records ---- */

enum err reminders_repair(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_REMINDER, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        TRY(walk_erase(rows, indexes[i], BYTES_NONE));
    }
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct reminder r = {0};
        TRY(field_unpack(reminder_fields, value, &r));
        TRY(reminder_index(rows, &r));
        TRY(due_repair(rows, &r));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
