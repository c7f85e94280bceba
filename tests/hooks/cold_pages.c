/* With COLD_PAGES=N, the state counts as partly on disk, and a small state behaves as a large one: a leaf or a large
 * value is in memory only if the partition's previous entry has reached it. An entry waits N microseconds for each
 * other one. No rehearsal and no read-ahead helps it, so the counts are those of the worst case.
 *
 * POST /test/pages responds with these lines:
 *   turn PAGES            the most that the writer has read between two looks at its queue: what a write may wait for
 *   entry PAGES KIND OP   the most that one entry of the operation has read
 *   alarm RUNS KIND NAME  for every alarm
 *
 * NO_PAGE_BUDGET plants a fault: background commands have their full size, and do not wait. */
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/exec/background/cold_replicas.h"
#include "node/exec/call.h"
#include "node/partition/command.h"
#include "storage/page_cache.h"
#include "storage/state_inner.h"
#include "tests/hooks/hooks.h"

HOOK(cold_replicas_exist);
HOOK(cold_replicas_note_shown);
HOOK(cold_replicas_thread_pages);
HOOK(mdb_cursor_get);

enum { PAGES_MAX = 1 << 17, TAGS = UINT8_MAX + 1 };

static long page_us = -1;
static bool has_no_budget;
static atomic_uint turn_max, entry_max[TAGS][TAGS], alarm_runs[TAGS][TAGS]; /* by kind and operation */
/* The state writer's. */
static uint64_t entry_index, cached_until[PAGES_MAX]; /* for the entries before that index */
static unsigned turn_pages, entry_pages;
static _Thread_local bool is_applying;
static _Thread_local uint64_t thread_pages;

__attribute__((constructor)) static void read_environment(void)
{
    const char *text = getenv("COLD_PAGES");
    page_us = text == NULL ? -1 : strtol(text, NULL, 10);
    has_no_budget = getenv("NO_PAGE_BUDGET") != NULL;
}

bool cold_pages_are_simulated(void)
{
    return page_us >= 0;
}

static void reach(const void *address)
{
    const size_t page = (uintptr_t)address / PAGE_RUN_BYTES % PAGES_MAX;
    entry_pages += entry_index >= cached_until[page];
    cached_until[page] = entry_index + 2;
}

int hooked_mdb_cursor_get(MDB_cursor *cursor, MDB_val *key, MDB_val *data, MDB_cursor_op op)
{
    const int result = real_mdb_cursor_get(cursor, key, data, op);
    if (is_applying && result == 0 && data != NULL) {
        reach(key->mv_data);
        reach(data->mv_size > 0 ? data->mv_data : key->mv_data);
    }
    return result;
}

void cold_pages_begin_entry(uint64_t index)
{
    entry_index = index;
    is_applying = cold_pages_are_simulated();
    entry_pages = 0;
}

void cold_pages_end_entry(struct bytes payload)
{
    const struct op *op = entry_pages > 0 ? command_op(payload) : NULL;
    is_applying = false;
    if (op != NULL) {
        atomic_uint *most = &entry_max[command_kind(payload)][op->tag];
        *most = MAX(*most, entry_pages);
        thread_pages += entry_pages;
        turn_pages += entry_pages;
        (void)usleep((useconds_t)(page_us * entry_pages));
    }
}

void hooked_cold_replicas_note_shown(const struct node *node)
{
    turn_max = MAX(turn_max, turn_pages);
    turn_pages = 0;
    real_cold_replicas_note_shown(node);
}

uint64_t hooked_cold_replicas_thread_pages(void)
{
    return cold_pages_are_simulated() ? thread_pages : real_cold_replicas_thread_pages();
}

bool hooked_cold_replicas_exist(const struct node *node, unsigned partition)
{
    return !has_no_budget && real_cold_replicas_exist(node, partition);
}

void cold_pages_note_call(const struct call *call)
{
    if (call->is_alarm) {
        atomic_fetch_add_explicit(&alarm_runs[call->kind->id][call->op->tag], 1, memory_order_relaxed);
    }
}

void cold_pages_respond(struct http_conn *conn)
{
    struct buf text = {0};
    buf_printf(&text, "turn %u\n", atomic_load(&turn_max));
    for (const struct kind *const *each = kinds; *each != NULL; each++) {
        const struct kind *kind = *each;
        for (const struct op *op = kind->ops; op->tag != 0; op++) {
            if (entry_max[kind->id][op->tag] > 0) {
                buf_printf(&text, "entry %u %s %s\n", atomic_load(&entry_max[kind->id][op->tag]), kind->name, op->name);
            }
        }
        for (const struct alarm *alarm = kind->alarms; alarm != NULL && alarm->name != NULL; alarm++) {
            buf_printf(&text, "alarm %u %s %s\n", atomic_load(&alarm_runs[kind->id][alarm->op]), kind->name,
                       alarm->name);
        }
    }
    hook_respond(conn, 200, buf_bytes(&text));
    buf_free(&text);
}
