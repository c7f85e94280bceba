/* The skip scan over an index of names. */
#include "actors/spaces/name_search.h"

#include <sys/param.h>

#include "node/base/words.h"

enum { NAME_AT = sizeof(struct id) + 1 };

/* Where the blocks of Latin letters with accents begin in UTF-8: U+00C0 to U+027F, and U+1E00 to U+1EFF. */
#define LATIN_START BYTES_LIT("\xC3")
#define LATIN_ADDITIONAL_START BYTES_LIT("\xE1\xB8")

static struct bytes skip(struct bytes text, size_t len)
{
    return bytes_of(text.ptr + len, text.len - len);
}

/* Returns the first character if it is in one of these blocks, and otherwise the first byte. The text is not empty. */
static struct bytes first_unit(struct bytes text)
{
    const uint8_t *c = text.ptr;
    if (text.len >= 2 && c[0] >= 0xC3 && c[0] <= 0xC9) {
        return bytes_of(c, 2);
    }
    return bytes_of(c, text.len >= 3 && c[0] == 0xE1 && c[1] >= 0xB8 && c[1] <= 0xBB ? 3 : 1);
}

/* Returns how many bytes of `wanted` the unit stands for, as é does for e and æ for ae. 0: it does not match. */
static size_t match_unit(struct bytes unit, struct bytes wanted)
{
    if (bytes_start_with(wanted, unit)) {
        return unit.len;
    }
    if (unit.len == 1) {
        return 0;
    }
    struct buf folded = {0};
    words_fold(unit, &folded);
    struct bytes plain = bytes_trim(buf_bytes(&folded));
    size_t len = MIN(plain.len, wanted.len);
    bool is_match = len > 0 && memcmp(plain.ptr, wanted.ptr, len) == 0;
    buf_free(&folded);
    return is_match ? len : 0;
}

/* Takes what matches off both texts. The name matches if nothing of `wanted` is left. */
static void take_match(struct bytes *name, struct bytes *wanted)
{
    for (size_t len; name->len > 0 && wanted->len > 0 && (len = match_unit(first_unit(*name), *wanted)) > 0;) {
        *name = skip(*name, first_unit(*name).len);
        *wanted = skip(*wanted, len);
    }
}

bool name_has_prefix(struct bytes name, struct bytes wanted)
{
    take_match(&name, &wanted);
    return wanted.len == 0;
}

bool name_search_covers(struct bytes start, struct bytes key)
{
    return bytes_start_with(key, bytes_of(start.ptr, NAME_AT)) &&
           name_has_prefix(skip(key, NAME_AT), skip(start, NAME_AT));
}

/* Moves the walk to the key that consists of these two parts. */
static void seek(struct name_search *search, struct bytes head, struct bytes tail)
{
    struct buf from = {0};
    buf_add_bytes(&from, head);
    buf_add_bytes(&from, tail);
    search->walk.len = search->walk.prefix;
    walk_begin(&search->walk, buf_bytes(&from));
    buf_free(&from);
}

struct name_search name_search_of(struct rows *rows, uint8_t table, struct bytes start, struct bytes after)
{
    struct name_search search = {walk_of(rows, table, bytes_of(start.ptr, NAME_AT)), skip(start, NAME_AT), 0};
    if (name_search_covers(start, after)) {
        seek(&search, skip(after, NAME_AT), BYTES_LIT("\0"));
    } else {
        seek(&search, search.wanted, BYTES_NONE);
    }
    return search;
}

/* `head` has matched, and `rest` of the key does not begin with `wanted`. No UTF-8 has the byte FF, so it sorts behind
 * all names with the same beginning. */
static void seek_next_candidate(struct name_search *search, struct bytes head, struct bytes rest, struct bytes wanted)
{
    bool takes_accents = wanted.ptr[0] >= 'a' && wanted.ptr[0] <= 'z';
    if (bytes_cmp(rest, wanted) < 0) {
        seek(search, head, wanted);
    } else if (takes_accents && first_unit(rest).len > 1) {
        seek(search, bytes_of(head.ptr, head.len + first_unit(rest).len), BYTES_LIT("\xFF"));
    } else if (takes_accents && bytes_cmp(rest, LATIN_START) < 0) {
        seek(search, head, LATIN_START);
    } else if (takes_accents && bytes_cmp(rest, LATIN_ADDITIONAL_START) < 0) {
        seek(search, head, LATIN_ADDITIONAL_START);
    } else {
        seek(search, head, BYTES_LIT("\xFF"));
    }
}

enum err name_search_next(struct name_search *search, struct bytes *out_value)
{
    for (; search->skips < NAME_SEARCH_SKIPS_MAX; search->skips++) {
        struct bytes key, wanted = search->wanted;
        TRY(walk_next(&search->walk, &key, out_value));
        struct bytes rest = key;
        take_match(&rest, &wanted);
        if (wanted.len == 0) {
            return OK;
        }
        seek_next_candidate(search, bytes_of(key.ptr, key.len - rest.len), rest, wanted);
    }
    return ERR_NOT_FOUND;
}
