/* Plans a restore to a point in time, and walks a chain from its base. */
#include "node/backup/restore_chain.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/backup/increment_replay.h"
#include "node/base/clock.h"

enum {
    S3_TRIES = 6,
    PROGRESS_MS = 2000,
    LATE_CUT_MS = 10000 /* a cut may be this late, as after a failover, and leave no gap */
};

/* ---- the place ---- */

static struct backup_label base_label(const struct increment *increment)
{
    return (struct backup_label){.made_ms = increment->base_ms, .cluster = increment->cluster};
}

/* Returns the time of the cluster's first base from `from_ms` on, or 0. */
static int64_t next_base_ms(const struct restore_chain *chain, int64_t from_ms)
{
    for (size_t i = 0; i < chain->catalog.len; i++) {
        const struct backup_entry *entry = &chain->catalog.entries[i];
        if (backup_is_managed_by(entry, chain->newest->label.cluster) && entry->label.made_ms >= from_ms) {
            return entry->label.made_ms;
        }
    }
    return 0;
}

static bool is_restorable(const struct restore_chain *chain, const struct increment *increment)
{
    return increment->is_linked && next_base_ms(chain, increment->base_ms) == increment->base_ms;
}

enum err restore_chain_open(struct restore_chain *chain, const struct backup_where *where, const struct secrets *keys,
                            char *why)
{
    *chain = (struct restore_chain){.where = where, .keys = keys};
    if (!backup_is_place(where->path)) {
        (void)snprintf(chain->base, sizeof chain->base, "%s", where->path);
        return OK;
    }
    TRY(backup_place_new(where, S3_TRIES, NULL, &chain->place, why));
    TRY(backup_catalog_read(&chain->catalog, chain->place, keys, why));
    TRY(backup_catalog_newest(&chain->catalog, where, &chain->newest, why));
    backup_where_path(where, chain->newest->name, chain->base);
    const struct id cluster = chain->newest->label.cluster;
    if (!id_is_none(cluster)) {
        TRY(where->at_ms != 0 ? increment_list_read(chain->place, cluster, 0, &chain->listed, why)
                              : increment_list_read_if_allowed(chain->place, cluster, &chain->listed, why));
    }
    int64_t oldest_ms = next_base_ms(chain, 0);
    for (chain->list = chain->listed; chain->list.len > 0 && chain->list.items->base_ms < oldest_ms;) {
        chain->list.items++;
        chain->list.len--;
    }
    return OK;
}

void restore_chain_close(struct restore_chain *chain)
{
    free(chain->listed.items);
    backup_catalog_close(&chain->catalog);
    backup_place_free(chain->place);
}

/* ---- the plan ---- */

/* Appends the first and last restorable cut between two times, both excluded. Returns false if there is none. */
static bool add_range(const struct restore_chain *chain, const char *prefix, int64_t after_ms, int64_t before_ms,
                      char *why)
{
    int64_t from_ms = INT64_MAX, until_ms = 0;
    size_t len = strlen(why);
    for (size_t i = 0; i < chain->list.len; i++) {
        const struct increment *increment = &chain->list.items[i];
        if (increment->cut_ms > after_ms && increment->cut_ms < before_ms && is_restorable(chain, increment)) {
            from_ms = MIN(from_ms, increment->cut_ms);
            until_ms = MAX(until_ms, increment->cut_ms);
        }
    }
    if (until_ms != 0) {
        (void)snprintf(why + len, BACKUP_WHY_BYTES - len, "%s from %s to %s", prefix, time_text_of(from_ms).text,
                       time_text_of(until_ms).text);
    }
    return until_ms != 0;
}

void restore_chain_add_period(const struct restore_chain *chain, int64_t before_ms, char *why)
{
    size_t len = strlen(why);
    if (!add_range(chain, ". Restorable with --at:", 0, before_ms, why)) {
        (void)snprintf(why + len, BACKUP_WHY_BYTES - len, ". Name a full backup; belfry backups list shows them");
    }
}

