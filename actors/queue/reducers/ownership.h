/* Whose quotas a topic counts against: its payer. That is the owner, except for a topic that
 * another user gave them. The giver pays until the owner accepts it, by changing or using it. */
#ifndef BELFRY_ACTORS_QUEUE_OWNERSHIP_H
#define BELFRY_ACTORS_QUEUE_OWNERSHIP_H

#include "actors/queue/queue.h"
#include "actors/queue/rows/group.h"

/* Whoever manages the topic may delete it, and so may its giver until it is accepted. */
bool topic_allows_deletion(const struct topic *topic, const struct caller *caller);
/* But a giver may not while this partition has messages, and any came after the transfer. */
bool topic_gift_is_in_use(const struct topic *topic, const struct topic_state *state, const struct caller *caller,
                          unsigned known);
#define TOPIC_GIFT_IN_USE \
    "The topic has received messages since the transfer: only its owner or an administrator can delete it"
/* Applies both rules to the command's caller. Errors: ERR_FORBIDDEN. */
enum err topic_check_deletion(const struct queue *queue) MUST_USE;
/* Records the transfer in the settings that are about to replace those of `queue`, which is NULL for a new topic. */
void topic_note_gift(const struct queue *queue, struct topic *topic);
/* The key in the index of unaccepted topics, in TABLE_QUEUE. */
struct queue_key topic_given_key(struct id giver, struct bytes name);

void topic_set_payer(struct topic *topic, struct id payer);
/* Sets the payer of the settings that the command's caller is about to store. `before` is NULL for a new topic. */
void topic_choose_payer(const struct command_context *ctx, const struct topic *before, const struct put_topic *put,
                        struct topic *topic);
/* Adds the topic to its payer's count (by = 1), or removes it (-1). */
enum err topic_count(struct rows *rows, const struct topic *topic, int by) MUST_USE;
/* Part of struct kind.forget: what the account gave counts as nobody's topic. Adds to *erased. */
enum err topic_forget_giver(struct command_context *ctx, struct id account, unsigned limit, unsigned *erased) MUST_USE;
/* Part of struct kind.check: the counts and the index of given topics match the topics. */
enum err topic_check_counts(struct rows *rows) MUST_USE;

#endif
