/* Who may create a topic, and whose quotas it counts against: its payer. That is the owner, except for a topic that
 * another user gave them. The giver pays until the owner accepts it, by a PUT, a PATCH or a publish. */
#ifndef BELFRY_ACTORS_QUEUE_OWNERSHIP_H
#define BELFRY_ACTORS_QUEUE_OWNERSHIP_H

#include "actors/queue/group.h"

/* The id is none if nobody pays. */
static inline const struct id *topic_payer(const struct topic *topic)
{
    return topic->is_given ? &topic->giver : &topic->owner;
}

static inline const struct id *topic_payer_of_publish(const struct topic *topic, const struct caller *publisher)
{
    return topic->is_given && !id_eq(topic->owner, publisher->account) ? &topic->giver : &topic->owner;
}

/* Applies --topic-creators to the caller. Errors: ERR_FORBIDDEN. */
enum err topic_check_creator(struct procedure *p) MUST_USE;
/* Checks that the new owner could accept the topic, and does not block the caller. Needs a read of all partitions.
 * Errors: ERR_LIMIT_REACHED, ERR_FORBIDDEN. */
enum err topic_check_receiver(struct procedure *p, struct id receiver, int64_t partitions) MUST_USE;

void topic_set_payer(struct topic *topic, struct id payer);
/* Sets the payer of the settings that the command's caller is about to store. `before` is NULL for a new topic. */
void topic_choose_payer(const struct command_context *ctx, const struct topic *before, bool names_owner,
                        struct topic *topic);
/* Adds the topic to its payer's count (by = 1), or removes it (-1). */
enum err topic_count(struct rows *rows, const struct topic *topic, int by) MUST_USE;
/* Makes the owner pay in this partition. */
enum err topic_accept(struct queue *queue) MUST_USE;
/* Part of struct kind.forget: nobody pays any more for what the account gave. Adds to *erased. */
enum err topic_forget_giver(struct command_context *ctx, struct id account, unsigned limit, unsigned *erased) MUST_USE;
/* Part of struct kind.check: the counts and the index of given topics match the topics. */
enum err topic_check_counts(struct rows *rows) MUST_USE;

#endif
