/* Bounds the bytes of files that a worker reads, fetches and stores at a time. Further work waits in order of arrival,
 * and holds no buffer meanwhile. Each kind has its own slots, so a silent node delays no read of this node's disk. */
#ifndef BELFRY_FILES_FILE_SLOTS_H
#define BELFRY_FILES_FILE_SLOTS_H

#include "node/core/module.h"

enum file_slot_kind { FILE_SLOT_READ, FILE_SLOT_FETCH, FILE_SLOT_WRITE, FILE_SLOT_KINDS };

/* Starts as zeros. */
struct file_slot {
    struct file_slots *slots; /* NULL: it is neither held nor awaited */
    size_t cost;
    bool is_held;
    void (*resume)(struct file_slot *slot, enum err err);
    struct list link;
    struct timer timer;
};

/* Returns true if the slot is held now. Otherwise `resume` is called later, unless the slot is released first: with OK
 * when it is held, or with ERR_OVERLOADED after ten seconds. */
bool file_slot_take(struct file_slot *slot, struct node_worker *worker, enum file_slot_kind kind, size_t bytes,
                    void (*resume)(struct file_slot *slot, enum err err)) MUST_USE;
/* In any state. */
void file_slot_release(struct file_slot *slot);
/* Hands a held slot to another owner. */
struct file_slot file_slot_move(struct file_slot *slot);

/* The bytes that the slots of one kind have on all workers together. */
size_t file_slots_bytes(void);
/* What work on so many bytes counts against that. Small work counts more, which bounds its number. */
size_t file_slot_cost(size_t bytes);

extern struct module file_slots_module;

#endif
