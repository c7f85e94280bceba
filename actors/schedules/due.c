/* Chooses the due schedules for one run of the alarm: round robin over the accounts that pay for their topics. */
#include "actors/queue/interface/from_reducers.h"
#include "actors/schedules/inner.h"

enum { TIME_BYTES = sizeof(uint64_t), SPAN_BYTES = TIME_BYTES + sizeof(uint64_t) };

/* The index rows of one topic at one time. Finding it costs one seek, however many rows it has. */
struct due_span {
    struct bytes from; /* the index key at which its remaining rows begin */
    struct due_span *next;
};
struct due_account {
    struct id id;
    struct due_span *first, *last;
};
struct due_survey {
    struct rows *rows;
    struct arena *arena;
    struct due_account accounts[LIMIT_SCHEDULE_BATCH];
    size_t len;
};

int64_t schedules_next_due(struct rows *rows)
{
    struct bytes key, value;
    return rows_seek_ge(rows, TABLE_SCHEDULE_DUE, BYTES_NONE, &key, &value) == OK ? (int64_t)key_u64(key) : INT64_MAX;
}

static struct bytes without_time(struct bytes due)
{
    return bytes_of(due.ptr + TIME_BYTES, due.len - TIME_BYTES);
}

static enum err add_span(struct due_survey *survey, struct bytes prefix)
{
    struct topic topic;
    TRY(topic_of_child(survey->rows, without_time(prefix), &topic));
    const struct id payer = *topic_storage_payer(&topic);
    struct due_span *span = arena_zalloc(survey->arena, sizeof *span);
    span->from = prefix;
    for (size_t i = 0; i < survey->len; i++) {
        struct due_account *account = &survey->accounts[i];
        if (id_eq(account->id, payer)) {
            account->last->next = span;
            account->last = span;
            return OK;
        }
    }
    survey->accounts[survey->len++] = (struct due_account){payer, span, span};
    return OK;
}

static enum err find_spans(struct due_survey *survey, int64_t wall_ms)
{
    struct queue_key from = {.len = 0};
    for (size_t spans = 0; spans < LIMIT_SCHEDULE_SPANS && survey->len < LIMIT_SCHEDULE_BATCH; spans++) {
        struct bytes due, value;
        enum err err = rows_seek_ge(survey->rows, TABLE_SCHEDULE_DUE, key_of(&from), &due, &value);
        if (err != OK || (int64_t)key_u64(due) > wall_ms) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(due.len > SPAN_BYTES ? OK : ERR_CORRUPT);
        from.len = 0;
        key_u64_add(&from, key_u64(due));
        key_u64_add(&from, key_u64(without_time(due)) + 1);
        err = add_span(survey, arena_copy(survey->arena, bytes_of(due.ptr, SPAN_BYTES)));
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}

/* Errors: ERR_NOT_FOUND, the account has no more. */
static enum err take_next(struct due_survey *survey, struct due_account *account, struct bytes *out_key)
{
    for (; account->first != NULL; account->first = account->first->next) {
        struct due_span *span = account->first;
        struct bytes due, value;
        enum err err = rows_seek_ge(survey->rows, TABLE_SCHEDULE_DUE, span->from, &due, &value);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK && bytes_start_with(due, bytes_of(span->from.ptr, SPAN_BYTES))) {
            uint8_t *copy = arena_zalloc(survey->arena, due.len + 1);
            memcpy(copy, due.ptr, due.len);
            span->from = bytes_of(copy, due.len + 1); /* the smallest key after it */
            *out_key = without_time(bytes_of(copy, due.len));
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

enum err schedules_choose_due(struct rows *rows, struct arena *arena, int64_t wall_ms,
                              struct bytes out_keys[LIMIT_SCHEDULE_BATCH], size_t *out_len)
{
    struct due_survey survey = {.rows = rows, .arena = arena};
    size_t before;
    TRY(find_spans(&survey, wall_ms));
    *out_len = 0;
    do {
        before = *out_len;
        for (size_t i = 0; i < survey.len && *out_len < LIMIT_SCHEDULE_BATCH; i++) {
            enum err err = take_next(&survey, &survey.accounts[i], &out_keys[*out_len]);
            TRY(err == ERR_NOT_FOUND ? OK : err);
            *out_len += err == OK;
        }
    } while (*out_len > before);
    return OK;
}
