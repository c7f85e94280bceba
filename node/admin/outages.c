#include "node/admin/outages.h"
#include "node/codec/field_peers.h"

#include <stdio.h>
#include <stdlib.h>

const char outages_stopped[] = "stopped";

/* ---- one node ---- */

static struct outage *open_one(struct outages *outages)
{
    struct outage *last = outages->len == 0 ? NULL : &outages->list[outages->len - 1];
    return last != NULL && last->to_ms == 0 ? last : NULL;
}

static void begin(struct outages *outages, int64_t from_ms, const char *why)
{
    if (outages->len == OUTAGES) {
        outages->forgotten_ms = outages->list[0].to_ms;
        memmove(outages->list, outages->list + 1, --outages->len * sizeof *outages->list);
    }
    struct outage *outage = &outages->list[outages->len++];
    *outage = (struct outage){.from_ms = from_ms};
    (void)snprintf(outage->why, sizeof outage->why, "%s", why);
}

/* Dates may be set back: an outage never ends before it began. */
static void close_one(struct outage *outage, int64_t now_ms)
{
    outage->to_ms = now_ms > outage->from_ms ? now_ms : outage->from_ms + 1;
}

static void count(struct outages *outages, int64_t ran_ms)
{
    outages->up_ms += ran_ms;
    outages->took_ms += open_one(outages) == NULL ? ran_ms : 0;
}

bool outages_look(struct outages *outages, int64_t now_ms, int64_t ran_ms, const char *why)
{
    bool stood = ran_ms >= OUTAGES_STILL_MS && outages->since_ms != 0, changed = false;
    if (outages->since_ms == 0 && why != NULL) {
        return false;
    }
    if (outages->since_ms == 0) {
        outages->since_ms = outages->seen_ms = now_ms;
        changed = true;
    } else if (stood && open_one(outages) == NULL) {
        begin(outages, outages->seen_ms, "stood still");
        changed = true;
    } else if (!stood) {
        count(outages, ran_ms);
    }
    struct outage *open = open_one(outages);
    outages->run_ms += ran_ms;
    bool other = open != NULL && why != NULL && strcmp(open->why, why) != 0 && outages->run_ms >= OUTAGES_SETTLE_MS;
    if (open != NULL && (why == NULL || other)) {
        close_one(open, now_ms);
        changed = true;
    }
    if (why != NULL && (open == NULL || other)) {
        begin(outages, now_ms, why);
        changed = true;
    }
    outages->seen_ms = now_ms;
    return changed;
}

void outages_end(struct outages *outages, int64_t seen_ms, const char *why)
{
    if (outages->since_ms == 0) {
        return;
    }
    if (seen_ms > outages->seen_ms) {
        count(outages, seen_ms - outages->seen_ms);
        outages->seen_ms = seen_ms;
    }
    struct outage *open = open_one(outages);
    if (open != NULL && strcmp(open->why, outages_stopped) != 0) {
        close_one(open, outages->seen_ms);
        open = NULL;
    }
    if (open == NULL) {
        begin(outages, outages->seen_ms, why);
    }
}

/* ---- several nodes ---- */

struct spans {
    struct outage *list;
    size_t len;
};

static void add_span(struct spans *spans, int64_t from_ms, int64_t to_ms, const char *why)
{
    if (from_ms < to_ms) {
        struct outage *span = &spans->list[spans->len++];
        *span = (struct outage){.from_ms = from_ms, .to_ms = to_ms};
        (void)snprintf(span->why, sizeof span->why, "%s", why);
    }
}

/* When the node took no writes: before it was there, in its outages, and since it was heard last. */
static void list_out(const struct outages *node, int64_t now_ms, struct spans *out)
{
    out->len = 0;
    add_span(out, INT64_MIN, node->since_ms, "");
    for (unsigned i = 0; i < node->len; i++) {
        const struct outage *outage = &node->list[i];
        add_span(out, outage->from_ms, outage->to_ms == 0 ? now_ms : outage->to_ms, outage->why);
    }
    bool open = node->len > 0 && node->list[node->len - 1].to_ms == 0;
    if (!open && now_ms - node->seen_ms > 4 * OUTAGES_STILL_MS) {
        add_span(out, node->seen_ms, now_ms, "not heard of");
    }
}

/* What both have. The reason is the one that says more: a node that ran and had no leader has seen what was missing. */
static void intersect(const struct spans *a, const struct spans *b, struct spans *out)
{
    size_t i = 0, j = 0;
    out->len = 0;
    while (i < a->len && j < b->len) {
        const struct outage *x = &a->list[i], *y = &b->list[j];
        bool second = x->why[0] == 0 || strcmp(y->why, "leaders") == 0;
        add_span(out, x->from_ms > y->from_ms ? x->from_ms : y->from_ms, x->to_ms < y->to_ms ? x->to_ms : y->to_ms,
                 second ? y->why : x->why);
        if (x->to_ms < y->to_ms) {
            i++;
        } else {
            j++;
        }
    }
}

