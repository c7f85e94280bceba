/* Sends and remembers announced absences. */
#include "node/membership/absences.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "storage/state_space.h"

enum { RESTART_S = 30 }; /* with an empty state */

struct absence_body {
    struct fieldset set;
    int64_t started_ms; /* of the run that ends */
    int64_t seconds;
};
static const struct field absence_fields[] = {FIELD_INT(1, absence_body, started_ms, 0, INT64_MAX, FIELD_REQUIRED),
                                              FIELD_INT(2, absence_body, seconds, 0, ABSENCE_MAX_S, FIELD_REQUIRED),
                                              FIELDS_END};
FIELDS_FOR_PEERS(absence, absence_fields);

struct absence {
    uint64_t replica;
    int64_t started_ms, until_ms;
};

/* Nodes take turns, so only the newest absence can still last. */
struct absences {
    pthread_mutex_t mutex;
    struct absence newest;
};

static void *create(struct node *node)
{
    (void)node;
    struct absences *absences = mem_zalloc(sizeof *absences);
    CHECK(pthread_mutex_init(&absences->mutex, NULL) == 0);
    return absences;
}

static void destroy(void *state)
{
    struct absences *absences = state;
    (void)pthread_mutex_destroy(&absences->mutex);
    free(absences);
}

static void announce(struct node_worker *worker, uint64_t seconds)
{
    struct absence_body message = {.started_ms = worker->node->started_ms,
                                   .seconds = seconds < ABSENCE_MAX_S ? (int64_t)seconds : ABSENCE_MAX_S};
    struct buf body = {0};
    body_pack(&body, absence_fields, &message);
    peers_broadcast(worker, PEER_ABSENCE, buf_bytes(&body));
    buf_free(&body);
}

void absences_restart(struct node_worker *worker, enum restart_kind kind, const char *reason)
{
    struct node *node = worker->node;
    if (atomic_load(&node->stopping)) {
        return;
    }
    log_text(node->log, LOG_INFO, "restarting", "%s", reason);
    if (node->state != NULL && node->peers != NULL) {
        announce(worker, RESTART_S + restart_seconds_max(kind, state_file_bytes(node->state)));
    }
    (void)kill(getpid(), SIGUSR2); /* node/main.c */
}

static void on_absence(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct absences *absences = module_state(worker->node, &absences_module);
    struct absence_body message = {0};
    if (body_unpack(absence_fields, body, &message) != OK) {
        return;
    }
    CHECK(pthread_mutex_lock(&absences->mutex) == 0);
    absences->newest = (struct absence){replica_of(from->node), message.started_ms,
                                        clock_boot_ms(worker->node->clock) + message.seconds * 1000};
    CHECK(pthread_mutex_unlock(&absences->mutex) == 0);
}

bool absences_excuse(struct node *node, uint64_t replica, int64_t started_ms)
{
    struct absences *absences = module_state(node, &absences_module);
    CHECK(pthread_mutex_lock(&absences->mutex) == 0);
    struct absence absence = absences->newest;
    CHECK(pthread_mutex_unlock(&absences->mutex) == 0);
    return absence.replica == replica && clock_boot_ms(node->clock) < absence.until_ms &&
           started_ms == absence.started_ms;
}

static const struct module_message messages[] = {{PEER_ABSENCE, on_absence}, {0}};

struct module absences_module = {.create = create, .destroy = destroy, .messages = messages};
