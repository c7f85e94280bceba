/* Random operations on communities, and what the model makes of them. */
#include "tests/support/spaces_model.h"

/* Mostly one that there is. */
static int pick_role(struct model *m, const struct m_space *space)
{
    int role = pick(m, ROLES);
    for (int i = 0; i < ROLES && !space->roles[role].live && !chance(m, 8); i++) {
        role = (role + 1) % ROLES;
    }
    return role;
}

static int pick_channel(struct model *m, const struct m_space *space)
{
    int channel = pick(m, CHANNELS);
    for (int i = 0; i < CHANNELS && !space->channels[channel].live && !chance(m, 8); i++) {
        channel = (channel + 1) % CHANNELS;
    }
    return channel;
}

static int pick_member(struct model *m, const struct m_space *space)
{
    int who = pick(m, PEOPLE);
    for (int i = 0; i < PEOPLE && !space->member[who] && !chance(m, 8); i++) {
        who = (who + 1) % PEOPLE;
    }
    return who;
}

/* Mostly those that make a difference to others. */
static unsigned some_rights(struct model *m)
{
    static const unsigned often[] = {RIGHT_VIEW,
                                     RIGHT_VIEW,
                                     RIGHT_VIEW,
                                     RIGHT_SEND,
                                     RIGHT_SEND,
                                     RIGHT_MANAGE_ROLES,
                                     RIGHT_MANAGE_CHANNELS,
                                     RIGHT_MANAGE_CHANNELS,
                                     RIGHT_INVITE,
                                     RIGHT_MANAGE_MEMBERS};
    unsigned rights = 0;
    for (int i = pick(m, 5); i > 0; i--) {
        rights |= chance(m, 10) ? 1U << pick(m, BITS) : often[below(&m->world.random, ARRAY_LEN(often))];
    }
    return rights;
}

/* Was it done? It must be as the model says; what he may not know of is not found. */
static bool run_checked(struct model *m, int op, int who, const void *in, bool allowed, bool may_exceed, bool hidden,
                        struct id *out_id)
{
    struct reply reply = {0};
    enum err err =
        world_run(&m->world, &spaces_kind, (uint8_t)(SPACES_DO + op), BYTES_LIT("any"), m->people[who], in, &reply);
    if (out_id != NULL) {
        *out_id = reply.location;
    }
    reply_close(&reply);
    if (allowed && may_exceed && err == ERR_FORBIDDEN && strstr(m->world.replicas[0].detail, "would grant") != NULL) {
        m->excessive++;
        allowed = false;
    }
    if (!m->damaged && ((err == OK) != allowed || (hidden && err != ERR_NOT_FOUND))) {
        fail_msg("operation %d of %d: %s, allowed: %d, hidden: %d", op, who, err == OK ? "done" : err_code(err),
                 allowed, hidden);
    }
    m->done[op] += err == OK;
    m->refused[op] += err != OK;
    return err == OK;
}

static bool run(struct model *m, int op, int who, const void *in, bool allowed, bool hidden, struct id *out_id)
{
    return run_checked(m, op, who, in, allowed, false, hidden, out_id);
}

/* The model does not predict a grant's effect. It checks the effect of those that are carried out, and accepts a
 * refusal if the giver lacks something. */
static bool run_grant(struct model *m, const struct m_space *space, int op, int who, const void *in, bool allowed,
                      bool hidden)
{
    struct m_snapshot before;
    if (m->damaged || !allowed || m_admin(space, who)) {
        return run(m, op, who, in, allowed, hidden, NULL);
    }
    m_note_access(m, space, &before);
    bool done = run_checked(m, op, who, in, true, m_lacks_something(space, &before, who), hidden, NULL);
    m_check_grants(m, space, &before, op, who);
    return done;
}

