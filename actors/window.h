/* The upgrade window: a node shares a cluster only with the last release, and reads the data of every release.
 *
 * Invariant: no procedure, query or alarm runs while the cluster's version is below WINDOW_VERSION, and no peer is
 * older (node/core/upgrade.h). So only reducers, which also replay old entries, ask for an earlier version. Freezing a
 * release raises both numbers (tests/fixtures/freeze.py). */
#ifndef BELFRY_ACTORS_WINDOW_H
#define BELFRY_ACTORS_WINDOW_H

enum {
    WINDOW_VERSION = 8, /* the last release's command version (versions.h) */
    WINDOW_PROTOCOL = 8 /* and its peer protocol (node/peers/messages.h) */
};

#endif
