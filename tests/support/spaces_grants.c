/* The model's invariant of grants: an operation gives no member more than its author had. */
#include <sys/param.h>

#include "actors/shared/message_table.h"
#include "node/base/walk.h"
#include "tests/support/spaces_model.h"

struct channel_access m_access(struct model *m, const struct m_channel *channel, int who)
{
    struct caller caller = {.account = m->people[who], .role = ROLE_USER};
    struct channel_access access;
    bool views = channel->live && channel_access(&m->world.replicas[0].rows.rows, channel->id, &caller, &access) == OK;
    return views ? access : (struct channel_access){.from_ms = INT64_MAX};
}

unsigned m_messages_before(struct model *m, const struct m_channel *channel, int64_t ms)
{
    struct walk walk = walk_of(&m->world.replicas[0].rows.rows, TABLE_MESSAGE, id_bytes(&channel->id));
    struct bytes key, value;
    struct id message;
    unsigned count = 0;
    while (ms > 0 && walk_next(&walk, &key, &value) == OK) {
        memcpy(message.b, key.ptr, sizeof message.b);
        count += id_ms(message) < ms;
    }
    return count;
}

void m_note_access(struct model *m, const struct m_space *space, struct m_snapshot *out)
{
    for (int i = 0; i < CHANNELS; i++) {
        for (int who = 0; who < PEOPLE; who++) {
            struct channel_access access = m_access(m, &space->channels[i], who);
            out->rights[i][who] = access.rights;
            out->hidden[i][who] = m_messages_before(m, &space->channels[i], access.from_ms);
        }
    }
}

bool m_lacks_something(const struct m_space *space, const struct m_snapshot *now, int who)
{
    for (int i = 0; i < CHANNELS; i++) {
        if (space->channels[i].live && (now->hidden[i][who] > 0 || (CHANNEL_RIGHTS & ~now->rights[i][who]) != 0)) {
            return true;
        }
    }
    return false;
}

/* What the user is denied here by roles below their highest, apart from viewing. */
static unsigned liftable(const struct m_space *space, const struct m_channel *channel, int who)
{
    unsigned denied = 0;
    for (int role = 1; role < ROLES && channel->live; role++) {
        bool holds = space->has[who][role] || space->restricted[who][role];
        if (holds && space->roles[role].position < m_position(space, who)) {
            denied |= channel->deny[role] | (channel->parent == NONE ? 0 : space->channels[channel->parent].deny[role]);
        }
    }
    return denied & ~(unsigned)RIGHT_VIEW;
}

void m_check_grants(struct model *m, const struct m_space *space, const struct m_snapshot *before, int op, int giver)
{
    struct m_snapshot after;
    unsigned community = op == ROLE_PATCH || op == ROLE_GIVE ? m_rights(space, NULL, giver) & ~(unsigned)RIGHT_VIEW : 0;
    m_note_access(m, space, &after);
    for (int i = 0; i < CHANNELS; i++) {
        for (int who = 0; who < PEOPLE; who++) {
            unsigned had = before->rights[i][who], own = before->rights[i][giver];
            unsigned excess = after.rights[i][who] & ~(had | own | community);
            if (op == ROLE_TAKE || op == ROLE_DELETE) {
                excess &= ~liftable(space, &space->channels[i], giver);
            }
            if (had == 0 || (op == ROLE_TAKE && own == 0)) {
                excess &= RIGHT_VIEW; /* the rest comes from the member's other roles */
            }
            if (excess != 0 || after.hidden[i][who] < MIN(before->hidden[i][who], before->hidden[i][giver])) {
                fail_msg("operation %d of %d gave %d too much in channel %d: permissions %#x, or history", op, giver,
                         who, i, excess);
            }
        }
    }
}