static void create_space(struct model *m, struct m_space *space, int who)
{
    struct space_in in = {0};
    if (space->live && !(m->damaged && chance(m, 20))) {
        return;
    }
    PUT(space_create_fields, &in, space_in, name, BYTES_LIT("space"));
    PUT(space_create_fields, &in, space_in, public, chance(m, 2));
    *space = (struct m_space){.live = true, .public = in.public, .owner = who};
    space->member[who] = true;
    space->roles[0] =
        (struct m_role){.live = true, .rights = 0x40 | 0x80 | 0x800 | 0x4000 | 0x200 | (in.public ? 8 : 0)};
    (void)run(m, SPACE_CREATE, who, &in, true, false, &space->id);
    space->roles[0].id = space->id;
}

static void patch_space(struct model *m, struct m_space *space, int who)
{
    struct space_in in = {0};
    PUT(space_patch_fields, &in, space_in, id, space->id);
    PUT(space_patch_fields, &in, space_in, public, chance(m, 2));
    if (run(m, SPACE_PATCH, who, &in, m_may(space, who, RIGHT_MANAGE_SPACE), !m_knows(space, who), NULL)) {
        space->public = in.public;
    }
}

static void delete_space(struct model *m, struct m_space *space, int who)
{
    struct space_ask in = {0};
    PUT(space_ask_fields, &in, space_ask, id, space->id);
    if ((space->owner != who || chance(m, 12)) &&
        run(m, SPACE_DELETE, who, &in, space->live && space->owner == who, !m_knows(space, who), NULL)) {
        space->live = false;
    }
}

/* ---- channels ---- */

static bool m_holds(const struct m_space *space, int parent, int who)
{
    const struct m_channel *folder = &space->channels[parent];
    return folder->live && folder->folder && m_may_in(space, folder, who, RIGHT_VIEW) &&
           m_may_in(space, folder, who, RIGHT_MANAGE_CHANNELS);
}

/* Whether the user manages every channel whose parent is `folder`. */
static bool m_manages_children(const struct m_space *space, const struct m_channel *folder, int who)
{
    for (int i = 0; i < CHANNELS; i++) {
        const struct m_channel *child = &space->channels[i];
        bool inside = child->live && child->parent != NONE && &space->channels[child->parent] == folder;
        if (inside && (m_rights(space, child, who) & RIGHT_MANAGE_CHANNELS) == 0) {
            return false;
        }
    }
    return true;
}

/* Adds random overrides to the request and to `made`. Returns whether the user may set them. */
static bool add_overrides(struct model *m, const struct m_space *space, int who, struct m_channel *made,
                          struct buf *items)
{
    unsigned rights = m_rights(space, made, who);
    bool allowed = true, named[ROLES] = {false};
    for (int left = chance(m, 3) ? 1 + pick(m, 2) : 0; left > 0; left--) {
        struct override_in item = {0};
        int role = pick_role(m, space);
        unsigned allow = some_rights(m) & CHANNEL_RIGHTS, deny = some_rights(m) & CHANNEL_RIGHTS & ~allow;
        PUT(override_item_fields, &item, override_in, role, space->roles[role].id);
        PUT(override_item_fields, &item, override_in, allow, allow);
        PUT(override_item_fields, &item, override_in, deny, deny);
        field_objects_add(items, override_item_fields, &item);
        allowed = allowed && !named[role] && (rights & RIGHT_MANAGE_CHANNELS) != 0 && space->roles[role].live &&
                  space->roles[role].position < m_position(space, who) && (allow & ~rights) == 0;
        named[role] = true;
        made->allow[role] = allow;
        made->deny[role] = deny;
    }
    return allowed;
}

