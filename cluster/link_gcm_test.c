/* AES-GCM on links: its frames against libsodium's implementation, and how two sides agree on it. */
#include "cluster/link_gcm.h"

#include <sodium.h>
#include <stdlib.h>

#include "cluster/link.h"
#include "node/base/endian.h"
#include "tests/support/test.h"

enum { AT_CIPHERS = 15, OVERHEAD = LINK_GCM_HEAD_BYTES + LINK_GCM_TAG_BYTES };

/* Sends frames of one size, and expects the last one to be the first under the second key. */
static void expect_key_change(size_t size, unsigned frames)
{
    static const char label[] = "belfry.link.gcm.next";
    uint8_t key[LINK_GCM_KEY_SIZE] = {7}, next[LINK_GCM_KEY_SIZE], head[LINK_GCM_HEAD_BYTES] = {1, 2, 3, 4, 5};
    size_t sealed_len = size + LINK_GCM_TAG_BYTES;
    uint8_t *plain = mem_zalloc(size), *sealed = mem_alloc(sealed_len), *expected = mem_alloc(sealed_len);
    struct link_gcm *sender = link_gcm_new(key, true), *receiver = link_gcm_new(key, false);
    crypto_generichash(next, sizeof next, (const uint8_t *)label, sizeof label - 1, key, sizeof key);
    for (unsigned i = 0; i <= frames; i++) {
        uint8_t nonce[12] = {0};
        put_le(nonce, 8, i % frames);
        const struct bytes pieces[] = {bytes_of(plain, 7), BYTES_NONE, bytes_of(plain + 7, size - 7)};
        link_gcm_encrypt(sender, head, pieces, ARRAY_LEN(pieces), sealed);
        if (crypto_aead_aes256gcm_is_available() == 1 && (i < 2 || i + 1 >= frames)) {
            crypto_aead_aes256gcm_encrypt(expected, NULL, plain, size, head, sizeof head, NULL, nonce,
                                          i < frames ? key : next);
            assert_memory_equal(sealed, expected, sealed_len);
        }
        assert_true(link_gcm_decrypt(receiver, head, bytes_of(sealed, sealed_len), sealed));
        assert_true(memcmp(sealed, plain, size) == 0);
    }
    link_gcm_free(sender);
    link_gcm_free(receiver);
    free(plain);
    free(sealed);
    free(expected);
}

static void test_key_changes_after_its_frames_or_its_bytes(void **state)
{
    (void)state;
    expect_key_change(33, LINK_GCM_KEY_FRAMES);
    expect_key_change(1 << 18, LINK_GCM_KEY_BYTES >> 18);
}

/* Small and large frames take different libraries, which must share the key and the count of frames. */
static void test_frames_of_all_sizes_follow_each_other(void **state)
{
    enum { SIZE_MAX_BYTES = 2100 };
    (void)state;
    uint8_t key[LINK_GCM_KEY_SIZE] = {7}, head[LINK_GCM_HEAD_BYTES] = {1}, plain[SIZE_MAX_BYTES];
    uint8_t sealed[SIZE_MAX_BYTES + LINK_GCM_TAG_BYTES], expected[sizeof sealed];
    struct link_gcm *sender = link_gcm_new(key, true), *receiver = link_gcm_new(key, false);
    memset(plain, 'x', sizeof plain);
    for (size_t size = 0; size <= SIZE_MAX_BYTES; size++) {
        uint8_t nonce[12] = {0};
        put_le(nonce, 8, size);
        const struct bytes piece = bytes_of(plain, size), frame = bytes_of(sealed, size + LINK_GCM_TAG_BYTES);
        link_gcm_encrypt(sender, head, &piece, 1, sealed);
        if (crypto_aead_aes256gcm_is_available() == 1) {
            crypto_aead_aes256gcm_encrypt(expected, NULL, plain, size, head, sizeof head, NULL, nonce, key);
            assert_true(memcmp(sealed, expected, frame.len) == 0);
        }
        bool is_corrupt = size % 3 == 1;
        sealed[size / 2] ^= is_corrupt;
        assert_int_equal(link_gcm_decrypt(receiver, head, frame, sealed), !is_corrupt);
        assert_true(is_corrupt ? sodium_is_zero(sealed, size) == 1 : memcmp(sealed, plain, size) == 0);
    }
    link_gcm_free(sender);
    link_gcm_free(receiver);
}

struct pair {
    struct link *dialer, *acceptor;
    struct buf got;
};

static enum err on_met(void *ctx, const struct link_hello *peer, char *why)
{
    (void)ctx;
    (void)peer;
    why[0] = 0;
    return OK;
}

static enum err on_frame(void *ctx, struct bytes frame)
{
    buf_add_bytes(ctx, frame);
    return OK;
}

/* In two pieces, so that the receiver has to gather the last frame. */
static enum err carry(struct link *from, struct link *to)
{
    struct bytes all = buf_bytes(link_output(from));
    link_output(from)->len = 0;
    TRY(link_input(to, bytes_of(all.ptr, all.len - 1)));
    return link_input(to, bytes_of(all.ptr + all.len - 1, 1));
}

static void pair_open(struct pair *pair, bool dialer_offers, bool acceptor_offers)
{
    struct link_options options = {
        .hello = {.node = {{1}}, .workers = 1}, .met = on_met, .frame = on_frame, .ctx = &pair->got};
    pair->got = (struct buf){0};
    options.offers_gcm = acceptor_offers;
    pair->acceptor = link_new(&options);
    options.dials = true;
    options.offers_gcm = dialer_offers;
    pair->dialer = link_new(&options);
}

