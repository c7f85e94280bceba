/* The secrets of a secret file (node/crypto/key_file.h). The node uses the first one and understands all of them, so an
 * operator can replace a secret while nodes run (docs/operations/cluster-secret.md). */
#ifndef BELFRY_BASE_SECRETS_H
#define BELFRY_BASE_SECRETS_H

#include <stdint.h>

enum { SECRET_BYTES = 32, SECRETS_MAX = 4 };

struct secrets {
    unsigned len; /* 0: no secret */
    uint8_t list[SECRETS_MAX][SECRET_BYTES];
};

#endif
