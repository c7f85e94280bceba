/* Compares the ends of chains with the cluster's logs, and keeps the results. */
#include "node/backup/chain_owner.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/backup/gather.h"

struct owned_chain {
    int64_t base_ms;
    struct increment first; /* id 0: it had none when it was last listed */
    bool is_compared;       /* with the log; as a base alone, or with its increments, as `first` says */
    enum ancestry ancestry;
    bool is_own;
};

static struct owned_chain *chains_of(const struct chain_owner *owner, size_t *out_len)
{
    *out_len = owner->chains.len / sizeof(struct owned_chain);
    return (struct owned_chain *)(void *)owner->chains.ptr;
}

static const struct owned_chain *find_chain(const struct chain_owner *owner, int64_t base_ms)
{
    size_t len;
    const struct owned_chain *chains = chains_of(owner, &len);
    for (size_t i = len; i > 0; i--) {
        if (chains[i - 1].base_ms == base_ms) {
            return &chains[i - 1];
        }
    }
    return NULL;
}

bool chain_owner_owns(const struct chain_owner *owner, int64_t base_ms)
{
    const struct owned_chain *chain = find_chain(owner, base_ms);
    return chain != NULL && chain->is_own;
}

void chain_owner_forget(struct chain_owner *owner)
{
    owner->chains.len = 0;
    owner->has_timeline = false;
    owner->compared_ms = owner->drawn_after_ms = 0;
}

void chain_owner_close(struct chain_owner *owner)
{
    buf_free(&owner->chains);
}

void chain_owner_draw_timeline(struct chain_owner *owner)
{
    size_t len;
    const struct owned_chain *chains = chains_of(owner, &len);
    owner->timeline = 1 + randombytes_uniform(UINT32_MAX);
    owner->has_timeline = true;
    owner->drawn_after_ms = len > 0 ? chains[len - 1].base_ms : 0;
}

/* ---- comparing ---- */

static void name_base(const struct chain_owner *owner, int64_t base_ms, char out[BACKUP_NAME_BYTES])
{
    backup_name_format(&(struct backup_label){.made_ms = base_ms, .cluster = owner->cluster}, out);
}

/* A file that cannot be read is not known to be foreign; chain_end.c reports it. */
static enum err compare_file(struct chain_owner *owner, int64_t base_ms, const char *name, enum ancestry *out)
{
    struct backup_entry base = {0};
    struct backup_manifest manifest = {0};
    *out = ANCESTRY_UNKNOWN;
    enum err err =
        owner->is_trusting ? OK : backup_place_read_manifest(owner->place, name, owner->keys, &manifest, owner->why);
    if (err == OK && manifest.books != NULL && manifest.partitions == owner->options->partitions) {
        name_base(owner, base_ms, base.name);
        err = backup_entry_inspect(&base, owner->place, owner->keys, owner->why);
        err = err == OK ? gather_compare(owner->options, manifest.books, &base, out, owner->why) : err;
    } else if (err != ERR_IO) {
        err = OK;
    }
    backup_manifest_close(&manifest);
    return err;
}

static enum err compare_chain(struct chain_owner *owner, struct owned_chain *chain)
{
    const struct backup_label base = {.made_ms = chain->base_ms, .cluster = owner->cluster};
    char name[INCREMENT_NAME_BYTES];
    struct increment_list list = {0};
    if (chain->is_compared) {
        return OK;
    }
    TRY(chain->first.id != 0 ? increment_list_read(owner->place, base.cluster, base.made_ms, &list, owner->why) : OK);
    const struct increment *last = backup_chain_of(&list, &base).last;
    if (last != NULL) {
        increment_name_format(last, name);
    } else {
        name_base(owner, chain->base_ms, name);
    }
    free(list.items);
    TRY(compare_file(owner, chain->base_ms, name, &chain->ancestry));
    chain->is_compared = true;
    return OK;
}

enum err chain_owner_find_fork(struct chain_owner *owner, const struct backup_chain *chain,
                               const struct increment *head, const struct increment **out)
{
    int64_t compared_ms = owner->compared_ms;
    *out = NULL;
    for (size_t i = chain->len; i > 0 && *out == NULL && chain->items[i - 1].cut_ms > compared_ms; i--) {
        const struct increment *end = &chain->items[i - 1];
        char name[INCREMENT_NAME_BYTES];
        enum ancestry ancestry;
        if (end == head || end->children > 0 || !end->is_linked) {
            continue;
        }
        increment_name_format(end, name);
        TRY(compare_file(owner, end->base_ms, name, &ancestry));
        owner->compared_ms = MAX(owner->compared_ms, end->cut_ms);
        if (ancestry == ANCESTRY_FOREIGN) {
            *out = end;
        }
    }
    return OK;
}

/* ---- the chains ---- */

