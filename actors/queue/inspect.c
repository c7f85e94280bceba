/* Looking: topics, groups, messages, dead letters. */
#include "actors/queue/inspect.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/hint.h"
#include "actors/queue/client.h"
#include "actors/queue/control.h"
#include "actors/queue/last_error.h"
#include "actors/queue/limits.h"
#include "actors/queue/ownership.h"
#include "actors/shared/blocks.h"
#include "actors/shared/page.h"
#include "actors/system/past_dates.h"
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
        procedure_read(p, st->read_all ? PROCEDURE_ALL_PARTITIONS : client_partition(p, st->shard));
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

static void hint_stats(struct procedure *p, enum probe_id probe, struct bytes group)
{
    hint_shards(p, probe, (struct hint){.group = group}, ID_PARTITION_MAX);
}

/* Most pages end in their first shard. After it, each round trip brings several times as many shards as before. */
static void hint_page(struct procedure *p, struct bytes group, size_t limit)
{
    const struct client *st = p->state;
    struct hint hint = {.group = group, .number = (int64_t)st->at, .limit = (int64_t)limit - st->count};
    hint_shards(p, PROBE_BROWSE, hint, 1 + 3 * st->fetched);
}

void inspect_hint_delayed(struct procedure *p, size_t limit)
{
    const struct client *st = p->state;
    struct hint hint = {.table = TABLE_QUEUE, .number = (int64_t)st->at, .limit = (int64_t)limit - st->count};
    hint_shards(p, PROBE_BROWSE, hint, 1 + 3 * st->fetched);
}

static struct rows *shard_rows(struct procedure *p)
{
    const struct client *st = p->state;
    return procedure_rows(p, client_partition(p, st->shard));
}

bool inspect_next_shard(struct procedure *p)
{
    struct client *st = p->state;
    if (++st->shard == st->handle.shards) {
        return false;
    }
    procedure_goto(p, INSPECT_READ);
    return true;
}

/* The topic as the shard at hand has it. */
static enum err open_shard(struct procedure *p, uint64_t *out_tid, struct topic_state *out)
{
    const struct topic_in *in = p->in;
    struct topic topic;
    struct bytes name;
    TRY(topic_find(shard_rows(p), in->topic, &topic));
    *out_tid = (uint64_t)topic.tid;
    return topic_state_find(shard_rows(p), *out_tid, out, &name);
}

/* ---- a topic ---- */

#define OUT(member, value) FIELD_SET(topic_out_fields, out, struct topic_out, member, value)

void client_answer(struct procedure *p, struct topic_out *out, const struct topic *topic)
{
    struct buf row = {0};
    client_settings(out, topic);
    reply_struct(p->reply, topic_out_fields, out);
    field_pack(&row, topic_fields, topic);
    p->reply->tag = tag_of(topic->name, buf_bytes(&row));
    p->reply->live = true; /* the numbers change all the time */
    buf_free(&row);
}

static void add_numbers(struct topic_out *out, const struct topic_state *state)
{
    int64_t groups = state->groups;
    OUT(messages, out->messages + (int64_t)state->retained);
    OUT(delayed, out->delayed + (int64_t)state->delayed);
    OUT(bytes, out->bytes + (int64_t)(state->bytes + state->returned_bytes));
    OUT(published, out->published + (int64_t)state->published);
    OUT(duplicates, out->duplicates + (int64_t)state->duplicates);
    OUT(dropped, out->dropped + (int64_t)state->dropped);
    OUT(groups, out->groups > groups ? out->groups : groups);
}

static enum err get_found(struct procedure *p)
{
    TRY(client_found(p));
    return client_may(p, USE_CONSUME) == OK || client_may(p, USE_PUBLISH) == OK ? OK : ERR_NOT_FOUND;
}

static enum err topic_inspect(struct procedure *p)
{
    struct client *st = p->state;
    struct topic_state state;
    uint64_t tid;
    hint_stats(p, PROBE_GROUP, BYTES_NONE);
    TRY(open_shard(p, &tid, &state));
    add_numbers(&st->out, &state);
    if (!inspect_next_shard(p)) {
        client_answer(p, &st->out, &st->handle.topic);
    }
    return OK;
}

