/* A view: the part of one snapshot of a partition that this node has fetched from another. It has rows, and the ranges
 * of keys in which it has all rows, so it also knows which keys are absent. A view never changes, and belongs to one
 * worker. */
#ifndef BELFRY_VIEW_H
#define BELFRY_VIEW_H

#include "node/base/bytes.h"
#include "node/base/err.h"

/* ---- what is asked ---- */

enum question_type {
    QUESTION_GET = 1,
    QUESTION_SEEK_GE = 2,
    QUESTION_SEEK_LT = 3,
    QUESTION_PROBE = 4, /* every row that a probe reads (actors/registry/probes.h); `data` has its arguments */
    QUESTION_QUERY = 5, /* every row that a query reads; `data` is a packed query (query_wire.h) */
    /* The result of a probe, without its rows. For probe 0, `data` is an
     * encoded QUESTION_QUERY followed by a packed struct part_request, and that question itself is not answered. */
    QUESTION_PART = 6
};

struct question {
    uint8_t type;
    uint8_t of;    /* the table, or the probe */
    uint8_t ahead; /* of a seek: 0 asks for one row, 1 also for those with the same owner, more for ever more rows */
    struct bytes data;
};

/* The layout: type (1), of (1), ahead (1), length (4, little endian), data. */
void question_add(struct buf *list, const struct question *question);
/* Takes the first question off the list. Returns false at the end, or if the rest is malformed. */
bool question_next(struct bytes *list, struct question *out) MUST_USE;
/* Ignores `ahead`. */
uint64_t question_hash(const struct question *question);

/* ---- what is answered ---- */

/* An answer is a list of records: a type (1), and two strings, each behind its length (4, little endian). All keys
 * begin with their table's number. */
enum view_record {
    VIEW_ROW = 1,  /* the key followed by a zero byte, and the value */
    VIEW_RANGE = 2 /* the answer has every row from the first key up to, but without, the second */
};
void view_record_add(struct buf *answer, enum view_record type, struct bytes first, struct bytes second);

/* A part's result is a VIEW_ROW of a table that no state has, so it is of the same snapshot as the view's rows. The key
 * is the question's digest. The value is the number of items (4, little endian), then the result. */
void view_result_add(struct buf *answer, const struct question *question, struct bytes result, unsigned items);

/* ---- the view ---- */

struct view_part;

struct remote_view {
    uint64_t index;   /* the snapshot's applied index */
    size_t bytes;     /* of all answers */
    struct buf asked; /* the questions that led to it */
    unsigned refs;
    struct remote_view *base; /* holds the memory of earlier answers */
    uint8_t *answer;
    struct view_part *rows, *ranges; /* sorted; the ranges neither overlap nor touch */
    size_t rows_len, ranges_len;
    size_t items;     /* its rows, with the items of each result in place of that */
    uint64_t *probes; /* sorted hashes of the probes and queries among `asked` */
    size_t probes_len;
};

/* Makes a view of `base`, which may be NULL, and an answer from the same snapshot. Copies both strings. Returns NULL if
 * the answer is malformed. */
struct remote_view *view_new(struct remote_view *base, uint64_t index, struct bytes asked, struct bytes answer);
struct remote_view *view_hold(struct remote_view *view);
/* NULL is allowed. */
void view_release(struct remote_view *view);

enum view_result { VIEW_FOUND, VIEW_ABSENT, VIEW_UNKNOWN };
/* Looks up a QUESTION_GET or a seek. The key and the value live as long as the view. */
enum view_result view_find(const struct remote_view *view, const struct question *question, struct bytes *out_key,
                           struct bytes *out_value);
/* Looks up the result of a QUESTION_PART. */
bool view_find_result(const struct remote_view *view, const struct question *question, struct bytes *out);
bool view_has_probe(const struct remote_view *view, uint64_t hash);

#endif
