/* GET …/groups/{group}/tenants. Each partition contributes the first rows of its index by size, and the tenants with
 * messages that the group has not seen yet. */
#include "actors/queue/inspection/tenant_list.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/queue/procedures/probes.h"
#include "actors/queue/tenants/turns.h"
#include "node/base/text.h"

enum {
    ROWS_MAX = 256, /* read of each source in a partition */
    CANDIDATES_MAX = 2 * ROWS_MAX
};
_Static_assert(ROWS_MAX >= LIMIT_TENANTS_LISTED, "one partition may have all of the largest");

#define NAME_QUERY (FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES)
const struct field tenants_in_fields[] = {
    FIELD_STRING(1, tenants_in, topic, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
    FIELD_STRING(2, tenants_in, group, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
    FIELD_STRING(3, tenants_in, tenant, 1, LIMIT_TENANT_BYTES, FIELD_QUERY | FIELD_IN_BYTES),
    FIELD_CURSOR(4, tenants_in),
    FIELD_INT(5, tenants_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
    FIELDS_END};

struct tenant_out {
    struct fieldset set;
    struct bytes tenant;
    int64_t depth, parked, in_flight, waiting;
    int held_by;
    int64_t held_until;
    /* Not shown. */
    uint64_t hash;
    enum tenant_hold hold;
};
static const char *const limit_names[] = {"tenant_max_in_flight", "tenant_rate_limit", "webhook_backoff",
                                          "tenant_paused", NULL};
enum { NAME_OF_PAUSE = ARRAY_LEN(limit_names) - 2 };
#define COUNT(tag, member) FIELD_INT(tag, tenant_out, member, 0, INT64_MAX, FIELD_REQUIRED)
const struct field tenant_out_fields[] = {FIELD_STRING(1, tenant_out, tenant, 0, 0, FIELD_REQUIRED),
                                          COUNT(2, depth),
                                          COUNT(3, parked),
                                          COUNT(4, in_flight),
                                          COUNT(5, waiting),
                                          FIELD_ENUM(6, tenant_out, held_by, limit_names, 0),
                                          FIELD_TIME(60, tenant_out, held_until, 0),
                                          FIELDS_NAMED("Tenant")};
#define OUT(member, value) FIELD_SET(tenant_out_fields, out, struct tenant_out, member, value)

/* ---- one partition ---- */

struct tenant_survey {
    struct command_context ctx; /* only to read */
    struct queue queue;
    struct queue_group *group;
    struct tenant_out *found; /* capacity: CANDIDATES_MAX */
    size_t len;
};

/* `number` is one of its messages, which names a tenant without a row. */
static enum err add_tenant(struct tenant_survey *survey, uint64_t hash, uint64_t number)
{
    struct tenant tenant;
    TRY(tenant_open(&survey->queue, survey->group, hash, &tenant));
    TRY(number != 0 ? tenant_take_name(&tenant, number) : OK);
    struct tenant_out *out = &survey->found[survey->len++];
    *out = (struct tenant_out){.hash = hash, .hold = tenant_hold(&tenant), .held_until = tenant.row.backoff_until};
    OUT(tenant, arena_copy(survey->ctx.arena, tenant.row.name));
    OUT(depth, tenant_deliverable(&tenant.row) + tenant.row.parked);
    OUT(parked, tenant.row.parked);
    OUT(in_flight, tenant.row.in_flight);
    OUT(waiting, tenant.row.waiting);
    return OK;
}

static enum err add_unseen(struct tenant_survey *survey, struct subqueue_id id)
{
    struct subqueue_view view;
    size_t at = 0;
    TRY(subqueue_view(&survey->queue, survey->group, id, &view));
    const int64_t unseen = subqueue_untaken(&view) - view.position.counted;
    if (unseen == 0) {
        return OK;
    }
    while (at < survey->len && survey->found[at].hash != id.tenant) {
        at++;
    }
    if (at == survey->len) {
        uint64_t head;
        TRY(subqueue_head(&survey->queue, survey->group, id, &head));
        TRY(add_tenant(survey, id.tenant, head));
    }
    survey->found[at].depth += unseen;
    return OK;
}

/* The keys of the walk end with a subqueue_id. The budget bounds the messages that are read for their names. */
static enum err add_subqueues(struct tenant_survey *survey, struct walk walk)
{
    enum { ID_BYTES_IN_KEY = sizeof(uint64_t) + sizeof(uint32_t), UNITS_MAX = 2048 };
    struct bytes rest, value;
    enum err err = OK;
    for (unsigned i = 0; i < ROWS_MAX && survey->ctx.spent < UNITS_MAX && (err = walk_next(&walk, &rest, &value)) == OK;
         i++) {
        const struct bytes key = walk_key(&walk);
        TRY(add_unseen(survey, subqueue_id_read(key.ptr + key.len - ID_BYTES_IN_KEY)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err survey_largest(struct tenant_survey *survey)
{
    const struct queue *queue = &survey->queue;
    struct walk walk =
        queue_rows(queue->rows, TABLE_QUEUE_GROUP, queue_group_key(queue->tid, survey->group->gid, ROW_TENANT_SIZE));
    struct bytes rest, value;
    enum err err = OK;
    while (survey->len < ROWS_MAX && (err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(add_tenant(survey, key_read_u64(rest.ptr + sizeof(uint64_t)), 0));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return add_subqueues(survey, turns_unseen(queue, survey->group));
}

static enum err survey_named(struct tenant_survey *survey, struct bytes name)
{
    const uint64_t hash = queue_message_key_hash(name);
    struct tenant_out *out = survey->found;
    TRY(add_tenant(survey, hash, 0));
    OUT(tenant, name);
    TRY(add_subqueues(survey, subqueues_of_tenant(&survey->queue, ROW_SUBQUEUE, hash)));
    survey->len = out->depth + out->in_flight + out->waiting > 0;
    return OK;
}

/* Errors: ERR_NOT_FOUND if the partition lacks the group. */
static enum err survey_partition(struct tenant_survey *survey, const struct hint *hint)
{
    TRY(topic_name_is_good(hint->topic) && topic_name_is_good(hint->group) ? OK : ERR_NOT_FOUND);
    TRY(queue_open(&survey->queue, &survey->ctx, hint->topic));
    TRY(queue_group_named(&survey->queue, hint->group, &survey->group));
    return hint->input.len > 0 ? survey_named(survey, hint->input) : survey_largest(survey);
}

enum err probe_tenants(const struct probe *probe, const struct hint *hint)
{
    struct tenant_survey survey = {.ctx = {.rows = probe->rows, .arena = probe->arena, .now_ms = probe->now_ms},
                                   .found = arena_alloc(probe->arena, CANDIDATES_MAX * sizeof *survey.found)};
    return survey_partition(&survey, hint);
}

/* ---- the procedure ---- */

static int largest_first(const void *a, const void *b)
{
    const struct tenant_out *x = a, *y = b;
    const int64_t difference = (y->depth + y->waiting) - (x->depth + x->waiting);
    if (difference == 0) {
        return bytes_cmp(x->tenant, y->tenant);
    }
    return difference > 0 ? 1 : -1;
}

/* A step over remote rows may run again, so it sorts a copy of the list. */
static enum err tenants_look(struct procedure *p)
{
    const struct tenants_in *in = p->in;
    struct tenant_list *list = p->state;
    struct hint hint = {.topic = in->topic, .group = in->group, .input = in->tenant};
    struct tenant_out *all = arena_alloc(p->arena, (list->len + CANDIDATES_MAX) * sizeof *all);
    struct tenant_survey survey = {.ctx = {.rows = inspect_shard_rows(p), .arena = p->arena, .now_ms = p->now_ms},
                                   .found = all + list->len};
    if (rows_are_remote(survey.ctx.rows)) {
        hint_give(survey.ctx.rows, PROBE_TENANTS, false, &hint);
    }
    for (unsigned shard = 1; list->client.read_all && list->client.shard == 0 && shard < list->client.handle.shards;
         shard++) {
        PREFETCH(procedure_rows(p, client_partition(p, shard)), PROBE_TENANTS, .topic = in->topic, .group = in->group,
                 .input = in->tenant);
    }
    enum err err = survey_partition(&survey, &hint);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    list->client.fresh |= err == OK;
    if (list->len > 0) {
        memcpy(all, list->largest, list->len * sizeof *all);
    }
    qsort(all, list->len + survey.len, sizeof *all, largest_first);
    list->largest = all;
    list->len = MIN(list->len + survey.len, LIMIT_TENANTS_LISTED);
    inspect_next_shard(p);
    return OK;
}

/* A cursor is a rank. */
static enum err tenants_respond(struct procedure *p)
{
    const struct tenants_in *in = p->in;
    const struct tenant_list *list = p->state;
    uint64_t first = 0;
    if (in->cursor.len > 0 && (!text_parse_u64(in->cursor, &first) || first >= LIMIT_TENANTS_LISTED)) {
        return ERR_INVALID_CURSOR;
    }
    TRY(list->client.fresh ? OK : ERR_NOT_FOUND);
    const size_t end = MIN(first + inspect_limit_of(in->limit), list->len);
    if (end < list->len) {
        buf_add_u64(&p->reply->cursor, end);
    }
    p->reply->fields = tenant_out_fields;
    for (size_t i = first; i < end; i++) {
        struct tenant_out *out = &list->largest[i];
        struct buf packed = {0};
        if (out->hold == TENANT_IN_BACKOFF) {
            OUT(held_until, procedure_date(p, out->held_until));
        }
        if (out->hold != TENANT_NOT_HELD && out->depth > out->parked) {
            OUT(held_by, out->hold == TENANT_PAUSED ? NAME_OF_PAUSE : (int)out->hold - 1);
        }
        field_pack(&packed, tenant_out_fields, out);
        reply_item(p->reply, tenant_out_fields, buf_bytes(&packed));
        buf_free(&packed);
    }
    return procedure_done(p);
}

const struct step tenants_steps[] = {{"find", client_find_fresh, false},  {"found", inspect_found, false},
                                     {"read", inspect_read, false},       {"look", tenants_look, false},
                                     {"respond", tenants_respond, false}, {0}};
