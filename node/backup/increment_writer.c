/* Finds the end of the newest chain, and extends it at each interval. */
#include "node/backup/increment_writer.h"

#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "actors/versions.h"
#include "node/backup/archive_inner.h"
#include "node/backup/backup_catalog.h"
#include "node/backup/backup_chain.h"
#include "node/backup/backup_lock.h"
#include "node/backup/increment_output.h"
#include "node/base/clock.h"
#include "node/core/identity.h"
#include "node/data/repair.h"
#include "storage/disk_names.h"

enum {
    POLL_MS = 1000, /* between checks of which writer is active */
    NODE_WAIT_MS = 5000,
    LATE_MS = 5000,
    LOCK_MS = 60000,
    IDLE_LIST_MS = 60000,    /* between the requests of an idle cluster to S3 */
    RELOAD_MS = 3600 * 1000, /* between checks that no increment has gone missing */
    CHAIN_LENGTH_MAX = 100000,
    S3_TRIES = 2
};

struct increment_writer {
    const char *key_file;
    int64_t interval_ms;
    struct identity identity;
    struct gather_options options;
    struct backup_client client;
    struct backup_place *place;
    struct backup_lock lock;
    struct secrets keys;
    struct backup_catalog catalog;
    int64_t oldest_base_ms, newest_base_ms; /* of this cluster; 0: it has none */
    int64_t unusable_base_ms;               /* no base up to this time may be extended */
    bool has_seen_recovery;
    struct backup_manifest head;          /* the parent of the next increment; without `books`: not loaded */
    struct state_partition *idle;         /* the last cut, if the cluster was idle since the head; else NULL */
    int64_t from_ms, current_ms;          /* as in struct backup_ask */
    int64_t current_cut_ms;               /* of the increment that was the head at current_ms */
    int64_t listed_ms, loaded_ms, due_ms; /* by the boot clock */
    char why[BACKUP_WHY_BYTES];
};

static int64_t now_ms(void)
{
    return clock_boot_ms(clock_system());
}

static void forget_head(struct increment_writer *writer)
{
    free(writer->head.books);
    free(writer->idle);
    sodium_memzero(&writer->head, sizeof writer->head);
    writer->idle = NULL;
}

static struct bytes ask_own_node(struct increment_writer *writer, enum backup_op op)
{
    return backup_client_ask(
        &writer->client,
        (struct backup_ask){.op = op, .to = (int64_t)writer->options.replica, .wait_ms = NODE_WAIT_MS});
}

/* ---- which writer is active ---- */

static bool holds_lock(struct increment_writer *writer)
{
    char dir[PATH_MAX];
    if (backup_lock_renew(&writer->lock)) {
        return true;
    }
    forget_head(writer);
    backup_place_path(writer->place, "", dir);
    (void)disk_create_dir(dir);
    backup_place_path(writer->place, INCREMENTS_FOLDER, dir);
    (void)disk_create_dir(dir);
    return backup_lock_try(&writer->lock, dir, writer->identity.cluster, clock_wall_ms(clock_system()) - LOCK_MS);
}

static bool is_active(struct increment_writer *writer)
{
    struct backup_answer answer;
    struct backup_replica system;
    struct bytes answers = ask_own_node(writer, BACKUP_SURVEY);
    if (!backup_answer_next(&answers, &answer) || !backup_replica_next(&answer.replicas, &system) ||
        system.partition != 0 || system.behind_ms < 0 || system.behind_ms > LATE_MS) {
        return false;
    }
    return backup_place_s3(writer->place) != NULL ? system.leads : holds_lock(writer);
}

/* ---- the chain's end ---- */

