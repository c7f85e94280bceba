/* A stored field that depends on the cluster secret. A kind lists its own in struct kind.sealed, and
 * actors/rotation/ does the rest. */
#ifndef BELFRY_ACTORS_SHARED_SEALED_FIELD_H
#define BELFRY_ACTORS_SHARED_SEALED_FIELD_H

#include "actors/procedure.h"

/* A row with one value that was encrypted again. Its memory lives as long as the procedure. */
struct resealed_row {
    unsigned partition;
    struct bytes key;
    struct bytes old;   /* the stored value */
    const void *record; /* the row's struct, with the new value */
};

struct sealed_field {
    const char *name;           /* for `belfry rotation`, and NAME_resealed in the audit log; NULL ends the list */
    const struct field *fields; /* of the row */
    size_t size, offset;        /* of the row's struct, and of the member: a TYPE_BYTES, which may be empty */
    /* For a secret that is derived (procedure_derive) while the member is empty: writes it, and sets which of the
     * cluster's secrets it is from. Returns false if from none. NULL: an empty member means that there is no secret. */
    bool (*derive)(struct procedure *p, const void *record, struct buf *out, unsigned *out_n);
    /* Before ROTATION_SINCE: stores the value with the kind's own command, which earlier releases know. NULL: they
     * have none, so the value waits until the upgrade is finished. */
    enum err (*legacy_reseal)(struct procedure *p, const struct resealed_row *row);
    uint8_t table;
    bool deterministic; /* as in struct sealed_secret */
};

#define SEALED_FIELD(name_, table_, record, member)                                               \
    .name = (name_), .table = (table_), .fields = record##_fields, .size = sizeof(struct record), \
    .offset = offsetof(struct record, member)

#endif
