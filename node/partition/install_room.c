/* Accounts for the disk space of the snapshots that this node receives. */
#include "node/partition/install_room.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/base/backoff.h"
#include "node/core/disk_reserve.h"
#include "storage/state_sizes.h"

enum {
    SMALL_BYTES = 1 << 20,
    MARGIN_BYTES = 1 << 20,
    BACKOFF_MS_MIN = 10000,
    BACKOFF_MS_MAX = 600000,
    REFUSAL_MS = 4 * INSTALL_REFUSED_MS /* without a new offer, the snapshot is no longer needed after this time */
};

struct room_claim {
    uint64_t bytes; /* of the last offer */
    bool is_admitted;
    bool is_needed; /* the group has no live majority without this replica */
    int64_t refusal_ends_ms, backoff_ends_ms;
    unsigned failures;
};

struct install_room {
    pthread_mutex_t mutex;
    struct room_claim claims[ID_PARTITION_MAX + 1];
};

extern struct module install_room_module;

/* Returns the claims, by partition. */
static struct room_claim *lock(const struct node *node)
{
    struct install_room *room = module_state(node, &install_room_module);
    CHECK(pthread_mutex_lock(&room->mutex) == 0);
    return room->claims;
}

static void unlock(const struct node *node)
{
    struct install_room *room = module_state(node, &install_room_module);
    CHECK(pthread_mutex_unlock(&room->mutex) == 0);
}

/* A full node needs the system partition to serve deletions, and a small snapshot may be what a deletion has left. */
static uint64_t room_for(const struct partition *partition, uint64_t bytes, bool is_needed)
{
    return disk_reserve_row_room(partition->node, is_needed || partition->number == 0 || bytes <= SMALL_BYTES);
}

static uint64_t outstanding_bytes(const struct node *node, const struct room_claim *claims)
{
    uint64_t bytes = 0;
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (claims[p].is_admitted) {
            uint64_t staged = state_copy_size(node->state, p).staged;
            bytes += claims[p].bytes - MIN(claims[p].bytes, staged);
        }
    }
    return bytes;
}

uint64_t install_room_usable(uint64_t room)
{
    uint64_t margins = MIN(room, 2 * (uint64_t)MARGIN_BYTES), small = MIN(room, (uint64_t)SMALL_BYTES);
    return MAX(room - margins, small);
}

bool install_room_claim(const struct partition *partition, uint64_t bytes)
{
    const struct node *node = partition->node;
    int64_t now_ms = clock_boot_ms(node->clock);
    bool is_needed = lock(node)[partition->number].is_needed;
    unlock(node);
    uint64_t room = room_for(partition, bytes, is_needed);
    struct room_claim *claims = lock(node), *claim = &claims[partition->number];
    uint64_t outstanding = outstanding_bytes(node, claims);
    room -= MIN(room, outstanding);
    bool is_admitted = now_ms >= claim->backoff_ends_ms && bytes + 2 * (uint64_t)MARGIN_BYTES <= room;
    bool is_news = !is_admitted && now_ms >= claim->refusal_ends_ms;
    claim->bytes = bytes;
    claim->is_admitted = is_admitted;
    claim->refusal_ends_ms = is_admitted ? 0 : now_ms + REFUSAL_MS;
    unlock(node);
    if (is_news) {
        log_text(node->log, LOG_WARN, "no room for a snapshot",
                 "partition %u: it needs %llu MiB, and %llu MiB are available above the reserve", partition->number,
                 (unsigned long long)bytes >> 20, (unsigned long long)room >> 20);
    }
    return is_admitted;
}

void install_room_release(const struct partition *partition)
{
    lock(partition->node)[partition->number].is_admitted = false;
    unlock(partition->node);
}

void install_room_complete(const struct partition *partition)
{
    lock(partition->node)[partition->number] = (struct room_claim){0};
    unlock(partition->node);
}

void install_room_back_off(const struct partition *partition)
{
    int64_t now_ms = clock_boot_ms(partition->node->clock);
    struct room_claim *claim = &lock(partition->node)[partition->number];
    claim->backoff_ends_ms = now_ms + backoff_delay_ms(BACKOFF_MS_MIN, claim->failures++, BACKOFF_MS_MAX);
    claim->refusal_ends_ms = now_ms + REFUSAL_MS;
    unlock(partition->node);
}

void install_room_set_needed(const struct partition *partition, bool is_needed)
{
    lock(partition->node)[partition->number].is_needed = is_needed;
    unlock(partition->node);
}

bool install_room_fits(const struct partition *partition, uint64_t chunk_bytes)
{
    const struct node *node = partition->node;
    uint64_t staged = state_size(node->state, partition->number).staged;
    const struct room_claim claim = lock(node)[partition->number];
    unlock(node);
    return room_for(partition, MAX(claim.bytes, staged), claim.is_needed) >= chunk_bytes + MARGIN_BYTES;
}

uint64_t install_room_refused_bytes(const struct partition *partition)
{
    const struct room_claim claim = lock(partition->node)[partition->number];
    unlock(partition->node);
    return clock_boot_ms(partition->node->clock) < claim.refusal_ends_ms ? MAX(claim.bytes, 1) : 0;
}

bool install_room_is_changing(const struct node *node)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (state_size(node->state, p).staged > 0) {
            return true;
        }
    }
    return false;
}

static void *create(struct node *node)
{
    struct install_room *room = mem_zalloc(sizeof *room);
    (void)node;
    CHECK(pthread_mutex_init(&room->mutex, NULL) == 0);
    return room;
}

static void destroy(void *state)
{
    struct install_room *room = state;
    (void)pthread_mutex_destroy(&room->mutex);
    free(room);
}

struct module install_room_module = {.create = create, .destroy = destroy};
