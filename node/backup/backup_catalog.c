/* Attributes backups to clusters, so that a node deletes, and a restore takes, only those of the right one. */
#include "node/backup/backup_catalog.h"

#include <sodium.h>
#include <stdlib.h>

#include "node/backup/backup_chain.h"
#include "node/base/clock.h"
#include "node/base/json_out.h"
#include "node/base/when.h"
#include "storage/backup.h"

enum { TRIES = 6 };

void backup_cluster_text(struct id cluster, char out[BACKUP_CLUSTER_TEXT_BYTES])
{
    if (id_is_none(cluster)) {
        (void)snprintf(out, BACKUP_CLUSTER_TEXT_BYTES, "unknown");
        return;
    }
    id_format(cluster, out);
    out[ID_TEXT_BYTES] = 0;
}

/* ---- reading ---- */

/* Returns an error, so that the rows are not read. */
static enum err on_manifest(void *ctx, const struct backup_manifest *manifest)
{
    struct backup_label *label = ctx;
    label->cluster = manifest->cluster;
    label->is_partial = manifest->is_partial;
    label->is_manual = label->is_manual || manifest->is_partial;
    if (label->made_ms == 0) {
        label->made_ms = manifest->created_ms;
    }
    return ERR_SHUTTING_DOWN;
}

static void inspect(struct backup_entry *entry, struct backup_place *place, const struct secrets *keys)
{
    const struct backup_sink sink = {.begin = on_manifest, .ctx = &entry->label};
    struct backup_manifest manifest;
    char why[BACKUP_WHY_BYTES];
    FILE *file = backup_place_open(place, entry->name);
    if (file == NULL) {
        return;
    }
    enum err err = backup_receive(file, entry->name, keys, &sink, &manifest, why, sizeof why);
    entry->is_inspected = err != ERR_IO && ferror(file) == 0;
    sodium_memzero(&manifest.secrets, sizeof manifest.secrets);
    (void)fclose(file);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct backup_entry *)a)->name, ((const struct backup_entry *)b)->name);
}

static void identify(struct backup_entry *entry, const struct backup_catalog *earlier, struct backup_place *place,
                     const struct secrets *keys)
{
    const struct backup_entry *known =
        earlier->len == 0 ? NULL : bsearch(entry, earlier->entries, earlier->len, sizeof *entry, by_name);
    if (known != NULL && known->is_inspected && known->bytes == entry->bytes) {
        *entry = *known;
    } else if (keys != NULL) {
        inspect(entry, place, keys);
    }
}

enum err backup_catalog_read(struct backup_catalog *catalog, struct backup_place *place, const struct secrets *keys,
                             char *out_why)
{
    struct buf list = {0};
    enum err err = backup_place_list(place, &list, out_why);
    if (err != OK) {
        buf_free(&list);
        return err;
    }
    struct backup_catalog fresh = {.len = list.len / sizeof(struct backup_entry)};
    if (fresh.len > 0) {
        fresh.entries = mem_copy(list.ptr, list.len);
        qsort(fresh.entries, fresh.len, sizeof *fresh.entries, by_name);
    }
    buf_free(&list);
    for (size_t i = 0; i < fresh.len; i++) {
        if (id_is_none(fresh.entries[i].label.cluster)) {
            identify(&fresh.entries[i], catalog, place, keys);
        }
    }
    backup_catalog_close(catalog);
    *catalog = fresh;
    return OK;
}

void backup_catalog_close(struct backup_catalog *catalog)
{
    free(catalog->entries);
    *catalog = (struct backup_catalog){0};
}

/* ---- retention ---- */

bool backup_is_managed_by(const struct backup_entry *entry, struct id cluster)
{
    return !entry->label.is_manual && !id_is_none(cluster) && id_eq(entry->label.cluster, cluster);
}

enum err backup_catalog_prune(const struct backup_catalog *catalog, struct backup_place *place, struct id cluster,
                              size_t keep, const char *made, char *out_why)
{
    size_t seen = 0;
    enum err err = OK;
    /* Object Lock protects the newer backups, which come first, and must not keep the older ones too. */
    for (size_t i = catalog->len; i > 0 && (err == OK || err == ERR_FORBIDDEN); i--) {
        const struct backup_entry *entry = &catalog->entries[i - 1];
        if (backup_is_managed_by(entry, cluster) && ++seen > keep && strcmp(entry->name, made) != 0) {
            enum err removed = backup_place_remove(place, entry->name, out_why);
            err = removed == OK ? err : removed;
        }
    }
    return err;
}

/* ---- for the commands ---- */

static enum err read_place(const struct backup_where *where, const struct secrets *keys, struct backup_catalog *out,
                           struct increment_list *out_increments, char *out_why)
{
    struct backup_place *place;
    TRY(backup_place_new(where, TRIES, NULL, &place, out_why));
    enum err err = backup_catalog_read(out, place, keys, out_why);
    if (err == OK && out_increments != NULL && out->len > 0) {
        err = increment_list_read_if_allowed(place, where->cluster, out_increments, out_why);
    }
    backup_place_free(place);
    return err;
}