static void create_channel(struct model *m, struct m_space *space, int who)
{
    struct channel_in in = {0};
    struct m_channel *channel = &space->channels[pick(m, CHANNELS)];
    struct m_channel made = {.live = true, .folder = chance(m, 3), .parent = chance(m, 3) ? pick(m, CHANNELS) : NONE};
    bool allowed = m_may(space, who, RIGHT_MANAGE_CHANNELS);
    if (channel->live) {
        return;
    }
    PUT(channel_create_fields, &in, channel_in, id, space->id);
    PUT(channel_create_fields, &in, channel_in, name, BYTES_LIT("channel"));
    PUT(channel_create_fields, &in, channel_in, type, made.folder ? CHANNEL_FOLDER : CHANNEL_TEXT);
    if (made.parent != NONE) {
        if (id_is_none(space->channels[made.parent].id)) {
            return;
        }
        PUT(channel_create_fields, &in, channel_in, parent, space->channels[made.parent].id);
        allowed = allowed && !made.folder && m_holds(space, made.parent, who);
    }
    struct buf items = {0};
    allowed = allowed && add_overrides(m, space, who, &made, &items);
    PUT(channel_create_fields, &in, channel_in, overrides, buf_bytes(&items));
    bool done = run(m, CHANNEL_CREATE, who, &in, allowed, !m_knows(space, who), &made.id);
    buf_free(&items);
    if (done) {
        *channel = made;
        for (int i = 0; i < PEOPLE; i++) { /* nothing was written yet */
            channel->sees[i] = true;
        }
    }
}

/* What somebody gets when a channel leaves one folder and comes into another. */
static unsigned m_gained(const struct m_space *space, int from, int to)
{
    unsigned gained = 0;
    for (int role = 0; role < ROLES; role++) {
        gained |= from == NONE ? 0 : space->channels[from].deny[role];
        gained |= to == NONE ? 0 : space->channels[to].allow[role];
    }
    return gained;
}

static void move_channel(struct model *m, struct m_space *space, int who, bool *out_shared)
{
    struct channel_in in = {0};
    struct m_channel *channel = &space->channels[pick_channel(m, space)];
    int to = chance(m, 3) ? NONE : pick_channel(m, space), from = channel->parent;
    if (id_is_none(channel->id) || (to != NONE && id_is_none(space->channels[to].id))) {
        return;
    }
    PUT(channel_patch_fields, &in, channel_in, id, channel->id);
    PUT(channel_patch_fields, &in, channel_in, history, chance(m, m->shares_often ? 2 : 8));
    if (to == NONE) {
        in.set.null |= field_bit(field_index(channel_patch_fields, offsetof(struct channel_in, parent)));
    } else {
        PUT(channel_patch_fields, &in, channel_in, parent, space->channels[to].id);
    }
    unsigned rights = m_rights(space, channel, who);
    bool allowed = (rights & RIGHT_MANAGE_CHANNELS) != 0;
    if (to != from) {
        allowed = allowed && (to == NONE || (!channel->folder && m_holds(space, to, who)));
        allowed = allowed && (from == NONE || m_may_in(space, &space->channels[from], who, RIGHT_MANAGE_CHANNELS));
        allowed = allowed && (m_gained(space, from, to) & ~rights) == 0;
    }
    if (run_grant(m, space, CHANNEL_PATCH, who, &in, allowed, rights == 0)) {
        channel->parent = to;
        *out_shared = in.history;
    }
}

static void delete_channel(struct model *m, struct m_space *space, int who)
{
    struct space_ask in = {0};
    struct m_channel *channel = &space->channels[pick(m, CHANNELS)];
    PUT(space_ask_fields, &in, space_ask, id, channel->id);
    unsigned rights = m_rights(space, channel, who);
    bool allowed = (rights & RIGHT_MANAGE_CHANNELS) != 0 && m_manages_children(space, channel, who);
    if (id_is_none(channel->id) || !chance(m, 4) || !run(m, CHANNEL_DELETE, who, &in, allowed, rights == 0, NULL)) {
        return;
    }
    channel->live = false;
    for (int i = 0; i < CHANNELS; i++) {
        struct m_channel *child = &space->channels[i];
        child->live = child->live && (child->parent == NONE || &space->channels[child->parent] != channel);
    }
}