const struct step get_topic_steps[] = {{"find", client_find_fresh, false},
                                       {"found", get_found, false},
                                       {"read", inspect_read, false},
                                       {"look", topic_inspect, false},
                                       {0}};

/* ---- cursors of lists by name ---- */

/* A cursor is the last name and this mark, which tells it from junk. Earlier releases use the bare name, so all nodes
 * do until the upgrade is finished. After that, a bare name is accepted only if the list has it. */
#define CURSOR_MARK "$$"

static void add_name_cursor(struct buf *out, struct bytes name, unsigned known)
{
    buf_add_bytes(out, name);
    if (known >= CURSOR_MARK_SINCE) {
        buf_add_lit(out, CURSOR_MARK);
    }
}

static enum err parse_name_cursor(struct bytes cursor, unsigned known, struct bytes *out_name, bool *out_must_exist)
{
    const size_t mark = sizeof CURSOR_MARK - 1;
    bool uses_marks = known >= CURSOR_MARK_SINCE;
    bool is_marked = uses_marks && cursor.len > mark && memcmp(cursor.ptr + cursor.len - mark, CURSOR_MARK, mark) == 0;
    *out_name = is_marked ? bytes_of(cursor.ptr, cursor.len - mark) : cursor;
    *out_must_exist = uses_marks && cursor.len > 0 && !is_marked;
    return cursor.len == 0 || topic_name_is_good(*out_name) ? OK : ERR_INVALID_CURSOR;
}

/* ---- all topics, by name ---- */

struct found_topic {
    struct bytes name;
    unsigned partition;
};

static int by_name(const void *a, const void *b)
{
    return bytes_cmp(((const struct found_topic *)a)->name, ((const struct found_topic *)b)->name);
}

/* The next name that concerns the caller in a partition; administrators see all. */
static enum err next_name(struct query_context *ctx, unsigned partition, const struct list_topics *in,
                          struct bytes after, struct bytes *out)
{
    uint8_t table = TABLE_TOPIC;
    struct queue_key key = {.len = 0};
    struct bytes found, value;
    if (in->given) {
        table = TABLE_QUEUE;
        key = topic_given_key(ctx->caller.account, BYTES_NONE);
    } else if (ctx->caller.role != ROLE_ADMIN) {
        table = TABLE_TOPIC_USER;
        key_bytes_add(&key, id_bytes(&ctx->caller.account));
    }
    size_t prefix = key.len;
    if (after.len > 0 && bytes_cmp(after, in->prefix) >= 0) {
        key_bytes_add(&key, after);
        key_bytes_add(&key, bytes_of("", 1));
    } else {
        key_bytes_add(&key, in->prefix);
    }
    TRY(queue_seek_ge(ctx->rows(ctx, partition), table, &key, prefix, &found, &value));
    *out = arena_copy(ctx->arena, bytes_of(found.ptr + prefix, found.len - prefix));
    return bytes_start_with(*out, in->prefix) ? OK : ERR_NOT_FOUND;
}

/* A topic is listed from its home partition, unless it is another's and the caller blocks its owner or giver. */
static enum err check_listed(struct query_context *ctx, const struct blocks *blocks, const struct found_topic *found,
                             bool *out)
{
    struct topic topic;
    bool blocks_owner, blocks_giver;
    *out = partition_of_name(found->name, ctx->partitions) == found->partition;
    if (!*out || blocks->rows == NULL) {
        return OK;
    }
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    TRY(blocks_has(blocks, topic.owner, &blocks_owner));
    TRY(blocks_has(blocks, topic.giver, &blocks_giver));
    *out = topic_allows_deletion(&topic, &ctx->caller) || (!blocks_owner && !blocks_giver);
    return OK;
}

