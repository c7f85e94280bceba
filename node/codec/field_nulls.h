/* Response members that are null, not absent, when they have no value. The node's own pages (node/api/responses/page.h)
 * support them. Operations of kinds do not: their responses are encoded in one pass, which omits what is unset. */
#ifndef BELFRY_CODEC_FIELD_NULLS_H
#define BELFRY_CODEC_FIELD_NULLS_H

#include "node/codec/field.h"

/* A response declares such a member with FIELD_REQUIRED | FIELD_NULLABLE. */
static inline bool field_is_null_when_unset(const struct field *field)
{
    return (field->flags & FIELD_REQUIRED) != 0 && (field->flags & FIELD_NULLABLE) != 0;
}

/* Adds the null members, at any depth, to the JSON object that field_json_from_pack wrote for these fields. */
void field_nulls_add(struct buf *json, const struct field *fields);

#endif
