/* Plans a restore of a partial backup whose missing partitions come from an older backup of the same cluster
 * (`belfry restore --fill-from`). */
#ifndef BELFRY_RESTORE_FILL_H
#define BELFRY_RESTORE_FILL_H

#include <limits.h>

#include "node/backup/backup_place.h"
#include "storage/backup.h"

struct restore_fill {
    char path[PATH_MAX];           /* of the older backup */
    struct backup_manifest older;  /* its manifest */
    struct backup_manifest merged; /* the partial backup's, with the older one's partitions and secrets added */
    bool *is_older;                /* by partition: it is taken from the older backup */
    int64_t older_ms;              /* the cluster time of the older backup */
    unsigned secrets_added, secrets_left_out;
};

/* Chooses the older backup if `where` is a directory or prefix, reads its manifest, and checks that it fits. On an
 * error out_why, of BACKUP_WHY_BYTES, says more. The plan must be zeroed, and be closed in any case. */
enum err restore_fill_plan(struct restore_fill *fill, struct backup_where where, const struct secrets *keys,
                           const struct backup_manifest *partial, char *out_why) MUST_USE;
/* Prints which partitions come from the older backup. */
void restore_fill_print(const struct restore_fill *fill);
void restore_fill_close(struct restore_fill *fill);

#endif
