/* Maps of strings, the values of TYPE_MAP fields: a msgpack map with the entries in the order in which they came. */
#ifndef BELFRY_CODEC_FIELD_MAP_H
#define BELFRY_CODEC_FIELD_MAP_H

#include "node/base/limits.h"
#include "node/codec/field.h"

/* The most entries that the field takes. */
int64_t field_map_max(const struct field *field);

/* Walks through a map that was decoded or unpacked. */
struct field_map {
    struct bytes left;
    uint64_t entries;
};
struct field_map field_map_of(struct bytes packed);
bool field_map_next(struct field_map *map, struct bytes *out_key, struct bytes *out_value) MUST_USE;

/* A map to which entries are still added. */
struct field_map_draft {
    struct buf packed;
    uint32_t hashes[LIMIT_MAP_ENTRIES]; /* of the keys so far */
    size_t entries;
};
enum map_fault { MAP_GOOD, MAP_FULL, MAP_KEY, MAP_REPEATED, MAP_TOO_LONG, MAP_CONTROLS };
/* Adds one more entry if the field takes it. Key and value are UTF-8. */
enum map_fault field_map_add(struct field_map_draft *draft, const struct field *field, struct bytes key,
                             struct bytes value) MUST_USE;
/* The code for a row of field_errors. */
const char *field_map_fault_code(enum map_fault fault);
/* Its detail, which names the limit; static or arena memory. */
const char *field_map_fault_detail(enum map_fault fault, const struct field *field, struct arena *arena);
/* Returns the whole map, in arena memory, and frees the draft. */
struct bytes field_map_end(struct field_map_draft *draft, struct arena *arena);

#endif
