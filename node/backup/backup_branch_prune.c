/* Deletes a timeline, or one branch of a forked chain. */
#include "node/backup/backup_branch_prune.h"

#include <stdlib.h>

#include "node/backup/backup_branches.h"
#include "node/backup/chain_record.h"

static enum err refuse(const char *name, char *why)
{
    (void)snprintf(why, BACKUP_WHY_BYTES,
                   "'%.150s' names no history that has another one beside it: belfry backups list shows the names",
                   name);
    return ERR_NOT_FOUND;
}

/* Returns the first increment after the nearest fork before this one; NULL: there is none. */
static const struct increment *find_root(const struct increment_list *list, const struct increment *increment)
{
    while (increment->parent != NULL && increment->parent->children == 1) {
        increment = increment->parent;
    }
    for (size_t i = 0; i < list->len; i++) {
        if (&list->items[i] != increment && list->items[i].parent_id == increment->parent_id) {
            return increment;
        }
    }
    return NULL;
}

/* The record goes first, since it may name the branch's end; then the increments from the last one back. */
static enum err delete_fork(struct backup_place *place, const struct increment_list *list, const struct increment *root,
                            char *why)
{
    char name[INCREMENT_NAME_BYTES];
    struct buf names = {0};
    size_t count = 0;
    bool *is_deleted = mem_zalloc(list->len * sizeof *is_deleted);
    for (const struct increment *at = root; at < list->items + list->len; at++) {
        is_deleted[at - list->items] = at == root || (at->parent != NULL && is_deleted[at->parent - list->items]);
    }
    struct chain_record record;
    if (chain_record_read(place, NULL, root->cluster, root->base_ms, &record)) {
        const struct increment *recorded = increment_list_find(list, (uint64_t)record.increment_id);
        chain_record_name(root->cluster, root->base_ms, name);
        buf_add(&names, name, recorded != NULL && is_deleted[recorded - list->items] ? strlen(name) + 1 : 0);
    }
    for (size_t i = list->len; i > 0; i--) {
        if (is_deleted[i - 1]) {
            increment_name_format(&list->items[i - 1], name);
            buf_add(&names, name, strlen(name) + 1);
            count++;
        }
    }
    enum err err = backup_place_remove_many(place, buf_bytes(&names), why);
    if (err == OK) {
        (void)printf("deleted increments: %zu\n", count);
    }
    buf_free(&names);
    free(is_deleted);
    return err;
}

static enum err delete_timeline(struct backup_history *history, const struct history_chain *named, const char *name,
                                char *why)
{
    size_t others = 0, deleted = 0;
    TRY(backup_branches_identify(history, why));
    for (size_t i = 0; i < history->len; i++) {
        others += history->chains[i].first.id != 0 && history->chains[i].first.timeline != named->first.timeline;
    }
    if (named->first.id != 0 && others == 0) {
        return refuse(name, why);
    }
    for (const struct history_chain *chain = history->chains; chain < history->chains + history->len; chain++) {
        if (chain == named ||
            (named->first.id != 0 && chain->first.id != 0 && chain->first.timeline == named->first.timeline)) {
            TRY(backup_place_remove(history->place, chain->base->name, why));
            deleted++;
        }
    }
    (void)printf("deleted chains: %zu\n", deleted);
    return backup_chain_prune(history->place, history->cluster, 0, why);
}

static enum err prune(struct backup_history *history, const char *base, uint64_t increment, const char *name, char *why)
{
    for (struct history_chain *chain = history->chains; chain < history->chains + history->len; chain++) {
        if (strcmp(chain->base->name, base) != 0 || !backup_is_managed_by(chain->base, history->cluster)) {
            continue;
        }
        if (increment == 0) {
            return delete_timeline(history, chain, name, why);
        }
        TRY(backup_history_list(history, chain, why));
        const struct increment *named = increment_list_find(&chain->list, increment);
        const struct increment *root = named != NULL ? find_root(&chain->list, named) : NULL;
        return root != NULL ? delete_fork(history->place, &chain->list, root, why) : refuse(name, why);
    }
    return refuse(name, why);
}

enum err backup_branch_prune(struct backup_catalog *catalog, struct backup_place *place, const char *name,
                             char *out_why)
{
    struct backup_history history;
    struct branch_name base = branch_name_of(name, 0);
    uint64_t increment = branch_name_split(&base);
    backup_history_init(&history, catalog, place, NULL, backup_name_parse(base.text).cluster, NULL);
    enum err err = prune(&history, base.text, increment, name, out_why);
    backup_history_close(&history);
    return err;
}