static enum err check_restorable(const struct restore_chain *chain, const struct increment *increment, char *why)
{
    char base[BACKUP_NAME_BYTES];
    if (is_restorable(chain, increment)) {
        return OK;
    }
    while (increment->parent != NULL) {
        increment = increment->parent;
    }
    increment_base_name(increment, base);
    if (increment->is_linked) {
        (void)snprintf(why, BACKUP_WHY_BYTES, "the backup %s is missing, and its increments need it", base);
    } else {
        (void)snprintf(why, BACKUP_WHY_BYTES, "the increment %016llx of %s is missing, the last one before %s",
                       (unsigned long long)increment->parent_id, base, time_text_of(increment->cut_ms).text);
    }
    restore_chain_add_period(chain, increment->cut_ms, why);
    return ERR_CORRUPT;
}

/* Finds the last cut up to a time, and the first one after it. */
static void find_neighbours(const struct increment_list *list, int64_t at_ms, const struct increment **before,
                            const struct increment **after)
{
    *before = *after = NULL;
    for (size_t i = 0; i < list->len; i++) {
        const struct increment *increment = &list->items[i];
        if (increment->cut_ms <= at_ms && (*before == NULL || increment->cut_ms >= (*before)->cut_ms)) {
            *before = increment;
        } else if (increment->cut_ms > at_ms && (*after == NULL || increment->cut_ms < (*after)->cut_ms)) {
            *after = increment;
        }
    }
}

/* Returns an error, so that the rest is not read. */
static enum err keep_link(void *ctx, const struct backup_manifest *manifest)
{
    *(struct backup_link *)ctx = manifest->link;
    return ERR_SHUTTING_DOWN;
}

/* Fails if the target may lack more than an interval of the writes before at_ms. Names cannot tell an idle cluster from
 * backups that had stopped, but the next increment's manifest can. */
static enum err check_no_gap(const struct restore_chain *chain, int64_t at_ms, const struct increment *next, char *why)
{
    struct backup_link link = {0};
    const struct backup_sink sink = {.begin = keep_link, .ctx = &link};
    struct backup_manifest unused;
    char name[INCREMENT_NAME_BYTES];
    int64_t cut_ms = chain->target->cut_ms;
    if (at_ms - cut_ms <= LATE_CUT_MS) {
        return OK;
    }
    increment_name_format(next, name);
    enum err err = backup_place_receive(chain->place, name, chain->keys, &sink, &unused, why);
    if (err != ERR_SHUTTING_DOWN) {
        restore_chain_add_period(chain, at_ms, why);
        return err;
    }
    int64_t complete_ms = link.idle_from_ms == cut_ms ? MAX(cut_ms, link.idle_until_ms) : cut_ms;
    if (at_ms - MIN(complete_ms, at_ms) - LATE_CUT_MS <= link.interval_ms) {
        return OK;
    }
    (void)snprintf(why, BACKUP_WHY_BYTES,
                   "%s is in a gap: the cluster or its backups had stopped, or increments were deleted. The last point "
                   "before it is --at %s, which lacks any writes after %s",
                   time_text_of(at_ms).text, time_text_of(cut_ms).text, time_text_of(complete_ms).text);
    restore_chain_add_period(chain, at_ms, why);
    (void)add_range(chain, ", and", at_ms, INT64_MAX, why);
    return ERR_NOT_FOUND;
}

