/* What keeps a topic's partition from erasing its messages, so that a refused producer learns the remedy. It comes from
 * the counters of the topic and its groups, and reads no message. */
#ifndef BELFRY_ACTORS_QUEUE_ROOM_HOLDER_H
#define BELFRY_ACTORS_QUEUE_ROOM_HOLDER_H

#include "actors/queue/rows/group.h"

struct room_holder {
    struct fieldset set;
    struct bytes group;                /* with the most unfinished jobs; empty: the topic has no group */
    int64_t jobs, dead, undeliverable; /* of that group; each is a part of the one before */
    int64_t delayed;                   /* of the topic; no part of `jobs` */
    int64_t groups;                    /* of the topic */
    int64_t needed_bytes;              /* of a refused publish, without its duplicates */
};
extern const struct field room_holder_fields[];

/* The group's name is valid as long as the rows are. */
enum err room_holder_find(struct rows *rows, uint64_t tid, const struct topic_state *state,
                          struct room_holder *out) MUST_USE;
/* At most so many of the topic's messages are finished by all groups. */
uint64_t room_holder_finished_max(const struct room_holder *holder, const struct topic_state *state);

/* Sets queue->refusal to a zero byte, with which no text begins, and the packed holder. */
enum err room_holder_report(struct queue *queue, uint64_t needed_bytes) MUST_USE;
/* Returns false if the refusal is not of that kind. */
bool room_holder_read(struct bytes refusal, struct room_holder *out) MUST_USE;

#endif
