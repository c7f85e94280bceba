/* Finds the branches of a history, and chooses one. */
#include "node/backup/backup_branches.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/backup/chain_record.h"
#include "node/partition/command.h"

enum { ID_DIGITS = 16 };

bool branch_entry_leads_to(const struct backup_log_entry *entry, const struct state_partition *state)
{
    int64_t order_ms;
    if (entry->term != state->applied_term) {
        return false;
    }
    return entry->kind != ENTRY_COMMAND || entry->is_skipped ||
           (command_stamped(entry->payload, &order_ms).now_ms == state->now_ms && order_ms <= state->order_ms);
}

/* ---- names ---- */

struct branch_name branch_name_of(const char *base, uint64_t increment)
{
    struct branch_name name = {0};
    if (increment != 0) {
        (void)snprintf(name.text, sizeof name.text, "%.*s:%016" PRIx64, BACKUP_NAME_BYTES - 1, base, increment);
    } else {
        (void)snprintf(name.text, sizeof name.text, "%s", base);
    }
    return name;
}

uint64_t branch_name_split(struct branch_name *name)
{
    char *colon = strrchr(name->text, ':');
    if (colon == NULL || strlen(colon + 1) != ID_DIGITS || strspn(colon + 1, "0123456789abcdef") != ID_DIGITS) {
        return 0;
    }
    *colon = 0;
    return strtoull(colon + 1, NULL, 16);
}

/* The first increment of the branch's own, which stays its name while it grows. */
static const struct increment *first_own(const struct backup_branch *branch)
{
    const struct increment *first = branch->end;
    while (first->parent != NULL && first->parent->cut_ms >= branch->forked_ms) {
        first = first->parent;
    }
    return first;
}

struct branch_name backup_branch_name(const struct backup_branch *branch)
{
    return branch_name_of(branch->chain->base->name, branch->forked_ms != 0 ? first_own(branch)->id : 0);
}

/* ---- whether two ends diverge ---- */

struct descent {
    const struct backup_manifest *earlier;
    bool has_diverged;
};

static enum err compare_entry(void *ctx, unsigned partition, const struct backup_log_entry *entry)
{
    struct descent *descent = ctx;
    const struct backup_manifest *earlier = descent->earlier;
    if (partition < earlier->partitions && entry->index == earlier->books[partition].applied_index &&
        !branch_entry_leads_to(entry, &earlier->books[partition])) {
        descent->has_diverged = true;
    }
    return OK;
}

/* Reads the increments that lead to `later`, after a time, until they cover `earlier`. A file that is lost or corrupt
 * proves nothing. */
static enum err compare_logs(const struct backup_history *history, const struct backup_point *later, int64_t after_ms,
                             const struct backup_point *earlier, bool *out_diverge, char *why)
{
    struct descent descent = {.earlier = &earlier->manifest};
    const struct backup_sink sink = {.entry = compare_entry, .ctx = &descent};
    struct increment_list path = increment_path(later->increment);
    bool is_covered = false;
    enum err err = OK;
    for (size_t i = 0; i < path.len && err == OK && !is_covered && !descent.has_diverged; i++) {
        struct backup_point read = {0};
        char name[INCREMENT_NAME_BYTES];
        if (path.items[i].cut_ms > after_ms) {
            increment_name_format(&path.items[i], name);
            err = backup_place_receive(history->place, name, history->keys, &sink, &read.manifest, why);
            is_covered = err == OK && backup_point_covers(&read, earlier);
            backup_manifest_close(&read.manifest);
        }
    }
    free(path.items);
    *out_diverge = descent.has_diverged;
    return err == ERR_IO || err == ERR_SHUTTING_DOWN ? err : OK;
}

/* Up to this time, the two ends may share increments. */
static int64_t shared_until_ms(const struct increment *a, const struct increment *b)
{
    if (a->base_ms != b->base_ms) {
        return MAX(a->base_ms, b->base_ms) - 1;
    }
    const struct increment *shared = increment_common_ancestor(a, b);
    return shared != NULL ? shared->cut_ms : 0;
}