static enum err list_bases(struct increment_writer *writer)
{
    int64_t oldest_ms = 0;
    if (writer->idle != NULL && backup_place_s3(writer->place) != NULL && now_ms() - writer->listed_ms < IDLE_LIST_MS) {
        return OK;
    }
    TRY(backup_catalog_read(&writer->catalog, writer->place, NULL, writer->why));
    writer->listed_ms = now_ms();
    writer->newest_base_ms = 0;
    for (size_t i = writer->catalog.len; i > 0; i--) {
        const struct backup_entry *entry = &writer->catalog.entries[i - 1];
        if (backup_is_managed_by(entry, writer->identity.cluster)) {
            oldest_ms = entry->label.made_ms;
            writer->newest_base_ms = MAX(writer->newest_base_ms, oldest_ms);
        }
    }
    if (oldest_ms != writer->oldest_base_ms) {
        writer->oldest_base_ms = oldest_ms;
        writer->from_ms = 0;
    }
    return OK;
}

/* `belfry recover` changes rows outside the log, so no earlier chain leads to them. */
static void note_recovery(struct increment_writer *writer)
{
    char mark[PATH_MAX];
    disk_path(writer->options.data, REPAIR_NEEDS_BACKUP, mark);
    if (access(mark, F_OK) != 0) {
        return;
    }
    if (!writer->has_seen_recovery) {
        writer->has_seen_recovery = true;
        writer->unusable_base_ms = writer->newest_base_ms;
    } else if (writer->newest_base_ms > writer->unusable_base_ms) {
        (void)unlink(mark);
    }
}

/* Returns an error, so that the rest is not read. */
static enum err keep_head(void *ctx, const struct backup_manifest *manifest)
{
    struct increment_writer *writer = ctx;
    if (!id_eq(manifest->cluster, writer->identity.cluster) || manifest->partitions != writer->options.partitions ||
        manifest->is_partial) {
        return ERR_CORRUPT;
    }
    writer->head = *manifest;
    writer->head.books = mem_copy(manifest->books, manifest->partitions * sizeof *manifest->books);
    return ERR_SHUTTING_DOWN;
}

static enum err read_head(struct increment_writer *writer, const char *name)
{
    const struct backup_sink sink = {.begin = keep_head, .ctx = writer};
    struct backup_manifest unused;
    forget_head(writer);
    enum err err = backup_place_receive(writer->place, name, &writer->keys, &sink, &unused, writer->why);
    return writer->head.books != NULL ? OK : err;
}

/* Errors: ERR_CORRUPT (this chain cannot be extended), and those of the place. */
static enum err load_head(struct increment_writer *writer)
{
    const struct backup_label base = {.made_ms = writer->newest_base_ms, .cluster = writer->identity.cluster};
    struct backup_link *link = &writer->head.link;
    struct increment_list list;
    char name[INCREMENT_NAME_BYTES];
    backup_name_format(&base, name);
    TRY(read_head(writer, name));
    *link = (struct backup_link){.base_ms = base.made_ms, .version = writer->head.books[0].version};
    (void)snprintf(link->release, sizeof link->release, "%s", version_release());
    TRY(increment_list_read(writer->place, base.cluster, base.made_ms, &list, writer->why));
    const struct backup_chain chain = backup_chain_of(&list, &base);
    enum err err = chain.is_broken ? ERR_CORRUPT : OK;
    if (err == OK && chain.last != NULL) {
        increment_name_format(chain.last, name);
        err = read_head(writer, name);
        if (err == OK && link->id != chain.last->id) {
            err = ERR_CORRUPT;
        }
    }
    free(list.items);
    writer->loaded_ms = now_ms();
    return err;
}

/* Leaves the head unloaded if there is no chain to extend. */
static enum err find_head(struct increment_writer *writer)
{
    struct secrets keys = {0};
    if (!archive_read_key(writer->key_file, &keys)) {
        (void)snprintf(writer->why, sizeof writer->why, "no increment was made");
        return ERR_IO;
    }
    bool has_new_keys = sodium_memcmp(&keys, &writer->keys, sizeof keys) != 0;
    writer->keys = keys;
    sodium_memzero(&keys, sizeof keys);
    TRY(list_bases(writer));
    note_recovery(writer);
    if (has_new_keys || writer->head.link.base_ms != writer->newest_base_ms ||
        (writer->idle == NULL && now_ms() - writer->loaded_ms > RELOAD_MS)) {
        forget_head(writer);
    }
    if (writer->head.books != NULL || writer->newest_base_ms <= writer->unusable_base_ms) {
        return OK;
    }
    enum err err = load_head(writer);
    if (err == ERR_CORRUPT) {
        writer->unusable_base_ms = writer->newest_base_ms;
        forget_head(writer);
        return OK;
    }
    return err;
}

