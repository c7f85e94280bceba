#include "node/membership/statuses.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "actors/versions.h"
#include "node/base/endian.h"
#include "node/codec/field.h"
#include "node/codec/field_peers.h"
#include "node/core/disk_reserve.h"
#include "node/core/identity.h"
#include "node/core/upgrade.h"
#include "node/membership/absences.h"
#include "node/membership/health_text.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"
#include "node/time/clocks.h"

enum {
    LISTEN_MS = 1000, /* after a pause of its own, a node has heard all others within this time */
    FRESH_MS = 3000,
    UNLINKED_MS = 1500 /* if the link to the node is broken, which is probably down */
};

enum { WEIGHT_NUMBER_BYTES = 6, WEIGHT_BYTES = 4 * WEIGHT_NUMBER_BYTES };
enum { LISTED_BYTES = 2 };

#define NOT_HELD UINT64_MAX /* in `rows`, which has 0 for a partition that the node holds */

struct statuses {
    pthread_mutex_t mutex;
    unsigned partitions;
    struct status list[LIMIT_PEERS];
    unsigned len;
    int64_t cpu_ns, cpu_at_ns; /* of this process, at the last look */
    double cpu_percent;
    struct file_status files;     /* this node's */
    struct health_report health;  /* this node's */
    char zone[LAYOUT_ZONE_BYTES]; /* this node's */
    uint64_t *verified;           /* this node's, by partition; only for the first worker */
    bool is_verified_new;         /* since the last status */
    struct replica_meter *meter;
    atomic_bool has_sharded;                   /* as in the layout */
    bool is_spared[LAYOUT_PARTITIONS_MAX + 1]; /* the layout gives the partition to other nodes */
    atomic_int_fast64_t first_tend_ms;         /* the start of this run, without the time that reading the data took */
    size_t reached;                            /* how many nodes got the last status */
};

/* The body of PEER_STATUS. `applied` and `verified` have 8 bytes for each partition. So has `rows`, or it is empty, and
 * the node holds all partitions. `weights` has the four numbers of struct replica_weight for each, in 6 bytes, big
 * endian. If `listed` is not empty, these four have only its partitions: their numbers, in 2 bytes each, big endian. */
struct status_message {
    struct fieldset set;
    int64_t started_ms, cpu_permille, memory_bytes;
    bool draining, ready;
    struct bytes applied;
    int64_t free_bytes;
    int64_t files_missing, files_lost;
    bool files_pending;
    struct bytes zone;
    bool gateway;
    int64_t disk_bytes, state_bytes; /* retired */
    struct bytes rows, verified, weights;
    int64_t copy_room, row_room, file_room; /* struct node_room */
    int64_t disk_room, state_room;
    int64_t health_state, health_reason, stall_ms, delay_ms, sync_us; /* struct health_report */
    bool storage_full, storage_failed;
    bool zone_is_default, avoids_leadership;
    struct bytes listed;
};
static const struct field status_fields[] = {
    FIELD_INT(1, status_message, started_ms, 0, INT64_MAX, 0),
    FIELD_INT(2, status_message, cpu_permille, 0, INT32_MAX, 0),
    FIELD_INT(3, status_message, memory_bytes, 0, INT64_MAX, 0),
    FIELD_BOOL(4, status_message, draining, 0),
    FIELD_BLOB(5, status_message, applied, 0),
    FIELD_BOOL(6, status_message, ready, 0),
    FIELD_INT(7, status_message, free_bytes, 0, INT64_MAX, 0),
    FIELD_INT(8, status_message, files_missing, 0, INT64_MAX, 0),
    FIELD_INT(9, status_message, files_lost, 0, INT64_MAX, 0),
    FIELD_BOOL(10, status_message, files_pending, 0),
    FIELD_STRING(11, status_message, zone, 0, LAYOUT_ZONE_BYTES - 1, FIELD_IN_BYTES),
    FIELD_BOOL(12, status_message, gateway, 0),
    FIELD_INT(13, status_message, disk_bytes, 0, INT64_MAX, 0),
    FIELD_INT(14, status_message, state_bytes, 0, INT64_MAX, 0),
    FIELD_BLOB(15, status_message, rows, 0),
    FIELD_BLOB(16, status_message, verified, 0),
    FIELD_BLOB(17, status_message, weights, 0),
    FIELD_INT(18, status_message, copy_room, 0, INT64_MAX, 0),
    FIELD_INT(19, status_message, row_room, 0, INT64_MAX, 0),
    FIELD_INT(20, status_message, file_room, 0, INT64_MAX, 0),
    FIELD_INT(30, status_message, disk_room, 0, INT64_MAX, 0),
    FIELD_INT(31, status_message, state_room, 0, INT64_MAX, 0),
    FIELD_INT(32, status_message, health_state, 0, INT32_MAX, 0),
    FIELD_INT(33, status_message, health_reason, 0, INT32_MAX, 0),
    FIELD_INT(34, status_message, stall_ms, 0, INT64_MAX, 0),
    FIELD_INT(35, status_message, delay_ms, 0, INT64_MAX, 0),
    FIELD_BOOL(36, status_message, storage_full, 0),
    FIELD_BOOL(37, status_message, storage_failed, 0),
    FIELD_BOOL(38, status_message, zone_is_default, 0),
    FIELD_INT(50, status_message, sync_us, 0, INT64_MAX, 0),
    FIELD_BOOL(51, status_message, avoids_leadership, 0),
    FIELD_BLOB(52, status_message, listed, 0),
    FIELDS_END};
