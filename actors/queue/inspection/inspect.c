/* What all inspections share: reading a topic's partitions in turn, cursors and pages. */
#include "actors/queue/inspection/inspect.h"

#include <sys/param.h>

#include "actors/hint.h"
#include "actors/queue/procedures/client.h"
#include "actors/shared/page.h"
#include "node/base/limits.h"

/* ---- behind a barrier of all the topic's partitions, one after the other ---- */

enum { INSPECT_READ = 2 };

/* Who may not consume does not see what is in it; who may do neither does not see it. */
enum err inspect_found(struct procedure *p)
{
    TRY(client_found(p));
    if (client_may(p, USE_CONSUME) != OK) {
        return client_may(p, USE_PUBLISH) == OK ? topic_refuse(p, USE_CONSUME) : ERR_NOT_FOUND;
    }
    return OK;
}

enum err inspect_read(struct procedure *p)
{
    struct client *st = p->state;
    if (!st->read_all) {
        st->read_all = client_is_spread(p); /* so that several shards can be fetched at once */
        if (st->read_all) {
            topic_read_shards(p, &st->handle);
        } else {
            procedure_read(p, client_partition(p, st->shard));
        }
    }
    return OK;
}

/* With remote rows: gives the hint for the shard at hand, and prefetches up to `ahead` shards, this one included. */
static void hint_shards(struct procedure *p, enum probe_id probe, struct hint hint, unsigned ahead)
{
    struct client *st = p->state;
    unsigned end = st->shard + 1;
    if (st->read_all && st->fetched <= st->shard) {
        end = st->fetched = MIN(st->shard + ahead, st->handle.shards);
    }
    for (unsigned shard = st->shard; shard < end; shard++) {
        struct rows *rows = procedure_rows(p, client_partition(p, shard));
        struct hint of_shard = hint;
        of_shard.topic = ((const struct topic_in *)p->in)->topic;
        of_shard.number = shard == st->shard ? hint.number : 0;
        if (rows_are_remote(rows)) {
            hint_give(rows, probe, shard > st->shard, &of_shard);
        }
    }
}

void inspect_hint_stats(struct procedure *p, enum probe_id probe, struct bytes group)
{
    hint_shards(p, probe, (struct hint){.group = group}, ID_PARTITION_MAX);
}

static int64_t rows_wanted(const struct client *st, size_t limit)
{
    return st->tenant != 0 ? LIMIT_SCAN_ROWS : (int64_t)limit - st->count;
}

void inspect_hint_page(struct procedure *p, struct bytes group, size_t limit)
{
    const struct client *st = p->state;
    struct hint hint = {.group = group, .number = (int64_t)st->at, .limit = rows_wanted(st, limit)};
    hint_shards(p, PROBE_BROWSE, hint, 1 + 3 * st->fetched);
}

void inspect_hint_delayed(struct procedure *p, size_t limit)
{
    const struct client *st = p->state;
    struct hint hint = {.table = TABLE_QUEUE, .number = (int64_t)st->at, .limit = rows_wanted(st, limit)};
    hint_shards(p, PROBE_BROWSE, hint, 1 + 3 * st->fetched);
}

struct rows *inspect_shard_rows(struct procedure *p)
{
    const struct client *st = p->state;
    return procedure_rows(p, client_partition(p, st->shard));
}

bool inspect_next_shard(struct procedure *p)
{
    struct client *st = p->state;
    if (st->tenant != 0 || ++st->shard == st->handle.shards) {
        return false;
    }
    procedure_goto(p, INSPECT_READ);
    return true;
}

enum err inspect_open_shard(struct procedure *p, uint64_t *out_tid, struct topic_state *out)
{
    const struct topic_in *in = p->in;
    struct topic topic;
    struct bytes name;
    TRY(topic_find(inspect_shard_rows(p), in->topic, &topic));
    *out_tid = (uint64_t)topic.tid;
    return topic_state_find(inspect_shard_rows(p), *out_tid, out, &name);
}

/* ---- cursors of lists by name ---- */

/* A cursor is the last name and this mark, which tells it from junk. A bare name is accepted only if the list has it.
 */