/* A base gets its timeline with its first increment, so it is listed again until then, unless it is known to be own. */
static enum err list_chain(struct chain_owner *owner, struct owned_chain *chain, int64_t extended_ms)
{
    const struct increment_range range = {owner->cluster, chain->base_ms, 0, chain->base_ms + 1};
    if (chain->first.id != 0 || chain->is_own) {
        return OK;
    }
    TRY(increment_read_first(owner->place, range, &chain->first, owner->why));
    chain->is_compared = chain->is_compared && (chain->first.id == 0 || chain->base_ms == extended_ms);
    return OK;
}

static enum err list_chains(struct chain_owner *owner, const struct backup_catalog *catalog, int64_t extended_ms)
{
    struct buf chains = {0};
    enum err err = OK;
    for (size_t i = 0; i < catalog->len && err == OK; i++) {
        if (backup_is_managed_by(&catalog->entries[i], owner->cluster)) {
            int64_t base_ms = catalog->entries[i].label.made_ms;
            const struct owned_chain *known = find_chain(owner, base_ms);
            struct owned_chain chain = known != NULL ? *known : (struct owned_chain){.base_ms = base_ms};
            err = list_chain(owner, &chain, extended_ms);
            buf_add(&chains, &chain, sizeof chain);
        }
    }
    buf_free(&owner->chains);
    owner->chains = chains;
    return err;
}

static bool is_last_of_timeline(const struct owned_chain *chain, const struct owned_chain *end)
{
    for (const struct owned_chain *later = chain + 1; later < end; later++) {
        if (later->first.id != 0 && later->first.timeline == chain->first.timeline) {
            return false;
        }
    }
    return chain->first.id != 0;
}

/* A busy cluster's log may no longer reach a clone's chain, so proof goes before doubt. */
static enum err find_timeline(struct chain_owner *owner)
{
    size_t len, timelines = 0;
    struct owned_chain *chains = chains_of(owner, &len);
    const struct owned_chain *best = NULL;
    for (size_t i = len; i > 0; i--) {
        struct owned_chain *chain = &chains[i - 1];
        if (!is_last_of_timeline(chain, chains + len)) {
            continue;
        }
        timelines++;
        if (best != NULL && best->ancestry == ANCESTRY_OWN) {
            continue;
        }
        TRY(compare_chain(owner, chain));
        if (chain->ancestry == ANCESTRY_OWN || (best == NULL && chain->ancestry == ANCESTRY_UNKNOWN)) {
            best = chain;
        }
    }
    owner->has_timeline = true;
    owner->timeline = best != NULL ? best->first.timeline : 0;
    /* If there is only one timeline, the lock's holder writes that. */
    if ((best == NULL && timelines > 0) || (owner->has_rival && timelines <= 1)) {
        chain_owner_draw_timeline(owner);
    }
    return OK;
}

/* Marks the newest chain that the writer may extend, and the earlier ones of its timeline. Sets *out_is_taken if
 * another history has continued the timeline. */
static enum err mark_own(struct chain_owner *owner, int64_t extended_ms, bool is_announced, bool *out_is_taken)
{
    size_t len;
    struct owned_chain *chains = chains_of(owner, &len);
    bool has_newest = false;
    *out_is_taken = false;
    for (size_t i = len; i > 0; i--) {
        struct owned_chain *chain = &chains[i - 1];
        bool has_increments = chain->first.id != 0, was_own = chain->is_own;
        chain->is_own =
            has_increments ? chain->first.timeline == owner->timeline : chain->base_ms > owner->drawn_after_ms;
        if (chain->is_own && !has_newest && chain->base_ms != extended_ms) {
            TRY(compare_chain(owner, chain));
        }
        if (chain->is_own && chain->is_compared && chain->ancestry == ANCESTRY_FOREIGN) {
            *out_is_taken = *out_is_taken || (has_increments && !has_newest);
            chain->is_own = false;
        } else if (chain->is_own && !has_newest && !has_increments && !was_own && chain->ancestry == ANCESTRY_UNKNOWN) {
            chain->is_own = extended_ms == 0 || is_announced;
        }
        has_newest = has_newest || chain->is_own;
    }
    return OK;
}

static size_t count_foreign(const struct chain_owner *owner)
{
    size_t len, count = 0;
    const struct owned_chain *chains = chains_of(owner, &len);
    for (size_t i = 0; i < len; i++) {
        count += !chains[i].is_own && (chains[i].first.id != 0 || chains[i].ancestry == ANCESTRY_FOREIGN);
    }
    return count;
}

enum err chain_owner_update(struct chain_owner *owner, const struct backup_catalog *catalog, int64_t extended_ms,
                            bool is_announced)
{
    bool is_taken;
    TRY(list_chains(owner, catalog, extended_ms));
    TRY(owner->has_timeline ? OK : find_timeline(owner));
    TRY(mark_own(owner, extended_ms, is_announced, &is_taken));
    if (is_taken) {
        chain_owner_draw_timeline(owner);
        TRY(mark_own(owner, 0, false, &is_taken));
    }
    owner->foreign = count_foreign(owner);
    return OK;
}
