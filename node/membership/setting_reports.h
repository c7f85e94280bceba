/* Finds nodes whose cluster-wide settings differ. Each node enforces its own settings, so one that missed a restart
 * may, for example, accept the sign-ups that the others refuse. Nodes therefore send each other digests of these
 * settings.
 *
 * A difference is only shown. It never refuses a request or fails a readiness check, because every rolling change
 * passes through one. A node differs in a setting unless its value is more common than every other, so with a tie all
 * differ. Members that are unreachable, or whose release lacks the setting, do not count. Any thread. */
#ifndef BELFRY_SETTING_REPORTS_H
#define BELFRY_SETTING_REPORTS_H

#include "node/core/module.h"

struct differing_settings {
    const char *names[CONFIG_SETTINGS]; /* static */
    unsigned len;
};

/* Lists the settings in which that node differs. Returns false if its settings are not known. */
bool setting_reports_find(struct node *node, uint64_t replica, struct differing_settings *out) MUST_USE;

extern struct module setting_reports_module;

#endif
