/* Seals the signing secrets of API keys again after the cluster secret has changed. The leader of the system partition
 * goes through their rows again and again, because another node may still seal with the old secret. */
#include <stdio.h>

#include "actors/system/api_keys.h"
#include "node/base/walk.h"
#include "node/core/sealed.h"
#include "node/core/snapshot.h"
#include "node/exec/audit.h"
#include "node/partition/forward.h"
#include "node/partition/partition.h"

extern struct module api_key_reseal_module;

enum { ROWS_PER_TICK = 200, PASS_EVERY_MS = 60 * 1000, CONFIRM_AFTER_MS = 500 };

struct reseal {
    int64_t next_ms;     /* by the boot clock */
    struct id_pair from; /* where the pass goes on */
    unsigned stale;      /* secrets that this pass has found */
    unsigned resealed;   /* those of earlier passes, until one finds none */
};

static void reseal_row(struct node_worker *worker, struct reseal *reseal, struct bytes key, struct bytes value)
{
    struct api_key row = {0};
    struct api_key_command command = {0};
    struct buf sealed = {0};
    if (field_unpack(api_key_fields, value, &row) == OK && row.signing &&
        sealed_reseal(worker->node, &(struct sealed_secret){TABLE_API_KEY, key, row.signing_secret}, &sealed)) {
        struct id account;
        memcpy(account.b, key.ptr, sizeof account.b);
        API_KEY_COMMAND_SET(&command, account, account);
        API_KEY_COMMAND_SET(&command, id, row.id);
        API_KEY_COMMAND_SET(&command, old_secret, row.signing_secret);
        API_KEY_COMMAND_SET(&command, new_secret, buf_bytes(&sealed));
        forward_system(worker, SYSTEM_RESEAL_API_KEY, &command);
        reseal->stale++;
    }
    buf_free(&sealed);
}

/* Nobody waits for the commands, so only a pass that finds nothing shows that they were applied. */
static void end_pass(struct node *node, struct reseal *reseal, int64_t now_ms)
{
    if (reseal->stale > 0) {
        *reseal = (struct reseal){.next_ms = now_ms + CONFIRM_AFTER_MS,
                                  .resealed = reseal->resealed > 0 ? reseal->resealed : reseal->stale};
        return;
    }
    if (reseal->resealed > 0) {
        char count[16];
        (void)snprintf(count, sizeof count, "%u", reseal->resealed);
        audit_write(node->log, &(struct audit_source){.remote = BYTES_LIT("node")}, "api_keys_resealed", BYTES_NONE,
                    bytes_str(count));
    }
    *reseal = (struct reseal){.next_ms = now_ms + PASS_EVERY_MS};
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct partition *system = &node->partitions[0];
    struct reseal *reseal = module_state(node, &api_key_reseal_module);
    int64_t now_ms = clock_boot_ms(node->clock);
    if (system->home != worker || now_ms < reseal->next_ms || !partition_is_led_here(system) ||
        atomic_load(&system->applied) != atomic_load(&system->last) || snapshot_renew(worker) != OK) {
        return;
    }
    struct walk walk = walk_of(snapshot_rows(worker, 0), TABLE_API_KEY, BYTES_NONE);
    walk_begin(&walk, id_pair_bytes(&reseal->from));
    for (unsigned seen = 0;; seen++) {
        struct bytes key, value;
        if (walk_next(&walk, &key, &value) != OK || key.len != sizeof reseal->from.b) {
            end_pass(node, reseal, now_ms);
            return;
        }
        if (seen == ROWS_PER_TICK) {
            memcpy(reseal->from.b, key.ptr, key.len);
            return;
        }
        reseal_row(worker, reseal, key, value);
    }
}

struct module api_key_reseal_module = {.size = sizeof(struct reseal), .worker_tick = tick, .needs_storage = true};
