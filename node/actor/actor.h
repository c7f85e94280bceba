/* Actors: an address and a mailbox. The log and the state hold everything that matters, so nothing is lost when an
 * actor is dropped (README.md).
 *
 * Each worker has one registry for the actors of its partitions. The worker makes an actor when a command for it
 * arrives, and drops it after LIMIT_ACTOR_IDLE_MS without work. Commands leave a mailbox in order. An actor is in the
 * run queue of its partition at most once. */
#ifndef BELFRY_ACTOR_ACTOR_H
#define BELFRY_ACTOR_ACTOR_H

#include "node/base/list.h"
#include "node/base/map.h"

/* A place in a mailbox; part of a command under way. */
struct mail {
    struct list link;
};

struct actor; /* opaque; less than 256 bytes with its place in the registry */

struct actors {
    struct map map;
    struct list idle; /* least recently used first */
    unsigned mailbox_limit;
    uint64_t activated, passivated, overloaded;
    uint64_t mails; /* in all mailboxes */
};

void actors_init(struct actors *actors, unsigned mailbox_limit);
void actors_close(struct actors *actors);
size_t actors_live(const struct actors *actors);

/* Returns the actor with this address, and makes it if there is none. */
struct actor *actors_get(struct actors *actors, unsigned partition, uint8_t kind, struct bytes key, int64_t now_ms);
/* Puts a command into the mailbox, and the actor into the run queue. Returns false if the mailbox is full. */
bool actor_push(struct actors *actors, struct actor *actor, struct mail *mail, struct list *run_queue) MUST_USE;
/* Takes the next actor with mail off the run queue. NULL: there is none. */
struct actor *actors_next(struct list *run_queue);
/* Puts the actor back at the end of the run queue, because it still has mail. */
void actor_requeue(struct actor *actor, struct list *run_queue);
bool actor_has_mail(const struct actor *actor);
/* Its mail, and what was taken from the mailbox and is not answered yet. */
size_t actor_unanswered(const struct actor *actor);
/* The oldest command, which stays in the mailbox. NULL: the mailbox is empty. */
struct mail *actor_peek(const struct actor *actor);
/* Takes the oldest command out of the mailbox. NULL: the mailbox is empty. The command counts as under way until
 * actor_answered. */
struct mail *actor_pop(struct actors *actors, struct actor *actor);
void actor_answered(struct actors *actors, struct actor *actor, int64_t now_ms);
/* Drops actors that have been idle since before_ms, at most `most` of them. */
unsigned actors_passivate(struct actors *actors, int64_t before_ms, unsigned most);

#endif
