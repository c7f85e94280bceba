/* Log compaction and snapshot installs, in the steps of node/partition/install_*.c: the leader sends its applied state;
 * the receiver stages it, switches its state, and then restarts its log. A crash may come between any two steps. */
#include "tests/sim/sim.h"

/* ---- compaction ---- */

static void on_compact(struct sim *sim, struct sim_event *event)
{
    (void)event;
    struct replica *replica = sim_chance(sim, 400) ? sim_leader(sim) : sim_pick(sim, REPLICA_UP);
    if (replica != NULL && replica_runs(replica) && replica->install.phase == INSTALL_NONE &&
        !replica->drop.is_under_way) {
        struct sim_disk *disk = &replica->disk;
        replica->durable = replica->applied; /* a checkpoint */
        int64_t least = (int64_t)(sim_chance(sim, 300) ? replica->durable : disk->synced.base);
        disk->synced.base = disk->written.base = (uint64_t)sim_between(sim, least, (int64_t)replica->durable);
        sim_trace(sim, "%llu compacts its log up to %llu", (unsigned long long)replica->id,
                  (unsigned long long)disk->synced.base);
    }
    if (!sim->calm) {
        sim_at(sim, sim_wait_ns(sim, sim->plan.compact_ms_mean), on_compact, NULL, 0, NULL);
    }
}

void install_begin(struct sim *sim)
{
    sim_at(sim, sim_wait_ns(sim, sim->plan.compact_ms_mean), on_compact, NULL, 0, NULL);
}

/* ---- sending ---- */

static void on_staged(struct sim *sim, struct sim_event *event)
{
    const struct raft_group_message *snapshot = event->data;
    struct replica *replica = event->replica;
    if (replica->state == REPLICA_UP && !sim->cut[snapshot->from][snapshot->to] &&
        replica->install.phase <= INSTALL_STAGED && !replica->drop.is_under_way) {
        replica->install = (struct sim_install){INSTALL_STAGED, *snapshot};
        install_tick(replica);
    }
}

void install_send(struct replica *from, const struct raft_group_message *request)
{
    struct sim *sim = from->sim;
    if (sim->now_ns < from->sending_until_ns[request->to] || from->applied == 0 || from->applied < request->index) {
        return;
    }
    const struct raft_group_entry *change = check_newest_change(sim, from->applied);
    struct raft_group_message snapshot = {.type = RAFT_GROUP_INSTALL,
                                          .from = from->id,
                                          .to = request->to,
                                          .term = request->term,
                                          .index = from->applied,
                                          .index_term = check_committed(sim, from->applied)->term,
                                          .configuration = change->payload,
                                          .configuration_index = change->index};
    int64_t takes_ns = sim_between(sim, 1, sim->plan.install_ms_max) * SIM_MS;
    from->sending_until_ns[request->to] = sim->now_ns + takes_ns;
    net_send_snapshot(sim, &snapshot, takes_ns, on_staged);
}

/* ---- receiving ---- */

static void on_checkpoint(struct sim *sim, struct sim_event *event)
{
    (void)sim;
    event->replica->install.phase = INSTALL_RESTARTING;
    raft_group_switched(event->replica->group, replica_clock_ns(event->replica));
}

static void on_switch(struct sim *sim, struct sim_event *event)
{
    struct replica *replica = event->replica;
    uint64_t index = replica->install.snapshot.index;
    if (index <= replica->applied) {
        sim_fail(sim, "replica %llu installs a snapshot at %llu over a state at %llu", (unsigned long long)replica->id,
                 (unsigned long long)index, (unsigned long long)replica->applied);
    }
    replica->installed = replica->handed = replica->applied = replica->durable = replica->commit_seen = index;
    replica->drop.is_tombstone = false;
    replica->submissions_len = 0;
    sim->stats.installs++;
    sim_at(sim, disk_delay_ns(replica), on_checkpoint, replica, 0, NULL);
}

void install_tick(struct replica *replica)
{
    struct sim *sim = replica->sim;
    struct sim_install *install = &replica->install;
    if (replica->disk.synced.base > 0) {
        raft_group_forget(replica->group, replica->disk.synced.base, replica_clock_ns(replica));
    }
    if (install->phase != INSTALL_STAGED) {
        return;
    }
    bool begun;
    enum err err = raft_group_install(replica->group, &install->snapshot, replica_clock_ns(replica), &begun);
    if (err == ERR_CONFLICT) {
        return;
    }
    if (err != OK) {
        sim_fail(sim, "replica %llu refuses a snapshot: %s", (unsigned long long)replica->id, err_code(err));
    }
    sim_trace(sim, "%llu %s the snapshot %llu^%llu of %llu", (unsigned long long)replica->id,
              begun ? "installs" : "does not need", (unsigned long long)install->snapshot.index,
              (unsigned long long)install->snapshot.index_term, (unsigned long long)install->snapshot.from);
    install->phase = begun ? INSTALL_SWITCHING : INSTALL_NONE;
    if (begun) {
        sim_at(sim, disk_delay_ns(replica), on_switch, replica, 0, NULL);
    }
}

/* As settle_install in node/data/recovery.c. */
void install_recover(struct replica *replica)
{
    struct sim_disk *disk = &replica->disk;
    uint64_t index = replica->installed;
    replica->install.phase = INSTALL_NONE;
    if (index == 0 || index != replica->applied) {
        return;
    }
    uint64_t term = check_committed(replica->sim, index)->term;
    if (disk->term < term) {
        disk->term = term;
        disk->vote = 0;
    }
    if (disk->synced.len < index || disk->synced.list[index - 1].term != term) {
        log_restart(replica->sim, &disk->synced, index);
        log_restart(replica->sim, &disk->written, index);
    }
}
