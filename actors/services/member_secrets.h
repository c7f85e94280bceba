/* Shows a procedure which cluster secrets the members have (node/exec/services/secret_services.c). Nothing here waits.
 */
#ifndef BELFRY_ACTORS_SERVICES_MEMBER_SECRETS_H
#define BELFRY_ACTORS_SERVICES_MEMBER_SECRETS_H

#include "actors/procedure.h"

enum { SERVICE_MEMBER_SECRETS = SERVICE_ID('m', 's', 'e', 'c') };
enum { SECRET_ID_BYTES = 8 };

struct member_secrets {
    struct bytes address;
    struct bytes ids;         /* one after the other; the first one encrypts. Empty: the member is silent */
    bool has_signing_key;     /* the first one opens the newest signing key that the member has applied */
    bool has_old_backup_key;  /* node/core/backup_key_history.h */
    bool has_old_data_secret; /* in DIR/secret */
};

struct cluster_secrets {
    struct bytes own_ids;
    struct member_secrets *members; /* this node too */
    unsigned len;
    bool reads_are_stale; /* the request has asked for local reads */
};

/* The result is arena memory. */
static inline struct cluster_secrets procedure_member_secrets(struct procedure *p)
{
    struct cluster_secrets secrets = {0};
    procedure_ask(p, SERVICE_MEMBER_SECRETS, &secrets);
    return secrets;
}

static inline bool secret_ids_have(struct bytes ids, const uint8_t *id)
{
    for (size_t at = 0; at + SECRET_ID_BYTES <= ids.len; at += SECRET_ID_BYTES) {
        if (memcmp(ids.ptr + at, id, SECRET_ID_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

#endif
