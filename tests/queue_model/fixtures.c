/* Fixed topics and commands that several tests use. */
#include "tests/queue_model/model.h"
#include "tests/support/publish_forms.h"

size_t count_message_rows(const struct world *world, enum message_row type)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    size_t count = 0;
    for (size_t i = 0; i < rows->len; i++) {
        uint64_t number;
        enum message_row found;
        if (rows->list[i].table == TABLE_QUEUE_MESSAGE) {
            assert_int_equal(message_row_parse(rows->list[i].key, &number, &found), OK);
            count += found == type;
        }
    }
    return count;
}

void receive_all(struct world *world, int g, bool delivered[IDS], struct buf *receipts)
{
    struct receive_ask ask = {.max = LIMIT_RECEIVE, .visibility_ms = 1000};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct received received = {0};
    struct delivery delivery;
    struct bytes rest, part;
    enum err err;
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[g]);
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_RECEIVE, RICH, &items, &reply), OK);
    rest = buf_bytes(&reply.body);
    assert_true(coalesced_part(&rest, &err, &part));
    memcpy(&received, part.ptr, err == OK ? sizeof received : 0);
    if (received.id != 0) {
        read_delivery(world, RICH, &received, &delivery);
        for (size_t i = 0; i < delivery.len; i++) {
            struct settle_one one = {.gid = received.gid,
                                     .smallest = received.smallest,
                                     .id = received.id,
                                     .number = delivery.entries[i].number};
            assert_true(one.number < IDS);
            delivered[one.number] = true;
            buf_add(receipts, &one, sizeof one);
        }
    }
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
}

static void settle_all(struct world *world, int g, const struct buf *receipts, enum settle_verb verb)
{
    struct settle_ask ask = {.verb = (uint32_t)verb, .name_len = (uint32_t)strlen(group_names_of[g]), .priority = -1};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[g]);
    for (size_t at = 0; at < receipts->len; at += sizeof(struct settle_one)) {
        struct settle_one one;
        memcpy(&one, receipts->ptr + at, sizeof one);
        one.target = ROUTING_SLIP_NOWHERE;
        one.image_len = (uint32_t)world->image.len;
        buf_add(&item, &one, sizeof one);
        buf_add_bytes(&item, buf_bytes(&world->image));
    }
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_SETTLE, RICH, &items, &reply), OK);
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
}

void ack_all(struct world *world, int g, const struct buf *receipts)
{
    settle_all(world, g, receipts, SETTLE_ACK);
}

void redrive_all(struct world *world, int g)
{
    struct dead_ask ask = {0};
    struct reply reply = {0};
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, verb, DEAD_REDRIVE);
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, max, LIMIT_QUEUE_DUE_MOVES);
    (void)run(world, QUEUE_DO_DEAD, RICH, ADMIN, &ask, &reply);
    reply_close(&reply);
}

enum err publish_many(struct world *world, int t, size_t len, struct publish_head head, struct queue_message message,
                      void (*change)(struct queue_message *message, size_t n))
{
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct bytes rest, part;
    enum err err;
    for (size_t n = 0; n < len; n++) {
        if (change != NULL) {
            change(&message, n);
        }
        publish_add_at_version(&item, world->known, head, &message);
    }
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_PUBLISH, t, &items, &reply), OK);
    rest = buf_bytes(&reply.body);
    assert_true(coalesced_part(&rest, &err, &part));
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
    return err;
}

struct world *large_world(const struct m_topic *wish)
{
    struct world *world = mem_alloc(sizeof *world);
    queue_world_open(world, 1, false);
    world->alone = true;
    put(world, RICH, ADMIN, wish);
    return world;
}

const struct m_topic large = {.visibility_ms = 1000,
                              .retention_ms = 3600000,
                              .max_messages = 1000000,
                              .idle_group_ms = 3600000,
                              .retain_acked = true};

size_t receive_for(struct world *world, uint64_t consumer, size_t len, struct received *out, bool *out_more)
{
    struct receive_ask ask = {.max = 1, .visibility_ms = -1, .consumer = consumer};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct bytes rest, part;
    enum err err;
    size_t got = 0;
    *out_more = false;
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[0]);
    for (size_t i = 0; i < len; i++) {
        coalesced_add(&items, &caller, buf_bytes(&item));
    }
    assert_int_equal(run_coalesced(world, QUEUE_DO_RECEIVE, RICH, &items, &reply), OK);
    rest = buf_bytes(&reply.body);
    while (coalesced_part(&rest, &err, &part)) {
        struct received received;
        assert_int_equal(err, OK);
        memcpy(&received, part.ptr, sizeof received);
        *out_more = *out_more || received.more != 0;
        *out = received.id != 0 ? received : *out;
        got += received.id != 0;
    }
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
    return got;
}

size_t receive_some(struct world *world, size_t len, struct received *out, bool *out_more)
{
    return receive_for(world, 0, len, out, out_more);
}

struct queue_group_state first_group(struct world *world)
{
    struct topic topic;
    struct queue_group_state s;
    struct bytes name;
    assert_true(topic_is(world, RICH, &topic));
    assert_int_equal(queue_group_find(rows_of(world), (uint64_t)topic.tid, 1, &s, &name), OK);
    return s;
}

void settle_last(struct world *world, const struct received *received, enum settle_verb verb, int64_t priority)
{
    struct settle_ask ask = {
        .verb = (uint32_t)verb, .name_len = (uint32_t)strlen(group_names_of[0]), .priority = priority};
    struct settle_one one = {
        .gid = received->gid, .smallest = received->smallest, .id = received->id, .number = received->smallest};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[0]);
    buf_add(&item, &one, sizeof one);
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_SETTLE, RICH, &items, &reply), OK);
    assert_int_equal(reply.body.ptr[reply.body.len - 1], SETTLED_OK);
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
}

struct topic_state numbers_of(struct world *world, int t)
{
    struct topic topic;
    struct topic_state s;
    struct bytes name;
    assert_true(topic_is(world, t, &topic));
    assert_int_equal(topic_state_find(rows_of(world), (uint64_t)topic.tid, &s, &name), OK);
    return s;
}

struct topic_state numbers(struct world *world)
{
    return numbers_of(world, RICH);
}

size_t take_and(struct world *world, int g, enum settle_verb verb)
{
    bool delivered[IDS];
    struct buf receipts = {0};
    receive_all(world, g, delivered, &receipts);
    size_t len = receipts.len / sizeof(struct settle_one);
    settle_all(world, g, &receipts, verb);
    buf_free(&receipts);
    return len;
}

const struct rows_ops *counted;
unsigned looks;

enum err count_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                       struct bytes *out_value)
{
    looks++;
    return counted->seek_ge(rows, table, from, out_key, out_value);
}
