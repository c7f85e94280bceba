/* A stored field that depends on the cluster secret. A kind lists its own in struct kind.sealed, and
 * actors/rotation/ does the rest. */
#ifndef BELFRY_ACTORS_SHARED_SEALED_FIELD_H
#define BELFRY_ACTORS_SHARED_SEALED_FIELD_H

#include "actors/procedure.h"

struct sealed_field {
    const char *name;           /* for `belfry rotation`, and NAME_resealed in the audit log; NULL ends the list */
    const struct field *fields; /* of the row */
    size_t size, offset;        /* of the row's struct, and of the member: a TYPE_BYTES, which may be empty */
    /* For a secret that is derived (procedure_derive) while the member is empty: writes it, and sets which of the
     * cluster's secrets it is from. Returns false if from none. NULL: an empty member means that there is no secret. */
    bool (*derive)(struct procedure *p, const void *record, struct buf *out, unsigned *out_n);
    uint8_t table;
    bool deterministic; /* as in struct sealed_secret */
};

#define SEALED_FIELD(name_, table_, record, member)                                               \
    .name = (name_), .table = (table_), .fields = record##_fields, .size = sizeof(struct record), \
    .offset = offsetof(struct record, member)

#endif
