/* Views of remote rows: their encoding, how answers are merged, and lookups. */
#include "node/remote/view.h"

#include <stdlib.h>

#include "node/base/digest.h"
#include "node/base/endian.h"
#include "node/base/map.h"
#include "storage/row.h"

enum { LENGTH_BYTES = 4, QUESTION_HEAD_BYTES = 3, RESULT_TABLE = 254 };
_Static_assert((int)RESULT_TABLE > (int)STATE_TABLES, "no range of rows reaches the results");

/* A row's key and value, or a range's bounds. */
struct view_part {
    struct bytes first, second;
};

/* ---- encoding ---- */

static void add_string(struct buf *out, struct bytes string)
{
    buf_add_le(out, LENGTH_BYTES, string.len);
    buf_add_bytes(out, string);
}

static struct bytes behind(struct bytes all, size_t len)
{
    return bytes_of(all.ptr + len, all.len - len);
}

static bool take_string(struct bytes *rest, struct bytes *out)
{
    if (rest->len < LENGTH_BYTES || get_le(rest->ptr, LENGTH_BYTES) > rest->len - LENGTH_BYTES) {
        return false;
    }
    *out = bytes_of(rest->ptr + LENGTH_BYTES, get_le(rest->ptr, LENGTH_BYTES));
    *rest = behind(*rest, LENGTH_BYTES + out->len);
    return true;
}

void question_add(struct buf *list, const struct question *question)
{
    const uint8_t head[QUESTION_HEAD_BYTES] = {question->type, question->of, question->ahead};
    buf_add(list, head, sizeof head);
    add_string(list, question->data);
}

bool question_next(struct bytes *list, struct question *out)
{
    if (list->len < QUESTION_HEAD_BYTES) {
        return false;
    }
    *out = (struct question){list->ptr[0], list->ptr[1], list->ptr[2], BYTES_NONE};
    *list = behind(*list, QUESTION_HEAD_BYTES);
    return take_string(list, &out->data);
}

uint64_t question_hash(const struct question *question)
{
    return map_hash(question->data) + ((uint64_t)question->type << 8 | question->of) * 0x9E3779B97F4A7C15U;
}

void view_record_add(struct buf *answer, enum view_record type, struct bytes first, struct bytes second)
{
    buf_add_char(answer, (char)type);
    add_string(answer, first);
    add_string(answer, second);
}

static struct digest result_key(const struct question *question)
{
    return digest_of(bytes_of(&question->of, 1), question->data);
}

void view_result_add(struct buf *answer, const struct question *question, struct bytes result, unsigned items)
{
    struct digest digest = result_key(question);
    uint8_t key[1 + sizeof digest.b + 1] = {RESULT_TABLE};
    memcpy(key + 1, digest.b, sizeof digest.b);
    buf_add_char(answer, VIEW_ROW);
    add_string(answer, bytes_of(key, sizeof key));
    buf_add_le(answer, LENGTH_BYTES, LENGTH_BYTES + result.len);
    buf_add_le(answer, LENGTH_BYTES, items);
    buf_add_bytes(answer, result);
}

static bool next_record(struct bytes *rest, uint8_t *out_type, struct view_part *out)
{
    if (rest->len == 0) {
        return false;
    }
    struct bytes strings = behind(*rest, 1);
    *out_type = rest->ptr[0];
    if (!take_string(&strings, &out->first) || !take_string(&strings, &out->second) ||
        (*out_type == VIEW_ROW ? out->first.len < 2 : *out_type != VIEW_RANGE)) {
        return false;
    }
    *rest = strings;
    return true;
}

/* ---- merging ---- */

static int by_first(const void *a, const void *b)
{
    return bytes_cmp(((const struct view_part *)a)->first, ((const struct view_part *)b)->first);
}

