/* Repairs a topic whose partitions disagree (mismatch.h), one mismatch with each command.
 *
 * The home is right about settings, and a group that any partition has is completed. No repair erases an unfinished
 * message: the partition that has it decides that, in its reducer. An orphan with such messages gets its home back,
 * because only a whole topic can be exported or deleted. */
#ifndef BELFRY_ACTORS_QUEUE_ALIGN_H
#define BELFRY_ACTORS_QUEUE_ALIGN_H

#include "actors/queue/copies/mismatch.h"
#include "actors/queue/queue.h"

/* DO_ALIGN, at the home. Without a group or a topic, it sends the shard the settings, or deletes it as an orphan. */
struct align_request {
    struct fieldset set;
    int64_t fence, shard;
    struct bytes group; /* to complete */
    struct bytes topic; /* the packed settings of an orphan, to create the home from */
};
extern const struct field align_request_fields[];
enum err align_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
