/* Digests of the settings that should be the same on all nodes, which node/membership/setting_reports.h compares. */
#ifndef BELFRY_CORE_CONFIG_DIGEST_H
#define BELFRY_CORE_CONFIG_DIGEST_H

#include "node/core/config.h"

/* Nodes of different releases compare these, so the way to compute them is part of the peer protocol. */
struct config_digest {
    const char *name; /* static */
    uint32_t key;     /* of the name */
    uint32_t value;   /* of the value in force, however it was spelled and wherever it came from */
};

/* Returns their number. Every call gives the same settings in the same order. */
size_t config_digests(const struct config *config, struct config_digest out[CONFIG_SETTINGS]);

#endif
