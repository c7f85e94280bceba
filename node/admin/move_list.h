/* The moves as GET /v1/cluster lists them. */
#ifndef BELFRY_ADMIN_MOVE_LIST_H
#define BELFRY_ADMIN_MOVE_LIST_H

#include "node/admin/census.h"
#include "node/codec/field.h"

struct move_out {
    struct fieldset set;
    int64_t partition;
    int state;
    struct bytes from, to;
    int64_t percent, bytes;
};
extern const struct field move_out_fields[];

/* Appends the items of a TYPE_OBJECTS. */
void move_list_write(struct node *node, const struct census *census, struct buf *objects);
/* The node's id, or "replica ..." if this node has never met it. */
void move_list_name(struct node *node, uint64_t replica, char out[ID_TEXT_BYTES + 1]);

#endif