static void say(struct model *m, struct m_space *space, int who, bool *out_shared)
{
    struct override_in in = {0};
    struct m_channel *channel = &space->channels[pick_channel(m, space)];
    int role = pick_role(m, space);
    unsigned allow = some_rights(m) & (chance(m, 8) ? RIGHTS_ALL : CHANNEL_RIGHTS);
    unsigned deny = some_rights(m) & (chance(m, 8) ? RIGHTS_ALL : CHANNEL_RIGHTS);
    deny &= chance(m, 8) ? RIGHTS_ALL : ~allow;
    if (id_is_none(channel->id)) {
        return;
    }
    PUT(override_put_fields, &in, override_in, id, channel->id);
    PUT(override_put_fields, &in, override_in, role, space->roles[role].id);
    PUT(override_put_fields, &in, override_in, allow, allow);
    PUT(override_put_fields, &in, override_in, deny, deny);
    PUT(override_put_fields, &in, override_in, history, chance(m, m->shares_often ? 2 : 8));
    unsigned rights = m_rights(space, channel, who);
    unsigned gained = (allow & ~channel->allow[role]) | (channel->deny[role] & ~deny);
    bool allowed = (rights & RIGHT_MANAGE_CHANNELS) != 0 && space->roles[role].live &&
                   space->roles[role].position < m_position(space, who) && (gained & ~rights) == 0 &&
                   (allow & deny) == 0 && ((allow | deny) & ~(unsigned)CHANNEL_RIGHTS) == 0;
    allowed = allowed && m_manages_children(space, channel, who);
    bool has_all = m_admin(space, who) || m_messages_before(m, channel, m_access(m, channel, who).from_ms) == 0;
    if (run_grant(m, space, OVERRIDE_PUT, who, &in, allowed, rights == 0)) {
        if (role > 0 && (channel->deny[role] & ~deny & RIGHT_VIEW) != 0) {
            channel->hides[role] = !in.history || !has_all;
        } else if (in.history && has_all && (deny & RIGHT_VIEW) == 0) {
            channel->hides[role] = false;
        }
        channel->allow[role] = allow;
        channel->deny[role] = deny;
        *out_shared = in.history;
    }
}

/* ---- members ---- */

static void join(struct model *m, struct m_space *space, int who)
{
    struct member_in in = {0};
    PUT(member_join_fields, &in, member_in, id, space->id);
    PUT(member_join_fields, &in, member_in, username, BYTES_LIT("someone"));
    bool there = space->member[who];
    bool allowed = space->live && space->public && (there || !space->banned[who]);
    if (run(m, MEMBER_JOIN, who, &in, allowed, !space->live || !space->public, NULL) && !there) {
        m_enter(space, who);
    }
}

static bool is_last(const struct model *m, const struct m_space *space, int who)
{
    return space->owner == who && m_heir(m, space, who) == NONE;
}

static void leave(struct model *m, struct m_space *space, int who)
{
    struct space_ask in = {0};
    PUT(space_ask_fields, &in, space_ask, id, space->id);
    bool allowed = space->live && space->member[who] && !is_last(m, space, who);
    if (chance(m, 3) && run(m, MEMBER_LEAVE, who, &in, allowed, !m_knows(space, who), NULL)) {
        m_leave(m, space, who);
    }
}

/* Chance alone would hardly ever let the same one be denied something, go, and come back. */
static void try_to_shed(struct model *m, struct m_space *space, int who)
{
    for (int i = 0; i < PEOPLE * ROLES && space->live && space->public; i++) {
        int member = (who + i / ROLES) % PEOPLE, role = i % ROLES;
        if ((space->has[member][role] || space->restricted[member][role]) && m_denies(space, role)) {
            leave(m, space, member);
            join(m, space, member);
            return;
        }
    }
}

static bool is_below(const struct m_space *space, int target, int who)
{
    return space->member[target] && m_position(space, target) < m_position(space, who);
}

