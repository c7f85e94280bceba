/* Finds out which messages below a shard's watermark (import_progress.h) were stored. After an interruption all were,
 * but after the import of a part only some. If none was left out and nothing was published between them, their ids
 * count down from the watermark's. So a message is confirmed if the topic still has an equal one with that id. */
#ifndef BELFRY_ACTORS_QUEUE_IMPORT_CONFIRM_H
#define BELFRY_ACTORS_QUEUE_IMPORT_CONFIRM_H

#include "actors/queue/export/import.h"

/* Counts the confirmed messages of a DO_IMPORT, in the step after the client's shard was read. */
enum err import_count_confirmed(struct procedure *p, const struct topic_import *command, int64_t *out) MUST_USE;

#endif
