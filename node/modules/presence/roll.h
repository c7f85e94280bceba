/* The roll: who is online at which node, and who types in which channel. A plain table without I/O, threads or a clock;
 * presence.h gives it all three.
 *
 * What other nodes say holds for a while only. So each node says all it has again and again, a part at a time, and
 * nobody must notice that a message was lost, that a node was killed, or that one came anew. */
#ifndef BELFRY_ROLL_H
#define BELFRY_ROLL_H

#include "actors/presence/presence.h"

struct roll;
struct roll *roll_new(void);
void roll_free(struct roll *roll);

/* ---- the people who have sockets at this node ---- */

/* A socket of the account opens, closes, or says that its user is there or not. `from` is what it was before, `to` what
 * it is now; PRESENCE_OFFLINE: it is not open. Who has no socket left is offline after LIMIT_ABSENT_MS. */
void roll_move(struct roll *roll, struct id account, enum presence_state from, enum presence_state to, int64_t now_ms);
/* Appends what this node has to tell all nodes, itself included: first what has changed, up to ROLL_CHANGES accounts,
 * then a part of the others. Whoever calls it ten times a second tells of everybody once in LIMIT_PRESENT_ROUND_MS.
 * Returns true if anything has changed. */
bool roll_tell(struct roll *roll, int64_t now_ms, struct buf *out);
enum { ROLL_ITEM_BYTES = sizeof(struct id) + 1, ROLL_CHANGES = 512, ROLL_TELLS = LIMIT_PRESENT_ROUND_MS / 100 };

/* ---- all people ---- */

/* What the node told. Ignores items that make no sense. */
void roll_hear(struct roll *roll, uint64_t node, struct bytes told, int64_t now_ms);
enum presence_state roll_state(const struct roll *roll, struct id account, int64_t now_ms);

/* ---- who types ---- */

struct roll_typed {
    bool changed; /* others type in the channel than before */
    bool tells;   /* the other nodes are to be told */
};
/* A sign that the account types in the channel, or that it does no longer. */
struct roll_typed roll_type(struct roll *roll, struct id channel, struct id account, bool types, int64_t now_ms);
/* Takes out somebody whose last sign is LIMIT_TYPING_MS old. False: there is nobody. */
bool roll_typing_ends(struct roll *roll, int64_t now_ms, struct id *out_channel);
size_t roll_typists(const struct roll *roll, struct id channel, struct id out[LIMIT_TYPISTS]);

#endif