static enum err compare_ends(const struct backup_history *history, const struct backup_branch *one,
                             const struct backup_branch *other, bool *out_diverge, char *why)
{
    struct backup_point a = {.chain = one->chain, .increment = one->end};
    struct backup_point b = {.chain = other->chain, .increment = other->end};
    int64_t after_ms = shared_until_ms(one->end, other->end);
    enum err err = backup_point_read(history, &a, why);
    err = err == OK ? backup_point_read(history, &b, why) : err;
    *out_diverge = false;
    if (err == OK && a.is_exact && b.is_exact) {
        if (backup_point_covers(&a, &b)) {
            err = compare_logs(history, &a, after_ms, &b, out_diverge, why);
        } else if (backup_point_covers(&b, &a)) {
            err = compare_logs(history, &b, after_ms, &a, out_diverge, why);
        } else { /* of two consistent cuts of one history, the later one has all of the other */
            *out_diverge = backup_point_is_complete(&a) && backup_point_is_complete(&b);
        }
    }
    backup_manifest_close(&a.manifest);
    backup_manifest_close(&b.manifest);
    return err;
}

/* ---- the branches ---- */

enum err backup_branches_identify(struct backup_history *history, char *out_why)
{
    for (size_t i = 0; i < history->len; i++) {
        struct history_chain *chain = &history->chains[i];
        const struct backup_label *base = &chain->base->label;
        const struct increment_range range = {base->cluster, base->made_ms, 0, base->made_ms + 1};
        if (!chain->is_listed) {
            enum err err = increment_read_first(history->place, range, &chain->first, out_why);
            TRY(err == ERR_FORBIDDEN ? OK : err);
        } else if (chain->list.len > 0 && chain->list.items[0].base_ms == base->made_ms) {
            chain->first = chain->list.items[0];
        }
    }
    return OK;
}

static int64_t first_cut_after(const struct increment *end, int64_t after_ms)
{
    while (end->parent != NULL && end->parent->cut_ms > after_ms) {
        end = end->parent;
    }
    return end->cut_ms;
}

/* Adds the end unless it belongs to one of the branches from `first` on, or had not left them by `at_ms`. */
static enum err add_end(const struct backup_history *history, struct backup_branches *branches, size_t first,
                        struct backup_branch end, int64_t at_ms, char *why)
{
    int64_t forks_ms[BRANCHES_MAX];
    for (size_t i = first; i < branches->len; i++) {
        const struct backup_branch *other = &branches->list[i];
        int64_t shared_ms = shared_until_ms(end.end, other->end);
        bool diverge;
        forks_ms[i] = first_cut_after(other->end, shared_ms);
        end.forked_ms = MAX(end.forked_ms, first_cut_after(end.end, shared_ms));
        if (at_ms != 0 && MIN(forks_ms[i], end.forked_ms) > at_ms) {
            return OK;
        }
        TRY(compare_ends(history, &end, other, &diverge, why));
        if (!diverge) {
            return OK;
        }
    }
    if (branches->len == BRANCHES_MAX) {
        (void)snprintf(why, BACKUP_WHY_BYTES, "there are over %d histories: choose a backup with --chain NAME",
                       BRANCHES_MAX);
        return ERR_CONFLICT;
    }
    for (size_t i = first; i < branches->len; i++) {
        branches->list[i].forked_ms = MAX(branches->list[i].forked_ms, forks_ms[i]);
    }
    branches->list[branches->len++] = end;
    return OK;
}

/* Adds the chain's ends after a time, the latest first. */
static enum err add_ends(struct backup_history *history, struct history_chain *chain, int64_t after_ms, int64_t at_ms,
                         struct backup_branches *branches, size_t first, char *why)
{
    TRY(backup_history_list(history, chain, why));
    for (size_t i = chain->list.len; i > 0; i--) {
        const struct increment *end = &chain->list.items[i - 1];
        if (end->children == 0 && end->is_linked && end->cut_ms > after_ms &&
            end->base_ms == chain->base->label.made_ms) {
            const struct backup_branch branch = {.chain = chain, .end = end, .until_ms = end->cut_ms};
            TRY(add_end(history, branches, first, branch, at_ms, why));
        }
    }
    return OK;
}

enum err backup_branches_of_chain(struct backup_history *history, struct history_chain *chain,
                                  struct backup_branches *out, char *out_why)
{
    out->len = 0;
    return add_ends(history, chain, 0, 0, out, 0, out_why);
}

static bool is_on(const struct history_chain *chain, uint32_t timeline)
{
    return chain->first.id != 0 && chain->first.timeline == timeline;
}

