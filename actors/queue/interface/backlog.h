/* Tells other kinds whether a topic's consumers keep up. */
#ifndef BELFRY_ACTORS_QUEUE_BACKLOG_H
#define BELFRY_ACTORS_QUEUE_BACKLOG_H

#include "node/base/rows.h"

/* Whether, in this partition, the topic has messages and no group has received them all. One group that keeps up is
 * enough, since another may be unused. Messages that are running, delayed or waiting for a retry do not count. */
enum err topic_has_backlog(struct rows *rows, uint64_t tid, bool *out) MUST_USE;

#endif
