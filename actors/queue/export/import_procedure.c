/* POST /v1/cluster/topics/{topic}/import: checks and encodes the messages, and sends DO_IMPORT until all are stored. */
#include <stdio.h>
#include <sys/param.h>

#include "actors/queue/export/import.h"
#include "actors/queue/export/import_confirm.h"
#include "actors/queue/interface/message_encode.h"
#include "actors/queue/reducers/ownership.h"
#include "actors/queue/reducers/routing_slip.h"
#include "actors/queue/reducers/unique.h"
#include "node/base/text.h"

const struct field topic_import_fields[] = {
    FIELD_STRING(1, topic_import, topic, 1, LIMIT_TOPIC_BYTES, FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES),
    FIELD_INT(2, topic_import, export_id, 1, INT64_MAX, FIELD_REQUIRED),
    FIELD_OBJECTS(3, topic_import, messages, imported_message_fields, struct exported_message, 1, LIMIT_PAGE,
                  FIELD_REQUIRED),
    FIELDS_END};

enum { STEP_FIND, STEP_ENCODE, STEP_READ, STEP_CONFIRM, STEP_SEND, STEP_SENT };
#define HAS(member) FIELD_HAS(imported_message_fields, in, struct exported_message, member)
#define ITEM(member, value) FIELD_SET(import_item_fields, &item, struct import_item, member, value)

static enum err refuse(struct procedure *p, size_t at, const char *member, const char *code, const char *detail)
{
    char pointer[64];
    (void)snprintf(pointer, sizeof pointer, "/messages/%zu/%s", at, member);
    return reply_invalid(p->reply, arena_text(p->arena, pointer), code, detail);
}

static enum err decode_digest(struct procedure *p, size_t at, const char *member, struct bytes text, void *out,
                              size_t len)
{
    size_t decoded;
    if (text.len > 0 && (!text_base64_decode(text, out, len, &decoded) || decoded != len)) {
        return refuse(p, at, member, "not_base64", "This is not a digest that an export wrote");
    }
    return OK;
}

static enum err encode_message(struct procedure *p, size_t at, const struct exported_message *in,
                               struct queue_message *out)
{
    const struct client *client = p->state;
    const struct message_encoder encoder = {.source = SOURCE_IMPORT, .topic = &client->handle.topic, .at = at};
    struct queue_message_in content = {.body = in->body,
                                       .encoding = in->encoding,
                                       .key = in->key,
                                       .destinations =
                                           HAS(origin_destinations) ? in->origin_destinations : in->destinations,
                                       .attributes = in->metadata.attributes,
                                       .tenant = in->metadata.tenant,
                                       .lease_s = (uint32_t)in->lease_s};
    struct encoded_message encoded;
    struct publish_head head;
    struct message_metadata metadata = in->metadata;
    if (HAS(origin_destinations) && HAS(destinations)) {
        return refuse(p, at, "origin_destinations", "conflict", "A message cannot have both kinds of destinations");
    }
    if (HAS(priority)) {
        NEW_MESSAGE_SET(&content, priority, in->priority);
    }
    TRY(message_encode(p, &encoder, &content, &encoded));
    CHECK(publish_next(&encoded.item, &head, out));
    out->published_date = in->published_at;
    out->available_at = in->deliver_at;
    out->expires_at = in->expires_at;
    if (out->destinations.len > 0) { /* the role counts only for a publisher without an account: the node's socket */
        const struct caller publisher = {.account = in->publisher, .role = ROLE_ADMIN};
        out->destinations = routing_slip_sign(out->destinations, &publisher, p->arena);
    }
    if (HAS(origin_destinations) && out->destinations.len > 0) {
        METADATA_SET(&metadata, origin_slip, out->destinations);
        out->destinations = BYTES_NONE;
        if (in->has_died_again) {
            METADATA_SET(&metadata, has_died_again, true);
        }
    }
    out->headers = message_headers_with(in->headers, &metadata, p->arena);
    return decode_digest(p, at, "order_digest", in->order_digest, &out->key_hash, sizeof out->key_hash);
}