static void throw_out(struct model *m, struct m_space *space, int who)
{
    struct member_in in = {0};
    int target = pick_member(m, space);
    if (space->owner == who && !chance(m, 4)) {
        return;
    }
    PUT(member_ask_fields, &in, member_in, id, space->id);
    PUT(member_ask_fields, &in, member_in, member, m->people[target]);
    bool allowed = target == who ? space->live && space->member[who] && !is_last(m, space, who)
                                 : m_may(space, who, RIGHT_MANAGE_MEMBERS) && is_below(space, target, who);
    if (run(m, MEMBER_REMOVE, who, &in, allowed, !m_knows(space, who), NULL)) {
        m_leave(m, space, target);
    }
}

static void rename_member(struct model *m, struct m_space *space, int who)
{
    struct member_in in = {0};
    int target = pick(m, PEOPLE);
    PUT(member_patch_fields, &in, member_in, id, space->id);
    PUT(member_patch_fields, &in, member_in, member, m->people[target]);
    if (chance(m, 3)) {
        in.set.null |= field_bit(field_index(member_patch_fields, offsetof(struct member_in, nickname)));
    } else {
        PUT(member_patch_fields, &in, member_in, nickname, chance(m, 2) ? BYTES_LIT("Nick") : BYTES_LIT("Some"));
    }
    bool allowed = target == who ? m_may(space, who, RIGHT_CHANGE_NICKNAME)
                                 : m_may(space, who, RIGHT_MANAGE_NICKNAMES) && is_below(space, target, who);
    (void)run(m, MEMBER_PATCH, who, &in, allowed, !m_knows(space, who), NULL);
}

static void ban(struct model *m, struct m_space *space, int who)
{
    struct ban_in in = {0};
    int target = pick(m, PEOPLE);
    if (space->owner == who && !space->banned[target] && !chance(m, 6)) { /* else he is soon alone */
        return;
    }
    PUT(ban_put_fields, &in, ban_in, id, space->id);
    PUT(ban_put_fields, &in, ban_in, member, m->people[target]);
    PUT(ban_put_fields, &in, ban_in, username, BYTES_LIT("someone"));
    bool may = m_may(space, who, RIGHT_MANAGE_MEMBERS);
    if (chance(m, 2)) {
        struct ban_in undo = {0};
        PUT(ban_ask_fields, &undo, ban_in, id, space->id);
        PUT(ban_ask_fields, &undo, ban_in, member, m->people[target]);
        if (run(m, BAN_DELETE, who, &undo, may && space->banned[target], !m_knows(space, who), NULL)) {
            space->banned[target] = false;
        }
    } else if (run(m, BAN_PUT, who, &in, may && (!space->member[target] || is_below(space, target, who)),
                   !m_knows(space, who), NULL)) {
        m_leave(m, space, target);
        space->banned[target] = true;
    }
}

/* ---- invitations ---- */

static void invite(struct model *m, struct m_space *space, int who)
{
    struct invitation_in in = {0};
    struct m_code *code = &space->codes[pick(m, CODES)];
    struct m_code made = {.live = true, .once = chance(m, 2), .by = who};
    uint64_t secret = random_u64(&m->world.random);
    if (code->live) {
        return;
    }
    made.digest = digest_of(BYTES_LIT("code"), bytes_of(&secret, sizeof secret));
    PUT(invitation_create_fields, &in, invitation_in, id, space->id);
    PUT(invitation_create_fields, &in, invitation_in, digest, digest_bytes(&made.digest));
    if (made.once) {
        PUT(invitation_create_fields, &in, invitation_in, max_uses, 1);
    }
    if (run(m, INVITATION_CREATE, who, &in, m_may(space, who, RIGHT_INVITE), !m_knows(space, who), &made.id)) {
        *code = made;
    }
}

