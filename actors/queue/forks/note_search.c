/* Walks the newest notes of a topic's groups. */
#include "actors/queue/forks/note_search.h"

enum { NOTE_UNITS = 4 };

struct note_search {
    fork_note_visitor *visit;
    void *data;
    uint64_t budget_start;
    bool is_stopped;
};

static enum err search_group(struct queue *queue, struct queue_group *group, struct note_search *search)
{
    const struct queue_key prefix = queue_group_key(queue->tid, group->gid, ROW_NOTE);
    uint64_t number = UINT64_MAX;
    while (!search->is_stopped && !budget_is_spent_since(queue->ctx, search->budget_start)) {
        struct queue_key before = prefix;
        struct job_note note = {0};
        struct bytes key, row;
        key_u64_add(&before, number);
        enum err err = rows_seek_lt(queue->rows, TABLE_QUEUE_GROUP, key_of(&before), &key, &row);
        if (err != OK || !bytes_start_with(key, key_of(&prefix))) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        number = key_read_u64(key.ptr + prefix.len);
        budget_spend(queue->ctx, NOTE_UNITS + row.len / BUDGET_UNIT_BYTES);
        TRY(field_unpack(job_note_fields, row, &note));
        TRY(search->visit(queue, group, number, &note, search->data, &search->is_stopped));
    }
    return OK;
}

enum err fork_notes_search(struct queue *queue, fork_note_visitor *visit, void *data)
{
    struct note_search search = {visit, data, queue->ctx->spent, false};
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        TRY(group->state.has_forks != 0 ? search_group(queue, group, &search) : OK);
    }
    return OK;
}
