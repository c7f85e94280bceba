/* Ranks the reminders of an account or a list, and writes as many of them as the calendar feed holds. */
#include "actors/reminders/feed_choice.h"

#include <stdlib.h>

#include "actors/reminders/ics.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/listed.h"

enum rank { RANK_SERIES, RANK_UPCOMING, RANK_OVERDUE, RANK_DONE };

struct candidate {
    struct id id;
    enum rank rank;
    int64_t order; /* within a rank, lowest first: the soonest of those that will fire, the latest of the others */
};

struct candidates {
    struct buf items; /* struct candidate */
    bool incomplete;  /* some of the source's reminders were not read */
};

static struct candidate candidate_of(const struct reminder *r)
{
    if (REMINDER_HAS(r, armed_at)) {
        return (struct candidate){r->id, REMINDER_HAS(r, recurrence) ? RANK_SERIES : RANK_UPCOMING, r->armed_at};
    }
    return (struct candidate){r->id, r->completed ? RANK_DONE : RANK_OVERDUE, -r->due_at};
}

static int compare_newest_first(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    return memcmp(b->id.b, a->id.b, sizeof a->id.b);
}

static int compare(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->rank != b->rank) {
        return a->rank < b->rank ? -1 : 1;
    }
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    return compare_newest_first(a, b);
}

static size_t count_of(const struct candidates *list)
{
    return list->items.len / sizeof(struct candidate);
}

static void sort(struct candidates *list, int (*order)(const void *, const void *))
{
    if (count_of(list) > 1) {
        qsort(list->items.ptr, count_of(list), sizeof(struct candidate), order);
    }
}

static void add_record(const struct reminder *r, struct candidates *out)
{
    struct candidate candidate = candidate_of(r);
    buf_add(&out->items, &candidate, sizeof candidate);
}

static enum err add(struct rows *rows, struct id id, struct candidates *out)
{
    struct reminder r = {0};
    struct bytes packed;
    enum err err = reminder_load(rows, id, &r, &packed);
    if (err == OK && REMINDER_HAS(&r, due_at)) {
        add_record(&r, out);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Adds the dated reminders of an open status, newest first. */
static enum err collect_open(struct rows *rows, const struct feed_source *source, uint8_t status,
                             struct candidates *out)
{
    struct order_key at = {source->id, (uint8_t)source->scope, status, {{0}, {0}}}; /* the start of RANK_DATED */
    bool is_sparse = status == TODO && source->scope == ORDER_OWN;
    /* A record that is not in memory or is remote seems to continue a run, so misses must not lead far ahead. */
    for (size_t seen = 0; seen <= 2 * count_of(out) + LIMIT_FEED_EVENTS; seen++) {
        struct reminder r;
        struct bytes packed = BYTES_NONE;
        enum err err = is_sparse ? order_next_sparse(rows, &at, &r, &packed) : order_next_row(rows, &at);
        if (err != OK || reminder_rank_due(&at.rank) != RANK_DATED) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        if (count_of(out) == LIMIT_FEED_ROWS) {
            break;
        }
        if (packed.len > 0) {
            add_record(&r, out);
        } else {
            TRY(add(rows, reminder_rank_id(&at.rank), out));
        }
    }
    out->incomplete = true;
    return OK;
}

/* Adds done reminders, latest first, until there is one more than the feed holds. */
static enum err collect_done(struct rows *rows, const struct feed_source *source, struct candidates *out)
{
    const struct order_key end = {source->id, (uint8_t)source->scope, DONE,
                                  reminder_rank(RANK_DATED, (struct id){{0}})};
    struct order_key at = {source->id, (uint8_t)source->scope, DONE, reminder_rank(RANK_UNDATED - 1, (struct id){{0}})};
    while (count_of(out) <= LIMIT_FEED_EVENTS) {
        struct bytes key, value;
        enum err err = rows_seek_lt(rows, TABLE_REMINDER_ORDER, bytes_of(&at, sizeof at), &key, &value);
        if (err != OK || key.len != sizeof at || memcmp(key.ptr, &end, sizeof end) <= 0) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        memcpy(&at, key.ptr, sizeof at);
        TRY(add(rows, reminder_rank_id(&at.rank), out));
    }
    out->incomplete = true;
    return OK;
}

static enum err collect_without_index(struct rows *rows, const struct feed_source *source, struct candidates *out)
{
    bool is_list = source->scope == ORDER_LIST;
    struct listed_key at = {.list = source->id}; /* an owner's key lacks the first of these three ids */
    size_t skipped = is_list ? 0 : sizeof at.account;
    const struct bytes before = bytes_of((const uint8_t *)&at + skipped, sizeof at - skipped);
    const struct bytes prefix = bytes_of(before.ptr, before.len - sizeof at.reminder);
    memset(at.reminder.b, 0xff, sizeof at.reminder.b);
    for (unsigned seen = 0;; seen++) {
        struct bytes key, value;
        enum err err = rows_seek_lt(rows, is_list ? TABLE_LIST_ITEM : TABLE_REMINDER_BY_OWNER, before, &key, &value);
        if (err != OK || !bytes_start_with(key, prefix)) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        if (seen == LIMIT_FEED_ROWS) {
            out->incomplete = true;
            return OK;
        }
        memcpy(at.reminder.b, key.ptr + prefix.len, sizeof at.reminder.b);
        TRY(add(rows, at.reminder, out));
    }
}

static enum err collect(struct rows *rows, const struct feed_source *source, struct candidates *out)
{
    bool has_index;
    TRY(index_is_complete(rows, &reminder_order, &has_index));
    if (!has_index) {
        return collect_without_index(rows, source, out);
    }
    TRY(collect_open(rows, source, DOING, out));
    TRY(collect_open(rows, source, TODO, out));
    return collect_done(rows, source, out);
}

/* In the order of the list. *out_all: whether all fitted. */
static enum err write_in_order(struct rows *rows, struct bytes name, const struct candidates *list, int64_t wall_ms,
                               struct buf *out, bool *out_all)
{
    struct ics *ics = ics_new(wall_ms);
    enum err err = OK;
    ics_set_name(ics, name);
    *out_all = true;
    for (size_t at = 0; at < list->items.len && err == OK && *out_all; at += sizeof(struct candidate)) {
        struct candidate candidate;
        struct reminder r = {0};
        struct bytes packed;
        memcpy(&candidate, list->items.ptr + at, sizeof candidate);
        *out_all = !ics_is_full(ics);
        err = reminder_load(rows, candidate.id, &r, &packed);
        if (err == OK) {
            ics_add(ics, &r);
        }
    }
    if (!*out_all || list->incomplete) {
        ics_mark_incomplete(ics);
    }
    ics_write_free(ics, out);
    return err;
}

enum err feed_choice_write(struct rows *rows, const struct feed_source *source, int64_t wall_ms, struct buf *out)
{
    struct candidates list = {0};
    enum err err = collect(rows, source, &list);
    size_t count = count_of(&list), start = out->len;
    bool all = false;
    if (err == OK && count <= LIMIT_FEED_EVENTS) { /* newest first: firing then changes neither order nor ETag */
        sort(&list, compare_newest_first);
        err = write_in_order(rows, source->name, &list, wall_ms, out, &all);
    }
    if (err == OK && !all) {
        out->len = start;
        sort(&list, compare);
        err = write_in_order(rows, source->name, &list, wall_ms, out, &all);
    }
    buf_free(&list.items);
    return err;
}
