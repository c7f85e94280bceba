/* Keeps the history of a node with --backup-key-file (backup_key_history.h), in DIR/backup-key-history. It polls the
 * key file and the secret file, because backups use their changes without a restart. Losing the file loses only a
 * warning. */
#ifndef BELFRY_CORE_BACKUP_KEY_WATCH_H
#define BELFRY_CORE_BACKUP_KEY_WATCH_H

#include "node/core/module.h"

/* Any thread. */
bool backup_key_exposes_secret(const struct node *node);

extern struct module backup_key_watch_module;

#endif