/* It names the last point, because the newest one may hold the mistake by the time of a second try. */
static enum err refuse_outside(const struct restore_chain *chain, int64_t at_ms, char *why)
{
    if (chain->target == NULL) {
        (void)snprintf(why, BACKUP_WHY_BYTES, "%s is before the first increment", time_text_of(at_ms).text);
    } else {
        (void)snprintf(why, BACKUP_WHY_BYTES,
                       "%s is after the last increment. Use --at %s: it has the same data if the cluster was idle in "
                       "between, but lacks writes if its backups had stopped (on a running node, belfry backups shows "
                       "complete_at)",
                       time_text_of(at_ms).text, time_text_of(chain->target->cut_ms).text);
    }
    restore_chain_add_period(chain, INT64_MAX, why);
    return ERR_NOT_FOUND;
}

static enum err choose_by_time(struct restore_chain *chain, int64_t at_ms, char *why)
{
    const struct increment *after;
    if (chain->list.len == 0) {
        (void)snprintf(why, BACKUP_WHY_BYTES,
                       "%.200s has no increments: --at needs the --backup-dir of nodes with --backup-increment-s",
                       chain->where->path);
        return ERR_NOT_FOUND;
    }
    find_neighbours(&chain->list, at_ms, &chain->target, &after);
    if (chain->target != NULL && chain->target->cut_ms == at_ms) {
        return OK;
    }
    if (chain->target != NULL) {
        TRY(check_restorable(chain, chain->target, why));
    }
    if (chain->target == NULL || after == NULL) {
        return refuse_outside(chain, at_ms, why);
    }
    if (!after->is_linked) {
        return check_restorable(chain, after, why); /* the missing one may be the right one */
    }
    return check_no_gap(chain, at_ms, after, why);
}

/* The newest chain counts, whatever the clocks said; but a full backup may be newer still. */
static const struct increment *newest_point(const struct restore_chain *chain)
{
    const struct increment *last = chain->list.len > 0 ? &chain->list.items[chain->list.len - 1] : NULL;
    return last != NULL && MAX(last->base_ms, last->cut_ms) >= chain->newest->label.made_ms ? last : NULL;
}

enum err restore_chain_plan(struct restore_chain *chain, char *why)
{
    char base[BACKUP_NAME_BYTES];
    if (chain->where->at_ms != 0) {
        TRY(choose_by_time(chain, chain->where->at_ms, why));
    } else {
        chain->target = newest_point(chain);
    }
    if (chain->target == NULL) {
        return OK;
    }
    increment_base_name(chain->target, base);
    backup_where_path(chain->where, base, chain->base);
    return check_restorable(chain, chain->target, why);
}

/* ---- reading ---- */

/* Reads the increments from the base to `last`. */
static enum err walk(struct restore_chain *chain, const struct increment *last, const struct increment_replay *replay,
                     char *why)
{
    size_t len = 0;
    size_t *path = mem_alloc(chain->list.len * sizeof *path);
    int64_t printed_ms = clock_boot_ms(clock_system());
    enum err err = OK;
    for (; last != NULL; last = last->parent) {
        path[len++] = (size_t)(last - chain->list.items);
    }
    for (size_t done = 1; done <= len && err == OK; done++) {
        const struct increment *increment = &chain->list.items[path[len - done]];
        err = increment_replay(replay, increment, why);
        if (err != OK) {
            restore_chain_add_period(chain, increment->cut_ms, why);
            break;
        }
        if (replay->manifest->link.doubt[0] == 0) {
            chain->consistent_ms = increment->cut_ms;
        }
        if (replay->state != NULL && (done == len || clock_boot_ms(clock_system()) - printed_ms >= PROGRESS_MS)) {
            printed_ms = clock_boot_ms(clock_system());
            (void)printf("applied increment %zu of %zu: %s\n", done, len, time_text_of(increment->cut_ms).text);
            (void)fflush(stdout);
        }
    }
    free(path);
    return err;
}

enum err restore_chain_apply(struct restore_chain *chain, struct state *state, const char *files,
                             struct backup_manifest *manifest, char *why)
{
    const struct increment_replay replay = {chain->place, chain->keys, manifest, state, files};
    TRY(walk(chain, chain->target, &replay, why));
    return increment_replay_finish(&replay);
}