/* Returns NULL if the cluster has no backup. */
static const struct backup_entry *newest_of(const struct backup_catalog *catalog, struct id cluster)
{
    const struct backup_entry *newest = NULL;
    for (size_t i = 0; i < catalog->len; i++) {
        const struct backup_entry *entry = &catalog->entries[i];
        if (id_eq(entry->label.cluster, cluster) && (newest == NULL || entry->label.made_ms >= newest->label.made_ms)) {
            newest = entry;
        }
    }
    return newest;
}

static size_t count_of(const struct backup_catalog *catalog, struct id cluster)
{
    size_t count = 0;
    for (size_t i = 0; i < catalog->len; i++) {
        count += id_eq(catalog->entries[i].label.cluster, cluster) ? 1 : 0;
    }
    return count;
}

/* A cluster's id begins with the time at which it was founded or restored. */
static void print_cluster(const struct backup_catalog *catalog, struct id cluster)
{
    const struct backup_entry *newest = newest_of(catalog, cluster);
    char text[BACKUP_CLUSTER_TEXT_BYTES], founded[WHEN_TEXT_BYTES];
    backup_cluster_text(cluster, text);
    when_format(id_ms(cluster), founded);
    if (id_is_none(cluster)) {
        (void)fputs("unknown cluster (corrupt, unreadable, or made with another key)", stderr);
    } else {
        (void)fprintf(stderr, "cluster %s, created %.*s", text, WHEN_TEXT_BYTES, founded);
    }
    (void)fprintf(stderr, ", backups: %zu\n  newest: %s, %llu bytes\n", count_of(catalog, cluster), newest->name,
                  (unsigned long long)newest->bytes);
}

static void print_clusters(const struct backup_catalog *catalog)
{
    for (size_t i = 0; i < catalog->len; i++) {
        size_t first = 0;
        while (!id_eq(catalog->entries[first].label.cluster, catalog->entries[i].label.cluster)) {
            first++;
        }
        if (first == i) {
            print_cluster(catalog, catalog->entries[i].label.cluster);
        }
    }
}

/* Returns a backup that could not be read, and so may be a cluster's newest after all; or NULL. */
static const struct backup_entry *unread_after(const struct backup_catalog *catalog, const struct backup_entry *newest)
{
    for (size_t i = 0; i < catalog->len; i++) {
        const struct backup_entry *entry = &catalog->entries[i];
        if (id_is_none(entry->label.cluster) && !entry->is_inspected &&
            (newest == NULL || entry->label.made_ms == 0 || entry->label.made_ms > newest->label.made_ms)) {
            return entry;
        }
    }
    return NULL;
}

static struct id youngest_cluster(const struct backup_catalog *catalog)
{
    struct id youngest = {0};
    for (size_t i = 0; i < catalog->len; i++) {
        if (id_less(youngest, catalog->entries[i].label.cluster)) {
            youngest = catalog->entries[i].label.cluster;
        }
    }
    return youngest;
}

/* Whether all other backups are of the cluster's lineage, and from before its restore. An origin that made a backup
 * afterwards has lived on, so the restored cluster may be only a copy for tests. */
static bool succeeds_all_others(const struct backup_catalog *catalog, struct id cluster)
{
    for (size_t i = 0; i < catalog->len; i++) {
        const struct backup_label *label = &catalog->entries[i].label;
        if (!id_eq(label->cluster, cluster) &&
            (!backup_lineage_is_shared(cluster, label->cluster) || label->made_ms > id_ms(cluster))) {
            return false;
        }
    }
    return true;
}

/* A partial backup is used only if it is named. */
static void drop_partial(struct backup_catalog *catalog)
{
    size_t kept = 0;
    for (size_t i = 0; i < catalog->len; i++) {
        if (catalog->entries[i].label.is_partial) {
            (void)fprintf(stderr, "belfry: skipped the partial backup %s\n", catalog->entries[i].name);
        } else {
            catalog->entries[kept++] = catalog->entries[i];
        }
    }
    catalog->len = kept;
}

/* A second restore, to a time before the first one, needs the chains of the original cluster. */
static void drop_founded_after(struct backup_catalog *catalog, int64_t at_ms)
{
    size_t kept = 0;
    for (size_t i = 0; i < catalog->len; i++) {
        if (!id_is_none(catalog->entries[i].label.cluster) && id_ms(catalog->entries[i].label.cluster) <= at_ms) {
            catalog->entries[kept++] = catalog->entries[i];
        }
    }
    if (kept > 0) {
        catalog->len = kept;
    }
}