size_t outages_common(const struct outages *nodes, size_t len, int64_t now_ms, struct outage *out, size_t cap,
                      int64_t *out_since, int64_t *out_ms)
{
    size_t room = (len + 1) * (OUTAGES + 3);
    struct outage *memory = mem_alloc(3 * room * sizeof *memory);
    struct spans all = {memory, 0}, of_node = {memory + room, 0}, both = {memory + 2 * room, 0};
    int64_t since_ms = now_ms;
    for (size_t i = 0; i < len; i++) {
        since_ms = nodes[i].since_ms < since_ms ? nodes[i].since_ms : since_ms;
    }
    for (size_t i = 0; i < len; i++) { /* who has forgotten an outage does not know when it took writes before */
        since_ms = nodes[i].forgotten_ms > since_ms ? nodes[i].forgotten_ms : since_ms;
    }
    add_span(&all, since_ms, now_ms, "");
    for (size_t i = 0; i < len; i++) {
        list_out(&nodes[i], now_ms, &of_node);
        intersect(&all, &of_node, &both);
        struct spans old = all;
        all = both;
        both = old;
    }
    *out_since = since_ms;
    *out_ms = 0;
    for (size_t i = 0; i < all.len; i++) {
        *out_ms += all.list[i].to_ms - all.list[i].from_ms;
    }
    size_t kept = len == 0 ? 0 : all.len < cap ? all.len : cap;
    memcpy(out, all.list + all.len - kept, kept * sizeof *out);
    free(memory);
    return kept;
}

/* ---- bytes ---- */

const struct field outage_out_fields[] = {FIELD_TIME(1, outage_out, from, FIELD_REQUIRED),
                                          FIELD_TIME(2, outage_out, to, 0),
                                          FIELD_STRING(3, outage_out, why, 0, 0, FIELD_REQUIRED), FIELDS_END};

void outage_add(struct buf *objects, const struct outage *outage)
{
    struct outage_out out = {.from = outage->from_ms, .to = outage->to_ms, .why = bytes_str(outage->why)};
    out.set.has = field_bit(3) - 1;
    if (outage->to_ms == 0) {
        FIELD_CLEAR(outage_out_fields, &out, struct outage_out, to);
    }
    field_objects_add(objects, outage_out_fields, &out);
}

struct packed_outages {
    struct fieldset set;
    int64_t since_ms, seen_ms, up_ms, took_ms, forgotten_ms;
    struct bytes list;
};
static const struct field packed_fields[] = {
    FIELD_INT(1, packed_outages, since_ms, 0, INT64_MAX, 0),
    FIELD_INT(2, packed_outages, seen_ms, 0, INT64_MAX, 0),
    FIELD_INT(3, packed_outages, up_ms, 0, INT64_MAX, 0),
    FIELD_INT(4, packed_outages, took_ms, 0, INT64_MAX, 0),
    FIELD_INT(5, packed_outages, forgotten_ms, 0, INT64_MAX, 0),
    FIELD_OBJECTS(6, packed_outages, list, outage_out_fields, struct outage_out, 0, OUTAGES, 0),
    FIELDS_END};
FIELDS_FOR_PEERS(availability, packed_fields);

void outages_pack(const struct outages *outages, struct buf *out)
{
    struct buf list = {0};
    for (unsigned i = 0; i < outages->len; i++) {
        outage_add(&list, &outages->list[i]);
    }
    struct packed_outages packed = {.set.has = field_bit(6) - 1,
                                    .since_ms = outages->since_ms,
                                    .seen_ms = outages->seen_ms,
                                    .up_ms = outages->up_ms,
                                    .took_ms = outages->took_ms,
                                    .forgotten_ms = outages->forgotten_ms,
                                    .list = buf_bytes(&list)};
    field_pack(out, packed_fields, &packed);
    buf_free(&list);
}

enum err outages_unpack(struct bytes packed, struct outages *out)
{
    struct packed_outages in = {0};
    struct bytes item;
    TRY(field_unpack(packed_fields, packed, &in));
    *out = (struct outages){.since_ms = in.since_ms,
                            .seen_ms = in.seen_ms,
                            .up_ms = in.up_ms,
                            .took_ms = in.took_ms,
                            .forgotten_ms = in.forgotten_ms};
    while (field_objects_next(&in.list, &item)) {
        struct outage_out one = {0};
        TRY(field_unpack(outage_out_fields, item, &one));
        TRY(out->len < OUTAGES && one.why.len < OUTAGE_WHY_BYTES ? OK : ERR_CORRUPT);
        struct outage *outage = &out->list[out->len++];
        outage->from_ms = one.from;
        outage->to_ms = one.to;
        memcpy(outage->why, one.why.ptr, one.why.len);
    }
    return OK;
}
