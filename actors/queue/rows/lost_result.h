/* A job is acknowledged even if its result cannot be stored. So that nobody takes it for a job that returned nothing,
 * a marker with the cause takes the result's place: in the command, in the note and in the job's record.
 * Since LOST_RESULT_SINCE. */
#ifndef BELFRY_ACTORS_QUEUE_LOST_RESULT_H
#define BELFRY_ACTORS_QUEUE_LOST_RESULT_H

#include "node/base/bytes.h"

/* Stored, so add only before RESULT_LOSSES. */
enum result_loss { RESULT_TOO_LARGE, RESULT_NOT_JSON, RESULT_OVER_QUOTA, RESULT_DISK_FULL, RESULT_LOSSES };
extern const char *const result_loss_names[];

/* Returns static memory. */
struct bytes lost_result_encode(enum result_loss cause);
/* Returns false for any other value of a note. */
bool lost_result_decode(struct bytes value, enum result_loss *out);
/* Whether the value is a marker that passes a quota and a full disk. It therefore never creates a note: it is stored
 * only for a job that has one, as every child does. */
bool lost_result_is_uncharged(struct bytes value);

#endif
