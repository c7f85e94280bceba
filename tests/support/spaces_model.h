/* Communities beside a model that is as plain as can be. Random operations of several people go to two replicas and to
 * the model, which says whether each may be done; it fails when the reducers say something else. What people then see
 * is compared by the tests that use it: actors/spaces/spaces_test.c, actors/messages/messaging_test.c. */
#ifndef BELFRY_TESTS_SUPPORT_SPACES_MODEL_H
#define BELFRY_TESTS_SUPPORT_SPACES_MODEL_H

#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"
#include "tests/support/world.h"

enum { PEOPLE = 5, SPACES = 3, ROLES = 5, CHANNELS = 7, CODES = 4, NONE = -1, BITS = 15 };

struct m_role { /* the first one is everybody's */
    struct id id;
    bool live;
    unsigned rights;
    int64_t position;
};
struct m_channel {
    struct id id;
    bool live, folder;
    int parent;
    unsigned allow[ROLES], deny[ROLES];
    bool hides[ROLES]; /* the role was denied to view, and what was written meanwhile is not shared */
    /* He sees it, and was promised not to read what was written before. */
    bool sees[PEOPLE + 1];
    int64_t from[PEOPLE + 1];
};
struct m_code {
    struct id id;
    bool live, once;
    int by;
    struct digest digest;
};
struct m_space {
    struct id id;
    bool live, public;
    int owner;
    bool member[PEOPLE + 1], banned[PEOPLE + 1], has[PEOPLE + 1][ROLES]; /* the last is nobody */
    bool restricted[PEOPLE + 1][ROLES]; /* he does not have the role, but is denied what it is denied */
    bool kept[PEOPLE + 1][ROLES];       /* it denied him something when he went */
    unsigned entries[PEOPLE + 1];       /* how often each has joined */
    struct m_role roles[ROLES];
    struct m_channel channels[CHANNELS];
    struct m_code codes[CODES];
};
struct model {
    struct world world;
    struct id people[PEOPLE];
    uint64_t accounts;
    struct m_space spaces[SPACES];
    bool shares_often; /* every other grant has history */
    bool damaged;      /* rows were lost: the model knows nothing any more */
    unsigned done[64], refused[64];
    unsigned excessive; /* grants that were refused for their effect */
};

/* ---- what the model says (spaces_model.c) ---- */

/* He may know that the space exists. */
bool m_knows(const struct m_space *space, int who);
bool m_admin(const struct m_space *space, int who);
bool m_may(const struct m_space *space, int who, unsigned right);
bool m_may_in(const struct m_space *space, const struct m_channel *channel, int who, unsigned right);
/* All of them; in the space, if channel is NULL. */
unsigned m_rights(const struct m_space *space, const struct m_channel *channel, int who);
/* His highest role's. */
int64_t m_position(const struct m_space *space, int who);
/* Another administrator, with the oldest account; NONE. */
int m_heir(const struct model *m, const struct m_space *space, int but);
/* Who inherits from a deleted owner: that administrator, or else another member; NONE. */
int m_successor(const struct model *m, const struct m_space *space, int but);
/* Anything, anywhere. */
bool m_allows(const struct m_space *space, int role);
bool m_denies(const struct m_space *space, int role);
void m_enter(struct m_space *space, int who);
void m_leave(struct model *m, struct m_space *space, int who);
/* He is new, or has other roles: what he was promised before does not hold. */
void m_forget_history(struct m_space *space, int who);
/* Whoever sees a channel that he did not see before reads what is written from then on. shared: but not there. */
void m_follow_history(struct model *m, const struct m_space *shared);

/* ---- nobody grants more than they have (spaces_grants.c) ---- */

struct m_snapshot {
    unsigned rights[CHANNELS][PEOPLE];
    unsigned hidden[CHANNELS][PEOPLE]; /* how many messages the user cannot read */
};
/* By the stored rows. from_ms is INT64_MAX if the user cannot view the channel. */
struct channel_access m_access(struct model *m, const struct m_channel *channel, int who);
unsigned m_messages_before(struct model *m, const struct m_channel *channel, int64_t ms);
void m_note_access(struct model *m, const struct m_space *space, struct m_snapshot *out);
bool m_lacks_something(const struct m_space *space, const struct m_snapshot *now, int who);
/* Call it after the operation, and before the model follows it. */
void m_check_grants(struct model *m, const struct m_space *space, const struct m_snapshot *before, int op, int giver);

/* ---- doing something at random (spaces_steps.c) ---- */

void model_open(struct model *m, uint64_t seed);
void model_step(struct model *m);
/* Fills a new model's first community: all are members, and two are managers. */
void model_appoint_managers(struct model *m);
/* The owner or a manager changes permissions there. */
void model_step_grants(struct model *m);
/* His account is deleted, and somebody else comes. */
void model_replace_person(struct model *m, int who);
/* One step of what erases deleted spaces. */
void model_erase_some(struct model *m);

static inline int pick(struct model *m, int count)
{
    return (int)below(&m->world.random, (uint64_t)count);
}

static inline bool chance(struct model *m, int of)
{
    return pick(m, of) == 0;
}

#define PUT(fields, in, type, which, value) FIELD_SET(fields, in, struct type, which, value)

#endif