FIELDS_FOR_PEERS(status, status_fields);

/* The body of PEER_ORDER. */
struct order_message {
    struct fieldset set;
    struct id node;
    int64_t order; /* enum node_order */
};
static const struct field order_fields[] = {FIELD_ID(1, order_message, node, 0),
                                            FIELD_INT(2, order_message, order, 0, ORDER_RESTART, 0), FIELDS_END};
FIELDS_FOR_PEERS(order, order_fields);

struct statuses *statuses_new(unsigned partitions)
{
    struct statuses *statuses = mem_zalloc(sizeof *statuses);
    statuses->partitions = partitions;
    statuses->verified = mem_zalloc(partitions * sizeof *statuses->verified);
    statuses->meter = replica_meter_new(partitions);
    (void)gethostname(statuses->zone, sizeof statuses->zone - 1);
    CHECK(pthread_mutex_init(&statuses->mutex, NULL) == 0);
    return statuses;
}

void statuses_free(struct statuses *statuses)
{
    for (unsigned i = 0; i < statuses->len; i++) {
        free(statuses->list[i].applied);
        free(statuses->list[i].weights);
    }
    replica_meter_free(statuses->meter);
    free(statuses->verified);
    (void)pthread_mutex_destroy(&statuses->mutex);
    free(statuses);
}

/* ---- messages ---- */