/* A chain that is outdated or too long is still extended until the new base is there. */
static bool needs_base(const struct backup_manifest *head)
{
    return head->books == NULL || head->link.number >= CHAIN_LENGTH_MAX ||
           head->link.version != head->books[0].version || strcmp(head->link.release, version_release()) != 0;
}

/* ---- an increment ---- */

/* Without a quorum a source may be behind the head. Storing its rows would undo writes. */
static enum err check_progress(struct increment_writer *writer, const struct backup_manifest *next, const char *doubt)
{
    for (unsigned p = 0; p < next->partitions && doubt != NULL; p++) {
        if (next->books[p].applied_index < writer->head.books[p].applied_index) {
            (void)snprintf(writer->why, sizeof writer->why, "no increment was made: %.400s", doubt);
            return ERR_NO_QUORUM;
        }
    }
    return OK;
}

static enum err store(struct increment_writer *writer, struct gather *gather, struct backup_manifest *next,
                      const char *doubt)
{
    struct backup_link *link = &next->link;
    *link = writer->head.link;
    link->parent_id = link->id;
    link->number++;
    link->interval_ms = writer->interval_ms;
    link->idle_from_ms = writer->current_cut_ms;
    link->idle_until_ms = writer->current_ms;
    randombytes_buf(&link->id, sizeof link->id);
    link->id |= 1;
    (void)snprintf(link->doubt, sizeof link->doubt, "%s", doubt != NULL ? doubt : "");
    next->created_ms = MAX(gather_cut_ms(gather), link->parent_id != 0 ? writer->head.created_ms + 1 : 0);
    next->complete_ms = doubt == NULL ? gather_cut_ms(gather) : 0;
    (void)snprintf(writer->why, sizeof writer->why, "the node's secret file cannot be read");
    TRY(archive_read_secrets(writer->options.data, &next->secrets));
    TRY(increment_output_write(writer->place, &writer->keys, gather, next, writer->why));
    forget_head(writer);
    writer->head = *next;
    return OK;
}

/* The first increment is written even if it is empty, because a base does not record the time of its cut. So is the
 * first one after a doubt. On success the writer owns next->books. */
static enum err cut_and_store(struct increment_writer *writer, struct gather *gather, struct backup_manifest *next)
{
    const struct backup_manifest *head = &writer->head;
    struct backup_cut cut;
    int64_t behind_ms;
    TRY(gather_begin(gather, next, &cut, &behind_ms));
    TRY(check_progress(writer, next, cut.doubt));
    if (gather_cut_ms(gather) == 0) {
        (void)snprintf(writer->why, sizeof writer->why, "no increment was made: some nodes run an older release");
        return ERR_NOT_IMPLEMENTED;
    }
    bool is_required = head->link.id == 0 || (head->link.doubt[0] != 0 && cut.doubt == NULL);
    if (!is_required && gather_is_idle(gather, writer->idle != NULL ? writer->idle : head->books)) {
        free(writer->idle);
        writer->idle = next->books;
    } else {
        TRY(store(writer, gather, next, cut.doubt));
    }
    if (cut.doubt == NULL) {
        writer->current_ms = gather_cut_ms(gather);
        writer->current_cut_ms = head->created_ms;
    }
    return OK;
}

