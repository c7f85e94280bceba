/* Signed requests that were started together. All of it runs on one worker. */
#ifndef BELFRY_WEBHOOKS_POST_BATCH_H
#define BELFRY_WEBHOOKS_POST_BATCH_H

#include "actors/services/posts.h"
#include "node/core/node.h"

struct posts;
/* Copies the requests, and calls `done` when `list` has all results. Returns NULL, and never calls it, if none could be
 * sent. */
struct posts *posts_start(struct node_worker *worker, struct webhook_post *list, size_t len, void (*done)(void *data),
                          void *data);
/* Takes a struct posts, whose `list` and `done` are then no longer used. */
void posts_abandon(void *job);

#endif
