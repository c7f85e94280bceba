/* What the files of this kind share. */
#ifndef BELFRY_ACTORS_ROTATION_INNER_H
#define BELFRY_ACTORS_ROTATION_INNER_H

#include "actors/rotation/rotation.h"
#include "actors/services/member_secrets.h"
#include "actors/shared/sealed_field.h"

/* ---- scan.c ---- */

enum { ROTATION_BATCH_ROWS = 200 };

enum sealed_state { SEALED_CURRENT, SEALED_PENDING, SEALED_UNREADABLE, SEALED_STATES };
struct sealed_value {
    unsigned field;
    enum sealed_state state; /* at this node */
    struct bytes key, stored;
    struct bytes secret;    /* in clear, if it is pending */
    struct bytes secret_id; /* empty for a derived one */
};
typedef void sealed_visitor(struct procedure *p, const struct sealed_value *value, void *data);

/* The n-th sealed field of all kinds, or NULL. */
const struct sealed_field *rotation_field(unsigned n);
/* Visits the values of the next ROTATION_BATCH_ROWS rows at most, all of one field, and moves the cursor. */
enum err rotation_scan(struct procedure *p, struct rotation_cursor *cursor, sealed_visitor *visit, void *data) MUST_USE;

static inline struct bytes *rotation_member(const struct sealed_field *field, void *record)
{
    return (void *)((char *)record + field->offset);
}

/* ---- reseal.c ---- */

extern const struct field rotation_replaced_fields[];
extern const struct step rotation_reseal_steps[];
enum err rotation_replace_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

/* ---- report.c ---- */

struct rotation_census {
    struct cluster_secrets secrets;
    struct rotation_cursor cursor;
    int64_t counts[ROTATION_FIELDS_MAX][SEALED_STATES];
};
extern const struct field rotation_report_fields[];
extern const struct step rotation_report_steps[];

#endif