/* Returns the timeline's nearest chain before this one, or NULL. */
static struct history_chain *previous_of(const struct backup_history *history, struct history_chain *chain)
{
    for (struct history_chain *earlier = chain; earlier > history->chains;) {
        if (is_on(--earlier, chain->first.timeline)) {
            return earlier;
        }
    }
    return NULL;
}

/* Adds the branches of the timeline whose last chain this is. The previous chain may have another writer's end. */
static enum err add_timeline(struct backup_history *history, struct history_chain *last, int64_t at_ms,
                             struct backup_branches *branches, char *why)
{
    struct history_chain *previous = previous_of(history, last);
    size_t first = branches->len;
    int64_t later_ms = 0;
    TRY(add_ends(history, last, 0, at_ms, branches, first, why));
    const struct backup_chain chain = backup_chain_of(&last->list, &last->base->label);
    if (chain.is_broken) { /* it still competes, and a restore of it names the damage */
        const struct increment *end = &chain.items[chain.len - 1];
        const struct backup_branch broken = {.chain = last, .end = end};
        TRY(branches->len == first ? add_end(history, branches, first, broken, at_ms, why) : OK);
        branches->list[first].until_ms = end->cut_ms;
    }
    if (previous != NULL && branches->len > first) {
        TRY(backup_history_find_cut(history, previous, last->first.cut_ms + 1, &later_ms, why));
    }
    return later_ms != 0 ? add_ends(history, previous, last->first.cut_ms, at_ms, branches, first, why) : OK;
}

/* The first increment of a timeline tells when its node started, and the record for how long a branch was idle. */
static enum err find_period(const struct backup_history *history, struct backup_branch *branch, char *why)
{
    struct history_chain *oldest = branch->chain;
    struct chain_record record;
    for (struct history_chain *earlier; (earlier = previous_of(history, oldest)) != NULL;) {
        oldest = earlier;
    }
    struct backup_point first = {.chain = oldest, .increment = &oldest->first};
    enum err err = backup_point_read(history, &first, why);
    const struct backup_link *link = &first.manifest.link;
    branch->began_ms = MIN(oldest->base->label.made_ms, oldest->first.cut_ms);
    if (first.is_exact && link->idle_from_ms == 0 && link->idle_until_ms != 0) {
        branch->began_ms = MIN(branch->began_ms, link->idle_until_ms);
    }
    backup_manifest_close(&first.manifest);
    if (chain_record_read(history->place, history->keys, history->cluster, branch->end->base_ms, &record) &&
        (uint64_t)record.increment_id == branch->end->id) {
        branch->until_ms = MAX(branch->until_ms, record.idle_until_ms);
    }
    return err;
}

/* Whether its timeline has a later chain that had begun by a time (0: any). */
static bool is_continued(const struct backup_history *history, const struct history_chain *chain, int64_t at_ms)
{
    for (const struct history_chain *later = chain + 1; later < history->chains + history->len; later++) {
        if (is_on(later, chain->first.timeline) && (at_ms == 0 || later->first.cut_ms <= at_ms)) {
            return true;
        }
    }
    return false;
}

enum err backup_branches_find(struct backup_history *history, int64_t at_ms, struct backup_branches *out, char *out_why)
{
    out->len = 0;
    TRY(backup_branches_identify(history, out_why));
    for (size_t i = history->len; i > 0; i--) {
        struct history_chain *chain = &history->chains[i - 1];
        size_t first = out->len;
        if (chain->first.id == 0 || (at_ms != 0 && chain->first.cut_ms > at_ms) ||
            is_continued(history, chain, at_ms)) {
            continue;
        }
        TRY(add_timeline(history, chain, at_ms, out, out_why));
        if (out->len > first && is_continued(history, chain, 0)) {
            out->list[first].until_ms = MAX(out->list[first].until_ms, at_ms);
        }
    }
    for (size_t i = 0; i < out->len && out->len > 1; i++) {
        TRY(find_period(history, &out->list[i], out_why));
    }
    return OK;
}

/* ---- the choice ---- */

static bool outlives_start_of(const struct backup_branch *branch, const struct backup_branch *other)
{
    bool is_fork = branch->chain->first.timeline == other->chain->first.timeline;
    return branch->until_ms > (is_fork ? other->forked_ms : other->began_ms);
}