static void accept_invitation(struct model *m, struct m_space *space, int who)
{
    struct invitation_in in = {0};
    struct m_code *code = &space->codes[pick(m, CODES)];
    PUT(invitation_accept_fields, &in, invitation_in, digest, digest_bytes(&code->digest));
    PUT(invitation_accept_fields, &in, invitation_in, username, BYTES_LIT("someone"));
    bool good = space->live && code->live && m_may(space, code->by, RIGHT_INVITE), there = space->member[who];
    if (run(m, INVITATION_ACCEPT, who, &in, good && (there || !space->banned[who]), !good, NULL) && !there) {
        m_enter(space, who);
        code->live = !code->once;
    }
}

static void end_invitation(struct model *m, struct m_space *space, int who)
{
    struct invitation_in in = {0};
    struct m_code *code = &space->codes[pick(m, CODES)];
    PUT(invitation_ask_fields, &in, invitation_in, id, space->id);
    PUT(invitation_ask_fields, &in, invitation_in, invitation, code->id);
    bool may = m_may(space, who, RIGHT_MANAGE_SPACE) || (space->member[who] && code->by == who);
    if (run(m, INVITATION_DELETE, who, &in, space->live && code->live && may, !m_knows(space, who), NULL)) {
        code->live = false;
    }
}

/* ---- roles ---- */

static void create_role(struct model *m, struct m_space *space, int who)
{
    struct space_role_in in = {0};
    int slot = 1 + pick(m, ROLES - 1);
    struct m_role made = {.live = true, .rights = some_rights(m), .position = 1 + pick(m, 6)};
    if (space->roles[slot].live) {
        return;
    }
    PUT(role_create_fields, &in, space_role_in, id, space->id);
    PUT(role_create_fields, &in, space_role_in, name, BYTES_LIT("role"));
    PUT(role_create_fields, &in, space_role_in, rights, made.rights);
    PUT(role_create_fields, &in, space_role_in, position, made.position);
    bool allowed = m_may(space, who, RIGHT_MANAGE_ROLES) && made.position < m_position(space, who) &&
                   (made.rights & ~m_rights(space, NULL, who)) == 0;
    if (run(m, ROLE_CREATE, who, &in, allowed, !m_knows(space, who), &made.id)) {
        space->roles[slot] = made;
    }
}

static bool m_manages(const struct m_space *space, int role, int who)
{
    return m_may(space, who, RIGHT_MANAGE_ROLES) && space->roles[role].live &&
           space->roles[role].position < m_position(space, who);
}

static void patch_role(struct model *m, struct m_space *space, int who, bool *out_shared)
{
    struct space_role_in in = {0};
    int slot = pick_role(m, space);
    struct m_role *role = &space->roles[slot];
    unsigned rights = some_rights(m);
    bool allowed = m_manages(space, slot, who) && (rights & ~role->rights & ~m_rights(space, NULL, who)) == 0 &&
                   (slot > 0 || (rights & RIGHT_ADMINISTRATOR) == 0);
    PUT(role_patch_fields, &in, space_role_in, id, space->id);
    PUT(role_patch_fields, &in, space_role_in, role, role->id);
    PUT(role_patch_fields, &in, space_role_in, rights, rights);
    PUT(role_patch_fields, &in, space_role_in, history, chance(m, m->shares_often ? 2 : 8));
    if (slot > 0 && chance(m, 2)) {
        PUT(role_patch_fields, &in, space_role_in, position, 1 + pick(m, 6));
        allowed = allowed && in.position < m_position(space, who);
    }
    if (run_grant(m, space, ROLE_PATCH, who, &in, allowed, !m_knows(space, who))) {
        role->rights = rights;
        role->position = in.position > 0 ? in.position : role->position;
        *out_shared = in.history;
    }
}

/* Whether a channel that is hidden from the user has an override for the role; with `opens`, one that allows to view.
 */
