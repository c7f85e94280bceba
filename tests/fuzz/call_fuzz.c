/* What clients of Beep send besides HTTP as it is everywhere. The first byte chooses: a datagram at a port for calls
 * (0), the description of a call (1), a message of a Phoenix channel (2), a form with files, its boundary being `b`
 * (3). Nothing reads behind the end of its input. Nothing that somebody wrote gets into another one's description as a
 * line of its own, and what is written again after reading says the same. */
#include <stdlib.h>

#include "node/codec/formats/phoenix.h"
#include "node/modules/voice/sdp.h"
#include "node/modules/voice/stun.h"
#include "tests/fuzz/fuzz.h"

static const char password[] = "VOkJxbRl1RmTxUk/WvJxBt"; /* of the request in RFC 5769, which is a seed */

static void check_datagram(struct bytes datagram)
{
    struct sockaddr_storage from = {.ss_family = AF_INET};
    struct buf out = {0};
    bool chosen;
    if (stun_read(datagram, "evtj", password, &chosen)) {
        CHECK(stun_is(datagram));
        stun_answer(&out, datagram, &from, password);
        CHECK(out.len == 64 && stun_is(buf_bytes(&out)) && !stun_read(buf_bytes(&out), "evtj", password, &chosen));
        buf_free(&out);
    }
}

static size_t count_lines(const struct buf *text)
{
    size_t lines = 0;
    for (size_t i = 0; i < text->len; i++) {
        CHECK(text->ptr[i] >= ' ' || text->ptr[i] == '\r' || text->ptr[i] == '\n');
        lines += text->ptr[i] == '\n';
    }
    return lines;
}

static void check_description(struct bytes text)
{
    struct sdp_answer answer;
    struct buf out = {0};
    if (sdp_read(text, &answer)) {
        struct sdp_offer offer = {
            .username = "u", .password = "p", .address = "::1", .other = &answer, .other_id = "x"};
        sdp_write(&out, &offer);
        size_t streams = (size_t)(answer.video[0] != 0) + (size_t)(answer.audio[0] != 0);
        CHECK(count_lines(&out) == 58 + streams);
        buf_free(&out);
    }
}

static void check_message(struct bytes text, struct arena *arena)
{
    struct phoenix_message message, again;
    struct buf out = {0};
    if (phoenix_read(text, arena, &message) == OK) {
        phoenix_write(&out, message.join_ref, message.ref, message.topic, "event", BYTES_LIT("{\"a\":1}"));
        CHECK(phoenix_read(buf_bytes(&out), arena, &again) == OK);
        CHECK(bytes_eq(again.join_ref, message.join_ref) && bytes_eq(again.topic, message.topic));
        CHECK(bytes_is(again.event, "event") && bytes_is(form_text(&again.payload, "a"), "1"));
        buf_free(&out);
    }
}

static void check_form(struct bytes body, struct arena *arena)
{
    struct form form;
    if (form_decode_multipart(BYTES_LIT("multipart/form-data; boundary=b"), body, arena, &form) != OK) {
        return;
    }
    CHECK(form.len <= FORM_MEMBERS);
    for (size_t i = 0; i < form.len; i++) {
        const struct form_member *member = &form.members[i];
        CHECK(member->name.len <= FORM_NAME_BYTES && member->text.len <= 3 * body.len);
        CHECK(member->type != FORM_FILE || member->text.len == 0 ||
              (member->text.ptr >= body.ptr && member->text.ptr + member->text.len <= body.ptr + body.len));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes input = bytes_of(data, len);
    uint64_t choice = fuzz_take(&input, 1) % 4;
    struct arena arena = {0};
    struct bytes text =
        bytes_of(mem_copy(input.ptr, input.len), input.len); /* whoever reads behind its end is found out */
    if (choice == 0) {
        check_datagram(text);
    } else if (choice == 1) {
        check_description(text);
    } else if (choice == 2) {
        check_message(text, &arena);
    } else {
        check_form(text, &arena);
    }
    free((void *)text.ptr);
    arena_close(&arena);
    return 0;
}
