/* Writes JSON Schema (2020-12) for field tables, in the form that OpenAPI wants. The schema of a table with a name
 * (FIELDS_NAMED) is written once, among the components; all other places refer to it. */
#ifndef BELFRY_CODEC_FIELD_SCHEMA_H
#define BELFRY_CODEC_FIELD_SCHEMA_H

#include "node/codec/field.h"

/* The schema of a request lists exactly what the server takes, with null where null clears a value. The schema of an
 * answer lists today's members; a later version may add some. */
enum schema_side { SCHEMA_REQUEST, SCHEMA_ANSWER };

/* Appends the schema of an object, or a reference to it if the table has a name. */
void field_schema(struct buf *out, const struct field *fields, enum schema_side side);
/* Appends the schema itself, also if the table has a name. passed_over is a table of further members that a request may
 * have and that nobody reads (field_decode_json), or NULL. */
void field_schema_whole(struct buf *out, const struct field *fields, const struct field *passed_over,
                        enum schema_side side);
/* What a table cannot state: keywords for limits that a procedure checks, and the members' meanings. */
struct schema_rules {
    /* Returns a JSON object of keywords for a member, or for the whole if `member` is NULL; NULL if there are none. */
    const char *(*find)(const char *owner, const char *member);
    /* Returns the description of a member, or NULL. */
    const char *(*describe)(const char *owner, const char *member);
    const char *owner;
};
/* As field_schema_whole, with these rules unless they are NULL. */
void field_schema_ruled(struct buf *out, const struct field *fields, const struct field *passed_over,
                        enum schema_side side, const struct schema_rules *rules);
/* Adds the members of a JSON object to the schema at the end of `out`. NULL adds nothing. */
void field_schema_extend(struct buf *out, const char *keywords);
/* Appends the schema of one field's value, for fields of bodies, queries and headers. */
void field_schema_value(struct buf *out, const struct field *field, enum schema_side side);
/* Appends a reference to one of OpenAPI's components, by kind ("schemas", "headers") and name. */
void field_schema_refer(struct buf *out, const char *kind, const char *name);
/* NULL: the table has no name. */
const char *field_schema_name(const struct field *fields);
/* Whether the field is a member of the body. */
bool field_schema_shows(const struct field *field, enum schema_side side);

#endif
