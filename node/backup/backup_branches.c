/* Compares the ends of chains with each other, and with a history's records. */
#include "node/backup/backup_branches.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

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

/* A fork is named by its first increment, which stays the same while it grows. */
struct branch_name backup_branch_name(const struct branch_tip *tip)
{
    const struct increment *first = tip->point.increment;
    while (tip->is_fork && first->parent != NULL && first->parent->children == 1) {
        first = first->parent;
    }
    return branch_name_of(tip->point.chain->base->name, tip->is_fork ? first->id : 0);
}

/* ---- tips ---- */

static enum err read_tip(struct branch_tip *tip, char *why)
{
    if (tip->is_read) {
        return OK;
    }
    tip->is_read = true;
    return backup_point_read(tip->history, &tip->point, why);
}

/* Returns an earlier point on the way to the tip. Close it. */
static struct branch_tip tip_at(const struct branch_tip *tip, const struct increment *increment)
{
    return (struct branch_tip){.history = tip->history,
                               .point = {.chain = tip->point.chain, .increment = increment},
                               .is_fork = tip->is_fork,
                               .has_timeline = tip->has_timeline,
                               .timeline = tip->timeline};
}

static void close_tip(struct branch_tip *tip)
{
    backup_manifest_close(&tip->point.manifest);
    if (tip->ledger != NULL) {
        backup_ledger_close(tip->ledger);
        free(tip->ledger);
    }
}

static uint64_t system_index(const struct backup_point *point)
{
    return point->manifest.books != NULL ? point->manifest.books[0].applied_index : 0;
}

