/* The backups in a place, and the cluster that each belongs to. Calls block, as those of backup_place.h do. */
#ifndef BELFRY_BACKUP_CATALOG_H
#define BELFRY_BACKUP_CATALOG_H

#include <limits.h>

#include "node/backup/backup_place.h"
#include "node/base/secrets.h"

struct backup_catalog {
    struct backup_entry *entries; /* sorted by name */
    size_t len;
};

/* Lists the place. If a name has no cluster, reads it from the backup's manifest with `keys`; it stays unknown if they
 * are NULL or do not open that backup. The catalog is zeroed or from an earlier call, whose manifests are not
 * read again. An error leaves it unchanged. */
enum err backup_catalog_read(struct backup_catalog *catalog, struct backup_place *place, const struct secrets *keys,
                             char *out_why) MUST_USE;
void backup_catalog_close(struct backup_catalog *catalog);

/* Whether nodes of this cluster count the backup towards their schedule and --backup-keep. */
bool backup_is_managed_by(const struct backup_entry *entry, struct id cluster);
/* Deletes all but the newest `keep` backups that the cluster manages. The one named `made` stays in any case. */
enum err backup_catalog_prune(const struct backup_catalog *catalog, struct backup_place *place, struct id cluster,
                              size_t keep, const char *made, char *out_why) MUST_USE;

/* Finds the backup that a command means: the path itself, or the newest backup of where->cluster in a directory or
 * PREFIX. Errors: ERR_NOT_FOUND; ERR_CONFLICT (no cluster is named, and none succeeds all others: stderr lists them).
 */
enum err backup_catalog_choose(const struct backup_where *where, const struct secrets *keys, char out_path[PATH_MAX],
                               char *out_why) MUST_USE;
/* The same choice in a catalog. It drops the partial backups, and those of clusters founded after where->at_ms. */
enum err backup_catalog_newest(struct backup_catalog *catalog, const struct backup_where *where,
                               const struct backup_entry **out, char *out_why) MUST_USE;
/* Appends name, size, cluster and restorable period of each backup. */
enum err backup_catalog_format(const struct backup_where *where, const struct secrets *keys, bool as_json,
                               struct buf *out, char *out_why) MUST_USE;

enum { BACKUP_CLUSTER_TEXT_BYTES = ID_TEXT_BYTES + 1 };
/* Writes the id, or "unknown". */
void backup_cluster_text(struct id cluster, char out[BACKUP_CLUSTER_TEXT_BYTES]);

#endif
