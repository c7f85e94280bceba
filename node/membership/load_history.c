/* Samples the loads that the leaders report, once a second. */
#include "node/membership/load_history.h"

#include <sys/param.h>

#include "node/core/module.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"

extern struct module load_history_module;

enum { SAMPLE_MS = 1000, SAMPLES_WHEN_OFF = 60, RESTS_PER_HISTORY = 20 };

/* The first worker writes it. */
struct load_history {
    int64_t sampled_ms;
    uint64_t samples;    /* of the current period */
    atomic_uint periods; /* that have ended */
    struct partition_load {
        uint64_t sum, last_sum; /* of the current period, and the one before */
        _Atomic uint32_t periods[LAYOUT_LOAD_PERIODS], sustained, recent;
    } partitions[LAYOUT_PARTITIONS_MAX + 1];
};

static void end_period(struct load_history *history, unsigned partitions)
{
    unsigned ended = history->periods;
    for (unsigned p = 1; p <= partitions; p++) {
        struct partition_load *load = &history->partitions[p];
        uint32_t lowest = UINT32_MAX;
        load->periods[ended % LAYOUT_LOAD_PERIODS] = (uint32_t)(load->sum / history->samples);
        for (unsigned i = 0; i <= ended && i < LAYOUT_LOAD_PERIODS; i++) {
            lowest = MIN(lowest, load->periods[i]);
        }
        load->sustained = lowest;
        load->last_sum = load->sum;
        load->sum = 0;
    }
    history->samples = 0;
    history->periods++;
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct load_history *history = module_state(node, &load_history_module);
    int64_t now_ms = clock_boot_ms(node->clock);
    if (now_ms / SAMPLE_MS == history->sampled_ms / SAMPLE_MS) {
        return;
    }
    uint64_t history_s = (uint64_t)node->config.rebalance_after_s;
    uint64_t period_samples = history_s == 0 ? SAMPLES_WHEN_OFF : MAX(1, history_s / LAYOUT_LOAD_PERIODS);
    history->sampled_ms = now_ms;
    history->samples++;
    for (unsigned p = 1; p <= node->data_partitions; p++) {
        struct partition_load *load = &history->partitions[p];
        uint64_t reported = statuses_weight(node, atomic_load(&node->partitions[p].leader_replica), p).load;
        load->sum += MIN(reported, UINT32_MAX);
        load->recent =
            (uint32_t)((load->last_sum + load->sum) / (history->samples + (history->periods > 0 ? period_samples : 0)));
    }
    if (history->samples >= period_samples) {
        end_period(history, node->data_partitions);
    }
}

void load_history_read(const struct node *node, struct layout_input *input)
{
    const struct load_history *history = module_state(node, &load_history_module);
    for (unsigned p = 1; p <= node->data_partitions; p++) {
        for (unsigned i = 0; i < LAYOUT_LOAD_PERIODS; i++) {
            input->loads[p][i] = history->partitions[p].periods[i];
        }
    }
}

bool load_history_sustained(const struct node *node, uint32_t *out)
{
    const struct load_history *history = module_state(node, &load_history_module);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        out[p] = node->config.rebalance_after_s == 0 ? 0 : history->partitions[p].sustained;
    }
    return history->periods >= LAYOUT_LOAD_PERIODS;
}

uint64_t load_history_recent(const struct node *node, unsigned partition)
{
    const struct load_history *history = module_state(node, &load_history_module);
    return history->partitions[partition].recent;
}

int64_t load_history_rest_ms(const struct node *node)
{
    return node->config.rebalance_after_s == 0 ? INT64_MAX : node->config.rebalance_after_s * 1000 / RESTS_PER_HISTORY;
}

struct module load_history_module = {.size = sizeof(struct load_history), .tick = tick, .needs_storage = true};
