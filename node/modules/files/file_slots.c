/* A weighted semaphore for each worker and kind of file work. */
#include "node/modules/files/file_slots.h"

#include <sys/param.h>

#include "node/admission/memory.h"

enum { BUDGET_SHARE = 64, BYTES_MIN = 2 << 20, BYTES_MAX = 16 << 20 };
enum { WAIT_MS = 10000, COST_MIN = 64 << 10 };

struct file_slots {
    struct node_worker *worker; /* NULL before the first use */
    size_t used;
    struct list waiting;
};

size_t file_slots_bytes(void)
{
    return MIN(MAX(memory_budget() / BUDGET_SHARE, BYTES_MIN), BYTES_MAX);
}

size_t file_slot_cost(size_t bytes)
{
    return MAX(bytes, COST_MIN);
}

static bool try_hold(struct file_slot *slot)
{
    struct file_slots *slots = slot->slots;
    if (slots->used < file_slots_bytes() / slots->worker->node->workers_len) {
        slots->used += slot->cost;
        slot->is_held = true;
    }
    return slot->is_held;
}

static void on_timer(struct timer *timer)
{
    struct file_slot *slot = container_of(timer, struct file_slot, timer);
    if (!slot->is_held) {
        file_slot_release(slot);
    }
    slot->resume(slot, slot->is_held ? OK : ERR_OVERLOADED);
}

bool file_slot_take(struct file_slot *slot, struct node_worker *worker, enum file_slot_kind kind, size_t bytes,
                    void (*resume)(struct file_slot *slot, enum err err))
{
    struct file_slots *slots = (struct file_slots *)module_worker_state(worker, &file_slots_module) + kind;
    CHECK(slot->slots == NULL);
    if (slots->worker == NULL) {
        slots->worker = worker;
        list_init(&slots->waiting);
    }
    *slot = (struct file_slot){.slots = slots, .cost = file_slot_cost(bytes), .resume = resume, .timer.fire = on_timer};
    if (try_hold(slot)) { /* while any waits, all are in use */
        return true;
    }
    list_add_tail(&slots->waiting, &slot->link);
    worker_timer(&worker->worker, &slot->timer, WAIT_MS);
    return false;
}

void file_slot_release(struct file_slot *slot)
{
    struct file_slots *slots = slot->slots;
    if (slots == NULL) {
        return;
    }
    timers_clear(&slots->worker->worker.timers, &slot->timer);
    if (slot->is_held) {
        slots->used -= slot->cost;
    } else {
        list_remove(&slot->link);
    }
    slot->slots = NULL;
    slot->is_held = false;
    while (!list_empty(&slots->waiting) && try_hold(container_of(slots->waiting.next, struct file_slot, link))) {
        struct file_slot *next = container_of(list_pop(&slots->waiting), struct file_slot, link);
        worker_timer(&slots->worker->worker, &next->timer, 0); /* so no other request runs inside the caller */
    }
}

struct file_slot file_slot_move(struct file_slot *slot)
{
    struct file_slot moved = *slot;
    CHECK(slot->is_held && slot->timer.slot == 0);
    *slot = (struct file_slot){0};
    return moved;
}

struct module file_slots_module = {.worker_size = FILE_SLOT_KINDS * sizeof(struct file_slots)};
