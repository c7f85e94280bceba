/* An overdraft lets a fork exceed a limit, up to twice its value. Since FORK_PROGRESS_SINCE.
 *
 * The jobs that fill a topic may all wait to fork, into that topic or around a cycle of topics, so waiting for room can
 * last for ever. But if they shared the room above the limit, they would only fill that too. So it goes to one branch
 * of one flow at a time. The fork that first exceeds a limit gets an id, which all its descendants inherit.
 *
 * Jobs have one order in all topics: an older overdraft comes first, jobs without one come last, and among equals the
 * younger child comes first. A fork exceeds a limit only if no unfinished child that takes that room comes before it.
 *
 * Invariant: the first job in that order waits for no other, so no cycle of waits forms. And an overdraft begins with
 * the whole limit to spare, so a branch that fits the limit alone can end. Only if branches cross several full limits
 * can an older overdraft meet a younger one, and find less. A fork that fits not even then is refused. */
#ifndef BELFRY_ACTORS_QUEUE_FORK_OVERDRAFT_H
#define BELFRY_ACTORS_QUEUE_FORK_OVERDRAFT_H

#include "actors/queue/forks/admission.h"

enum { OVERDRAFT_FACTOR = 2 };
enum overdraft_verdict { OVERDRAFT_GRANTED, OVERDRAFT_WAIT, OVERDRAFT_EXHAUSTED };

/* Decides for a demand that exceeds the limit of this tenant, or with 0 one of the topic. `fits`: it stays within
 * OVERDRAFT_FACTOR times that limit. */
enum err overdraft_decide(struct queue *queue, const struct fork_demand *demand, uint64_t tenant, bool fits,
                          enum overdraft_verdict *out) MUST_USE;

#endif
