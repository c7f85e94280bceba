/* Keeps the set of disabled operations, and applies --disable-operations to it. */
#include "node/core/disabled_operations.h"

#include "node/core/metrics.h"
#include "node/core/module.h"
#include "node/core/sibling_routes.h"

static const char *const reason_names[] = {[DISABLED_BY_SETTING] = "setting", [DISABLED_BY_CRASHES] = "crashes"};

static atomic_bool disabled[OPERATIONS_MAX][DISABLED_REASONS];
static atomic_int counts[DISABLED_REASONS];
static atomic_uint generation;

static bool has_reason(unsigned id)
{
    return atomic_load(&disabled[id][DISABLED_BY_SETTING]) || atomic_load(&disabled[id][DISABLED_BY_CRASHES]);
}

bool operation_is_disabled(const struct op *op)
{
    int count = atomic_load(&counts[DISABLED_BY_SETTING]) + atomic_load(&counts[DISABLED_BY_CRASHES]);
    return UNLIKELY(count > 0) && has_reason(operation_id(op));
}

const char *operation_find_crashed(void)
{
    for (unsigned id = 1; id <= operations_count(); id++) {
        if (atomic_load(&disabled[id][DISABLED_BY_CRASHES])) {
            return operation_name(id);
        }
    }
    return NULL;
}

void operation_set_disabled(struct log *log, unsigned id, enum disabled_reason reason, bool is_disabled)
{
    if (atomic_exchange(&disabled[id][reason], is_disabled) == is_disabled) {
        return;
    }
    atomic_fetch_add(&counts[reason], is_disabled ? 1 : -1);
    atomic_fetch_add(&generation, 1);
    enum log_level level = reason == DISABLED_BY_CRASHES ? LOG_ERROR : LOG_WARN;
    if (is_disabled && log_wants(log, level)) {
        struct log_line line = log_begin(log, level, "operation disabled");
        log_word(&line, "operation", bytes_str(operation_name(id)));
        log_word(&line, "reason", bytes_str(reason_names[reason]));
        log_end(&line);
    } else if (!has_reason(id) && log_wants(log, LOG_INFO)) {
        struct log_line line = log_begin(log, LOG_INFO, "operation enabled");
        log_word(&line, "operation", bytes_str(operation_name(id)));
        log_end(&line);
    }
}

unsigned disabled_operations_generation(void)
{
    return atomic_load(&generation);
}

static void reload(struct node *node, const struct config *config)
{
    bool is_listed[OPERATIONS_MAX] = {0};
    struct buf why = {0};
    CHECK(operations_parse(config->disable_operations, is_listed, &why));
    for (unsigned id = 1; id <= operations_count(); id++) {
        operation_set_disabled(node->log, id, DISABLED_BY_SETTING, is_listed[id]);
    }
    sibling_routes_warn(node->log, config, is_listed);
}

static void run(struct node *node)
{
    reload(node, &node->config);
}

static void write_metrics(struct node *node, struct buf *out)
{
    (void)node;
    metrics_head(out, "belfry_operations_disabled", "gauge",
                 "Routes, alarms and background jobs that are disabled on this node, by a setting or after crashes.");
    for (size_t reason = 0; reason < DISABLED_REASONS; reason++) {
        buf_printf(out, "belfry_operations_disabled{reason=\"%s\"} %d\n", reason_names[reason],
                   atomic_load(&counts[reason]));
    }
}

struct module disabled_operations_module = {.run = run, .reload = reload, .metrics = write_metrics};
