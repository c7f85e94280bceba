/* Serves GET and POST /v1/cluster/compaction. */
#include "node/admin/compaction_page.h"

#include "node/core/damage.h"
#include "node/data/compact.h"
#include "node/membership/absences.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "storage/compaction.h"
#include "storage/state_space.h"

struct compaction_out {
    struct fieldset set;
    struct id node;
    int64_t since, file_bytes, used_bytes, needed_bytes, available_bytes;
    int64_t before_bytes, after_bytes; /* if this run began with a compaction */
    struct bytes error;                /* if that failed */
};
const struct field compaction_fields[] = {FIELD_ID(1, compaction_out, node, FIELD_REQUIRED),
                                          FIELD_TIME(2, compaction_out, since, FIELD_REQUIRED),
                                          FIELD_INT(3, compaction_out, file_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                          FIELD_INT(4, compaction_out, used_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                          FIELD_INT(5, compaction_out, needed_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                          FIELD_INT(6, compaction_out, available_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                          FIELD_INT(7, compaction_out, before_bytes, 0, INT64_MAX, 0),
                                          FIELD_INT(8, compaction_out, after_bytes, 0, INT64_MAX, 0),
                                          FIELD_STRING(9, compaction_out, error, 0, 0, 0),
                                          FIELDS_NAMED("Compaction")};

#define SET(which, value) FIELD_SET(compaction_fields, &answer, struct compaction_out, which, value)

static void show(struct node *node, struct page_out *out)
{
    const struct compact_result *result = compact_result();
    struct compaction_out answer = {0};
    SET(node, node->id);
    SET(since, node->started_ms);
    SET(file_bytes, (int64_t)state_file_bytes(node->state));
    SET(used_bytes, (int64_t)state_used_bytes(node->state));
    SET(needed_bytes, (int64_t)compaction_needed_bytes(node->state));
    SET(available_bytes, (int64_t)compact_available_bytes(node));
    if (result->attempted) {
        SET(before_bytes, (int64_t)result->before_bytes);
        SET(after_bytes, (int64_t)result->after_bytes);
    }
    if (result->err != OK) {
        SET(error, bytes_str(err_code(result->err)));
    }
    page_answer(out, compaction_fields, &answer);
}

int compaction_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    (void)request;
    if (damage_any(node->damage)) {
        out->err = ERR_READ_ONLY;
        return 503;
    }
    show(node, out);
    return 200;
}

/* A peer with a full disk is not ready, yet it replicates. Its status has no reason, so its free space must tell. */
static bool is_replicating(struct node *node, uint64_t replica)
{
    struct status status;
    if (!statuses_hears(node, replica) || !statuses_find(node, replica, &status)) {
        return false;
    }
    uint64_t full_below =
        ((uint64_t)node->config.disk_reserve_mib << 20) + config_segment_bytes(&node->config) + LIMIT_DISK_SPARE_BYTES;
    return status.ready || (!status.draining && status.free_bytes < full_below && status.lag <= LIMIT_INFLIGHT_ENTRIES);
}

static bool can_be_spared(struct node *node)
{
    struct raft_group_members members;
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        if (members.list[i].replica != node->replica && !is_replicating(node, members.list[i].replica)) {
            return false;
        }
    }
    return true;
}

static enum err request_compaction(struct node *node)
{
    if (damage_any(node->damage)) {
        return ERR_READ_ONLY;
    }
    if (atomic_load(&node->leaving) || !can_be_spared(node)) {
        return ERR_CONFLICT;
    }
    return compact_request(node);
}

int compaction_start_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    (void)request;
    out->err = request_compaction(node);
    if (out->err != OK) {
        return err_status(out->err);
    }
    show(node, out);
    out->action = "node_compacted";
    absences_restart(out->worker, RESTART_COMPACTING, "requested by an operator");
    return 202;
}
