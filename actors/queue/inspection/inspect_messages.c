/* Lists a topic's messages, or shows one. */
#include "actors/queue/inspection/inspect.h"

#include "actors/queue/procedures/client.h"

static enum err browse_begin(struct procedure *p)
{
    const struct browse_in *in = p->in;
    return inspect_begin_list(p, in->cursor.len > 0 ? in->cursor : in->from);
}

static enum err browse_inspect(struct procedure *p)
{
    const struct browse_in *in = p->in;
    struct client *st = p->state;
    struct topic_state state;
    uint64_t tid;
    inspect_hint_page(p, BYTES_NONE, inspect_limit_of(in->limit));
    TRY(inspect_open_shard(p, &tid, &state));
    struct message_reader reader = {.rows = inspect_shard_rows(p), .tid = tid};
    for (;;) {
        struct queue_message message;
        uint64_t number;
        enum err err = message_reader_seek(&reader, st->at, &number, &message);
        if (err == ERR_NOT_FOUND) {
            break;
        }
        TRY(err);
        st->at = number;
        if (inspect_page_ends(p, inspect_limit_of(in->limit), st->at)) {
            return OK;
        }
        st->count++;
        json_message(p, client_partition(p, st->shard), &message, NULL);
        st->at++;
    }
    st->at = 0;
    return inspect_next_shard(p) ? OK : inspect_end_list(p);
}

const struct step browse_steps[] = {{"find", client_find_fresh, false},
                                    {"begin", browse_begin, false},
                                    {"read", inspect_read, false},
                                    {"look", browse_inspect, false},
                                    {0}};

static enum err queue_message_inspect(struct procedure *p)
{
    struct client *st = p->state;
    struct topic_state state;
    uint64_t tid, number;
    struct bytes row;
    struct queue_message message;
    TRY(inspect_open_shard(p, &tid, &state));
    TRY(queue_number_of(inspect_shard_rows(p), tid, st->at, &number));
    enum err err = queue_message_find(inspect_shard_rows(p), tid, number, &message);
    if (err == ERR_NOT_FOUND) { /* delayed, perhaps */
        struct queue_key key = queue_key(tid, ROW_DELAYED);
        key_u64_add(&key, st->at);
        TRY(rows_get(inspect_shard_rows(p), TABLE_QUEUE, key_of(&key), &row));
        err = queue_message_read(row, &message);
    }
    TRY(err);
    p->reply->type = "application/json";
    json_message(p, client_partition(p, st->shard), &message, NULL);
    return procedure_done(p);
}

const struct step queue_message_steps[] = {{"find", client_find_fresh, false},
                                           {"begin", inspect_message_begin, false},
                                           {"read", inspect_read, false},
                                           {"look", queue_message_inspect, false},
                                           {0}};
