/* Checks the conversion from and to peer protocol 1 against bytes of release 0.1.0, and that malformed messages of
 * both protocols are refused. */
#include "node/peers/protocol_v1.h"

#include <sodium.h>

#include "node/modules/voice/call_wire.h"
#include "node/peers/bodies.h"
#include "node/peers/messages.h"
#include "tests/support/source_tree.h"
#include "tests/support/test.h"

#define ID(n)             \
    {                     \
        {                 \
            n, [15] = (n) \
        }                 \
    }

static const struct call_place place = {.channel = ID(1),
                                        .account = ID(2),
                                        .replica = 0x8000000000000003,
                                        .socket = 0x0405,
                                        .join_ref = "ref",
                                        .phoenix = true};

static struct buf released(const char *name)
{
    struct buf file = {0}, bytes = {0};
    assert_true(source_tree_read("tests/fixtures/peers/protocol-1.txt", &file));
    for (struct bytes rest = buf_bytes(&file); rest.len > 0;) {
        struct bytes hex = bytes_cut(&rest, '\n');
        if (bytes_is(bytes_cut(&hex, ' '), name)) {
            uint8_t *to = buf_room(&bytes, hex.len);
            assert_int_equal(sodium_hex2bin(to, hex.len, (const char *)hex.ptr, hex.len, NULL, &bytes.len, NULL), 0);
        }
    }
    CHECK(bytes.ptr != NULL);
    buf_free(&file);
    return bytes;
}

static void expect_sent(unsigned protocol, uint8_t type, struct bytes body, uint8_t sent_type, struct bytes sent)
{
    struct buf room = {0};
    protocol_v1_downgrade(protocol, &type, &body, &room);
    assert_int_equal(type, sent_type);
    assert_int_equal(body.len, sent.len);
    assert_memory_equal(body.ptr, sent.ptr, sent.len);
    buf_free(&room);
}

/* Frees the body. */
static void expect_both_ways(const char *name, uint8_t type, uint8_t old_type, struct buf *body)
{
    struct buf old = released(name), decoded = {0};
    expect_sent(0, type, buf_bytes(body), old_type, buf_bytes(&old));
    expect_sent(1, type, buf_bytes(body), old_type, buf_bytes(&old));
    expect_sent(2, type, buf_bytes(body), type, buf_bytes(body));
    struct bytes received = buf_bytes(&old);
    assert_int_equal(protocol_v1_upgrade(&old_type, &received, &decoded), OK);
    assert_int_equal(old_type, type);
    assert_true(bytes_eq(received, buf_bytes(body)));
    buf_free(&old);
    buf_free(&decoded);
    buf_free(body);
}

static void test_reached(void **state)
{
    struct buf nodes = {0}, body = {0};
    struct fieldset all = body_all(reached_item_fields);
    (void)state;
    field_objects_add(&nodes, reached_item_fields, &(struct reached_item){all, INT64_MIN + 3, 4});
    field_objects_add(&nodes, reached_item_fields, &(struct reached_item){all, 5, 6});
    body_pack(&body, reached_body_fields, &(struct reached_body){.nodes = buf_bytes(&nodes)});
    expect_both_ways("reached", PEER_REACHED, PEER_REACHED_V1, &body);
    buf_free(&nodes);
}

static void test_typing(void **state)
{
    struct buf body = {0};
    (void)state;
    body_pack(&body, typing_body_fields, &(struct typing_body){.channel = ID(1), .account = ID(2), .typing = true});
    expect_both_ways("typing", PEER_TYPING, PEER_TYPING_V1, &body);
}

static void test_hear(void **state)
{
    struct buf body = {0};
    struct hear_body hear = {.facade = BYTES_LIT("beep"),
                             .stream = ID(1),
                             .account = ID(2),
                             .session = ID(3),
                             .jti = ID(4),
                             .lifetime_s = 900,
                             .topic = BYTES_LIT("topic"),
                             .event = BYTES_LIT("{}")};
    (void)state;
    body_pack(&body, hear_body_fields, &hear);
    expect_both_ways("hear", PEER_HEAR, PEER_HEAR_V1, &body);
}

