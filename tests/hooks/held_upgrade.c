/* With HELD_VERSION=N, a new cluster begins as one of an earlier release after `belfry upgrade hold` and an upgrade of
 * all its nodes (tests/releases/README.md).
 *
 * It gets there by the same commands: the members report version N, the upgrade is held, and they report their own
 * version. From then on the product's own hold keeps the version at N. */
#include <stdlib.h>

#include "actors/system/members.h"
#include "actors/system/system.h"
#include "actors/versions.h"
#include "node/core/metrics.h"
#include "node/core/upgrade.h"
#include "node/partition/forward.h"
#include "tests/hooks/hooks.h"

HOOK(forward_system);

static unsigned held_version;

/* The release's tests and tools wait for 0, which to them means that the release's features are available. */
static void add_metrics(struct node *node, struct buf *out)
{
    metrics_single(out, "belfry_upgrade_pending", "gauge", "1 until the cluster has reached HELD_VERSION.",
                   upgrade_version(node) < held_version);
}

__attribute__((constructor)) static void read_held_version(void)
{
    const char *text = getenv("HELD_VERSION");
    if (text != NULL) {
        held_version = (unsigned)strtoul(text, NULL, 10);
        CHECK(version_first_release(held_version) != NULL);
        upgrade_module.metrics = add_metrics;
    }
}

static void report_held_version(struct node_worker *worker, struct system_members in)
{
    struct system_member member;
    struct buf members = {0};
    while (system_members_next(&in.members, &member)) {
        member.version = held_version;
        member.release = bytes_str(version_first_release(held_version));
        field_objects_add(&members, system_member_fields, &member);
    }
    in.members = buf_bytes(&members);
    real_forward_system(worker, SYSTEM_MEMBERS, &in);
    buf_free(&members);
}

void hooked_forward_system(struct node_worker *worker, uint8_t op, const void *in)
{
    const struct system_members *report = in;
    if (op == SYSTEM_MEMBERS && upgrade_version(worker->node) < held_version &&
        system_members_lowest(report->members).version >= held_version) {
        struct system_members hold = {0};
        FIELD_SET(system_members_fields, &hold, struct system_members, held, true);
        report_held_version(worker, *report);
        real_forward_system(worker, SYSTEM_HOLD, &hold);
    }
    real_forward_system(worker, op, in);
}
