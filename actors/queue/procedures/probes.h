/* The probes of the queue (actors/hint.h). */
#ifndef BELFRY_ACTORS_QUEUE_PROBES_H
#define BELFRY_ACTORS_QUEUE_PROBES_H

#include "actors/hint.h"

enum err probe_group(const struct probe *probe, const struct hint *hint);
enum err probe_delivery(const struct probe *probe, const struct hint *hint);
enum err probe_group_stats(const struct probe *probe, const struct hint *hint);
enum err probe_browse(const struct probe *probe, const struct hint *hint);
enum err probe_job_name(const struct probe *probe, const struct hint *hint);
enum err probe_tenants(const struct probe *probe, const struct hint *hint);

struct received;
/* Reads a delivery and its messages from remote rows. A step calls it first, so that it misses no row after it has
 * counted a message as delivered. */
void delivery_fetch(struct rows *rows, struct arena *arena, struct bytes topic, const struct received *received);

#endif