#define CURSOR_MARK "$$"

void inspect_add_name_cursor(struct buf *out, struct bytes name)
{
    buf_add_bytes(out, name);
    buf_add_lit(out, CURSOR_MARK);
}

enum err inspect_parse_name_cursor(struct bytes cursor, struct bytes *out_name, bool *out_must_exist)
{
    const size_t mark = sizeof CURSOR_MARK - 1;
    bool is_marked = cursor.len > mark && memcmp(cursor.ptr + cursor.len - mark, CURSOR_MARK, mark) == 0;
    *out_name = is_marked ? bytes_of(cursor.ptr, cursor.len - mark) : cursor;
    *out_must_exist = cursor.len > 0 && !is_marked;
    return cursor.len == 0 || topic_name_is_good(*out_name) ? OK : ERR_INVALID_CURSOR;
}

/* ---- messages ---- */

/* A list goes on in a shard, behind a number. */
static void add_next(struct buf *out, unsigned partition, uint64_t number)
{
    buf_add_char(out, ']');
    json_message_id(out, "next_cursor", partition, number);
    buf_add_char(out, '}');
}

enum err inspect_begin_list(struct procedure *p, struct bytes cursor)
{
    struct client *st = p->state;
    unsigned partition;
    TRY(inspect_found(p));
    p->reply->type = "application/json";
    buf_add_lit(&p->reply->body, "{\"items\":[");
    if (cursor.len == 0) {
        return OK;
    }
    if (!queue_message_id_parse(cursor, &partition, &st->at)) {
        return ERR_INVALID_CURSOR;
    }
    while (st->shard < st->handle.shards && client_partition(p, st->shard) != partition) {
        st->shard++;
    }
    return st->shard < st->handle.shards ? OK : ERR_INVALID_CURSOR;
}

enum err inspect_begin_tenant_list(struct procedure *p, struct bytes cursor, struct bytes tenant)
{
    struct client *st = p->state;
    TRY(inspect_begin_list(p, cursor));
    if (tenant.len > 0) {
        const unsigned shard = topic_shard_of_tenant(&st->handle.topic, tenant);
        TRY(cursor.len == 0 || st->shard == shard ? OK : ERR_INVALID_CURSOR);
        st->shard = shard;
        st->tenant = queue_message_key_hash(tenant);
    }
    return OK;
}

unsigned inspect_scan_cost(const struct queue_message *message)
{
    return 1 + (unsigned)(queue_message_bytes(message) * LIMIT_SCAN_ROWS / LIMIT_PAGE_BYTES);
}

bool inspect_omits(struct procedure *p, const struct queue_message *message)
{
    struct client *st = p->state;
    if (st->tenant == 0 || message->tenant_hash == st->tenant) {
        return false;
    }
    st->tries += inspect_scan_cost(message);
    return true;
}

enum err inspect_end_list(struct procedure *p)
{
    buf_add_lit(&p->reply->body, "],\"next_cursor\":null}");
    return procedure_done(p);
}

/* True: the page is full, and says where it goes on. */
bool inspect_page_ends(struct procedure *p, size_t limit, uint64_t number)
{
    struct client *st = p->state;
    if ((size_t)st->count < limit && p->reply->body.len < LIMIT_PAGE_BYTES) {
        return false;
    }
    add_next(&p->reply->body, client_partition(p, st->shard), number);
    (void)procedure_done(p);
    return true;
}

size_t inspect_limit_of(int64_t given)
{
    return given > 0 ? (size_t)given : LIMIT_PAGE_DEFAULT;
}

enum err inspect_message_begin(struct procedure *p)
{
    TRY(inspect_found(p));
    return inspect_message_locate(p);
}

enum err inspect_message_locate(struct procedure *p)
{
    const struct queue_message_id_in *in = p->in;
    struct client *st = p->state;
    unsigned partition;
    if (!queue_message_id_parse(in->id, &partition, &st->at)) {
        return ERR_NOT_FOUND;
    }
    while (st->shard < st->handle.shards && client_partition(p, st->shard) != partition) {
        st->shard++;
    }
    return st->shard < st->handle.shards ? OK : ERR_NOT_FOUND;
}