/* For a point in time, a branch that had ended by then is no rival of one that went on. */
static bool compete(const struct backup_branch *latest, const struct backup_branch *other, int64_t at_ms)
{
    return outlives_start_of(other, latest) && outlives_start_of(latest, other) &&
           (at_ms == 0 || other->until_ms >= at_ms || latest->until_ms < at_ms);
}

static void print_branch(const char *prefix, const struct backup_branch *branch)
{
    (void)fprintf(stderr, "%s--chain %s\n  written from %s to %s\n", prefix, backup_branch_name(branch).text,
                  time_text_of(MAX(branch->began_ms, branch->forked_ms)).text, time_text_of(branch->until_ms).text);
}

/* Leaves the increments that lead to this one, and those that follow it. */
static void keep_line(struct increment_list *list, const struct increment *increment)
{
    bool *is_kept = mem_zalloc(list->len * sizeof *is_kept);
    is_kept[increment - list->items] = true;
    for (const struct increment *at = increment + 1; at < list->items + list->len; at++) {
        is_kept[at - list->items] = at->parent != NULL && is_kept[at->parent - list->items];
    }
    for (const struct increment *at = increment; at != NULL; at = at->parent) {
        is_kept[at - list->items] = true;
    }
    increment_list_filter(list, is_kept);
    free(is_kept);
}

static void drop_from(struct increment_list *list, int64_t from_ms)
{
    bool *is_kept = mem_zalloc(list->len * sizeof *is_kept);
    for (size_t i = 0; i < list->len; i++) {
        is_kept[i] = list->items[i].cut_ms < from_ms;
    }
    increment_list_filter(list, is_kept);
    free(is_kept);
}

static void keep_branch(struct backup_history *history, const struct backup_branches *branches,
                        const struct backup_branch *chosen)
{
    uint32_t timeline = chosen->chain->first.timeline;
    bool *is_kept = mem_zalloc(history->len * sizeof *is_kept);
    for (size_t i = 0; i < history->len; i++) {
        is_kept[i] = history->chains[i].first.id == 0 || is_on(&history->chains[i], timeline);
    }
    for (const struct backup_branch *other = branches->list; other < branches->list + branches->len; other++) {
        if (is_on(other->chain, timeline) && other->chain < chosen->chain) {
            drop_from(&other->chain->list, chosen->end->base_ms);
        } else if (other->chain > chosen->chain) {
            is_kept[other->chain - history->chains] = false;
        }
    }
    if (chosen->forked_ms != 0) {
        keep_line(&chosen->chain->list, first_own(chosen));
    }
    backup_history_filter(history, is_kept);
    free(is_kept);
}

static enum err keep_named(struct backup_history *history, uint64_t increment, char *why)
{
    struct history_chain *chain = &history->chains[0];
    TRY(backup_history_list(history, chain, why));
    const struct increment *named = increment_list_find(&chain->list, increment);
    if (named == NULL) {
        (void)snprintf(why, BACKUP_WHY_BYTES, "%s has no increment %016" PRIx64, chain->base->name, increment);
        return ERR_NOT_FOUND;
    }
    keep_line(&chain->list, named);
    return OK;
}

enum err backup_branches_choose(struct backup_history *history, int64_t at_ms, uint64_t increment, char *out_why)
{
    struct backup_branches branches;
    if (increment != 0 && history->len > 0) {
        return keep_named(history, increment, out_why);
    }
    TRY(backup_branches_find(history, at_ms, &branches, out_why));
    if (branches.len == 0) {
        return OK;
    }
    const struct backup_branch *latest = branches.list, *end = branches.list + branches.len;
    bool is_contested = false;
    for (const struct backup_branch *branch = branches.list; branch < end; branch++) {
        latest = branch->until_ms > latest->until_ms ? branch : latest;
    }
    for (const struct backup_branch *branch = branches.list; branch < end; branch++) {
        is_contested = is_contested || (branch != latest && compete(latest, branch, at_ms));
    }
    for (const struct backup_branch *branch = branches.list; branch < end; branch++) {
        if (is_contested || branch != latest) {
            print_branch(is_contested ? "" : "belfry: skipped another history, of a rolled-back or cloned machine: ",
                         branch);
        }
    }
    if (is_contested) {
        (void)snprintf(out_why, BACKUP_WHY_BYTES,
                       "there are competing histories, because copies of one data directory have written backups side "
                       "by side: choose one with --chain NAME");
        return ERR_CONFLICT;
    }
    keep_branch(history, &branches, latest);
    return OK;
}
