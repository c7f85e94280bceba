/* Children arrive after their fork's response, when nobody can be refused any more. So a strict fork first asks each
 * partition that is near a limit to admit them. That erases finished messages, as a publish does. A refused fork waits
 * (ERR_TOPIC_FULL), unless that could last for ever (ERR_LIMIT_REACHED).
 *
 * Since FORK_PROGRESS_SINCE the demand names a reservation (rows/fork_reservation.h), and overdraft.h decides what
 * happens at a limit. Invariant: such forks take a topic or a tenant to at most twice its limit.
 *
 * Earlier demands reserve nothing, so children that are on their way together can exceed a limit. In a job's
 * own topic, the room may be taken by jobs that all wait to fork. There a job waits only while a child is unfinished,
 * and a child only for a younger one. Full topics that fork into each other can still wait for each other. */
#ifndef BELFRY_ACTORS_QUEUE_FORK_ADMISSION_H
#define BELFRY_ACTORS_QUEUE_FORK_ADMISSION_H

#include "actors/queue/queue.h"

/* How the children's topic is related to the job that forks. Logged. */
enum fork_relation { FORK_INTO_OTHER_TOPIC, FORK_INTO_OWN_TOPIC, FORK_INTO_PARENTS_TOPIC };

struct tenant_demand {
    struct fieldset set;
    struct bytes name;
    int64_t count;
};
/* An item of DO_ADMIT_FORK: what a fork adds to one partition of one topic. The response is an enum
 * admission in one byte if the demand names a reservation, and to a refusal it is the reason. */
struct fork_demand {
    struct fieldset set;
    int64_t count, bytes;
    struct bytes tenants; /* each once */
    int64_t relation;
    int64_t child_since; /* when the job that forks was published, if it is a child; else 0 */
    /* Since FORK_PROGRESS_SINCE. */
    int64_t reservation;       /* fork_reservation_id; 0 in earlier demands */
    int64_t number, overdraft; /* of the job that forks */
    bool is_withdrawn;         /* another partition has refused the fork, so this only releases the reservation */
};
enum admission { ADMITTED, ADMITTED_WITH_RESERVATION, ADMITTED_WITH_OVERDRAFT };
extern const struct field tenant_demand_fields[], fork_demand_fields[];

/* Whether the demand is so far from all limits that it needs no command. */
bool fork_demand_surely_fits(const struct fork_demand *demand, const struct topic *topic,
                             const struct topic_state *state);
enum err fork_admit_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
