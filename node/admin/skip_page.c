/* Lists halted partitions, blocks and differing replicas, skips an entry, and lifts a block. */
#include "node/admin/skip_page.h"

#include <stdio.h>

#include "actors/system/skips.h"
#include "actors/window.h"
#include "node/base/json_out.h"
#include "node/core/damage.h"
#include "node/core/snapshot.h"
#include "node/core/unguarded_reads.h"
#include "node/core/upgrade.h"
#include "node/membership/replica_check.h"
#include "node/membership/skip_agreement.h"
#include "node/partition/forward.h"
#include "node/partition/halt.h"
#include "node/peers/peers.h"

static enum err open_snapshot(const struct node *node, const struct page_out *out)
{
    return damage_any(node->damage) ? ERR_READ_ONLY : snapshot_renew(out->worker);
}

static int status_of(struct page_out *out, enum err err)
{
    out->err = err;
    return err == OK ? 200 : err_status(err);
}

/* ---- the list ---- */

static void open_item(struct buf *out, unsigned partition, uint64_t index, const char *state)
{
    json_out_open(out, NULL, '{');
    json_out_int(out, "partition", partition);
    json_out_int(out, "entry", (int64_t)index);
    json_out_str(out, "state", state);
}

/* A key is a name, an id, or other bytes, which are percent-encoded. */
static void add_actor(struct buf *out, struct bytes key)
{
    struct buf text = {0};
    struct id id;
    for (size_t i = 0; i < key.len; i++) {
        buf_printf(&text, key.ptr[i] > ' ' && key.ptr[i] <= '~' ? "%c" : "%%%02X", key.ptr[i]);
    }
    if (key.len == sizeof id.b && text.len > key.len) {
        memcpy(id.b, key.ptr, sizeof id.b);
        json_out_id(out, "actor", id);
    } else if (key.len > 0) {
        json_out_text(out, "actor", buf_bytes(&text));
    }
    buf_free(&text);
}

static enum err add_blocks(struct buf *out, unsigned partition, struct rows *rows)
{
    for (uint64_t index = 0;;) {
        struct command_source block;
        enum err err = skips_next_block(rows, &index, &block);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        const struct kind *kind = kind_find((uint8_t)block.kind);
        const struct op *op = kind == NULL ? NULL : kind_op(kind, (uint8_t)block.op);
        open_item(out, partition, index, "blocked");
        if (op != NULL) {
            json_out_str(out, "kind", kind->name);
            json_out_str(out, "operation", op->name);
        }
        add_actor(out, block.actor);
        buf_add_char(out, '}');
    }
}

static void add_differences(struct buf *out, const struct node *node, unsigned partition)
{
    struct replica_difference differences[RAFT_GROUP_MEMBERS_MAX];
    for (unsigned len = replica_check_list(node, partition, differences), i = 0; i < len; i++) {
        open_item(out, partition, differences[i].index, "differs");
        json_out_str(out, "peer", differences[i].peer);
        buf_add_char(out, '}');
    }
}

static enum err list(const struct node *node, struct page_out *out)
{
    TRY(open_snapshot(node, out));
    buf_add_lit(&out->body, "{\"items\":[");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        uint64_t index = halt_index(&node->partitions[p]);
        TRY(add_blocks(&out->body, p, unguarded_rows(snapshot_rows(out->worker, p))));
        add_differences(&out->body, node, p);
        if (index != 0) {
            open_item(&out->body, p, index, "halted");
            json_out_str(&out->body, "kind", atomic_load(&node->partitions[p].halt.kind));
            json_out_str(&out->body, "operation", atomic_load(&node->partitions[p].halt.operation));
            buf_add_char(&out->body, '}');
        }
    }
    buf_add_lit(&out->body, "]}");
    return OK;
}

int skip_list_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    (void)request;
    return status_of(out, list(node, out));
}

/* ---- skipping and unblocking ---- */