static void pair_connect(struct pair *pair)
{
    for (int i = 0; i < 2; i++) {
        assert_int_equal(carry(pair->dialer, pair->acceptor), OK);
        assert_int_equal(carry(pair->acceptor, pair->dialer), OK);
    }
    assert_true(link_is_up(pair->dialer) && link_is_up(pair->acceptor));
}

static void pair_close(struct pair *pair)
{
    link_free(pair->dialer);
    link_free(pair->acceptor);
    buf_free(&pair->got);
}

static void test_gcm_is_used_only_if_both_sides_offer_it(void **state)
{
    (void)state;
    for (unsigned offers = 0; offers < 4; offers++) {
        struct pair pair;
        bool kinds_in_clear = true; /* with secretstream, eight zeros have a chance of 2^-64 */
        pair_open(&pair, (offers & 1) != 0, (offers & 2) != 0);
        pair_connect(&pair);
        for (int i = 0; i < 8; i++) {
            link_send(pair.dialer, i % 2 == 0 ? BYTES_LIT("ab") : BYTES_NONE);
            kinds_in_clear = kinds_in_clear && link_output(pair.dialer)->ptr[4] == 0;
            assert_int_equal(carry(pair.dialer, pair.acceptor), OK);
        }
        assert_true(bytes_is(buf_bytes(&pair.got), "abababab"));
        assert_true(kinds_in_clear == (offers == 3 && link_gcm_in_hardware()));
        printf("offers %d: %s\n", (int)offers, kinds_in_clear ? "AES-GCM" : "XChaCha20-Poly1305");
        pair_close(&pair);
    }
}

static void test_offer_changed_in_transit_is_refused(void **state)
{
    (void)state;
    struct pair pair;
    pair_open(&pair, true, true);
    link_output(pair.dialer)->ptr[AT_CIPHERS] ^= 1;
    assert_int_equal(carry(pair.dialer, pair.acceptor), ERR_FORBIDDEN);
    pair_close(&pair);
    pair_open(&pair, true, true);
    assert_int_equal(carry(pair.dialer, pair.acceptor), OK);
    link_output(pair.acceptor)->ptr[AT_CIPHERS] ^= 1;
    assert_int_equal(carry(pair.acceptor, pair.dialer), ERR_FORBIDDEN);
    pair_close(&pair);
}

static void test_changed_or_repeated_frame_ends_the_link(void **state)
{
    (void)state;
    for (size_t at = 4; at <= OVERHEAD + 2; at++) {
        struct pair pair;
        bool repeats = at == OVERHEAD + 2;
        pair_open(&pair, true, true);
        pair_connect(&pair);
        link_send(pair.dialer, BYTES_LIT("ab"));
        if (repeats) {
            assert_int_equal(link_input(pair.acceptor, buf_bytes(link_output(pair.dialer))), OK);
        } else {
            link_output(pair.dialer)->ptr[at] ^= 1;
        }
        assert_int_equal(carry(pair.dialer, pair.acceptor), ERR_FORBIDDEN);
        assert_int_equal(pair.got.len, repeats ? 2 : 0);
        pair_close(&pair);
    }
}

static void test_large_frame_in_pieces_arrives_through_the_room(void **state)
{
    (void)state;
    enum { SIZE = 3 << 20, READ_BYTES = 700001 };
    uint8_t *plain = mem_alloc(SIZE);
    randombytes_buf(plain, SIZE);
    for (int offers = 0; offers < 2; offers++) {
        struct pair pair;
        const struct bytes pieces[] = {bytes_of(plain, 5), BYTES_NONE, bytes_of(plain + 5, SIZE - 5)};
        size_t len = 0;
        pair_open(&pair, offers, offers);
        assert_null(link_input_room(pair.acceptor, 1, &len));
        pair_connect(&pair);
        link_send_pieces(pair.dialer, pieces, ARRAY_LEN(pieces));
        link_trim(pair.dialer);
        struct bytes sent = buf_bytes(link_output(pair.dialer));
        assert_int_equal(link_input(pair.acceptor, bytes_of(sent.ptr, 10)), OK);
        for (size_t at = 10; at < sent.len; at += len) {
            link_trim(pair.acceptor);
            uint8_t *room = link_input_room(pair.acceptor, 1, &len);
            assert_true(room != NULL && len <= 2 << 20 && len <= sent.len - at);
            len = len < READ_BYTES ? len : READ_BYTES;
            assert_int_equal(link_input(pair.acceptor, bytes_of(memcpy(room, sent.ptr + at, len), len)), OK);
        }
        assert_true(bytes_eq(buf_bytes(&pair.got), bytes_of(plain, SIZE)));
        link_output(pair.dialer)->len = 0;
        link_trim(pair.dialer);
        assert_int_equal(link_output(pair.dialer)->cap, 0);
        pair_close(&pair);
    }
    free(plain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_key_changes_after_its_frames_or_its_bytes),
        cmocka_unit_test(test_frames_of_all_sizes_follow_each_other),
        cmocka_unit_test(test_gcm_is_used_only_if_both_sides_offer_it),
        cmocka_unit_test(test_offer_changed_in_transit_is_refused),
        cmocka_unit_test(test_changed_or_repeated_frame_ends_the_link),
        cmocka_unit_test(test_large_frame_in_pieces_arrives_through_the_room),
    };
    CHECK(sodium_init() >= 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
