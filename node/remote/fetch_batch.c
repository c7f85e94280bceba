/* Collects, sends and unpacks batches of fetches and of their responses. */
#include "node/remote/fetch_batch.h"

#include "node/peers/bodies.h"
#include "node/peers/peers.h"

enum { BATCH_BYTES_MAX = 256 << 10 };

struct batched_message {
    struct fieldset set;
    int64_t type;
    struct bytes body;
};
static const struct field batched_fields[] = {FIELD_INT(1, batched_message, type, 0, UINT8_MAX, 0),
                                              FIELD_BLOB(2, batched_message, body, 0), FIELDS_END};

struct fetch_batch_body {
    struct fieldset set;
    struct bytes messages;
};
static const struct field batch_fields[] = {
    FIELD_OBJECTS(1, fetch_batch_body, messages, batched_fields, struct batched_message, 0, 0, 0), FIELDS_END};

struct fetch_batch {
    uint64_t to;
    struct buf messages;
};

struct fetch_batches {
    unsigned depth, len;
    struct fetch_batch list[LIMIT_PEERS];
};

static struct fetch_batches *batches_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &fetch_batch_module);
}

static bool is_batched_type(int64_t type)
{
    return type == PEER_FETCH || type == PEER_FETCHED;
}

void fetch_batch_begin(struct node_worker *worker)
{
    batches_of(worker)->depth++;
}

/* A batch is begun only for a link with room, because its fetches count as sent. */
static struct fetch_batch *find_batch(struct node_worker *worker, uint64_t to)
{
    struct fetch_batches *batches = batches_of(worker);
    for (unsigned i = 0; i < batches->len; i++) {
        if (batches->list[i].to == to) {
            return &batches->list[i];
        }
    }
    if (batches->len == LIMIT_PEERS || !peers_have_room(worker, to, PEERS_FOREGROUND)) {
        return NULL;
    }
    batches->list[batches->len] = (struct fetch_batch){.to = to};
    return &batches->list[batches->len++];
}

bool fetch_batch_add(struct node_worker *worker, uint64_t to, uint8_t type, struct bytes body)
{
    if (batches_of(worker)->depth == 0 || !is_batched_type(type) || body.len > BATCH_BYTES_MAX) {
        return false;
    }
    struct fetch_batch *batch = find_batch(worker, to);
    if (batch == NULL || batch->messages.len + body.len > BATCH_BYTES_MAX) {
        return false;
    }
    field_objects_add(&batch->messages, batched_fields,
                      &(struct batched_message){body_all(batched_fields), type, body});
    return true;
}

void fetch_batch_end(struct node_worker *worker)
{
    struct fetch_batches *batches = batches_of(worker);
    batches->depth--;
    while (batches->depth == 0 && batches->len > 0) {
        struct fetch_batch batch = batches->list[--batches->len];
        struct buf packed = {0};
        body_pack(&packed, batch_fields, &(struct fetch_batch_body){.messages = buf_bytes(&batch.messages)});
        (void)peers_send(worker, batch.to, PEER_FETCH_BATCH, buf_bytes(&packed));
        buf_free(&packed);
        buf_free(&batch.messages);
    }
}

static void on_batch(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct fetch_batch_body batch = {0};
    struct bytes packed;
    if (field_unpack(batch_fields, body, &batch) != OK) {
        return;
    }
    fetch_batch_begin(worker);
    while (field_objects_next(&batch.messages, &packed)) {
        struct batched_message message = {0};
        if (field_unpack(batched_fields, packed, &message) == OK && is_batched_type(message.type)) {
            messages_take(worker, from, (uint8_t)message.type, message.body);
        }
    }
    fetch_batch_end(worker);
}

static const struct module_message messages[] = {{PEER_FETCH_BATCH, on_batch, batch_fields}, {0}};

struct module fetch_batch_module = {.worker_size = sizeof(struct fetch_batches), .messages = messages};
