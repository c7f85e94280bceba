/* The node's part of --backup-increment-s: it keeps the writer's process running (increment_writer.h), and knows the
 * restorable period, which the active writer announces to all nodes. Any thread. */
#ifndef BELFRY_BACKUP_INCREMENTS_H
#define BELFRY_BACKUP_INCREMENTS_H

#include "node/backup/backup_messages.h"
#include "node/backup/backup_process.h"
#include "node/core/module.h"

/* Takes BACKUP_PERIOD or BACKUP_STANDBY from the writer of the node `origin`. */
void increments_note(const struct node *node, uint64_t origin, const struct backup_ask *ask);
/* The date that a cut gets now. */
int64_t increments_date_ms(struct node *node);

struct increments_status {
    struct fieldset set;
    int64_t interval_s, age_ms, restorable_from, restorable_until, complete_at;
    struct bytes error;
};
extern const struct field increments_status_fields[];
/* Returns false without --backup-increment-s. out->error points into `error`. */
bool increments_status(const struct node *node, struct increments_status *out, char error[BACKUP_SAID_BYTES]);

extern struct module increments_module;

#endif