enum err backup_catalog_newest(struct backup_catalog *catalog, const struct backup_where *where,
                               const struct backup_entry **out, char *out_why)
{
    drop_partial(catalog);
    if (where->at_ms != 0 && id_is_none(where->cluster)) {
        drop_founded_after(catalog, where->at_ms);
    }
    if (catalog->len == 0) {
        (void)snprintf(out_why, BACKUP_WHY_BYTES, "there is no backup in %.200s", where->path);
        return ERR_NOT_FOUND;
    }
    bool is_named = !id_is_none(where->cluster);
    struct id cluster = is_named ? where->cluster : youngest_cluster(catalog);
    const struct backup_entry *newest = newest_of(catalog, cluster);
    const struct backup_entry *unread = is_named ? unread_after(catalog, newest) : NULL;
    if (unread != NULL) {
        (void)snprintf(out_why, BACKUP_WHY_BYTES,
                       "%.200s cannot be read, and may be that cluster's newest backup: try again, or name a backup",
                       unread->name);
        return ERR_IO;
    }
    if (newest == NULL) {
        print_clusters(catalog);
        (void)snprintf(out_why, BACKUP_WHY_BYTES, "there is no backup of that cluster in %.200s", where->path);
        return ERR_NOT_FOUND;
    }
    if (!is_named && !succeeds_all_others(catalog, cluster)) {
        print_clusters(catalog);
        (void)snprintf(out_why, BACKUP_WHY_BYTES,
                       "%.200s has backups of several clusters: choose one with --cluster ID, or name the backup",
                       where->path);
        return ERR_CONFLICT;
    }
    size_t unknown = is_named ? count_of(catalog, (struct id){0}) : 0;
    if (unknown > 0) {
        (void)fprintf(stderr, "belfry: backups skipped because this key does not decrypt them: %zu\n", unknown);
    }
    *out = newest;
    return OK;
}

enum err backup_catalog_choose(const struct backup_where *where, const struct secrets *keys, char out_path[PATH_MAX],
                               char *out_why)
{
    struct backup_catalog catalog = {0};
    if (!backup_is_place(where->path)) {
        (void)snprintf(out_path, PATH_MAX, "%s", where->path);
        return OK;
    }
    const struct backup_entry *newest;
    TRY(read_place(where, keys, &catalog, NULL, out_why));
    enum err err = backup_catalog_newest(&catalog, where, &newest, out_why);
    if (err == OK) {
        backup_where_path(where, newest->name, out_path);
    }
    backup_catalog_close(&catalog);
    return err;
}

static void add_json(struct buf *out, const struct backup_entry *entry, const struct backup_chain *chain)
{
    json_out_open(out, NULL, '{');
    json_out_str(out, "name", entry->name);
    json_out_int(out, "bytes", (int64_t)entry->bytes);
    if (id_is_none(entry->label.cluster)) {
        json_out_null(out, "cluster");
    } else {
        json_out_id(out, "cluster", entry->label.cluster);
    }
    if (entry->label.made_ms == 0) {
        json_out_null(out, "created_at");
    } else {
        json_out_time(out, "created_at", entry->label.made_ms);
    }
    json_out_bool(out, "manual", entry->label.is_manual);
    json_out_bool(out, "partial", entry->label.is_partial);
    if (chain->len > 0) {
        json_out_open(out, "increments", '{');
        json_out_int(out, "count", (int64_t)chain->len);
        json_out_int(out, "bytes", (int64_t)chain->bytes);
        json_out_bool(out, "broken", chain->is_broken);
        if (chain->last != NULL) {
            json_out_time(out, "restorable_from", chain->first->cut_ms);
            json_out_time(out, "restorable_until", chain->last->cut_ms);
        }
        buf_add_char(out, '}');
    }
    buf_add_char(out, '}');
}

static void add_line(struct buf *out, const struct backup_entry *entry, const struct backup_chain *chain)
{
    char cluster[BACKUP_CLUSTER_TEXT_BYTES];
    backup_cluster_text(entry->label.cluster, cluster);
    buf_printf(out, "%s %llu %s%s", entry->name, (unsigned long long)entry->bytes, cluster,
               entry->label.is_partial ? " partial" : "");
    if (chain->last != NULL) {
        buf_printf(out, " restorable from %s to %s (%lld s ago), increments: %zu, %llu bytes",
                   time_text_of(chain->first->cut_ms).text, time_text_of(chain->last->cut_ms).text,
                   (long long)(clock_wall_ms(clock_system()) - chain->last->cut_ms) / 1000, chain->len,
                   (unsigned long long)chain->bytes);
    }
    buf_add_str(out, chain->is_broken ? " BROKEN: an increment is missing\n" : "\n");
}

enum err backup_catalog_format(const struct backup_where *where, const struct secrets *keys, bool as_json,
                               struct buf *out, char *out_why)
{
    struct backup_catalog catalog = {0};
    struct increment_list increments = {0};
    enum err err = read_place(where, keys, &catalog, &increments, out_why);
    if (err != OK) {
        backup_catalog_close(&catalog);
        return err;
    }
    buf_add_str(out, as_json ? "{\"items\":[" : "");
    for (size_t i = 0; i < catalog.len; i++) {
        if (id_is_none(where->cluster) || id_eq(catalog.entries[i].label.cluster, where->cluster)) {
            const struct backup_chain chain = backup_chain_of(&increments, &catalog.entries[i].label);
            (as_json ? add_json : add_line)(out, &catalog.entries[i], &chain);
        }
    }
    buf_add_str(out, as_json ? "]}\n" : "");
    free(increments.items);
    backup_catalog_close(&catalog);
    return OK;
}