static int by_number(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void sort_rows(struct remote_view *view)
{
    size_t len = 0;
    qsort(view->rows, view->rows_len, sizeof *view->rows, by_first);
    for (size_t i = 0; i < view->rows_len; i++) {
        if (len == 0 || !bytes_eq(view->rows[len - 1].first, view->rows[i].first)) {
            struct view_part row = view->rows[i];
            bool is_result = row.first.ptr[0] == RESULT_TABLE && row.second.len >= LENGTH_BYTES;
            view->items += is_result ? get_le(row.second.ptr, LENGTH_BYTES) : 1;
            view->rows[len++] = row;
        }
    }
    view->rows_len = len;
}

static void join_ranges(struct remote_view *view)
{
    size_t len = 0;
    qsort(view->ranges, view->ranges_len, sizeof *view->ranges, by_first);
    for (size_t i = 0; i < view->ranges_len; i++) {
        struct view_part range = view->ranges[i];
        if (len == 0 || bytes_cmp(view->ranges[len - 1].second, range.first) < 0) {
            view->ranges[len++] = range;
        } else if (bytes_cmp(view->ranges[len - 1].second, range.second) < 0) {
            view->ranges[len - 1].second = range.second;
        }
    }
    view->ranges_len = len;
}

static size_t list_probes(struct bytes asked, uint64_t *out)
{
    struct question question;
    size_t len = 0;
    while (question_next(&asked, &question)) {
        if (question.type >= QUESTION_PROBE && out != NULL) {
            out[len] = question_hash(&question);
        }
        len += question.type >= QUESTION_PROBE;
    }
    return len;
}

static void take_base(struct remote_view *view, struct remote_view *base)
{
    view->base = view_hold(base);
    view->bytes += base->bytes;
    buf_add_bytes(&view->asked, buf_bytes(&base->asked));
    memcpy(view->rows, base->rows, base->rows_len * sizeof *view->rows);
    memcpy(view->ranges, base->ranges, base->ranges_len * sizeof *view->ranges);
    memcpy(view->probes, base->probes, base->probes_len * sizeof *view->probes);
    view->rows_len = base->rows_len;
    view->ranges_len = base->ranges_len;
    view->probes_len = base->probes_len;
}

static void take_records(struct remote_view *view, struct bytes answer)
{
    struct view_part part;
    uint8_t type = 0;
    while (next_record(&answer, &type, &part)) {
        if (type == VIEW_ROW) {
            struct bytes key = bytes_of(part.first.ptr, part.first.len - 1);
            view->rows[view->rows_len++] = (struct view_part){key, part.second};
            part = (struct view_part){key, part.first}; /* no other key lies before the key with a zero behind it */
        }
        view->ranges[view->ranges_len++] = part;
    }
}

struct remote_view *view_new(struct remote_view *base, uint64_t index, struct bytes asked, struct bytes answer)
{
    struct bytes rest = answer;
    struct view_part part;
    uint8_t type = 0;
    size_t rows = base == NULL ? 0 : base->rows_len, ranges = base == NULL ? 0 : base->ranges_len;
    size_t probes = (base == NULL ? 0 : base->probes_len) + list_probes(asked, NULL);
    while (next_record(&rest, &type, &part)) {
        rows += type == VIEW_ROW;
        ranges++;
    }
    if (rest.len > 0) {
        return NULL;
    }
    struct remote_view *view =
        mem_alloc(sizeof *view + (rows + ranges) * sizeof part + probes * sizeof(uint64_t) + answer.len);
    *view = (struct remote_view){.index = index, .bytes = answer.len, .refs = 1};
    view->rows = (struct view_part *)(void *)(view + 1);
    view->ranges = view->rows + rows;
    view->probes = (uint64_t *)(void *)(view->ranges + ranges);
    view->answer = (uint8_t *)(view->probes + probes);
    if (answer.len > 0) {
        memcpy(view->answer, answer.ptr, answer.len);
    }
    if (base != NULL) {
        take_base(view, base);
    }
    buf_add_bytes(&view->asked, asked);
    view->probes_len += list_probes(asked, view->probes + view->probes_len);
    qsort(view->probes, view->probes_len, sizeof *view->probes, by_number);
    take_records(view, bytes_of(view->answer, answer.len));
    sort_rows(view);
    join_ranges(view);
    return view;
}

struct remote_view *view_hold(struct remote_view *view)
{
    view->refs++;
    return view;
}

void view_release(struct remote_view *view)
{
    while (view != NULL && --view->refs == 0) {
        struct remote_view *base = view->base;
        buf_free(&view->asked);
        free(view);
        view = base;
    }
}

/* ---- lookups ---- */

/* The number of parts whose first string comes before the key, or with `or_equal` does not come after it. */
static size_t count_before(const struct view_part *parts, size_t len, struct bytes key, bool or_equal)
{
    size_t low = 0;
    while (low < len) {
        size_t middle = low + (len - low) / 2;
        int order = bytes_cmp(parts[middle].first, key);
        if (order < 0 || (order == 0 && or_equal)) {
            low = middle + 1;
        } else {
            len = middle;
        }
    }
    return low;
}

static enum view_result find_before(const struct remote_view *view, struct bytes key, const struct view_part **out)
{
    size_t ranges = count_before(view->ranges, view->ranges_len, key, false);
    if (key.len == 1) {
        return VIEW_ABSENT; /* nothing in the table comes before the empty key */
    }
    if (ranges == 0 || bytes_cmp(view->ranges[ranges - 1].second, key) < 0) {
        return VIEW_UNKNOWN;
    }
    struct bytes from = view->ranges[ranges - 1].first;
    size_t rows = count_before(view->rows, view->rows_len, key, false);
    if (rows > 0 && view->rows[rows - 1].first.ptr[0] == key.ptr[0] &&
        bytes_cmp(view->rows[rows - 1].first, from) >= 0) {
        *out = &view->rows[rows - 1];
        return VIEW_FOUND;
    }
    return bytes_cmp(from, bytes_of(key.ptr, 1)) <= 0 ? VIEW_ABSENT : VIEW_UNKNOWN;
}

static enum view_result find_from(const struct remote_view *view, struct bytes key, bool exact,
                                  const struct view_part **out)
{
    size_t ranges = count_before(view->ranges, view->ranges_len, key, true);
    if (ranges == 0 || bytes_cmp(view->ranges[ranges - 1].second, key) <= 0) {
        return VIEW_UNKNOWN;
    }
    struct bytes to = view->ranges[ranges - 1].second;
    size_t rows = count_before(view->rows, view->rows_len, key, false);
    const struct view_part *row = rows < view->rows_len ? &view->rows[rows] : NULL;
    if (row != NULL &&
        (exact ? bytes_eq(row->first, key) : row->first.ptr[0] == key.ptr[0] && bytes_cmp(row->first, to) < 0)) {
        *out = row;
        return VIEW_FOUND;
    }
    return exact || to.ptr[0] > key.ptr[0] ? VIEW_ABSENT : VIEW_UNKNOWN;
}

enum view_result view_find(const struct remote_view *view, const struct question *question, struct bytes *out_key,
                           struct bytes *out_value)
{
    uint8_t whole[ROW_KEY_MAX];
    const struct view_part *row = NULL;
    CHECK(question->data.len < sizeof whole);
    whole[0] = question->of;
    if (question->data.len > 0) {
        memcpy(whole + 1, question->data.ptr, question->data.len);
    }
    struct bytes key = bytes_of(whole, question->data.len + 1);
    enum view_result result = question->type == QUESTION_SEEK_LT
                                  ? find_before(view, key, &row)
                                  : find_from(view, key, question->type == QUESTION_GET, &row);
    if (result == VIEW_FOUND) {
        *out_key = behind(row->first, 1);
        *out_value = row->second;
    }
    return result;
}

bool view_find_result(const struct remote_view *view, const struct question *question, struct bytes *out)
{
    struct digest digest = result_key(question);
    struct question get = {QUESTION_GET, RESULT_TABLE, 0, digest_bytes(&digest)};
    struct bytes key, value;
    if (view_find(view, &get, &key, &value) != VIEW_FOUND || value.len < LENGTH_BYTES) {
        return false;
    }
    *out = behind(value, LENGTH_BYTES);
    return true;
}

bool view_has_probe(const struct remote_view *view, uint64_t hash)
{
    return bsearch(&hash, view->probes, view->probes_len, sizeof hash, by_number) != NULL;
}