static void test_traffic(void **state)
{
    struct buf samples = {0}, body = {0};
    struct fieldset all = body_all(traffic_item_fields);
    (void)state;
    field_objects_add(&samples, traffic_item_fields,
                      &(struct traffic_item){all, 1, 2, 3, 4, 0xfffffff5, .has_records = false});
    field_objects_add(&samples, traffic_item_fields, &(struct traffic_item){all, 6, 7, 8, 9, 10, .has_records = false});
    body_pack(&body, traffic_body_fields,
              &(struct traffic_body){.node = ID(1), .samples = buf_bytes(&samples), .live = true});
    expect_both_ways("traffic", PEER_TRAFFIC, PEER_TRAFFIC_V1, &body);
    buf_free(&samples);
}

/* Packs the request after it was packed and unpacked once, so that the fixture checks both functions. */
static void expect_ask(const char *name, const struct call_ask *ask, struct bytes sdp)
{
    struct buf first = {0}, body = {0};
    struct call_ask copy;
    call_ask_pack(&first, ask, sdp);
    assert_int_equal(call_ask_unpack(buf_bytes(&first), &copy, &sdp), OK);
    call_ask_pack(&body, &copy, sdp);
    expect_both_ways(name, PEER_CALL_ASK, PEER_CALL_ASK_V1, &body);
    buf_free(&first);
}

static void test_calls(void **state)
{
    struct call_ask answer = {
        .place = place, .wish = CALL_ANSWER, .again = true, .devices.video = true, .username = "ada", .link = -2};
    struct call_ask speak = {
        .place = place, .wish = CALL_SPEAK, .devices = {.audio = true, .video = true}, .username = "ada"};
    struct call_tell tell;
    struct bytes text;
    struct buf first = {0}, body = {0};
    (void)state;
    expect_ask("call_answer", &answer, BYTES_LIT("v=0"));
    expect_ask("call_speak", &speak, BYTES_NONE);
    call_tell_pack(&first, &(struct call_tell){.place = place, .ended = true}, BYTES_LIT("{}"));
    assert_int_equal(call_tell_unpack(buf_bytes(&first), &tell, &text), OK);
    call_tell_pack(&body, &tell, text);
    expect_both_ways("call_tell", PEER_CALL_TELL, PEER_CALL_TELL_V1, &body);
    buf_free(&first);
}

/* Takes an old message as a node does: the conversion, and then the validation of its handler. */
static enum err receive(uint8_t old_type, const struct field *fields, struct bytes old)
{
    struct buf body = {0};
    uint64_t unpacked[64] = {0};
    enum err err = protocol_v1_upgrade(&old_type, &old, &body);
    if (err == OK) {
        err = body_unpack(fields, old, unpacked);
    }
    buf_free(&body);
    return err;
}

static void test_malformed_old_messages_are_refused(void **state)
{
    static const struct {
        const char *name;
        uint8_t type;
        const struct field *fields;
        size_t len;       /* the message is cut to this length; 0: it is not */
        size_t at, count; /* these bytes become 9 */
    } cases[] = {{"reached", PEER_REACHED_V1, reached_body_fields, .len = 31},
                 {"typing", PEER_TYPING_V1, typing_body_fields, .len = 32},
                 {"typing", PEER_TYPING_V1, typing_body_fields, .at = 32, .count = 1},
                 {"hear", PEER_HEAR_V1, hear_body_fields, .len = 95},
                 {"hear", PEER_HEAR_V1, hear_body_fields, .len = 102},
                 {"hear", PEER_HEAR_V1, hear_body_fields, .at = 0, .count = 16},
                 {"hear", PEER_HEAR_V1, hear_body_fields, .at = 88, .count = 4},
                 {"traffic", PEER_TRAFFIC_V1, traffic_body_fields, .len = 30},
                 {"call_speak", PEER_CALL_ASK_V1, call_ask_body_fields, .len = 455},
                 {"call_speak", PEER_CALL_ASK_V1, call_ask_body_fields, .at = 48, .count = 64},
                 {"call_speak", PEER_CALL_ASK_V1, call_ask_body_fields, .at = 120, .count = 1},
                 {"call_speak", PEER_CALL_ASK_V1, call_ask_body_fields, .at = 128, .count = 272},
                 {"call_tell", PEER_CALL_TELL_V1, call_tell_body_fields, .len = 128}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct buf old = released(cases[i].name);
        assert_int_equal(receive(cases[i].type, cases[i].fields, buf_bytes(&old)), OK);
        memset(old.ptr + cases[i].at, 9, cases[i].count);
        if (cases[i].len > 0) {
            old.len = cases[i].len;
        }
        if (receive(cases[i].type, cases[i].fields, buf_bytes(&old)) != ERR_CORRUPT) {
            fail_msg("case %zu (%s) was accepted", i, cases[i].name);
        }
        buf_free(&old);
    }
}

