/* The rows of the system partition that place data: the layout (cluster/layout.h), which the partition's leader writes,
 * and what administrators have asked for, which that leader reads. */
#ifndef BELFRY_ACTORS_SYSTEM_LAYOUT_H
#define BELFRY_ACTORS_SYSTEM_LAYOUT_H

#include "actors/kind.h"

enum { SYSTEM_LAYOUT = 50, SYSTEM_PLACE = 51, SYSTEM_GET_COPIES = 52, SYSTEM_PUT_COPIES = 53 };

struct system_layout_node {
    struct fieldset set;
    struct bytes replica, zone;
    bool gateway, leaving, away;
    int64_t set_number;
};
extern const struct field system_layout_node_fields[];

/* The row, and the input of SYSTEM_LAYOUT. That is refused unless its epoch is one more than the row's. */
struct system_layout {
    struct fieldset set;
    int64_t epoch;
    struct id cluster; /* a restored backup has another cluster's layout, of which only `copies` counts */
    int64_t copies;    /* 0: all */
    int64_t sets;
    bool has_sharded;
    struct bytes nodes;   /* struct system_layout_node, packed */
    struct bytes set_of;  /* a byte for each data partition; empty without sets */
    struct bytes holders; /* likewise 8 bytes, big endian: a bit for each index into `nodes` */
};
extern const struct field system_layout_fields[];

/* The input of SYSTEM_PLACE has one of both. The row of the copies has `copies`. */
struct system_place {
    struct fieldset set;
    int64_t copies;       /* 0: all */
    struct bytes leaving; /* a replica that shall hand over its partitions, and then be retired */
};
extern const struct field system_place_fields[];

/* The body of PUT /v1/cluster/copies, and the response of both methods. */
struct system_copies {
    struct fieldset set;
    int copies; /* an index into the field's choices */
};
extern const struct field system_copies_fields[];

/* Points into the row. Errors: ERR_NOT_FOUND. */
enum err system_layout_read(struct rows *rows, struct system_layout *out) MUST_USE;
enum err system_layout_write(struct rows *rows, const struct system_layout *row) MUST_USE;
/* The copies that an administrator has set, or else the layout's; all (0) for a cluster that release 0.1.0 has founded.
 * Errors: ERR_NOT_FOUND: the cluster is new, and its leader has not yet written the first layout. */
enum err system_copies_read(struct rows *rows, unsigned *out) MUST_USE;
bool system_is_leaving(struct rows *rows, struct bytes replica);
/* For the reducer that retires the node. */
enum err system_forget_leaving(struct rows *rows, struct bytes replica) MUST_USE;

enum err system_layout_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err system_place_reduce(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step system_get_copies_steps[], system_put_copies_steps[]; /* state: struct system_place */

#endif
