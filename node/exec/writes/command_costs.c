/* Sums up the costs of commands by operation, and warns of the costly ones. */
#include "node/exec/writes/command_costs.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/core/metrics.h"

/* Either takes the state writer tens of milliseconds. */
enum { COSTLY_ROWS = 100000, COSTLY_BYTES = 128 << 20 };
enum { WARNING_INTERVAL_MS = 60000 }; /* for each operation */

enum series { ROWS_TOTAL, BYTES_TOTAL, ROWS_MAX, BYTES_MAX, SERIES };
static const struct {
    const char *name, *type, *help;
} families[SERIES] = {
    [ROWS_TOTAL] = {"belfry_command_rows_total", "counter", "Rows that commands looked up, wrote or deleted."},
    [BYTES_TOTAL] = {"belfry_command_bytes_total", "counter", "Bytes of the rows that commands read or wrote."},
    [ROWS_MAX] = {"belfry_command_max_rows", "gauge", "The most rows that one command has touched since the start."},
    [BYTES_MAX] = {"belfry_command_max_bytes", "gauge",
                   "The most bytes that one command has touched since the start."}};

/* Only the state writer changes these, so an update needs no locked instruction. */
struct operation_costs {
    _Atomic uint64_t values[SERIES];
    int64_t quiet_until_ms; /* on the boot clock */
};

struct command_costs {
    struct operation_costs *by_kind[UINT8_MAX + 1]; /* each by the operation's tag */
    _Atomic uint64_t costly;
};

static uint64_t load(const struct operation_costs *costs, enum series series)
{
    return atomic_load_explicit(&costs->values[series], memory_order_relaxed);
}

static void add(struct operation_costs *costs, enum series total, enum series max, uint64_t value)
{
    atomic_store_explicit(&costs->values[total], load(costs, total) + value, memory_order_relaxed);
    atomic_store_explicit(&costs->values[max], MAX(load(costs, max), value), memory_order_relaxed);
}

static void log_costly(struct node *node, unsigned partition, const struct outcome *outcome)
{
    const struct kind *kind = kind_find(outcome->kind);
    struct log_line line = log_begin(node->log, LOG_WARN, "costly command");
    log_word(&line, "kind", bytes_str(kind->name));
    log_word(&line, "operation", bytes_str(kind_op(kind, outcome->op)->name));
    log_int(&line, "rows", (int64_t)outcome->cost.rows);
    log_int(&line, "bytes", (int64_t)outcome->cost.bytes);
    log_int(&line, "partition", partition);
    log_int(&line, "index", (int64_t)outcome->reply.index);
    log_end(&line);
}

void command_costs_add(struct node *node, unsigned partition, const struct outcome *outcome)
{
    struct command_costs *all = module_state(node, &command_costs_module);
    if (outcome->cost.rows == 0) {
        return;
    }
    struct operation_costs *costs = &all->by_kind[outcome->kind][outcome->op];
    add(costs, ROWS_TOTAL, ROWS_MAX, outcome->cost.rows);
    add(costs, BYTES_TOTAL, BYTES_MAX, outcome->cost.bytes);
    if (LIKELY(outcome->cost.rows <= COSTLY_ROWS && outcome->cost.bytes <= COSTLY_BYTES)) {
        return;
    }
    atomic_fetch_add(&all->costly, 1);
    int64_t now_ms = clock_boot_ms(node->clock);
    if (now_ms >= costs->quiet_until_ms && log_wants(node->log, LOG_WARN)) {
        costs->quiet_until_ms = now_ms + WARNING_INTERVAL_MS;
        log_costly(node, partition, outcome);
    }
}

static void write_family(const struct command_costs *all, enum series series, struct buf *out)
{
    metrics_head(out, families[series].name, families[series].type, families[series].help);
    for (size_t k = 0; kinds[k] != NULL; k++) {
        for (const struct op *op = kinds[k]->ops; op->tag != 0; op++) {
            uint64_t value = load(&all->by_kind[kinds[k]->id][op->tag], series);
            if (value > 0) {
                buf_printf(out, "%s{kind=\"%s\",op=\"%s\"} %llu\n", families[series].name, kinds[k]->name, op->name,
                           (unsigned long long)value);
            }
        }
    }
}

static void write_metrics(struct node *node, struct buf *out)
{
    const struct command_costs *all = module_state(node, &command_costs_module);
    for (unsigned series = 0; series < SERIES; series++) {
        write_family(all, (enum series)series, out);
    }
    metrics_single(out, "belfry_commands_costly_total", "counter",
                   "Commands that touched more than 100,000 rows or 128 MiB.", (double)atomic_load(&all->costly));
}

static void *create(struct node *node)
{
    struct command_costs *all = mem_zalloc(sizeof *all);
    (void)node;
    for (size_t k = 0; kinds[k] != NULL; k++) {
        all->by_kind[kinds[k]->id] = mem_zalloc((UINT8_MAX + 1) * sizeof(struct operation_costs));
    }
    return all;
}

static void destroy(void *state)
{
    struct command_costs *all = state;
    for (size_t k = 0; kinds[k] != NULL; k++) {
        free(all->by_kind[kinds[k]->id]);
    }
    free(all);
}

struct module command_costs_module = {.create = create, .destroy = destroy, .metrics = write_metrics};