static enum err extend(struct increment_writer *writer)
{
    struct backup_manifest next = {
        .cluster = writer->identity.cluster, .node = writer->identity.node, .partitions = writer->options.partitions};
    writer->options.parent = writer->head.books;
    struct gather *gather = gather_new(&writer->options);
    enum err err = cut_and_store(writer, gather, &next);
    if (err != OK) {
        free(next.books);
    }
    if (gather_why(gather)[0] != 0) {
        (void)snprintf(writer->why, sizeof writer->why, "%s", gather_why(gather));
    }
    sodium_memzero(&next.secrets, sizeof next.secrets);
    gather_free(gather);
    return err;
}

static enum err announce(struct increment_writer *writer)
{
    for (size_t i = 0; i < writer->catalog.len && writer->from_ms == 0; i++) {
        const struct backup_entry *base = &writer->catalog.entries[i];
        struct increment_list list;
        if (backup_is_managed_by(base, writer->identity.cluster)) {
            TRY(increment_list_read(writer->place, base->label.cluster, base->label.made_ms, &list, writer->why));
            const struct increment *first = backup_chain_of(&list, &base->label).first;
            writer->from_ms = first != NULL ? first->cut_ms : 0;
            free(list.items);
        }
    }
    (void)backup_client_ask(&writer->client, (struct backup_ask){.op = BACKUP_PERIOD,
                                                                 .from_ms = writer->from_ms,
                                                                 .until_ms = writer->head.created_ms,
                                                                 .current_ms = writer->current_ms});
    return OK;
}

/* ---- the process ---- */

static enum err take_turn(struct increment_writer *writer)
{
    int64_t began_ms = now_ms();
    if (!is_active(writer)) {
        backup_lock_release(&writer->lock);
        forget_head(writer);
        writer->due_ms = 0;
        (void)ask_own_node(writer, BACKUP_STANDBY);
        (void)snprintf(writer->why, sizeof writer->why, "the node does not respond on its Unix socket");
        return writer->client.is_connected ? OK : ERR_IO;
    }
    if (began_ms < writer->due_ms) {
        return OK;
    }
    TRY(find_head(writer));
    if (needs_base(&writer->head)) {
        writer->listed_ms = began_ms - IDLE_LIST_MS;
        (void)ask_own_node(writer, BACKUP_NEED_BASE);
    }
    if (writer->head.books == NULL) {
        return OK;
    }
    writer->due_ms = began_ms + writer->interval_ms;
    TRY(extend(writer));
    return announce(writer);
}

static enum err run(struct increment_writer *writer, const struct backup_where *where)
{
    (void)snprintf(writer->why, sizeof writer->why, "the data directory has no readable identity");
    TRY(identity_read(disk_posix(), writer->options.data, "identity", &writer->identity));
    writer->options.replica = replica_of(writer->identity.node);
    writer->options.partitions = writer->identity.partitions + 1;
    TRY(backup_place_new(where, S3_TRIES, NULL, &writer->place, writer->why));
    for (;;) {
        TRY(take_turn(writer));
        int64_t left_ms = writer->head.books != NULL ? writer->due_ms - now_ms() : POLL_MS;
        (void)usleep((useconds_t)MAX(1, MIN(left_ms, POLL_MS)) * 1000);
    }
}

int increment_writer_run(const struct archive_node *node, const struct backup_where *where, const char *key_file,
                         int64_t interval_ms)
{
    static const atomic_bool never;
    struct increment_writer writer = {.key_file = key_file,
                                      .interval_ms = interval_ms,
                                      .options = {.data = node->data,
                                                  .is_for_chain = true,
                                                  .post = node->post,
                                                  .transport = node->transport,
                                                  .interrupted = &never}};
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    backup_client_init(&writer.client, node->transport, node->data);
    writer.client.is_routine = true;
    enum err err = run(&writer, where);
    backup_lock_release(&writer.lock);
    forget_head(&writer);
    backup_catalog_close(&writer.catalog);
    backup_place_free(writer.place);
    backup_client_close(&writer.client);
    sodium_memzero(&writer.keys, sizeof writer.keys);
    return archive_fail(writer.why, err);
}