static bool m_reaches_hidden(const struct m_space *space, int role, int who, bool opens)
{
    for (int i = 0; i < CHANNELS; i++) {
        const struct m_channel *channel = &space->channels[i];
        bool any = channel->allow[role] != 0 || channel->deny[role] != 0 || channel->hides[role];
        if (channel->live && (opens ? (channel->allow[role] & RIGHT_VIEW) != 0 : any) &&
            m_rights(space, channel, who) == 0) {
            return true;
        }
    }
    return false;
}

static void delete_role(struct model *m, struct m_space *space, int who)
{
    struct space_role_in in = {0};
    int slot = pick_role(m, space);
    PUT(role_ask_fields, &in, space_role_in, id, space->id);
    PUT(role_ask_fields, &in, space_role_in, role, space->roles[slot].id);
    bool allowed = slot > 0 && m_manages(space, slot, who) && !m_reaches_hidden(space, slot, who, false);
    if (!chance(m, 6) || !run_grant(m, space, ROLE_DELETE, who, &in, allowed, !m_knows(space, who))) {
        return;
    }
    space->roles[slot].live = false;
    for (int i = 0; i < CHANNELS; i++) {
        space->channels[i].allow[slot] = space->channels[i].deny[slot] = 0;
        space->channels[i].hides[slot] = false;
    }
    for (int i = 0; i < PEOPLE; i++) {
        bool had = space->has[i][slot] || space->restricted[i][slot];
        space->has[i][slot] = space->restricted[i][slot] = space->kept[i][slot] = false;
        if (had) {
            m_forget_history(space, i);
        }
    }
}

static void give_or_take(struct model *m, struct m_space *space, int who)
{
    struct space_role_in in = {0};
    int slot = pick_role(m, space), target = pick_member(m, space);
    const struct m_role *role = &space->roles[slot];
    bool give = chance(m, 2), own = target == who, there = space->live && space->member[target];
    PUT(role_member_fields, &in, space_role_in, id, space->id);
    PUT(role_member_fields, &in, space_role_in, role, role->id);
    PUT(role_member_fields, &in, space_role_in, member, m->people[target]);
    bool manages = m_manages(space, slot, who) && there && (own || is_below(space, target, who));
    bool has = space->has[target][slot], stays = !give && !manages && m_denies(space, slot);
    bool gives_up = own && (!stays || (has && m_allows(space, slot)));
    bool allowed = give ? manages && slot > 0 && (role->rights & ~m_rights(space, NULL, who)) == 0
                        : (has || space->restricted[target][slot]) && there && role->live && (gives_up || manages);
    allowed = allowed && !(give && m_reaches_hidden(space, slot, who, true));
    if (run_grant(m, space, give ? ROLE_GIVE : ROLE_TAKE, who, &in, allowed, !m_knows(space, who))) {
        space->has[target][slot] = give;
        space->restricted[target][slot] = stays;
        if (manages) { /* by giving up a role nobody gets to read more */
            m_forget_history(space, target);
        }
    }
}

/* ---- an account goes, and somebody else comes ---- */

void model_replace_person(struct model *m, int who)
{
    world_end_account(&m->world, m->people[who]);
    for (int i = 0; i < SPACES; i++) {
        struct m_space *space = &m->spaces[i];
        if (space->live && space->owner == who) {
            int successor = m_successor(m, space, who);
            space->live = successor != NONE;
            space->owner = space->live ? successor : who;
        }
        m_leave(m, space, who);
        memset(space->kept[who], 0, sizeof space->kept[who]);
        space->banned[who] = false;
        for (int code = 0; code < CODES; code++) { /* nobody can use it, but it is there */
            space->codes[code].by = space->codes[code].by == who ? PEOPLE : space->codes[code].by;
        }
    }
    m->people[who] = id_make(1000 + (int64_t)m->accounts, 1, m->accounts);
    m->accounts++;
    world_account(&m->world, m->people[who], "someone");
}

/* ---- one of them ---- */

void model_erase_some(struct model *m)
{
    struct fieldset none = {0};
    (void)run(m, SPACES_ERASE, 0, &none, true, false, NULL);
}

