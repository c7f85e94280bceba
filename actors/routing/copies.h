/* Changes a setting of which each data partition has a copy: the event route, or the chat pipeline.
 *
 * One partition, the setting's home, decides the change and gives it its version. The others get it as follow-ups, so
 * they reach that version also if the request's node dies. Both use the same command, and differ in the actor's key. */
#ifndef BELFRY_ACTORS_ROUTING_COPIES_H
#define BELFRY_ACTORS_ROUTING_COPIES_H

#include "actors/kind.h"

/* A version above `newest`. */
int64_t routing_next_version(struct procedure *p, int64_t newest);
/* A step's request: sends the change to the partition `home`. */
void routing_send_change(struct procedure *p, uint8_t op, unsigned home, const void *in);

/* In the command's reducer: whether it decides the change, or else stores a copy. */
bool routing_decides(const struct command_context *ctx);
enum err routing_send_copies(struct command_context *ctx, uint8_t op, const void *in) MUST_USE;

#endif
