/* Finished messages stay for a week, so they could fill the disk and stop the producers. Instead they give way: while
 * an account stores more than half of what the "largest first" rule allows (storage_admission.h), the node trims its
 * topics, the one with the most finished bytes first.
 *
 * Each pass over USAGE_TOPICS offers candidates, and its end starts at most one trim, whose end asks for the next pass.
 * Invariant: only the trim procedure erases, so no unfinished job goes. A topic that names a retention is no candidate.
 * The counters only bound what is finished, so a trim may find nothing; that topic is then skipped for a minute.
 *
 * A trim walks over all unfinished jobs before the finished ones. Behind a long backlog it is slow and frees little,
 * and one would follow the other for as long as jobs finish. So the node rests after such a trim. */
#ifndef BELFRY_MODULES_AUTO_TRIM_H
#define BELFRY_MODULES_AUTO_TRIM_H

#include "actors/queue/interface/operations.h"
#include "actors/usage/measure.h"
#include "node/exec/call.h"

struct trim_candidate {
    struct topic_size finished; /* bytes 0: there is none */
    uint8_t name[LIMIT_TOPIC_BYTES];
    size_t name_len;
};

/* Of the first worker. Zero at first. */
struct auto_trim {
    struct trim_candidate best, running; /* best: of the pass under way */
    struct skipped_topic {
        struct topic_size topic;
        int64_t until_ms;
    } skipped[MEASURE_SKIPPED_MAX];
    int64_t began_ms, rests_until_ms;
    struct topic_in in;
    struct arena arena;
    struct call call;
};

/* For measure_in.skipped. */
struct bytes auto_trim_skipped(const struct auto_trim *trim, unsigned partition, struct arena *arena);
/* For a sum whose account must give way. */
void auto_trim_offer(struct auto_trim *trim, unsigned partition, const struct usage_sum *sum);
void auto_trim_end_pass(struct auto_trim *trim, struct node_worker *worker);

#endif