/* Returns the base, as NULL, and then the increments that lead to the tip. Free the result. */
static const struct increment **path_to(const struct branch_tip *tip, size_t *out_len)
{
    size_t len = 1;
    for (const struct increment *at = tip->point.increment; at != NULL; at = at->parent) {
        len++;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    const struct increment **path = (const struct increment **)mem_zalloc(len * sizeof *path);
    *out_len = len;
    for (const struct increment *at = tip->point.increment; at != NULL; at = at->parent) {
        path[--len] = at;
    }
    return path;
}

/* ---- by the records ---- */

/* Returns the last cut on the way to the tip that the record's history has. The recorded increment may be missing:
 * it could not be stored, or is newer than the listing. */
static int64_t recorded_until_ms(const struct backup_record *record, const struct branch_tip *tip)
{
    const struct increment_list *list = &tip->point.chain->list;
    const struct increment *last = increment_list_find(list, (uint64_t)record->increment_id);
    if (last == NULL) {
        last = increment_list_find(list, (uint64_t)record->parent_id);
    }
    if (last == NULL) {
        return record->parent_id != 0 ? record->cut_ms : 0;
    }
    if (tip->is_fork) {
        last = increment_common_ancestor(last, tip->point.increment);
    }
    return last != NULL ? last->cut_ms : 0;
}

/* Returns the first increment on the way to the tip that the record, which may be NULL, does not reach; or NULL. */
static const struct increment *first_unrecorded(const struct backup_record *record, const struct branch_tip *tip)
{
    int64_t until_ms = record != NULL ? recorded_until_ms(record, tip) : 0;
    const struct increment *first = NULL;
    for (const struct increment *at = tip->point.increment; at != NULL && at->cut_ms > until_ms; at = at->parent) {
        first = at;
    }
    return first;
}

/* Whether a state that has come up to the horizon would have this record, if it were of the same history. */
static bool is_due(uint64_t record_index, uint64_t horizon)
{
    return record_index != 0 && record_index <= horizon;
}

static enum err look_up_records(const struct backup_ledger *ledger, uint64_t horizon, struct branch_tip *tip,
                                enum ancestry *out, char *why)
{
    struct backup_entry *base = tip->point.chain->base;
    TRY(backup_entry_inspect(base, tip->history->place, tip->history->keys, why));
    const struct backup_record *record = backup_ledger_find(ledger, base->created_ms, base->system_hash);
    struct branch_tip first = tip_at(tip, first_unrecorded(record, tip));
    *out = ANCESTRY_UNKNOWN;
    if (record == NULL && is_due(base->record_index, horizon) &&
        !backup_ledger_may_have_dropped(ledger, base->created_ms)) {
        *out = ANCESTRY_FOREIGN;
    } else if (first.point.increment == NULL) {
        *out = record != NULL ? ANCESTRY_OWN : ANCESTRY_UNKNOWN;
    } else {
        enum err err = read_tip(&first, why);
        bool is_foreign = first.point.is_exact && is_due(first.point.manifest.record_index, horizon);
        close_tip(&first);
        TRY(err);
        TRY(read_tip(tip, why));
        if (is_foreign || (tip->point.is_exact && is_due(tip->point.manifest.record_index, horizon))) {
            *out = ANCESTRY_FOREIGN;
        }
    }
    return OK;
}

/* Where the records are silent, the terms must agree. Nothing passes for own because its term is forgotten. */
static enum err judge_by_records(const struct backup_ledger *ledger, uint64_t horizon, struct branch_tip *tip,
                                 enum ancestry *out, char *why)
{
    TRY(look_up_records(ledger, horizon, tip, out, why));
    TRY(*out == ANCESTRY_UNKNOWN ? read_tip(tip, why) : OK);
    if (*out == ANCESTRY_UNKNOWN && backup_ledger_compare_terms(ledger, &tip->point.manifest) >= TERMS_FORGOTTEN) {
        *out = ANCESTRY_FOREIGN;
    }
    return OK;
}

/* For a chain of an origin that cannot be read, as after a change of the key: whether its names are recorded. */
static bool has_names(const struct backup_ledger *ledger, const struct backup_manifest *origin,
                      const struct branch_tip *tip)
{
    int64_t named_ms = tip->point.chain->base->label.made_ms;
    const struct backup_record restored = {.increment_id = (int64_t)origin->link.id};
    const struct backup_record *record =
        named_ms != 0 && named_ms == origin->link.base_ms ? &restored : backup_ledger_find_name(ledger, named_ms);
    return record != NULL && first_unrecorded(record, tip) == NULL;
}

/* Of another cluster, a history has only what it was restored from. */
static enum err judge(const struct backup_ledger *ledger, struct branch_tip *tip, enum ancestry *out, char *why)
{
    if (id_eq(tip->history->cluster, ledger->cluster)) {
        return judge_by_records(ledger, ledger->horizon, tip, out, why);
    }
    const struct backup_manifest *origin = backup_ledger_origin(ledger, tip->history->cluster);
    *out = ANCESTRY_FOREIGN;
    TRY(origin != NULL ? read_tip(tip, why) : OK);
    if (origin != NULL && !tip->point.is_exact) {
        *out = has_names(ledger, origin, tip) ? ANCESTRY_OWN : ANCESTRY_FOREIGN;
        return OK;
    }
    if (origin == NULL || !backup_point_covers(&(struct backup_point){.manifest = *origin}, &tip->point)) {
        return OK;
    }
    TRY(judge_by_records(ledger, origin->books[0].applied_index, tip, out, why));
    if (*out == ANCESTRY_UNKNOWN) {
        *out = ANCESTRY_OWN;
    }
    return OK;
}

/* Judges the tip by the records in the other one's base. */
static enum err judge_from(struct branch_tip *other, struct branch_tip *tip, enum ancestry *out, char *why)
{
    const struct backup_history *history = other->history;
    if (other->ledger == NULL) {
        other->ledger = mem_zalloc(sizeof *other->ledger);
        other->ledger->cluster = history->cluster;
        TRY(backup_ledger_read(other->ledger, history->place, other->point.chain->base->name, history->keys, why));
    }
    return judge(other->ledger, tip, out, why);
}

/* ---- by positions and log entries ---- */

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

/* A binary search for the first point of a path that has reached an entry of the system partition. */
static enum err find_system_index(const struct branch_tip *tip, const struct increment *const *path, size_t len,
                                  uint64_t index, size_t *out, char *why)
{
    *out = 0;
    for (size_t middle = 0; *out < len; middle = (*out + len) / 2) { /* mostly the base has */
        struct branch_tip probe = tip_at(tip, path[middle]);
        enum err err = read_tip(&probe, why);
        if (system_index(&probe.point) >= index) {
            len = middle;
        } else {
            *out = middle + 1;
        }
        close_tip(&probe);
        TRY(err);
    }
    return OK;
}

/* Reads the increments of `later` in which `earlier` ends. A file that is lost or corrupt proves nothing. */
static enum err compare_logs(const struct branch_tip *later, const struct backup_point *earlier, bool *out_diverge,
                             char *why)
{
    const struct backup_history *history = later->history;
    struct descent descent = {.earlier = &earlier->manifest};
    const struct backup_sink sink = {.entry = compare_entry, .ctx = &descent};
    size_t len, at;
    const struct increment **path = path_to(later, &len);
    enum err err = find_system_index(later, path, len, system_index(earlier), &at, why);
    for (bool is_covered = false; at < len && err == OK && !is_covered && !descent.has_diverged; at++) {
        struct backup_point read = {.chain = later->point.chain};
        char name[INCREMENT_NAME_BYTES];
        if (path[at] == NULL) {
            err = backup_point_read(history, &read, why);
        } else {
            increment_name_format(path[at], name);
            err = backup_place_receive(history->place, name, history->keys, &sink, &read.manifest, why);
        }
        is_covered = err == OK && backup_point_covers(&read, earlier);
        backup_manifest_close(&read.manifest);
    }
    free((void *)path);
    *out_diverge = descent.has_diverged;
    return err == ERR_IO || err == ERR_SHUTTING_DOWN ? err : OK;
}

/* How one point stands to another. */
enum relation { RELATION_AHEAD /* or equal, or unknown */, RELATION_BEHIND, RELATION_DIVERGED };

static enum err compare_positions(struct branch_tip *one, struct branch_tip *other, enum relation *out, char *why)
{
    const struct backup_point *a = &one->point, *b = &other->point;
    bool is_behind = false, diverge = false;
    TRY(read_tip(one, why));
    TRY(read_tip(other, why));
    if (backup_points_diverge(a, b)) {
        diverge = true;
    } else if (!a->is_exact || !b->is_exact) {
        is_behind = b->is_exact && !backup_point_covers(a, b);
    } else if (backup_point_covers(a, b)) {
        TRY(compare_logs(one, b, &diverge, why));
    } else if (backup_point_covers(b, a)) {
        is_behind = true;
        TRY(compare_logs(other, a, &diverge, why));
    } else { /* of two consistent cuts of one history, the later one has all of the other */
        is_behind = system_index(a) < system_index(b);
        diverge = backup_point_is_complete(a) && backup_point_is_complete(b);
    }
    *out = is_behind ? RELATION_BEHIND : RELATION_AHEAD;
    if (diverge) {
        *out = RELATION_DIVERGED;
    }
    return OK;
}

/* ---- two points ---- */

static enum err compare_in_chain(struct branch_tip *one, struct branch_tip *other, enum relation *out, char *why)
{
    const struct increment *shared = increment_common_ancestor(one->point.increment, other->point.increment);
    if (shared != one->point.increment && shared != other->point.increment) {
        return compare_positions(one, other, out, why);
    }
    *out = shared == other->point.increment ? RELATION_AHEAD : RELATION_BEHIND;
    return OK;
}

static enum err compare(struct branch_tip *one, struct branch_tip *other, enum relation *out, char *why)
{
    bool is_same_cluster = one->history == other->history;
    enum ancestry ancestry;
    if (one->point.chain == other->point.chain) {
        return compare_in_chain(one, other, out, why);
    }
    TRY(judge_from(one, other, &ancestry, why));
    *out = ancestry == ANCESTRY_OWN ? RELATION_AHEAD : RELATION_DIVERGED;
    if (ancestry == ANCESTRY_OWN || (ancestry == ANCESTRY_FOREIGN && is_same_cluster)) {
        return OK;
    }
    TRY(judge_from(other, one, &ancestry, why));
    *out = ancestry == ANCESTRY_OWN ? RELATION_BEHIND : RELATION_DIVERGED;
    if (ancestry != ANCESTRY_UNKNOWN || backup_ledger_runs_diverge(one->ledger, other->ledger) ||
        (one->has_timeline && other->has_timeline && one->timeline != other->timeline)) {
        return OK;
    }
    return compare_positions(one, other, out, why);
}

/* ---- the tips of a place ---- */

static struct branch_tip *tips_of(const struct buf *tips, size_t *out_len)
{
    *out_len = tips->len / sizeof(struct branch_tip);
    return (struct branch_tip *)(void *)tips->ptr;
}

/* Adds the end unless it is of one history with a later end of its chain, as after a failover. */
static enum err add_end(struct buf *tips, struct branch_tip end, char *why)
{
    size_t len;
    struct branch_tip *list = tips_of(tips, &len);
    for (size_t i = len; i > 0 && list[i - 1].point.chain == end.point.chain; i--) {
        enum relation relation;
        enum err err = compare_positions(&list[i - 1], &end, &relation, why);
        if (err != OK || relation != RELATION_DIVERGED) {
            close_tip(&end);
            return err;
        }
        list[i - 1].is_fork = end.is_fork = true;
    }
    buf_add(tips, &end, sizeof end);
    return OK;
}

/* A later increment counts too if its chain had forked by then: it may have writes from before that time. */
static bool counts_at(const struct increment_list *list, const struct increment *increment, int64_t at_ms)
{
    if (at_ms == 0 || increment->cut_ms <= at_ms) {
        return true;
    }
    bool has_siblings = increment->parent != NULL && increment->parent->children > 1;
    for (const struct increment *at = list->items; has_siblings && at->cut_ms <= at_ms; at++) {
        if (at->parent == increment->parent) {
            return true;
        }
    }
    return false;
}

/* Adds the chain's ends as of a time (0: now), the latest first. */
static enum err add_chain(struct buf *tips, struct backup_history *history, struct history_chain *chain, int64_t at_ms,
                          char *why)
{
    const struct increment_list *list = &chain->list;
    struct branch_tip end = {.history = history, .point.chain = chain};
    bool *has_child = mem_zalloc((list->len + 1) * sizeof *has_child);
    enum err err = OK;
    for (size_t i = list->len; i > 0 && err == OK; i--) {
        const struct increment *at = &list->items[i - 1];
        if (at->base_ms != chain->base->label.made_ms || !counts_at(list, at, at_ms)) {
            continue;
        }
        if (at->parent != NULL) {
            has_child[at->parent - list->items] = true;
        }
        /* The newest one counts even if its chain is broken: a restore of it names the damage. */
        if (!has_child[i - 1] && (end.point.increment == NULL || at->is_linked)) {
            end.point.increment = at;
            end.has_timeline = list->items[0].base_ms == at->base_ms && list->items[0].parent_id == 0;
            end.timeline = list->items[0].timeline;
            err = add_end(tips, end, why);
        }
    }
    free(has_child);
    return err == OK && end.point.increment == NULL && at_ms == 0 ? add_end(tips, end, why) : err;
}

/* One listing takes fewer requests than one for each chain, unless most chains can be left out. */
static enum err add_chains(struct buf *tips, struct backup_history *history, const struct backup_where *where,
                           char *why)
{
    bool lists_all = where->chain == NULL;
    for (size_t i = 0; i < history->len; i++) {
        lists_all = lists_all && !history->chains[i].base->is_settled;
    }
    TRY(lists_all ? backup_history_list_all(history, why) : OK);
    for (size_t i = history->len; i > 0; i--) {
        struct history_chain *chain = &history->chains[i - 1];
        if (!chain->base->is_settled) {
            TRY(backup_history_list(history, chain, why));
            TRY(add_chain(tips, history, chain, where->at_ms, why));
        }
    }
    return OK;
}

enum err backup_branches_list(struct backup_branches *branches, struct backup_catalog *catalog,
                              struct backup_place *place, const struct secrets *keys, struct id cluster,
                              const struct backup_where *where, char *out_why)
{
    bool is_named = where->chain != NULL || !id_is_none(where->cluster);
    struct buf tips = {0};
    enum err err = OK;
    *branches = (struct backup_branches){.histories = mem_zalloc((catalog->len + 1) * sizeof *branches->histories)};
    for (struct id each = {0}; err == OK && backup_catalog_next_cluster(catalog, &each);) {
        if (is_named ? !id_eq(each, cluster) : !backup_lineage_is_shared(each, cluster)) {
            continue;
        }
        struct backup_history *history = &branches->histories[branches->histories_len++];
        backup_history_init(history, catalog, place, keys, each, where->chain);
        err = add_chains(&tips, history, where, out_why);
    }
    branches->tips = tips.len > 0 ? mem_copy(tips.ptr, tips.len) : NULL;
    branches->len = tips.len / sizeof *branches->tips;
    buf_free(&tips);
    return err;
}

void backup_branches_close(struct backup_branches *branches)
{
    for (size_t i = 0; i < branches->len; i++) {
        close_tip(&branches->tips[i]);
    }
    for (size_t i = 0; i < branches->histories_len; i++) {
        backup_history_close(&branches->histories[i]);
    }
    free(branches->tips);
    free(branches->histories);
}

/* ---- as one history sees a place ---- */

/* For a tip of the viewer's cluster on which the records are silent. */
static enum backup_standing guess_standing(struct branch_viewer *viewer, const struct branch_tip *tip)
{
    const struct backup_ledger *ledger = viewer->ledger;
    const struct backup_entry *base = tip->point.chain->base;
    if (MAX(base->record_index, tip->point.manifest.record_index) > ledger->horizon) {
        return BACKUP_UNDECIDED;
    }
    bool is_unreadable = base->created_ms == 0 && base->bytes >= BACKUP_FILE_BYTES_MIN; /* it may have another key */
    if (is_unreadable && !base->label.is_manual && backup_ledger_lacks_name(ledger, base->label.made_ms)) {
        return ledger->horizon == UINT64_MAX ? BACKUP_FOREIGN : BACKUP_UNDECIDED;
    }
    if (!tip->has_timeline) {
        return BACKUP_OWN;
    }
    if (!viewer->has_timeline) {
        return viewer->awaits_timeline ? BACKUP_AWAITS_TIMELINE : BACKUP_OWN;
    }
    return tip->timeline == viewer->timeline ? BACKUP_OWN : BACKUP_FOREIGN;
}

/* *recorded counts the chains that the records have proved own. */
static enum err set_standing(struct branch_viewer *viewer, struct branch_tip *tip, size_t *recorded, char *why)
{
    struct backup_entry *base = tip->point.chain->base;
    enum ancestry ancestry;
    TRY(judge(viewer->ledger, tip, &ancestry, why));
    base->standing = ancestry == ANCESTRY_OWN ? BACKUP_OWN : BACKUP_FOREIGN;
    if (ancestry == ANCESTRY_UNKNOWN) {
        base->standing = guess_standing(viewer, tip);
    }
    if (base->standing == BACKUP_OWN && tip->has_timeline && !viewer->has_timeline && !viewer->awaits_timeline) {
        viewer->has_timeline = true;
        viewer->timeline = tip->timeline;
    }
    if (tip->is_fork || base->standing == BACKUP_FOREIGN) {
        bool has_base = backup_ledger_find(viewer->ledger, base->created_ms, base->system_hash) != NULL;
        base->standing = has_base || base->standing != BACKUP_FOREIGN ? BACKUP_FORKED : BACKUP_FOREIGN;
    } else if (ancestry == ANCESTRY_OWN && !base->label.is_manual) {
        base->is_settled = ++*recorded > BACKUP_LIVE_CHAINS;
    }
    return OK;
}

/* For the entries that get no tip. */
static void reset_standings(struct backup_catalog *catalog, struct id cluster)
{
    for (struct backup_entry *entry = catalog->entries; entry < catalog->entries + catalog->len; entry++) {
        entry->standing = entry->is_settled || id_eq(entry->label.cluster, cluster) ? BACKUP_OWN : BACKUP_FOREIGN;
    }
}

enum err backup_branches_judge(struct backup_branches *branches, struct backup_catalog *catalog,
                               struct branch_viewer viewer, char *out_why)
{
    size_t recorded = 0;
    reset_standings(catalog, viewer.ledger->cluster);
    for (size_t i = 0; i < branches->len; i++) {
        TRY(set_standing(&viewer, &branches->tips[i], &recorded, out_why));
    }
    return OK;
}

enum err backup_branches_judge_from(struct backup_catalog *catalog, struct backup_place *place,
                                    const struct secrets *keys, struct id cluster, const char *base, char *out_why)
{
    struct backup_branches branches;
    reset_standings(catalog, cluster);
    enum err err = backup_branches_list(&branches, catalog, place, keys, cluster, &(struct backup_where){0}, out_why);
    struct branch_tip *viewer = branches.tips, *end = branches.tips + branches.len;
    while (viewer < end && strcmp(viewer->point.chain->base->name, base) != 0) {
        viewer++;
    }
    for (struct branch_tip *tip = branches.tips; tip < end && viewer < end && err == OK; tip++) {
        enum relation relation = RELATION_DIVERGED;
        err = compare(viewer, tip, &relation, out_why);
        bool is_own = relation == RELATION_AHEAD || (relation == RELATION_BEHIND && tip->history == viewer->history);
        bool is_counted = tip->point.chain == viewer->point.chain || (is_own && !tip->is_fork);
        tip->point.chain->base->standing = is_counted ? BACKUP_OWN : BACKUP_FOREIGN;
    }
    backup_branches_close(&branches);
    return err;
}

/* ---- all histories of a place ---- */

/* The tip joins the first history that it does not diverge from, or begins one. */
static enum err place_tip(struct backup_branches *branches, struct branch_tip *tip, char *why)
{
    for (struct branch_tip *head = branches->tips; head < tip; head++) {
        enum relation relation = RELATION_DIVERGED;
        TRY(head->is_head ? compare(head, tip, &relation, why) : OK);
        if (relation == RELATION_DIVERGED) {
            continue;
        }
        struct branch_tip *ahead = relation == RELATION_AHEAD ? head : tip, *behind = ahead == head ? tip : head;
        behind->is_head = false;
        ahead->is_head = true;
        if (!ahead->has_timeline && ahead->history == behind->history) {
            ahead->has_timeline = behind->has_timeline;
            ahead->timeline = behind->timeline;
        }
        return OK;
    }
    tip->is_head = true;
    branches->heads++;
    return OK;
}

enum err backup_branches_find_heads(struct backup_branches *branches, char *out_why)
{
    for (size_t i = 0; i < branches->len; i++) {
        TRY(place_tip(branches, &branches->tips[i], out_why));
    }
    return OK;
}

/* Whether there are other histories than that of `named`, and none of them has the point. */
static enum err is_exclusive(struct backup_branches *branches, struct branch_tip *named, struct branch_tip *point,
                             bool *out, char *why)
{
    *out = false;
    for (struct branch_tip *head = branches->tips; head < branches->tips + branches->len; head++) {
        enum relation relation = RELATION_AHEAD;
        TRY(head->is_head ? compare(head, named, &relation, why) : OK);
        if (relation != RELATION_DIVERGED) {
            continue;
        }
        TRY(compare(head, point, &relation, why));
        *out = relation == RELATION_DIVERGED;
        if (!*out) {
            return OK;
        }
    }
    return OK;
}

enum err backup_branches_find_part(struct backup_branches *branches, struct branch_tip *named, struct branch_tip *tip,
                                   struct branch_part *out, char *out_why)
{
    enum relation relation;
    *out = (struct branch_part){0};
    TRY(compare(named, tip, &relation, out_why));
    TRY(relation != RELATION_DIVERGED ? is_exclusive(branches, named, tip, &out->exists, out_why) : OK);
    if (!out->exists) {
        return OK;
    }
    size_t len, low = 0;
    const struct increment **path = path_to(tip, &len);
    enum err err = OK;
    for (size_t high = len - 1; low < high && err == OK;) { /* a binary search for the fork */
        size_t middle = (low + high) / 2;
        struct branch_tip probe = tip_at(tip, path[middle]);
        bool is_after_fork;
        err = is_exclusive(branches, named, &probe, &is_after_fork, out_why);
        close_tip(&probe);
        if (is_after_fork) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    out->first = path[low];
    free((void *)path);
    return err;
}

/* ---- the choice ---- */

static int64_t time_of(const struct history_chain *chain, const struct increment *increment)
{
    return increment != NULL ? increment->cut_ms : chain->base->label.made_ms;
}

static enum err print_history(struct backup_branches *branches, struct branch_tip *head, char *why)
{
    char cluster[BACKUP_CLUSTER_TEXT_BYTES];
    int64_t until_ms = time_of(head->point.chain, head->point.increment), from_ms = until_ms;
    for (size_t i = 0; i < branches->len; i++) {
        struct branch_part part;
        TRY(backup_branches_find_part(branches, head, &branches->tips[i], &part, why));
        if (part.exists) {
            from_ms = MIN(from_ms, time_of(branches->tips[i].point.chain, part.first));
        }
    }
    backup_cluster_text(head->history->cluster, cluster);
    (void)fprintf(stderr, "--chain %s\n  cluster %s; only this history has the points from %s to %s\n",
                  backup_branch_name(head).text, cluster, time_text_of(from_ms).text, time_text_of(until_ms).text);
    return OK;
}

static enum err refuse(struct backup_branches *branches, const char *path, char *why)
{
    for (size_t i = branches->len; i > 0; i--) {
        TRY(branches->tips[i - 1].is_head ? print_history(branches, &branches->tips[i - 1], why) : OK);
    }
    (void)snprintf(
        why, BACKUP_WHY_BYTES,
        "%.150s has competing histories, and each may have writes that the other lacks: a machine was cloned "
        "or rolled back, or an earlier point was restored. The later one need not have the users' writes. "
        "Repeat the command with one of the options --chain NAME above%s",
        path, branches->histories_len > 1 ? ", or with --cluster ID" : "");
    return ERR_CONFLICT;
}

/* Whether the chain that the head's history had begun last by that time has left the place. */
static bool has_expired(const struct backup_catalog *catalog, const struct branch_tip *head, int64_t at_ms)
{
    bool is_later = head->ledger != NULL && head->point.chain->base->label.made_ms > at_ms;
    const struct backup_record *record = is_later ? backup_ledger_find_chain_at(head->ledger, at_ms) : NULL;
    for (size_t i = 0; i < catalog->len && record != NULL; i++) {
        if (catalog->entries[i].label.made_ms == record->named_ms) {
            return false;
        }
    }
    return record != NULL;
}

static enum err check_head(const struct backup_catalog *catalog, struct branch_tip *head, struct branch_tip *chosen,
                           int64_t at_ms, bool *out_competes, char *why)
{
    enum relation relation;
    TRY(compare(head, chosen, &relation, why));
    if (relation != RELATION_DIVERGED) {
        return OK;
    }
    if (has_expired(catalog, head, at_ms)) {
        (void)fprintf(stderr, "belfry: the history of %s has no increments of that time any more\n",
                      head->point.chain->base->name);
        *out_competes = true;
    }
    *out_competes = *out_competes || (head->history != chosen->history && id_ms(head->history->cluster) <= at_ms);
    return OK;
}

/* A history whose increments of a time have expired has no tip then, so a trial's or a clone's would pass for the only
 * one. So the point is also compared with today's heads. One that lacks it competes if its chain of that time has
 * expired, or if it is another cluster that existed then. `catalog` also has the clusters that were founded later. */
static enum err check_todays_heads(struct backup_catalog *catalog, const struct branch_tip *point,
                                   const struct backup_where *where, char *why)
{
    const struct backup_history *history = point->history;
    struct backup_branches today;
    struct branch_tip chosen = {0};
    bool competes = false;
    enum err err = backup_branches_list(&today, catalog, history->place, history->keys, history->cluster,
                                        &(struct backup_where){.cluster = where->cluster}, why);
    err = err == OK ? backup_branches_find_heads(&today, why) : err;
    const struct branch_tip *end = today.tips + today.len;
    for (struct branch_tip *tip = today.tips; tip < end && today.heads > 1; tip++) {
        if (strcmp(tip->point.chain->base->name, point->point.chain->base->name) == 0) {
            chosen = tip_at(tip, increment_list_find(&tip->point.chain->list, point->point.increment->id));
        }
    }
    for (struct branch_tip *tip = today.tips; tip < end && chosen.history != NULL && err == OK; tip++) {
        err = tip->is_head ? check_head(catalog, tip, &chosen, where->at_ms, &competes, why) : OK;
    }
    err = err == OK && competes ? refuse(&today, where->path, why) : err;
    close_tip(&chosen);
    backup_branches_close(&today);
    return err;
}

enum err backup_branches_choose(struct backup_catalog *catalog, struct backup_place *place, const struct secrets *keys,
                                const struct backup_where *where, struct id *out, char *out_why)
{
    struct backup_branches branches = {0};
    struct backup_catalog whole = backup_catalog_copy_whole(catalog);
    enum err err = backup_catalog_choose_cluster(catalog, place, where, out, out_why);
    err = err == OK ? backup_branches_list(&branches, catalog, place, keys, *out, where, out_why) : err;
    err = err == OK ? backup_branches_find_heads(&branches, out_why) : err;
    if (err == OK && branches.heads > 1) {
        err = refuse(&branches, where->path, out_why);
    }
    for (size_t i = 0; i < branches.len && err == OK; i++) {
        if (branches.tips[i].is_head) {
            *out = branches.tips[i].history->cluster;
            bool is_by_time = where->at_ms != 0 && where->chain == NULL;
            err = is_by_time ? check_todays_heads(&whole, &branches.tips[i], where, out_why) : OK;
        }
    }
    backup_branches_close(&branches);
    backup_catalog_close(&whole);
    return err;
}
