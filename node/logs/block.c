#include "node/logs/block.h"

#include <stdlib.h>
#include <zstd.h>

#include "node/base/log.h"

#define MAGIC 0x31676f6c79666c62ULL /* "blfylog1" */
/* Of a line of 400 bytes, lz4 leaves 58 and takes 0.3 us, zlib 41 and 2.0 us, zstd 31 and 0.6 us; zstd's higher levels
 * take more and leave as much. */
enum { ZSTD_LEVEL = 1, MARK_HASHES = 4 };
enum { MEMBERS_KEPT = 16 }; /* add_line */

struct block_packer {
    ZSTD_CCtx *zstd;
};

struct block_packer *block_packer_new(void)
{
    struct block_packer *packer = mem_zalloc(sizeof *packer);
    packer->zstd = ZSTD_createCCtx();
    CHECK(packer->zstd != NULL);
    CHECK(!ZSTD_isError(ZSTD_CCtx_setParameter(packer->zstd, ZSTD_c_compressionLevel, ZSTD_LEVEL)));
    CHECK(!ZSTD_isError(ZSTD_CCtx_setParameter(packer->zstd, ZSTD_c_checksumFlag, 1)));
    return packer;
}

void block_packer_free(struct block_packer *packer)
{
    (void)ZSTD_freeCCtx(packer->zstd);
    free(packer);
}

/* ---- the summary ---- */

/* The bit of a mark's n-th hash. */
static unsigned bit_of(uint64_t mark, unsigned n)
{
    return (unsigned)((mark + n * (mark >> 32 | 1)) % (BLOCK_MARKS * 8ULL));
}

static void add_text(struct block_head *head, struct bytes member)
{
    uint64_t mark = log_mark(member);
    for (unsigned n = 0; n < MARK_HASHES; n++) {
        unsigned bit = bit_of(mark, n);
        head->marks[bit / 8] |= (uint8_t)(1U << bit % 8);
    }
}

static void add_number(struct block_head *head, struct bytes name, struct bytes value)
{
    int64_t number;
    for (size_t i = 0; i < LOG_SIZES; i++) {
        if (bytes_eq(name, log_sizes[i]) && log_number(value, &number) && number > head->most[i]) {
            head->most[i] = number;
        }
    }
}

static void add_level(struct block_head *head, struct bytes value)
{
    char name[8] = "";
    enum log_level level;
    memcpy(name, value.ptr, value.len < sizeof name ? value.len : 0);
    head->levels |= log_level_parse(name, &level) ? 1U << level : 0;
}

static void add_when(struct block_head *head, const char *when)
{
    if (head->first[0] == 0 || memcmp(when, head->first, sizeof head->first) < 0) {
        memcpy(head->first, when, sizeof head->first);
    }
    if (memcmp(when, head->last, sizeof head->last) > 0) {
        memcpy(head->last, when, sizeof head->last);
    }
}

/* The quotation mark that ends the text. */
static const uint8_t *end_of_text(const uint8_t *text, const uint8_t *end)
{
    const uint8_t *to = memchr(text, '"', (size_t)(end - text));
    if (to != NULL && to > text && to[-1] == '\\') { /* something in it is escaped */
        for (to = text; to < end && *to != '"'; to++) {
            to += *to == '\\';
        }
    }
    return to == NULL || to > end ? end : to;
}

/* Takes the member at `at`, which log.c has written: "name":"text" or "name":12.345. Returns its bytes, with the comma
 * or bracket behind it; none if there is no member. */
static struct bytes add_member(struct block_head *head, const uint8_t *at, const uint8_t *end)
{
    const uint8_t *colon = *at == '"' ? memchr(at, ':', (size_t)(end - at)) : NULL;
    if (colon == NULL || colon + 1 == end) {
        return BYTES_NONE;
    }
    struct bytes name = bytes_of(at + 1, (size_t)(colon - at) - 2);
    const uint8_t *value = colon + 1, *to = value;
    if (*value == '"') {
        to = end_of_text(++value, end);
        if (bytes_eq(name, BYTES_LIT("level"))) {
            add_level(head, bytes_of(value, (size_t)(to - value)));
        } else if (!bytes_eq(name, BYTES_LIT("ts"))) {
            add_text(head, bytes_of(name.ptr, (size_t)(to - name.ptr)));
        }
        to++;
    } else {
        while (to < end && *to != ',' && *to != '}') {
            to++;
        }
        add_number(head, name, bytes_of(value, (size_t)(to - value)));
    }
    return to < end ? bytes_of(at, (size_t)(to + 1 - at)) : BYTES_NONE;
}

/* Most members are the same as in the line before, and the summary has them already. `before` holds those, by their
 * places in the line. */
static void add_line(struct block_head *head, struct bytes line, struct bytes before[MEMBERS_KEPT])
{
    const uint8_t *at = line.ptr + 1, *end = line.ptr + line.len;
    add_when(head, line_when(line));
    for (size_t i = 0; at + 4 < end; i++) {
        struct bytes *member = &before[i % MEMBERS_KEPT];
        if (member->len == 0 || !bytes_start_with(bytes_of(at, (size_t)(end - at)), *member)) {
            *member = add_member(head, at, end);
        }
        if (member->len == 0) {
            return;
        }
        at += member->len;
    }
}

bool block_may_have(const struct block_head *head, const struct log_query *query)
{
    if ((head->levels & query->levels) == 0) {
        return false;
    }
    for (size_t i = 0; i < LOG_SIZES; i++) {
        if (head->most[i] < query->least[i]) {
            return false;
        }
    }
    for (unsigned i = 0; i < query->marks_len; i++) {
        for (unsigned n = 0; n < MARK_HASHES; n++) {
            unsigned bit = bit_of(query->marks[i], n);
            if ((head->marks[bit / 8] & 1U << bit % 8) == 0) {
                return false;
            }
        }
    }
    return true;
}

/* ---- blocks ---- */

void block_pack(struct block_packer *packer, uint64_t number, struct bytes lines, struct buf *out)
{
    struct block_head head = {.magic = MAGIC, .number = number, .plain = (uint32_t)lines.len};
    struct bytes rest = lines, before[MEMBERS_KEPT] = {{0}};
    CHECK(lines.len <= BLOCK_MAX);
    while (rest.len > 0) {
        add_line(&head, bytes_cut(&rest, '\n'), before);
    }
    size_t room = ZSTD_compressBound(lines.len);
    uint8_t *to = buf_room(out, sizeof head + room);
    size_t packed = ZSTD_compress2(packer->zstd, to + sizeof head, room, lines.ptr, lines.len);
    CHECK(!ZSTD_isError(packed));
    head.packed = (uint32_t)packed;
    memcpy(to, &head, sizeof head);
    out->len += sizeof head + packed;
}

bool block_head_is_good(const struct block_head *head)
{
    return head->magic == MAGIC && head->plain <= BLOCK_MAX && head->packed <= ZSTD_COMPRESSBOUND(BLOCK_MAX);
}

enum err block_unpack(const struct block_head *head, struct bytes packed, struct buf *out)
{
    out->len = 0;
    size_t plain = ZSTD_decompress(buf_room(out, head->plain), head->plain, packed.ptr, packed.len);
    out->len = plain == head->plain ? plain : 0;
    return plain == head->plain ? OK : ERR_CORRUPT;
}