static enum err add_topic(struct query_context *ctx, const struct found_topic *found, struct reply *reply)
{
    struct topic topic;
    struct topic_out out = {0};
    struct buf packed = {0};
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    for (unsigned shard = 0; shard < (unsigned)topic.partitions; shard++) {
        unsigned partition = (found->partition - 1 + shard) % ctx->partitions + 1;
        struct topic of_shard;
        struct topic_state state;
        struct bytes name;
        enum err err = topic_find(ctx->rows(ctx, partition), found->name, &of_shard);
        if (err == OK) {
            err = topic_state_find(ctx->rows(ctx, partition), (uint64_t)of_shard.tid, &state, &name);
        }
        if (err == OK) {
            add_numbers(&out, &state);
        } else if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    client_settings(&out, &topic);
    field_pack(&packed, topic_out_fields, &out);
    reply_item(reply, topic_out_fields, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

static enum err parse_topic_cursor(struct query_context *ctx, struct bytes cursor, struct bytes *out)
{
    struct topic topic;
    bool must_exist;
    TRY(parse_name_cursor(cursor, ctx->known, out, &must_exist));
    if (!must_exist) {
        return OK;
    }
    enum err err = topic_find(ctx->rows(ctx, partition_of_name(cursor, ctx->partitions)), cursor, &topic);
    TRY(err == ERR_NOT_FOUND ? ERR_INVALID_CURSOR : err);
    bool is_visible =
        topic_allows(&topic, &ctx->caller, USE_PUBLISH) || topic_allows(&topic, &ctx->caller, USE_CONSUME);
    return is_visible ? OK : ERR_INVALID_CURSOR;
}

enum err list_topics_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_topics *in = raw;
    size_t limit = in->limit > 0 ? (size_t)in->limit : LIMIT_PAGE_DEFAULT, len = 0;
    struct found_topic *all = arena_alloc(ctx->arena, ctx->partitions * (limit + 1) * sizeof *all);
    struct bytes end = BYTES_NONE, last = BYTES_NONE; /* end: where a partition was not looked through */
    struct bytes start;
    struct blocks blocks;
    TRY(blocks_open(ctx, &blocks));
    TRY(parse_topic_cursor(ctx, in->cursor, &start));
    reply->fields = topic_out_fields;
    for (unsigned p = 1; p <= ctx->partitions; p++) {
        struct bytes after = start;
        size_t looked = 0;
        for (size_t n = 0; n <= limit;) {
            if (looked++ == LIMIT_SCAN_ROWS) { /* of others nothing is known behind the first such place */
                end = end.len == 0 || bytes_cmp(after, end) < 0 ? after : end;
                break;
            }
            enum err err = next_name(ctx, p, in, after, &after);
            if (err == ERR_NOT_FOUND) {
                break;
            }
            TRY(err);
            all[len] = (struct found_topic){after, p};
            bool is_listed;
            TRY(check_listed(ctx, &blocks, &all[len], &is_listed));
            len += is_listed;
            n += is_listed;
        }
    }
    qsort(all, len, sizeof *all, by_name);
    for (size_t i = 0; i < len && i < limit && (end.len == 0 || bytes_cmp(all[i].name, end) <= 0); i++) {
        TRY(add_topic(ctx, &all[i], reply));
        last = all[i].name;
    }
    if (end.len > 0 && (len <= limit || bytes_cmp(end, all[limit - 1].name) < 0)) {
        add_name_cursor(&reply->cursor, end, ctx->known);
    } else if (len > limit) {
        add_name_cursor(&reply->cursor, last, ctx->known);
    }
    return OK;
}

/* ---- groups ---- */

#undef OUT
#define OUT(member, value) FIELD_SET(queue_group_out_fields, out, struct queue_group_out, member, value)

enum err queue_group_oldest(struct rows *rows, uint64_t tid, uint32_t gid, const struct queue_group_state *group,
                            const struct topic_state *topic, struct oldest_message *out)
{
    static const enum queue_group_row kinds_of[] = {ROW_DELIVERY, ROW_PENDING};
    uint64_t number = group->passed < topic->available ? group->cursor : UINT64_MAX;
    struct bytes found, value;
    struct queue_message message;
    for (size_t i = 0; i < ARRAY_LEN(kinds_of); i++) {
        struct queue_key key = queue_group_key(tid, gid, kinds_of[i]);
        enum err err = queue_seek_ge(rows, TABLE_QUEUE_GROUP, &key, key.len, &found, &value);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK && key_read_u64(found.ptr + key.len) < number) {
            number = key_read_u64(found.ptr + key.len);
        }
    }
    struct message_reader reader = {.rows = rows, .tid = tid};
    enum err err = number == UINT64_MAX ? ERR_NOT_FOUND : message_reader_seek(&reader, number, &number, &message);
    *out = (struct oldest_message){0};
    if (err == OK) {
        *out = (struct oldest_message){message.available_at, message.id};
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum { BUSY_LOOKS = 1000 /* of one request */ };

enum err queue_group_busy(struct rows *rows, uint64_t tid, uint32_t gid, unsigned *looks, struct queue_message *out)
{
    struct walk walk = queue_rows(rows, TABLE_QUEUE_GROUP, queue_group_key(tid, gid, ROW_PENDING));
    struct pending pending = {0};
    struct bytes rest, value;
    enum err err = OK;
    while (pending.state != PENDING_PARKED && err == OK && *looks < BUSY_LOOKS) {
        ++*looks;
        err = walk_next(&walk, &rest, &value);
        if (err == OK) {
            TRY(value.len == sizeof pending ? OK : ERR_CORRUPT);
            memcpy(&pending, value.ptr, sizeof pending);
        }
    }
    struct queue_key hold = queue_group_key(tid, gid, ROW_HOLD);
    key_u64_add(&hold, pending.key_hash);
    err = pending.state == PENDING_PARKED ? rows_get(rows, TABLE_QUEUE_GROUP, key_of(&hold), &value) : ERR_NOT_FOUND;
    uint64_t number;
    TRY(err);
    TRY(value.len == sizeof number ? OK : ERR_CORRUPT);
    memcpy(&number, value.ptr, sizeof number);
    return queue_message_find(rows, tid, number, out);
}

/* The oldest of those that wait for a key, of the first pending ones: the key, and the message that has it. */
static enum err add_busy(struct procedure *p, uint64_t tid, uint32_t gid, struct queue_group_out *out)
{
    struct queue_group_list *st = p->state;
    struct queue_message message;
    enum err err = queue_group_busy(shard_rows(p), tid, gid, &st->looks, &message);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    struct buf id = {0};
    queue_message_id_add(&id, client_partition(p, st->client.shard), message.id);
    OUT(busy_key, arena_copy(p->arena, message.key));
    OUT(busy_id, arena_copy(p->arena, buf_bytes(&id)));
    buf_free(&id);
    return OK;
}

static enum err add_group(struct procedure *p, uint64_t tid, uint32_t gid, const struct topic_state *topic,
                          struct queue_group_out *out)
{
    const struct queue_group_list *st = p->state;
    struct queue_group_state g;
    struct bytes name;
    struct oldest_message oldest;
    TRY(queue_group_find(shard_rows(p), tid, gid, &g, &name));
    OUT(group, arena_copy(p->arena, name));
    TRY(queue_group_oldest(shard_rows(p), tid, gid, &g, topic, &oldest));
    OUT(depth, out->depth + (int64_t)(topic->available - g.passed + g.ready + g.parked));
    OUT(parked, out->parked + (int64_t)g.parked);
    TRY(g.parked > 0 && out->busy_key.len == 0 ? add_busy(p, tid, gid, out) : OK);
    OUT(in_flight, out->in_flight + (int64_t)g.in_flight);
    OUT(waiting, out->waiting + (int64_t)g.waiting);
    OUT(dead_letters, out->dead_letters + (int64_t)(g.dead + g.returned));
    OUT(delivered, out->delivered + (int64_t)g.delivered);
    OUT(redelivered, out->redelivered + (int64_t)g.redelivered);
    OUT(acked, out->acked + (int64_t)g.acked);
    OUT(expired, out->expired + (int64_t)g.expired);
    OUT(dropped, out->dropped + (int64_t)g.dropped);
    OUT(died, out->died + (int64_t)g.died);
    int64_t created = past_date(p, g.created_at), active = past_date(p, g.active_at);
    OUT(created_at, out->created_at == 0 || created < out->created_at ? created : out->created_at);
    OUT(active_at, out->active_at > active ? out->active_at : active);
    if (oldest.at > 0 && (out->oldest_at == 0 || past_date(p, oldest.at) < out->oldest_at)) {
        struct buf id = {0};
        queue_message_id_add(&id, client_partition(p, st->client.shard), oldest.id);
        OUT(oldest_at, past_date(p, oldest.at));
        OUT(oldest_age_ms, p->now_ms > oldest.at ? p->now_ms - oldest.at : 0);
        OUT(oldest_id, arena_copy(p->arena, buf_bytes(&id)));
        buf_free(&id);
    }
    if (g.paused_until > p->now_ms) {
        OUT(paused_until, procedure_date(p, g.paused_until));
    }
    return st->client.shard == 0 ? control_show(p, shard_rows(p), gid, &g, out) : OK;
}

/* Makes room for the groups of the shard at hand. A step over remote rows may run again, so it adds to a copy of the
 * sums: only the state itself is rolled back. */
static void make_room(struct procedure *p, size_t of_shard)
{
    struct queue_group_list *st = p->state;
    if (st->client.read_all || rows_are_remote(shard_rows(p))) {
        struct queue_group_out *copy = arena_zalloc(p->arena, (st->len + of_shard) * sizeof *copy);
        if (st->len > 0) {
            memcpy(copy, st->groups, st->len * sizeof *copy);
        }
        st->groups = copy;
        st->cap = st->len + of_shard;
    } else if (st->groups == NULL) {
        st->cap = of_shard * st->client.handle.shards;
        st->groups = arena_zalloc(p->arena, st->cap * sizeof *st->groups);
    }
}

static enum err queue_groups_inspect(struct procedure *p)
{
    struct queue_group_list *st = p->state;
    struct topic_state state;
    struct queue_key key;
    struct bytes found, value;
    uint64_t tid;
    hint_stats(p, PROBE_GROUP_STATS, BYTES_NONE);
    TRY(open_shard(p, &tid, &state));
    make_room(p, LIMIT_QUEUE_GROUPS);
    key = queue_key(tid, ROW_GROUP_NAME);
    const size_t prefix = key.len;
    enum err err;
    while ((err = queue_seek_ge(shard_rows(p), TABLE_QUEUE, &key, prefix, &found, &value)) == OK) {
        struct bytes name = arena_copy(p->arena, bytes_of(found.ptr + prefix, found.len - prefix));
        uint32_t gid;
        size_t at = 0;
        memcpy(&gid, value.ptr, sizeof gid);
        while (at < st->len && !bytes_eq(st->groups[at].group, name)) {
            at++;
        }
        st->len += at == st->len;
        TRY(st->len <= st->cap ? OK : ERR_CORRUPT);
        TRY(add_group(p, tid, gid, &state, &st->groups[at]));
        key.len = prefix;
        key_bytes_add(&key, name);
        key_bytes_add(&key, bytes_of("", 1));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    inspect_next_shard(p);
    return OK;
}

static int by_group(const void *a, const void *b)
{
    return bytes_cmp(((const struct queue_group_out *)a)->group, ((const struct queue_group_out *)b)->group);
}

/* Without a limit, all of them. */
static enum err groups_answer(struct procedure *p)
{
    const struct queue_groups_in *in = p->in;
    struct queue_group_list *st = p->state;
    size_t first = 0;
    struct bytes after;
    bool must_exist;
    TRY(parse_name_cursor(in->cursor, p->known, &after, &must_exist));
    qsort(st->groups, st->len, sizeof *st->groups, by_group);
    while (in->cursor.len > 0 && first < st->len && bytes_cmp(st->groups[first].group, after) <= 0) {
        first++;
    }
    if (must_exist && (first == 0 || !bytes_eq(st->groups[first - 1].group, after))) {
        return ERR_INVALID_CURSOR;
    }
    size_t end = in->limit > 0 ? MIN(first + (size_t)in->limit, st->len) : st->len;
    if (end < st->len) {
        add_name_cursor(&p->reply->cursor, st->groups[end - 1].group, p->known);
    }
    p->reply->fields = queue_group_out_fields;
    for (size_t i = first; i < end; i++) {
        struct buf packed = {0};
        field_pack(&packed, queue_group_out_fields, &st->groups[i]);
        reply_item(p->reply, queue_group_out_fields, buf_bytes(&packed));
        buf_free(&packed);
    }
    return procedure_done(p);
}

const struct step queue_groups_steps[] = {{"find", client_find_fresh, false}, {"found", inspect_found, false},
                                          {"read", inspect_read, false},      {"look", queue_groups_inspect, false},
                                          {"answer", groups_answer, false},   {0}};

static enum err queue_group_inspect(struct procedure *p)
{
    const struct queue_group_in *in = p->in;
    struct queue_group_list *st = p->state;
    struct topic_state state;
    uint64_t tid;
    uint32_t gid;
    hint_stats(p, PROBE_GROUP_STATS, in->group);
    TRY(open_shard(p, &tid, &state));
    make_room(p, 1);
    enum err err = queue_group_find_gid(shard_rows(p), tid, in->group, &gid);
    if (err == OK) {
        st->len = 1;
        TRY(add_group(p, tid, gid, &state, st->groups));
    } else if (err != ERR_NOT_FOUND) {
        return err;
    }
    inspect_next_shard(p);
    return OK;
}

static enum err group_answer(struct procedure *p)
{
    struct queue_group_list *st = p->state;
    TRY(st->len > 0 ? OK : ERR_NOT_FOUND);
    reply_struct(p->reply, queue_group_out_fields, st->groups);
    return procedure_done(p);
}

const struct step queue_group_steps[] = {{"find", client_find_fresh, false}, {"found", inspect_found, false},
                                         {"read", inspect_read, false},      {"look", queue_group_inspect, false},
                                         {"answer", group_answer, false},    {0}};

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

static size_t limit_of(int64_t given)
{
    return given > 0 ? (size_t)given : LIMIT_PAGE_DEFAULT;
}

static enum err browse_begin(struct procedure *p)
{
    const struct browse_in *in = p->in;
    return inspect_begin_list(p, in->cursor.len > 0 ? in->cursor : in->from);
}

static enum err browse_inspect(struct procedure *p)
{
    const struct browse_in *in = p->in;
    struct client *st = p->state;
    struct topic_state state;
    uint64_t tid;
    hint_page(p, BYTES_NONE, limit_of(in->limit));
    TRY(open_shard(p, &tid, &state));
    struct message_reader reader = {.rows = shard_rows(p), .tid = tid};
    for (;;) {
        struct queue_message message;
        uint64_t number;
        enum err err = message_reader_seek(&reader, st->at, &number, &message);
        if (err == ERR_NOT_FOUND) {
            break;
        }
        TRY(err);
        st->at = number;
        if (inspect_page_ends(p, limit_of(in->limit), st->at)) {
            return OK;
        }
        st->count++;
        json_message(p, client_partition(p, st->shard), &message, NULL);
        st->at++;
    }
    st->at = 0;
    return inspect_next_shard(p) ? OK : inspect_end_list(p);
}

const struct step browse_steps[] = {{"find", client_find_fresh, false},
                                    {"begin", browse_begin, false},
                                    {"read", inspect_read, false},
                                    {"look", browse_inspect, false},
                                    {0}};

enum err inspect_message_begin(struct procedure *p)
{
    const struct queue_message_id_in *in = p->in;
    struct client *st = p->state;
    unsigned partition;
    TRY(inspect_found(p));
    if (!queue_message_id_parse(in->id, &partition, &st->at)) {
        return ERR_NOT_FOUND;
    }
    while (st->shard < st->handle.shards && client_partition(p, st->shard) != partition) {
        st->shard++;
    }
    return st->shard < st->handle.shards ? OK : ERR_NOT_FOUND;
}

static enum err queue_message_inspect(struct procedure *p)
{
    struct client *st = p->state;
    struct topic_state state;
    uint64_t tid, number;
    struct bytes row;
    struct queue_message message;
    TRY(open_shard(p, &tid, &state));
    TRY(queue_number_of(shard_rows(p), tid, st->at, &number));
    enum err err = queue_message_find(shard_rows(p), tid, number, &message);
    if (err == ERR_NOT_FOUND) { /* delayed, perhaps */
        struct queue_key key = queue_key(tid, ROW_DELAYED);
        key_u64_add(&key, st->at);
        TRY(rows_get(shard_rows(p), TABLE_QUEUE, key_of(&key), &row));
        err = queue_message_read(row, &message);
    }
    TRY(err);
    p->reply->type = "application/json";
    json_message(p, client_partition(p, st->shard), &message, NULL);
    return procedure_done(p);
}

const struct step queue_message_steps[] = {{"find", client_find_fresh, false},
                                           {"begin", inspect_message_begin, false},
                                           {"read", inspect_read, false},
                                           {"look", queue_message_inspect, false},
                                           {0}};

/* ---- dead letters ---- */

static enum err dead_begin(struct procedure *p)
{
    return inspect_begin_list(p, ((const struct dead_in *)p->in)->cursor);
}

/* One that came back from its next topic is whole; of the others the message is kept. */
static enum err add_dead(struct procedure *p, struct message_reader *reader, uint32_t gid, uint64_t number,
                         struct bytes value)
{
    struct client *st = p->state;
    struct bytes row, error;
    struct queue_message message;
    struct dead dead;
    TRY(value.len >= sizeof dead ? OK : ERR_CORRUPT);
    memcpy(&dead, value.ptr, sizeof dead);
    row = bytes_of(value.ptr + sizeof dead, value.len - sizeof dead);
    TRY(row.len > 0 ? queue_message_read(row, &message) : message_reader_get(reader, number, &message));
    st->count++;
    json_message(p, client_partition(p, st->shard), &message, &dead);
    if (value.len == sizeof dead) {
        TRY(last_error_find(shard_rows(p), reader->tid, gid, number, &error));
        json_last_error(p, error);
    }
    return OK;
}

static enum err dead_rows(struct procedure *p, uint64_t tid, uint32_t gid, size_t limit, bool returned, bool *out_ended)
{
    struct client *st = p->state;
    struct message_reader reader = {.rows = shard_rows(p), .tid = tid};
    *out_ended = false;
    for (;;) {
        struct queue_key key = queue_group_key(tid, gid, returned ? ROW_RETURNED : ROW_DEAD);
        const size_t prefix = key.len;
        struct bytes found, value;
        key_u64_add(&key, st->at & ~DEAD_CURSOR_RETURNED);
        enum err err = queue_seek_ge(shard_rows(p), TABLE_QUEUE_GROUP, &key, prefix, &found, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        st->at = key_read_u64(found.ptr + prefix) | (returned ? DEAD_CURSOR_RETURNED : 0);
        *out_ended = inspect_page_ends(p, limit, st->at);
        if (*out_ended) {
            return OK;
        }
        TRY(add_dead(p, &reader, gid, st->at++ & ~DEAD_CURSOR_RETURNED, value));
    }
}

static enum err dead_of_group(struct procedure *p, uint64_t tid, uint32_t gid, size_t limit, bool *out_ended)
{
    struct client *st = p->state;
    *out_ended = false;
    if (st->at < DEAD_CURSOR_RETURNED) {
        TRY(dead_rows(p, tid, gid, limit, false, out_ended));
        st->at = *out_ended ? st->at : DEAD_CURSOR_RETURNED;
    }
    return *out_ended ? OK : dead_rows(p, tid, gid, limit, true, out_ended);
}

static enum err dead_inspect(struct procedure *p)
{
    const struct dead_in *in = p->in;
    struct client *st = p->state;
    struct topic_state state;
    uint64_t tid;
    uint32_t gid;
    bool ended = false;
    hint_page(p, in->group, limit_of(in->limit));
    TRY(open_shard(p, &tid, &state));
    enum err err = queue_group_find_gid(shard_rows(p), tid, in->group, &gid);
    if (err == OK) {
        st->fresh = true; /* the group is there */
        TRY(dead_of_group(p, tid, gid, limit_of(in->limit), &ended));
    } else if (err != ERR_NOT_FOUND) {
        return err;
    }
    if (ended) {
        return OK;
    }
    st->at = 0;
    return inspect_next_shard(p) ? OK : st->fresh ? inspect_end_list(p) : ERR_NOT_FOUND;
}

const struct step dead_steps[] = {{"find", client_find_fresh, false},
                                  {"begin", dead_begin, false},
                                  {"read", inspect_read, false},
                                  {"look", dead_inspect, false},
                                  {0}};