static uint64_t own_memory(void)
{
    char line[128];
    unsigned long long kib = 0;
    FILE *file = fopen("/proc/self/status", "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "RssAnon: %llu", &kib) == 1) {
            break;
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return (uint64_t)kib * 1024;
}

static double own_cpu(struct statuses *statuses, int64_t now_ns)
{
    struct rusage usage;
    CHECK(getrusage(RUSAGE_SELF, &usage) == 0);
    int64_t cpu_ns = (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000000LL +
                     (usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1000LL;
    int64_t wall_ns = now_ns - statuses->cpu_at_ns;
    double percent =
        statuses->cpu_at_ns == 0 || wall_ns <= 0 ? 0 : (double)(cpu_ns - statuses->cpu_ns) * 100 / (double)wall_ns;
    statuses->cpu_ns = cpu_ns;
    statuses->cpu_at_ns = now_ns;
    return percent;
}

static struct status *status_of(struct statuses *statuses, uint64_t replica)
{
    for (unsigned i = 0; i < statuses->len; i++) {
        if (statuses->list[i].replica == replica) {
            return &statuses->list[i];
        }
    }
    /* If there is no room, the node that was silent longest is dropped. */
    struct status *status = statuses->len < LIMIT_PEERS ? &statuses->list[statuses->len++] : &statuses->list[0];
    for (unsigned i = 0; i < statuses->len && statuses->len == LIMIT_PEERS && status->replica != 0; i++) {
        status = statuses->list[i].heard_ms < status->heard_ms ? &statuses->list[i] : status;
    }
    uint64_t *applied = status->applied;
    *status = (struct status){.replica = replica, .applied = applied, .weights = status->weights};
    if (applied == NULL) {
        status->weights = mem_zalloc(statuses->partitions * sizeof *status->weights);
        status->applied = mem_zalloc(3 * (size_t)statuses->partitions * sizeof *status->applied);
    }
    status->rows = status->applied + statuses->partitions;
    status->verified = status->rows + statuses->partitions;
    return status;
}

static const char *own_zone(const struct node *node)
{
    return node->config.zone[0] != 0 ? node->config.zone : node->statuses->zone;
}

static void note_health(struct status *status, struct health_report report)
{
    status->health = report;
    if (report.state != HEALTH_UNHEALTHY) {
        status->unhealthy_since_ms = 0;
    } else if (status->unhealthy_since_ms == 0) {
        status->unhealthy_since_ms = status->heard_ms;
    }
}

/* A later release may send a state or a reason that this one does not know. */
static struct health_report health_in(const struct status_message *message)
{
    return (struct health_report){
        .state = message->health_state < HEALTH_STATES ? (enum health_state)message->health_state : HEALTH_UNHEALTHY,
        .reason = message->health_reason < HEALTH_REASONS ? (enum health_reason)message->health_reason
                                                          : HEALTH_STORAGE_FAILED,
        .is_full = message->storage_full,
        .has_failed = message->storage_failed,
        .stall_ms = message->stall_ms,
        .sync_us = message->sync_us,
        .delay_ms = MIN(message->delay_ms, INT32_MAX)};
}

/* The peers compare themselves with this node, so they must hear of a growing delay at once. */
static bool is_health_news(const struct health_report *told, struct health_report now)
{
    return now.state != told->state || now.is_full != told->is_full || now.has_failed != told->has_failed ||
           now.delay_ms > told->delay_ms + told->delay_ms / 4;
}

static void encode_weights(const struct replica_weight *weights, unsigned partitions, struct buf *out)
{
    for (unsigned p = 0; p < partitions; p++) {
        buf_add_be(out, WEIGHT_NUMBER_BYTES, weights[p].row_bytes);
        buf_add_be(out, WEIGHT_NUMBER_BYTES, weights[p].file_bytes);
        buf_add_be(out, WEIGHT_NUMBER_BYTES, weights[p].staged_bytes);
        buf_add_be(out, WEIGHT_NUMBER_BYTES, weights[p].load);
    }
}

static size_t count_listed(const struct status_message *message, unsigned partitions)
{
    return message->listed.len > 0 ? message->listed.len / LISTED_BYTES : partitions;
}

static size_t listed_partition(const struct status_message *message, size_t i)
{
    return message->listed.len > 0 ? get_be(message->listed.ptr + i * LISTED_BYTES, LISTED_BYTES) : i;
}

/* Returns 0 if the sender has left the column out. */
static uint64_t number_at(struct bytes column, size_t i)
{
    uint64_t number = 0;
    if ((i + 1) * sizeof number <= column.len) {
        memcpy(&number, column.ptr + i * sizeof number, sizeof number);
    }
    return number;
}

static void decode_partitions(const struct status_message *message, unsigned partitions, struct status *out)
{
    const size_t width = WEIGHT_NUMBER_BYTES, len = count_listed(message, partitions);
    out->copy_room =
        (struct node_room){(uint64_t)message->copy_room, (uint64_t)message->row_room, (uint64_t)message->file_room};
    memset(out->weights, 0, partitions * sizeof *out->weights);
    for (size_t p = 0; p < partitions; p++) {
        out->applied[p] = out->verified[p] = 0;
        out->rows[p] = NOT_HELD;
    }
    for (size_t i = 0; i < len && listed_partition(message, i) < partitions; i++) {
        size_t p = listed_partition(message, i);
        out->applied[p] = number_at(message->applied, i);
        out->rows[p] = number_at(message->rows, i);
        out->verified[p] = number_at(message->verified, i);
        if (message->weights.len == len * WEIGHT_BYTES) {
            const uint8_t *at = message->weights.ptr + i * WEIGHT_BYTES;
            out->weights[p] = (struct replica_weight){.row_bytes = get_be(at, width),
                                                      .file_bytes = get_be(at + width, width),
                                                      .staged_bytes = get_be(at + 2 * width, width),
                                                      .load = get_be(at + 3 * width, width)};
        }
    }
}

/* A replica that is arriving or leaving is not held, but has bytes or files that its leader must hear of. */
static bool has_part_of(const struct status *self, unsigned partition)
{
    const struct replica_weight *weight = &self->weights[partition];
    return self->rows[partition] != NOT_HELD || self->verified[partition] != 0 ||
           (weight->row_bytes | weight->file_bytes | weight->staged_bytes | weight->load) != 0;
}

/* Packs the message without the partitions of which this node has nothing. It always has the system partition. */
static void pack_listed(const struct status *self, unsigned partitions, struct status_message message, struct buf *out)
{
    struct bytes *columns[] = {&message.applied, &message.rows, &message.verified, &message.weights};
    struct buf listed = {0}, kept[ARRAY_LEN(columns)] = {0};
    for (unsigned p = 0; p < partitions; p++) {
        if (!has_part_of(self, p)) {
            continue;
        }
        buf_add_be(&listed, LISTED_BYTES, p);
        for (size_t c = 0; c < ARRAY_LEN(columns); c++) {
            size_t width = columns[c]->len / partitions;
            buf_add(&kept[c], columns[c]->ptr + p * width, width);
        }
    }
    message.listed = buf_bytes(&listed);
    for (size_t c = 0; c < ARRAY_LEN(columns); c++) {
        *columns[c] = buf_bytes(&kept[c]);
    }
    field_pack(out, status_fields, &message);
    for (size_t c = 0; c < ARRAY_LEN(columns); c++) {
        buf_free(&kept[c]);
    }
    buf_free(&listed);
}

static void note_self(struct node *node, struct status *self, uint64_t memory_bytes, int64_t now_ns)
{
    self->node = node->id;
    (void)snprintf(self->address, sizeof self->address, "%s", peers_own_address(node));
    (void)snprintf(self->software, sizeof self->software, "%s", version_release());
    self->started_ms = node->started_ms;
    self->heard_ms = now_ns / 1000000;
    self->cpu_percent = own_cpu(node->statuses, now_ns);
    self->memory_bytes = memory_bytes;
    self->free_bytes = disk_reserve_free_bytes(node);
    self->draining = atomic_load(&node->draining);
    self->ready = atomic_load(&node->ready);
    note_health(self, node->statuses->health);
    self->files = node->statuses->files;
    (void)snprintf(self->zone, sizeof self->zone, "%.*s", LAYOUT_ZONE_BYTES - 1, own_zone(node));
    self->zone_is_default = node->config.zone[0] == 0;
    self->is_gateway = node->config.gateway;
    self->avoids_leadership = statuses_self_avoids_leadership(node);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        self->applied[p] = atomic_load(&node->partitions[p].applied);
        self->weights[p] = replica_meter_weight(node->statuses->meter, node, p);
        self->verified[p] = node->statuses->verified[p];
    }
    node->statuses->is_verified_new = false;
}

static void pack_self(struct node *node, struct buf *out)
{
    struct statuses *statuses = node->statuses;
    uint64_t memory_bytes = own_memory();
    struct storage_room room = disk_reserve_room(node);
    struct node_room copy_room = replica_meter_room(node);
    struct buf weights = {0};
    size_t rows_len = atomic_load(&statuses->has_sharded) || node->config.gateway ? node->partitions_len : 0;
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    struct status *self = status_of(statuses, node->replica);
    for (unsigned p = 0; p < rows_len; p++) {
        self->rows[p] = p > 0 && (node->config.gateway || statuses->is_spared[p]) ? NOT_HELD : 0;
    }
    note_self(node, self, memory_bytes, clock_boot_ns(node->clock));
    self->copy_room = copy_room;
    encode_weights(self->weights, statuses->partitions, &weights);
    struct status_message message = {.set.has = field_bit(ARRAY_LEN(status_fields) - 1) - 1,
                                     .started_ms = self->started_ms,
                                     .cpu_permille = (int64_t)(self->cpu_percent * 10),
                                     .memory_bytes = (int64_t)self->memory_bytes,
                                     .draining = self->draining,
                                     .ready = self->ready,
                                     .applied = bytes_of(self->applied, statuses->partitions * sizeof *self->applied),
                                     .free_bytes = (int64_t)self->free_bytes,
                                     .disk_room = room.disk,
                                     .state_room = room.state,
                                     .health_state = self->health.state,
                                     .health_reason = self->health.reason,
                                     .stall_ms = self->health.stall_ms,
                                     .sync_us = self->health.sync_us,
                                     .delay_ms = self->health.delay_ms,
                                     .storage_full = self->health.is_full,
                                     .storage_failed = self->health.has_failed,
                                     .files_missing = (int64_t)self->files.missing,
                                     .files_lost = (int64_t)self->files.lost,
                                     .files_pending = self->files.is_pending,
                                     .zone = bytes_str(self->zone),
                                     .zone_is_default = self->zone_is_default,
                                     .gateway = self->is_gateway,
                                     .avoids_leadership = self->avoids_leadership,
                                     .weights = buf_bytes(&weights),
                                     .copy_room = (int64_t)copy_room.bytes,
                                     .row_room = (int64_t)copy_room.row_bytes,
                                     .file_room = (int64_t)copy_room.file_bytes,
                                     .rows = bytes_of(self->rows, rows_len * sizeof *self->rows),
                                     .verified =
                                         bytes_of(self->verified, statuses->partitions * sizeof *self->verified)};
    if (rows_len > 0) {
        pack_listed(self, statuses->partitions, message, out);
    } else {
        field_pack(out, status_fields, &message);
    }
    buf_free(&weights);
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
}

void statuses_tend(struct node_worker *worker)
{
    struct buf body = {0};
    struct node *node = worker->node;
    struct status last;
    uint64_t up[LIMIT_PEERS];
    size_t reached = peers_list_up(worker, up);
    replica_meter_tick(node->statuses->meter, worker);
    if (atomic_load(&node->statuses->first_tend_ms) == 0) {
        atomic_store(&node->statuses->first_tend_ms, clock_boot_ms(node->clock));
    }
    (void)statuses_find(node, node->replica, &last);
    bool told = last.draining == atomic_load(&node->draining) && last.ready == atomic_load(&node->ready) &&
                last.files.is_pending == statuses_own_files(node->statuses).is_pending &&
                !node->statuses->is_verified_new && !is_health_news(&last.health, statuses_health(node, node->replica));
    if (!renewals_are_due(worker) && told && reached == node->statuses->reached) {
        return;
    }
    node->statuses->reached = reached;
    pack_self(node, &body);
    for (size_t i = 0; i < reached; i++) {
        (void)peers_send(worker, up[i], PEER_STATUS, buf_bytes(&body));
    }
    buf_free(&body);
}

void statuses_on_status(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct statuses *statuses = worker->node->statuses;
    struct status_message message = {0};
    if (field_unpack(status_fields, body, &message) != OK ||
        message.applied.len != count_listed(&message, statuses->partitions) * sizeof(uint64_t)) {
        return;
    }
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    struct status *status = status_of(statuses, replica_of(from->node));
    status->node = from->node;
    (void)snprintf(status->address, sizeof status->address, "%s", from->address);
    (void)snprintf(status->software, sizeof status->software, "%s", from->software);
    status->started_ms = message.started_ms;
    status->heard_ms = clock_boot_ms(worker->node->clock);
    status->cpu_percent = (double)message.cpu_permille / 10;
    status->memory_bytes = (uint64_t)message.memory_bytes;
    status->free_bytes = (uint64_t)message.free_bytes;
    status->room = (struct storage_room){message.disk_room, message.state_room};
    status->draining = message.draining;
    status->ready = message.ready;
    health_log_peer(worker->node->log, from->address, status->health.state, health_in(&message));
    note_health(status, health_in(&message));
    status->files = (struct file_status){.missing = (uint64_t)message.files_missing,
                                         .lost = (uint64_t)message.files_lost,
                                         .is_pending = message.files_pending};
    (void)snprintf(status->zone, sizeof status->zone, "%.*s", (int)message.zone.len,
                   message.zone.len > 0 ? (const char *)message.zone.ptr : "");
    status->zone_is_default = message.zone_is_default;
    status->is_gateway = message.gateway;
    status->avoids_leadership = message.avoids_leadership;
    decode_partitions(&message, statuses->partitions, status);
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
}

void statuses_set_files(struct statuses *statuses, struct file_status files)
{
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    statuses->files = files;
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
}

struct file_status statuses_own_files(struct statuses *statuses)
{
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    struct file_status files = statuses->files;
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
    return files;
}

void statuses_set_health(struct statuses *statuses, const struct health_report *report)
{
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    statuses->health = *report;
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
}

void statuses_set_layout(struct node *node, const struct layout *layout)
{
    CHECK(pthread_mutex_lock(&node->statuses->mutex) == 0);
    for (unsigned p = 1; p <= LAYOUT_PARTITIONS_MAX; p++) {
        node->statuses->is_spared[p] = layout->sets > 0 && !layout_holds(layout, p, node->replica);
    }
    CHECK(pthread_mutex_unlock(&node->statuses->mutex) == 0);
    atomic_store(&node->statuses->has_sharded, layout->has_sharded);
}

/* The caller holds the lock. */
static const struct status *find_locked(const struct statuses *statuses, uint64_t replica)
{
    for (unsigned i = 0; i < statuses->len; i++) {
        if (statuses->list[i].replica == replica) {
            return &statuses->list[i];
        }
    }
    return NULL;
}

void statuses_set_verified(struct statuses *statuses, const uint64_t *indexes)
{
    size_t size = statuses->partitions * sizeof *indexes;
    if (memcmp(statuses->verified, indexes, size) != 0) {
        memcpy(statuses->verified, indexes, size);
        statuses->is_verified_new = true;
    }
}

bool statuses_has_files(struct node *node, uint64_t replica, unsigned partition, uint64_t membership_index)
{
    CHECK(pthread_mutex_lock(&node->statuses->mutex) == 0);
    const struct status *status = find_locked(node->statuses, replica);
    uint64_t verified = status == NULL ? 0 : status->verified[partition];
    bool has = verified != 0 && verified >= membership_index;
    CHECK(pthread_mutex_unlock(&node->statuses->mutex) == 0);
    return has && statuses_hears(node, replica);
}

bool statuses_find_replica(struct node *node, uint64_t replica, unsigned partition, struct replica_status *out)
{
    CHECK(pthread_mutex_lock(&node->statuses->mutex) == 0);
    const struct status *status = find_locked(node->statuses, replica);
    bool holds = status != NULL && status->rows[partition] != NOT_HELD;
    *out = holds ? (struct replica_status){status->applied[partition]} : (struct replica_status){0};
    CHECK(pthread_mutex_unlock(&node->statuses->mutex) == 0);
    return holds;
}

struct replica_weight statuses_weight(struct node *node, uint64_t replica, unsigned partition)
{
    CHECK(pthread_mutex_lock(&node->statuses->mutex) == 0);
    const struct status *status = find_locked(node->statuses, replica);
    struct replica_weight weight = status != NULL ? status->weights[partition] : (struct replica_weight){0};
    CHECK(pthread_mutex_unlock(&node->statuses->mutex) == 0);
    return weight;
}

bool statuses_place(struct node *node, uint64_t replica, char out_zone[LAYOUT_ZONE_BYTES], bool *out_is_gateway)
{
    if (replica == node->replica) {
        (void)snprintf(out_zone, LAYOUT_ZONE_BYTES, "%.*s", LAYOUT_ZONE_BYTES - 1, own_zone(node));
        *out_is_gateway = node->config.gateway;
        return true;
    }
    CHECK(pthread_mutex_lock(&node->statuses->mutex) == 0);
    const struct status *status = find_locked(node->statuses, replica);
    if (status != NULL) {
        memcpy(out_zone, status->zone, LAYOUT_ZONE_BYTES);
        *out_is_gateway = status->is_gateway;
    }
    CHECK(pthread_mutex_unlock(&node->statuses->mutex) == 0);
    return status != NULL;
}

/* ---- what operators say ---- */

bool statuses_is_draining(struct statuses *statuses, uint64_t replica)
{
    bool draining = false;
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    for (unsigned i = 0; i < statuses->len; i++) {
        draining = draining || (statuses->list[i].replica == replica && statuses->list[i].draining);
    }
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
    return draining;
}

static bool is_fresh(const struct status *status, int64_t now_ms)
{
    return now_ms - status->heard_ms < FRESH_MS;
}

bool statuses_self_avoids_leadership(const struct node *node)
{
    return node->config.avoid_leadership || upgrade_is_waiting(node);
}

bool statuses_avoids_leadership(struct statuses *statuses, uint64_t replica)
{
    bool avoids = false;
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    for (unsigned i = 0; i < statuses->len; i++) {
        avoids = avoids || (statuses->list[i].replica == replica && statuses->list[i].avoids_leadership);
    }
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
    return avoids;
}

bool statuses_anyone_stays(struct node *node)
{
    struct statuses *statuses = node->statuses;
    int64_t now_ms = clock_boot_ms(node->clock);
    bool stays = false;
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    for (unsigned i = 0; i < statuses->len; i++) {
        const struct status *status = &statuses->list[i];
        stays = stays || (status->replica != node->replica && !status->draining && !status->is_gateway &&
                          !health_is_excluded(&status->health) && is_fresh(status, now_ms));
    }
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
    return stays;
}

void statuses_on_order(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    (void)from;
    struct order_message message = {0};
    struct node *node = worker->node;
    if (field_unpack(order_fields, body, &message) != OK || !id_eq(message.node, node->id) ||
        atomic_load(&node->stopping)) {
        return;
    }
    if (message.order == ORDER_RESTART) {
        absences_restart(worker, RESTART_PLAIN, "requested by an operator");
    } else if (!upgrade_is_outdated(node)) {
        bool drain = message.order == ORDER_DRAIN;
        atomic_store(&node->draining, drain);
        log_text(node->log, LOG_INFO, drain ? "draining" : "no longer draining", "%s", "requested by an operator");
    }
}

void statuses_order(struct node_worker *worker, struct id node, enum node_order order)
{
    struct order_message message = {.set.has = field_bit(2) - 1, .node = node, .order = order};
    struct buf body = {0};
    field_pack(&body, order_fields, &message);
    if (id_eq(node, worker->node->id)) {
        statuses_on_order(worker, NULL, buf_bytes(&body));
    } else {
        (void)peers_send(worker, replica_of(node), PEER_ORDER, buf_bytes(&body));
    }
    buf_free(&body);
}

/* ---- for people ---- */

static uint64_t lag_of(const struct node *node, const uint64_t *applied, const uint64_t *rows)
{
    uint64_t most = 0;
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (rows != NULL && rows[p] == NOT_HELD) {
            continue;
        }
        uint64_t commit = atomic_load(&node->partitions[p].known), there = applied == NULL ? 0 : applied[p];
        most = commit > there && commit - there > most ? commit - there : most;
    }
    return most;
}

bool statuses_find(struct node *node, uint64_t replica, struct status *out)
{
    struct statuses *statuses = node->statuses;
    *out = (struct status){0};
    CHECK(pthread_mutex_lock(&statuses->mutex) == 0);
    for (unsigned i = 0; i < statuses->len; i++) {
        if (statuses->list[i].replica == replica) {
            *out = statuses->list[i];
        }
    }
    out->lag = lag_of(node, out->applied, out->rows);
    CHECK(pthread_mutex_unlock(&statuses->mutex) == 0);
    out->applied = out->rows = out->verified = NULL;
    out->weights = NULL;
    return out->replica != 0;
}

bool statuses_hears(struct node *node, uint64_t replica)
{
    struct status status;
    uint64_t unlinked[LIMIT_PEERS];
    size_t len = peers_list_missing(node->peers, unlinked);
    int64_t most_ms = FRESH_MS;
    for (size_t i = 0; i < len; i++) {
        most_ms = unlinked[i] == replica ? UNLINKED_MS : most_ms;
    }
    return statuses_find(node, replica, &status) && clock_boot_ms(node->clock) - status.heard_ms < most_ms;
}

struct health_report statuses_health(struct node *node, uint64_t replica)
{
    struct health_report report = {0};
    CHECK(pthread_mutex_lock(&node->statuses->mutex) == 0);
    const struct status *status = find_locked(node->statuses, replica);
    if (replica == node->replica) {
        report = node->statuses->health;
    } else if (status != NULL && is_fresh(status, clock_boot_ms(node->clock))) {
        report = status->health;
    }
    CHECK(pthread_mutex_unlock(&node->statuses->mutex) == 0);
    return report;
}

bool statuses_is_excluded(struct node *node, uint64_t replica)
{
    const struct health_report report = statuses_health(node, replica);
    return health_is_excluded(&report);
}

/* Silence counts only while this node runs and listens. */
bool statuses_is_lost(struct node *node, uint64_t replica, int64_t after_s)
{
    struct status status;
    int64_t now_ms = clock_boot_ms(node->clock);
    int64_t heard_ms =
        statuses_find(node, replica, &status) ? status.heard_ms : atomic_load(&node->statuses->first_tend_ms);
    if (status.unhealthy_since_ms != 0 && heard_ms - status.unhealthy_since_ms >= after_s * 1000) {
        return true;
    }
    return heard_ms != 0 && now_ms - heard_ms >= after_s * 1000 && !statuses_hears(node, replica) &&
           now_ms - clocks_went_on_ms(node) >= LISTEN_MS;
}
