/* Decides which partitions a restore takes from an older backup, and merges the two manifests. */
#include "node/backup/restore_fill.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/backup/archive_inner.h"
#include "node/backup/backup_catalog.h"
#include "node/base/when.h"

/* Returns an error, so that the rows are not read. */
static enum err keep_manifest(void *ctx, const struct backup_manifest *manifest)
{
    struct backup_manifest *copy = ctx;
    *copy = *manifest;
    copy->books = mem_copy(manifest->books, manifest->partitions * sizeof *manifest->books);
    return ERR_SHUTTING_DOWN;
}

static enum err refuse(const struct restore_fill *fill, const char *cause, char *out_why)
{
    (void)snprintf(out_why, BACKUP_WHY_BYTES, "--fill-from cannot use %.200s: %s", fill->path, cause);
    return ERR_CONFLICT;
}

static enum err check_fit(const struct restore_fill *fill, const struct backup_manifest *partial, char *out_why)
{
    const struct backup_manifest *older = &fill->older;
    if (!id_eq(older->cluster, partial->cluster) || older->partitions != partial->partitions) {
        return refuse(fill, "it is a backup of another cluster", out_why);
    }
    if (older->is_first_layout) {
        return refuse(fill, "it was made before the cluster was migrated", out_why);
    }
    for (unsigned p = 0; p < partial->partitions; p++) {
        if (backup_lacks(partial, p) && backup_lacks(older, p)) {
            return refuse(fill, "it is partial too, and lacks a partition that is needed", out_why);
        }
    }
    if (older->books[0].applied_index > partial->books[0].applied_index) {
        return refuse(fill, "it is newer than the partial backup. Name an older one, or restore this one alone",
                      out_why);
    }
    return OK;
}

/* The older partitions may have values that only a secret of their time decrypts. */
static void merge_secrets(struct restore_fill *fill)
{
    for (unsigned i = 0; i < fill->older.secrets.len; i++) {
        unsigned before = fill->merged.secrets.len;
        fill->secrets_left_out += !archive_add_secret(&fill->merged.secrets, fill->older.secrets.list[i]);
        fill->secrets_added += fill->merged.secrets.len - before;
    }
}

/* A replica without a quorum may be further behind than the older backup. */
static void merge(struct restore_fill *fill, const struct backup_manifest *partial)
{
    fill->merged = *partial;
    fill->merged.is_partial = false;
    fill->merged.books = mem_copy(partial->books, partial->partitions * sizeof *partial->books);
    fill->is_older = mem_zalloc(partial->partitions * sizeof *fill->is_older);
    for (unsigned p = 0; p < partial->partitions; p++) {
        const struct state_partition *older = &fill->older.books[p];
        fill->is_older[p] = older->applied_index > partial->books[p].applied_index;
        if (fill->is_older[p]) {
            fill->merged.books[p] = *older;
        }
        fill->older_ms = MAX(fill->older_ms, older->now_ms);
    }
    merge_secrets(fill);
}

enum err restore_fill_plan(struct restore_fill *fill, struct backup_where where, const struct secrets *keys,
                           const struct backup_manifest *partial, char *out_why)
{
    const struct backup_sink sink = {.begin = keep_manifest, .ctx = &fill->older};
    struct backup_manifest unused;
    where.cluster = partial->cluster;
    TRY(backup_catalog_choose(&where, keys, fill->path, out_why));
    where.path = fill->path;
    enum err err = archive_receive(&where, keys, &sink, &unused, out_why);
    sodium_memzero(&unused.secrets, sizeof unused.secrets);
    if (fill->older.books == NULL) {
        return err;
    }
    TRY(check_fit(fill, partial, out_why));
    merge(fill, partial);
    return OK;
}

void restore_fill_print(const struct restore_fill *fill)
{
    char created[WHEN_TEXT_BYTES];
    const char *separator = "older:";
    for (unsigned p = 0; p < fill->merged.partitions; p++) {
        if (fill->is_older[p]) {
            (void)printf("%s partition %u", separator, p);
            separator = ",";
        }
    }
    when_format(fill->older.complete_ms > 0 ? fill->older.complete_ms : fill->older.created_ms, created);
    (void)printf(" as of %.*s, from %s\n", WHEN_TEXT_BYTES, created, fill->path);
    if (fill->secrets_added > 0) {
        (void)puts("secret: the older backup has an earlier cluster secret, which was added to the secret file");
    }
    if (fill->secrets_left_out > 0) {
        (void)puts("secret: the secret file has no room for an earlier cluster secret, so second factors and webhooks "
                   "of the older partitions may have to be set up again");
    }
}

void restore_fill_close(struct restore_fill *fill)
{
    free(fill->older.books);
    free(fill->merged.books);
    free(fill->is_older);
    sodium_memzero(fill, sizeof *fill);
}
