/* The alarm that writes the audit lines which their entry node has left in the outbox (actors/shared/audit_lines.h). */
#ifndef BELFRY_ACTORS_EVENTS_LATE_AUDIT_H
#define BELFRY_ACTORS_EVENTS_LATE_AUDIT_H

#include "actors/kind.h"

enum { LATE_AUDIT_WRITE = 9 };
/* Their state is a struct outbox_receipt. */
extern const struct step late_audit_steps[];
int64_t late_audit_due(struct rows *rows);

#endif