struct skip_query {
    struct fieldset set;
    int64_t partition, entry;
    bool accept_loss;
    bool repeated; /* the command's first request has written the audit line */
};
static const struct field skip_query_fields[] = {
    FIELD_INT(1, skip_query, partition, 0, ID_PARTITION_MAX, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_INT(2, skip_query, entry, 1, INT64_MAX, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_BOOL(3, skip_query, accept_loss, FIELD_QUERY), FIELD_BOOL(4, skip_query, repeated, FIELD_QUERY), FIELDS_END};

static const char DONE[] = "done", WAITING[] = "waiting", REFUSED[] = "refused";

static enum err respond(struct page_out *out, const char *state, const char *detail)
{
    json_out_open(&out->body, NULL, '{');
    json_out_str(&out->body, "state", state);
    json_out_str(&out->body, "detail", detail);
    buf_add_char(&out->body, '}');
    return OK;
}

static enum err respond_about(struct page_out *out, const char *state, uint64_t replica, const char *predicate)
{
    char address[LINK_ADDRESS_BYTES] = "", detail[2 * LINK_ADDRESS_BYTES];
    const struct node *node = out->worker->node;
    if (replica == node->replica) {
        (void)snprintf(address, sizeof address, "this node");
    } else if (!peers_address(node->peers, replica, address)) {
        (void)snprintf(address, sizeof address, "replica %016llx", (unsigned long long)replica);
    }
    (void)snprintf(detail, sizeof detail, "%s %.200s", address, predicate);
    return respond(out, state, detail);
}

static enum err seek_agreement(const struct partition *partition, const struct skip_query *in, struct page_out *out)
{
    TRY(upgrade_check(partition->node, WINDOW_VERSION));
    struct skip_progress progress = skip_agreement_progress(partition, (uint64_t)in->entry, in->accept_loss);
    if (progress.stage == SKIP_APPLIED) { /* or it has skipped the entry: this node's own rows will tell */
        return respond_about(out, WAITING, progress.replica, "is past the entry, and this node awaits its snapshot");
    }
    if (progress.stage == SKIP_UNREACHABLE) {
        return respond_about(out, REFUSED, progress.replica,
                             "is unreachable, and may have applied the entry: start it, or use --accept-loss");
    }
    skip_agreement_request(partition, (uint64_t)in->entry, in->accept_loss);
    if (atomic_load(&partition->leader_replica) == 0 || progress.stage == SKIP_AGREED) {
        return respond(out, WAITING, "no leader has committed the skip");
    }
    return respond_about(out, WAITING, progress.replica,
                         progress.stage == SKIP_PROMISING
                             ? "has not stored its promise; see its log"
                             : "is not halted at the entry, or cannot skip it; see its log");
}

static enum err skip(const struct partition *partition, const struct skip_query *in, struct page_out *out)
{
    uint64_t index = (uint64_t)in->entry, halted_at = halt_index(partition);
    bool is_passed = atomic_load(&partition->applied) >= index; /* before the snapshot, which then shows it */
    TRY(open_snapshot(partition->node, out));
    enum err err = skips_find(unguarded_rows(snapshot_rows(out->worker, partition->number)), TABLE_SKIPS, index);
    if (err != ERR_NOT_FOUND) {
        TRY(err);
        return respond(out, DONE, "the entry is skipped; belfry partitions lists the block of its source");
    }
    if (is_passed) {
        return respond(
            out, REFUSED,
            "a replica has applied the entry, so it cannot be skipped; halted replicas take a snapshot instead");
    }
    if (halted_at == index) {
        return seek_agreement(partition, in, out);
    }
    bool may_get_there = halted_at == 0 && atomic_load(&partition->last) >= index;
    return respond(out, may_get_there ? WAITING : REFUSED,
                   "this node is not halted at that entry; see belfry partitions");
}

static enum err unblock(const struct partition *partition, const struct skip_query *in, struct page_out *out)
{
    TRY(open_snapshot(partition->node, out));
    enum err err =
        skips_find(unguarded_rows(snapshot_rows(out->worker, partition->number)), TABLE_BLOCKS, (uint64_t)in->entry);
    if (err == ERR_NOT_FOUND) {
        return in->repeated ? respond(out, DONE, "the block is lifted")
                            : respond(out, REFUSED, "that entry has no block; see belfry partitions");
    }
    TRY(err);
    if (halt_index(partition) != 0) {
        return ERR_PARTITION_HALTED;
    }
    struct submission *submission =
        skip_agreement_command(out->worker, partition->number, SYSTEM_UNBLOCK, (uint64_t)in->entry);
    submission->done = submission_free;
    forward_submit(submission);
    return respond(out, WAITING, "no leader has committed the change");
}

static enum err act(const struct node *node, const struct http_request *request, struct page_out *out,
                    const char *action,
                    enum err (*step)(const struct partition *partition, const struct skip_query *in,
                                     struct page_out *out))
{
    struct skip_query in = {0};
    if (!out->is_local) {
        return ERR_FORBIDDEN;
    }
    TRY(field_decode_query(skip_query_fields, request->query, out->arena, &in, out->errors));
    if (in.partition >= node->partitions_len) {
        return respond(out, REFUSED, "there is no such partition");
    }
    if (partition_is_outside(&node->partitions[in.partition])) {
        return respond(out, REFUSED, "this node does not hold the partition: run the command at one that does");
    }
    if (!in.repeated) {
        out->action = action;
        out->about = request->query;
    }
    return step(&node->partitions[in.partition], &in, out);
}

int skip_entry_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    return status_of(out, act(node, request, out, "skip_requested", skip));
}

int skip_unblock_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    return status_of(out, act(node, request, out, "unblock_requested", unblock));
}