void restore_chain_print(const struct restore_chain *chain, const struct backup_manifest *manifest)
{
    if (chain->target == NULL) {
        return;
    }
    if (chain->where->at_ms - manifest->created_ms > LATE_CUT_MS) {
        (void)printf("no later increment was due by %s: the cluster was idle, or the interval had not ended\n",
                     time_text_of(chain->where->at_ms).text);
    }
    (void)printf("restored to %s\n", time_text_of(manifest->created_ms).text);
    if (manifest->link.doubt[0] != 0) {
        (void)fprintf(stderr, "belfry: this point may be inconsistent across partitions: %s\n", manifest->link.doubt);
    }
    if (manifest->link.doubt[0] != 0 && chain->consistent_ms != 0) {
        (void)fprintf(stderr, "belfry: the last consistent point before it is --at %s\n",
                      time_text_of(chain->consistent_ms).text);
    }
}

/* ---- verify ---- */

/* Keeps each manifest until its last child is read, so that forks cost no second pass. */
static enum err verify_increments(struct restore_chain *chain, const struct backup_chain *one,
                                  struct backup_manifest *base, char *why)
{
    struct kept {
        size_t children;
        struct state_partition *books;
    } *kept = mem_zalloc(one->len * sizeof *kept);
    enum err err = OK;
    for (size_t i = 0; i < one->len; i++) {
        if (one->items[i].parent != NULL) {
            kept[one->items[i].parent - one->items].children++;
        }
    }
    for (size_t i = 0; i < one->len && err == OK; i++) {
        const struct increment *increment = &one->items[i];
        struct kept *parent = increment->parent != NULL ? &kept[increment->parent - one->items] : NULL;
        struct backup_manifest manifest = *base;
        manifest.books = mem_copy(parent != NULL ? parent->books : base->books, base->partitions * sizeof *base->books);
        if (parent != NULL && --parent->children == 0) {
            free(parent->books);
            parent->books = NULL;
        }
        err = increment_replay(&(struct increment_replay){chain->place, chain->keys, &manifest}, increment, why);
        if (err != OK) {
            restore_chain_add_period(chain, increment->cut_ms, why);
        }
        kept[i].books = manifest.books;
        sodium_memzero(&manifest.secrets, sizeof manifest.secrets);
    }
    for (size_t i = 0; i < one->len; i++) {
        free(kept[i].books);
    }
    free(kept);
    return err;
}

static enum err verify_one(struct restore_chain *chain, const struct backup_chain *one, char *line)
{
    const struct backup_sink nothing = {0};
    struct backup_manifest base;
    char name[BACKUP_NAME_BYTES];
    for (size_t i = 0; i < one->len; i++) {
        TRY(check_restorable(chain, &one->items[i], line));
    }
    increment_base_name(one->items, name);
    TRY(backup_place_receive(chain->place, name, chain->keys, &nothing, &base, line));
    sodium_memzero(&base.secrets, sizeof base.secrets);
    enum err err = verify_increments(chain, one, &base, line);
    free(base.books);
    if (err == OK) {
        (void)snprintf(line, BACKUP_WHY_BYTES, "%s: intact from %s to %s, increments: %zu", name,
                       time_text_of(one->first->cut_ms).text, time_text_of(one->last->cut_ms).text, one->len);
    }
    return err;
}

enum err restore_chain_verify(struct restore_chain *chain, struct buf *report)
{
    enum err first_err = OK;
    for (size_t at = 0; at < chain->list.len;) {
        const struct backup_label base = base_label(&chain->list.items[at]);
        const struct backup_chain one = backup_chain_of(&chain->list, &base);
        char line[BACKUP_WHY_BYTES];
        enum err err = verify_one(chain, &one, line);
        if (first_err == OK) {
            first_err = err;
        }
        buf_printf(report, "%s\n", line);
        at += one.len;
    }
    return first_err;
}
