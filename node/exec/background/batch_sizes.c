/* Keeps the size of each background command in each partition, under one mutex. */
#include "node/exec/background/batch_sizes.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#include "cluster/layout_types.h"
#include "node/exec/background/batch_size.h"

struct batch_sizes {
    pthread_mutex_t mutex;
    unsigned len;
    struct background_op {
        uint8_t kind, op, pages_each;
    } ops[BACKGROUND_OPS_MAX];
    struct batch_size *by_partition[LAYOUT_PARTITIONS_MAX + 1]; /* each by the operation's number; NULL: unused */
};

static struct batch_sizes *sizes_of(const struct node *node)
{
    return module_state(node, &batch_sizes_module);
}

unsigned batch_sizes_op_number(const struct node *node, struct batch_key key)
{
    const struct batch_sizes *sizes = sizes_of(node);
    for (unsigned i = 0; i < sizes->len; i++) {
        if (sizes->ops[i].kind == key.kind && sizes->ops[i].op == key.op) {
            return i;
        }
    }
    return BACKGROUND_OPS_MAX;
}

/* Returns NULL, without the mutex, if the key names no background command. */
static struct batch_size *lock_size(const struct node *node, struct batch_key key)
{
    struct batch_sizes *sizes = sizes_of(node);
    const unsigned number = batch_sizes_op_number(node, key);
    if (number == BACKGROUND_OPS_MAX || key.partition > LAYOUT_PARTITIONS_MAX) {
        return NULL;
    }
    CHECK(pthread_mutex_lock(&sizes->mutex) == 0);
    if (sizes->by_partition[key.partition] == NULL) {
        sizes->by_partition[key.partition] = mem_zalloc(sizes->len * sizeof(struct batch_size));
    }
    struct batch_size *size = &sizes->by_partition[key.partition][number];
    size->base = MAX(1U, (unsigned)COMMAND_PAGES / sizes->ops[number].pages_each);
    return size;
}

static void unlock(const struct node *node)
{
    CHECK(pthread_mutex_unlock(&sizes_of(node)->mutex) == 0);
}

unsigned batch_sizes_next(const struct node *node, struct batch_key key)
{
    struct batch_size *size = lock_size(node, key);
    if (size == NULL) {
        return BATCH_ITEMS_MAX;
    }
    const unsigned items = batch_size_next(size, clock_boot_ms(node->clock));
    unlock(node);
    return items;
}

void batch_sizes_note_pages(const struct node *node, struct batch_key key, uint64_t pages)
{
    struct batch_size *size = lock_size(node, key);
    if (size != NULL) {
        batch_size_note_pages(size, pages, clock_boot_ms(node->clock));
        unlock(node);
    }
}

bool batch_sizes_note_end(const struct node *node, struct batch_key key, bool is_full)
{
    struct batch_size *size = lock_size(node, key);
    if (size == NULL) {
        return false;
    }
    const int64_t now_ms = clock_boot_ms(node->clock);
    batch_size_note_end(size, is_full, now_ms);
    const bool is_cold = batch_size_is_cold(size, now_ms);
    unlock(node);
    return is_cold;
}

bool batch_sizes_is_warm(const struct node *node, struct batch_key key)
{
    const struct batch_size *size = lock_size(node, key);
    if (size == NULL) {
        return false;
    }
    const bool is_warm = batch_size_is_warm(size, clock_boot_ms(node->clock));
    unlock(node);
    return is_warm;
}

static void *create(struct node *node)
{
    struct batch_sizes *sizes = mem_zalloc(sizeof *sizes);
    (void)node;
    CHECK(pthread_mutex_init(&sizes->mutex, NULL) == 0);
    for (size_t k = 0; kinds[k] != NULL; k++) {
        for (const struct op *op = kinds[k]->ops; op->tag != 0; op++) {
            if (op->background.pages_each > 0) {
                CHECK(sizes->len < BACKGROUND_OPS_MAX);
                sizes->ops[sizes->len++] = (struct background_op){kinds[k]->id, op->tag, op->background.pages_each};
            }
        }
    }
    return sizes;
}

static void destroy(void *state)
{
    struct batch_sizes *sizes = state;
    for (size_t p = 0; p < ARRAY_LEN(sizes->by_partition); p++) {
        free(sizes->by_partition[p]);
    }
    (void)pthread_mutex_destroy(&sizes->mutex);
    free(sizes);
}

struct module batch_sizes_module = {.create = create, .destroy = destroy};