void model_step(struct model *m)
{
    /* The more often a name stands here, the more often it is done. */
    static void (*const calm[])(struct model *, struct m_space *,
                                int) = {create_role,    give_or_take,  give_or_take, give_or_take,   accept_invitation,
                                        create_space,   patch_space,   delete_space, create_channel, create_channel,
                                        delete_channel, join,          join,         leave,          try_to_shed,
                                        throw_out,      rename_member, ban,          invite,         accept_invitation,
                                        end_invitation, create_role,   delete_role,  give_or_take,   give_or_take,
                                        give_or_take};
    static void (*const telling[])(struct model *, struct m_space *, int,
                                   bool *) = {move_channel, move_channel, say, say, say, say, patch_role, patch_role};
    struct m_space *space = &m->spaces[pick(m, SPACES)];
    bool shared = false;
    int who = chance(m, 2) ? space->owner : pick_member(m, space);
    size_t which = below(&m->world.random, ARRAY_LEN(calm) + ARRAY_LEN(telling));
    if (id_is_none(space->id)) {
        create_space(m, space, who);
    } else if (which < ARRAY_LEN(calm)) {
        calm[which](m, space, who);
    } else {
        telling[which - ARRAY_LEN(calm)](m, space, who, &shared);
    }
    m_follow_history(m, shared ? space : NULL);
    if (chance(m, 10)) {
        model_erase_some(m);
    }
    if (chance(m, 400)) {
        model_replace_person(m, pick(m, PEOPLE));
        m_follow_history(m, NULL);
    }
}

void model_appoint_managers(struct model *m)
{
    struct m_space *space = &m->spaces[0];
    struct m_role *role = &space->roles[1];
    struct space_role_in create = {0}, give = {0};
    create_space(m, space, 0);
    while (!space->public) {
        patch_space(m, space, 0);
    }
    *role = (struct m_role){.live = true, .rights = RIGHT_MANAGE_ROLES | RIGHT_MANAGE_CHANNELS, .position = 7};
    PUT(role_create_fields, &create, space_role_in, id, space->id);
    PUT(role_create_fields, &create, space_role_in, name, BYTES_LIT("managers"));
    PUT(role_create_fields, &create, space_role_in, rights, role->rights);
    PUT(role_create_fields, &create, space_role_in, position, role->position);
    (void)run(m, ROLE_CREATE, 0, &create, true, false, &role->id);
    PUT(role_member_fields, &give, space_role_in, id, space->id);
    PUT(role_member_fields, &give, space_role_in, role, role->id);
    for (int who = 1; who < PEOPLE; who++) {
        join(m, space, who);
        create_role(m, space, 0);
        create_channel(m, space, 0);
        PUT(role_member_fields, &give, space_role_in, member, m->people[who]);
        space->has[who][1] = who <= 2 && run(m, ROLE_GIVE, 0, &give, true, false, NULL);
    }
    m->shares_often = true;
}

void model_step_grants(struct model *m)
{
    struct m_space *space = &m->spaces[0];
    int who = pick(m, 3);
    bool shared;
    switch (pick(m, 10)) {
    case 0: move_channel(m, space, who, &shared); break;
    case 1: patch_role(m, space, who, &shared); break;
    case 2: delete_role(m, space, who); break;
    case 3:
    case 4:
    case 5: give_or_take(m, space, who); break;
    default: say(m, space, who, &shared);
    }
}

void model_open(struct model *m, uint64_t seed)
{
    *m = (struct model){.accounts = 1};
    world_open(&m->world, seed);
    for (int i = 0; i < 2; i++) {
        model_rows_init_strict(&m->world.replicas[i].rows);
    }
    for (int who = 0; who < PEOPLE; who++) {
        m->people[who] = id_make(1000 + (int64_t)m->accounts, 1, m->accounts);
        m->accounts++;
        world_account(&m->world, m->people[who], "someone");
    }
}