/* Release 0.1.0 sends whatever its memory holds there. */
static void test_padding_and_the_address_are_not_read(void **state)
{
    struct buf old = released("call_speak"), clean = {0}, dirty = {0};
    (void)state;
    assert_int_equal(protocol_v1_upgrade(&(uint8_t){PEER_CALL_ASK_V1}, &(struct bytes){old.ptr, old.len}, &clean), OK);
    memset(old.ptr + 113, 0xff, 7);
    memset(old.ptr + 132, 0xff, 448 - 132); /* from behind the username's NUL */
    assert_int_equal(protocol_v1_upgrade(&(uint8_t){PEER_CALL_ASK_V1}, &(struct bytes){old.ptr, old.len}, &dirty), OK);
    assert_true(bytes_eq(buf_bytes(&clean), buf_bytes(&dirty)));
    buf_free(&old);
    buf_free(&clean);
    buf_free(&dirty);
}

static void test_malformed_current_messages_are_refused(void **state)
{
    static const char name[BODY_USERNAME_MAX + 1] = "";
    struct call_body too_long = {.username = bytes_of(name, sizeof name)};
    struct call_ask ask;
    struct bytes sdp;
    struct buf body = {0};
    (void)state;
    assert_int_equal(call_ask_unpack(BYTES_LIT("\x80"), &ask, &sdp), ERR_CORRUPT); /* no fields */
    body_pack(&body, call_ask_body_fields, &too_long);
    assert_int_equal(call_ask_unpack(buf_bytes(&body), &ask, &sdp), ERR_CORRUPT);
    buf_free(&body);
}

static void test_other_messages_are_sent_as_they_are(void **state)
{
    uint8_t type = PEER_CLOCK;
    struct bytes body = BYTES_LIT("body");
    struct buf room = {0};
    (void)state;
    expect_sent(1, PEER_CLOCK, BYTES_LIT("body"), PEER_CLOCK, BYTES_LIT("body"));
    assert_int_equal(protocol_v1_upgrade(&type, &body, &room), OK);
    assert_true(type == PEER_CLOCK && bytes_is(body, "body"));
}

static void test_a_hello_without_a_protocol_means_1(void **state)
{
    struct link_hello hello = {.node = ID(1), .workers = 1, .protocol = 2};
    struct buf packed = {0};
    (void)state;
    link_hello_pack(&packed, &hello);
    assert_true(link_hello_unpack(buf_bytes(&packed), &hello));
    assert_int_equal(hello.protocol, 2);
    assert_int_equal(packed.ptr[packed.len - 2], 20);
    packed.ptr[packed.len - 2] = 127; /* a tag that nobody knows */
    assert_true(link_hello_unpack(buf_bytes(&packed), &hello));
    assert_int_equal(hello.protocol, 1);
    buf_free(&packed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_reached),
                                       cmocka_unit_test(test_typing),
                                       cmocka_unit_test(test_hear),
                                       cmocka_unit_test(test_traffic),
                                       cmocka_unit_test(test_calls),
                                       cmocka_unit_test(test_malformed_old_messages_are_refused),
                                       cmocka_unit_test(test_padding_and_the_address_are_not_read),
                                       cmocka_unit_test(test_malformed_current_messages_are_refused),
                                       cmocka_unit_test(test_other_messages_are_sent_as_they_are),
                                       cmocka_unit_test(test_a_hello_without_a_protocol_means_1)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
