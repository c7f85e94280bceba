#include "node/membership/member_versions.h"

#include "actors/system/members.h"
#include "actors/versions.h"
#include "actors/window.h"
#include "node/core/identity.h"
#include "node/core/upgrade.h"
#include "node/partition/forward.h"
#include "node/peers/peers.h"

enum {
    WRITE_MS = 300,        /* between attempts to write the members' versions */
    FOUNDER_WAIT_MS = 3000 /* for a founder's version, before the first of these */
};

/* What the row says of a node that has not been heard since the start. Version 0: nobody has ever heard it. */
static struct system_member last_known(struct bytes members, uint64_t replica)
{
    struct system_member member;
    while (system_members_next(&members, &member)) {
        if (replica_of(member.node) == replica) {
            return member;
        }
    }
    member = (struct system_member){0};
    memcpy(member.node.b + 8, &replica, sizeof replica);
    return member;
}

/* A binary below the window can never return, so a lost member must not keep the version there. A founder that is lost
 * before the first row has no data to go back to, so the cluster begins at this node's version. Returns whether the
 * member was ever heard. */
static bool add_member(struct node *node, uint64_t replica, struct bytes known, struct buf *out)
{
    char release[PEER_RELEASE_BYTES];
    struct system_member member = {.node = node->id, .version = version_own(), .release = bytes_str(version_release())};
    if (replica != node->replica) {
        member.version = peers_version(node->peers, replica, &member.node, release);
        member.release = bytes_str(release);
        member = member.version == 0 ? last_known(known, replica) : member;
    }
    bool was_heard = member.version != 0;
    if (member.version < WINDOW_VERSION) {
        member.version = known.len == 0 ? version_own() : WINDOW_VERSION;
        member.release = bytes_str(version_first_release((unsigned)member.version));
    }
    member.set.has = field_bit(3) - 1;
    field_objects_add(out, system_member_fields, &member);
    return was_heard;
}

/* Writes all members that the system group has on this node, committed or not, so a node that is being taken in counts
 * too. */
static void write_members(struct member_versions *versions, struct node_worker *worker, const struct partition *system,
                          struct bytes known)
{
    struct node *node = worker->node;
    struct raft_group_members current;
    struct buf members = {0};
    int64_t now_ms = clock_boot_ms(node->clock);
    raft_group_members(system->group, &current);
    bool were_all_heard = true;
    for (unsigned i = 0; i < current.len; i++) {
        were_all_heard &= add_member(node, current.list[i].replica, known, &members);
    }
    if (versions->first_led_ms == 0) {
        versions->first_led_ms = now_ms;
    }
    bool awaits_founder = known.len == 0 && !were_all_heard && now_ms - versions->first_led_ms < FOUNDER_WAIT_MS;
    versions->settled = bytes_eq(buf_bytes(&members), known);
    if (!versions->settled && !awaits_founder && now_ms - versions->written_ms >= WRITE_MS) {
        struct system_members in = {0};
        versions->written_ms = now_ms;
        FIELD_SET(system_members_fields, &in, struct system_members, members, buf_bytes(&members));
        forward_system(worker, SYSTEM_MEMBERS, &in);
    }
    buf_free(&members);
}

void member_versions_tend(struct member_versions *versions, struct node_worker *worker, struct partition *system,
                          struct rows *rows)
{
    struct node *node = worker->node;
    struct system_members row;
    if (system_members_read(rows, &row) == OK) {
        upgrade_learn_row(node, &row);
    }
    if (upgrade_is_outdated(node)) {
        struct buf text = {0};
        upgrade_say_outdated(node, &text);
        if (!versions->said) {
            log_text(node->log, LOG_ERROR, "this release is too old for the cluster", "%.*s", (int)text.len,
                     (const char *)text.ptr);
        }
        versions->said = true;
        buf_free(&text);
        return;
    }
    versions->settled = false;
    if (partition_is_led_here(system)) {
        write_members(versions, worker, system, row.members);
    }
}

bool member_versions_admit(const struct member_versions *versions, const struct node *node, uint64_t replica)
{
    struct id id;
    char release[PEER_RELEASE_BYTES];
    return versions->settled && peers_version(node->peers, replica, &id, release) >= upgrade_version(node);
}

const char *member_versions_explain(struct node_worker *worker, const struct op *op, unsigned needed,
                                    struct arena *arena)
{
    struct system_member member;
    struct buf packed = {0}, text = {0};
    unsigned older = 0;
    const char *release = version_first_release(needed);
    buf_printf(&text, "%s needs belfry %s on all nodes", op->name, release == NULL ? "of a later release" : release);
    bool held = upgrade_members(worker->node, &packed);
    struct bytes members = buf_bytes(&packed);
    while (system_members_next(&members, &member)) {
        uint64_t replica = replica_of(member.node);
        char name[ID_TEXT_BYTES];
        if (member.version >= needed) {
            continue;
        }
        id_format(member.node, name);
        bool lost = replica != worker->node->replica && !peers_reach(worker, replica);
        buf_printf(&text, "%s%.*s (%.*s%s)", older++ == 0 ? "; older: " : ", ", ID_TEXT_BYTES, name,
                   (int)member.release.len, (const char *)member.release.ptr,
                   lost ? ", unreachable: belfry remove it if it is permanently lost" : "");
    }
    if (older == 0 && held) {
        buf_add_lit(&text, "; all nodes have it, but the upgrade is on hold: run belfry upgrade finish");
    }
    buf_add_char(&text, 0);
    const char *explained = (const char *)arena_copy(arena, buf_bytes(&text)).ptr;
    buf_free(&packed);
    buf_free(&text);
    return explained;
}
