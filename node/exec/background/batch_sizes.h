/* The node's table of struct batch_size (batch_size.h). Any thread. */
#ifndef BELFRY_BACKGROUND_BATCH_SIZES_H
#define BELFRY_BACKGROUND_BATCH_SIZES_H

#include "node/core/module.h"

enum { BACKGROUND_OPS_MAX = 32 };

/* An operation in a partition. The functions below ignore one that is no background command. */
struct batch_key {
    unsigned partition;
    uint8_t kind, op;
};

/* Numbers the background commands from 0. Any other operation gets BACKGROUND_OPS_MAX. */
unsigned batch_sizes_op_number(const struct node *node, struct batch_key key);
unsigned batch_sizes_next(const struct node *node, struct batch_key key);
void batch_sizes_note_pages(const struct node *node, struct batch_key key, uint64_t pages);
/* Returns whether a replica has lately read pages for such commands. */
bool batch_sizes_note_end(const struct node *node, struct batch_key key, bool is_full);
bool batch_sizes_is_warm(const struct node *node, struct batch_key key);

extern struct module batch_sizes_module;

#endif