static enum err add_item(struct procedure *p, size_t at, const struct exported_message *in, struct buf *items)
{
    struct import_item item = {0};
    struct queue_message message;
    struct buf image = {0};
    uint8_t digest[UNIQUE_DIGEST_BYTES] = {0};
    for (struct bytes jobs = in->jobs, packed; field_objects_next(&jobs, &packed);) {
        struct exported_job job = {0};
        struct fork_state fork;
        TRY(field_unpack(exported_job_fields, packed, &job));
        if (job.fork.set.has != 0 && exported_fork_decode(&job.fork, p->arena, &fork) != OK) {
            return refuse(p, at, "jobs", "conflict",
                          "A fork needs a step, and a known target and state for each child");
        }
    }
    if (in->deliver_at != 0 && in->jobs.len > 0) {
        return refuse(p, at, "jobs", "conflict", "A delayed message has no state in a group");
    }
    TRY(decode_digest(p, at, "unique_digest", in->unique_digest, digest, sizeof digest));
    TRY(encode_message(p, at, in, &message));
    if (in->unique_mode == UNIQUE_LATEST && message.key_hash == 0) {
        return refuse(p, at, "unique_mode", "conflict", "This mode needs a key or an order_digest");
    }
    queue_message_add(&image, &message);
    ITEM(image, buf_bytes(&image));
    ITEM(sequence, in->sequence);
    ITEM(publisher, in->publisher);
    ITEM(jobs, in->jobs);
    if (HAS(unique_digest)) {
        ITEM(unique_digest, bytes_of(digest, sizeof digest));
        ITEM(unique_mode, in->unique_mode);
    }
    field_objects_add(items, import_item_fields, &item);
    buf_free(&image);
    return OK;
}

static enum err add_items(struct procedure *p, struct bytes rest, struct buf *items)
{
    struct client *client = p->state;
    struct bytes packed;
    int64_t sequence = 0;
    for (size_t at = 0; field_objects_next(&rest, &packed); at++) {
        struct exported_message in = {0};
        TRY(field_unpack(imported_message_fields, packed, &in));
        if (in.partition >= client->handle.shards || (at > 0 && in.partition != client->shard)) {
            return refuse(p, at, "partition", "out_of_range", "All messages must name the same partition of the topic");
        }
        if (in.sequence <= sequence) {
            return refuse(p, at, "sequence", "out_of_range", "It must be greater than that of the previous message");
        }
        sequence = in.sequence;
        client->shard = (unsigned)in.partition;
        TRY(add_item(p, at, &in, items));
    }
    return OK;
}

static enum err import_encode(struct procedure *p)
{
    const struct topic_import *in = p->in;
    struct topic_import *command = &((struct import_state *)p->state)->command;
    struct buf items = {0};
    TRY(client_found(p));
    enum err err = add_items(p, in->messages, &items);
    FIELD_SET(import_command_fields, command, struct topic_import, export_id, in->export_id);
    FIELD_SET(import_command_fields, command, struct topic_import, messages, arena_copy(p->arena, buf_bytes(&items)));
    buf_free(&items);
    return err;
}

static enum err import_read(struct procedure *p)
{
    const struct client *client = p->state;
    procedure_read(p, client_partition(p, client->shard));
    return OK;
}

/* Before the command, which may erase finished messages to make room. */
static enum err import_confirm(struct procedure *p)
{
    struct import_state *state = p->state;
    return import_count_confirmed(p, &state->command, &state->confirmed);
}

static enum err import_send(struct procedure *p)
{
    struct import_state *state = p->state;
    p->payer = topic_storage_payer(&state->client.handle.topic);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_IMPORT, client_address(p, state->client.shard), &state->command, false);
    return OK;
}

static enum err import_sent(struct procedure *p)
{
    struct import_state *state = p->state;
    struct client *client = &state->client;
    struct import_result result = {0};
    TRY(field_unpack(import_result_fields, buf_bytes(&p->answer.body), &result));
    if (result.is_full) {
        return reply_limit(p->reply, p->arena, ERR_TOPIC_FULL,
                           "An import drops no unfinished message: consume some, or raise max_messages or max_bytes");
    }
    /* The command has also counted what this request's earlier commands stored. */
    FIELD_SET(import_result_fields, &result, struct import_result, already_imported,
              MAX(result.already_imported - client->count, 0) + state->confirmed);
    result.imported = client->count += result.imported;
    if (result.has_more) {
        procedure_goto(p, STEP_SEND);
        return OK;
    }
    reply_struct(p->reply, import_result_fields, &result);
    return procedure_done(p);
}

const struct step topic_import_steps[] = {[STEP_FIND] = {"find", client_find_fresh, false},
                                          [STEP_ENCODE] = {"encode", import_encode, false},
                                          [STEP_READ] = {"read", import_read, false},
                                          [STEP_CONFIRM] = {"confirm", import_confirm, false},
                                          [STEP_SEND] = {"send", import_send, false},
                                          [STEP_SENT] = {"sent", import_sent, false},
                                          {0}};
