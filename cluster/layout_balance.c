/* Rates every move and trade between two uneven sets, and takes the best. */
#include "cluster/layout_balance.h"

#include <float.h>
#include <sys/param.h>

#include "cluster/layout_masks.h"
#include "cluster/layout_room.h"

/* Two sets are uneven if one has RATIO times the fill or load of the other, and at least the minimum. From FILL_URGENT
 * on, bytes are evened out whatever that does to the load. */
static const double RATIO = 1.2, FILL_MIN = 0.1, FILL_URGENT = 0.7, LOAD_MIN = 1200;
/* A step must gain this share of the source's weight, or of its average partition if that is less. */
static const double GAIN_OF_SET = 0.05, GAIN_OF_PARTITION = 0.25;
/* Reads and future growth are not measured, so a step that makes the partition counts uneven is worth less. */
static const double UNEVEN_COUNT_WORTH = 0.5;
/* A move is load itself. It must copy no more than the load that it shifts would write in a day. */
static const double BYTES_PER_LOAD_GAIN = 24.0 * 60 * LAYOUT_LOAD_UNIT_BYTES;

struct set_weight {
    uint64_t nodes;
    unsigned partitions;
    double bytes, capacity; /* what its smallest node can hold */
    double loads[LAYOUT_LOAD_PERIODS];
};

/* `partition` goes from one set to the other, and `back` the other way unless it is 0. */
struct trade {
    const struct layout_input *in;
    const struct set_weight *from, *to;
    unsigned partition, back;
};

/* The fill or load of both sets, before and after a trade. */
struct shift {
    double from, to, from_after, to_after;
    double minimum;
};

bool layout_is_at_rest(const struct layout *layout, const struct layout_input *input)
{
    bool rests = layout->sets > 0;
    for (unsigned i = 0; i < layout->nodes_len && rests; i++) {
        rests = layout->nodes[i].set == 0 || input->nodes[i].health == LAYOUT_UP;
    }
    for (unsigned p = 1; p <= layout->partitions && rests; p++) {
        rests = input->voters[p] == layout->holders[p] && input->learners[p] == 0;
    }
    return rests;
}

static double capacity_of(const struct layout_budget *budget, unsigned index)
{
    return (double)layout_bytes(budget->held[index]) + (double)budget->in->nodes[index].room.rows + 1;
}

/* Returns false if a set is incomplete, or a node's room is unknown. */
static bool weigh_sets(const struct layout *layout, const struct layout_budget *budget, struct set_weight *sets)
{
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        struct set_weight *set = &sets[layout->nodes[i].set];
        if (budget->in->nodes[i].reports_room) {
            set->capacity = MIN(set->nodes == 0 ? DBL_MAX : set->capacity, capacity_of(budget, i));
            set->nodes |= bit(i);
        }
    }
    for (unsigned p = 1; p <= layout->partitions; p++) {
        struct set_weight *set = &sets[layout->set_of[p]];
        set->partitions++;
        set->bytes += (double)layout_bytes(budget->in->sizes[p]);
        for (unsigned period = 0; period < LAYOUT_LOAD_PERIODS; period++) {
            set->loads[period] += budget->in->loads[p][period];
        }
    }
    for (unsigned set = 1; set <= layout->sets; set++) {
        if (count(sets[set].nodes) != layout->copies) {
            return false;
        }
    }
    return true;
}

/* ---- rating a trade ---- */

static double bytes_in(const struct trade *trade, unsigned partition)
{
    return partition == 0 ? 0 : (double)layout_bytes(trade->in->sizes[partition]);
}

static struct shift shift_of_fill(const struct trade *trade)
{
    const struct set_weight *from = trade->from, *to = trade->to;
    double moved = bytes_in(trade, trade->partition) - bytes_in(trade, trade->back);
    return (struct shift){from->bytes / from->capacity, to->bytes / to->capacity,
                          (from->bytes - moved) / from->capacity, (to->bytes + moved) / to->capacity, FILL_MIN};
}

static struct shift shift_of_load(const struct trade *trade, unsigned period)
{
    double from = trade->from->loads[period], to = trade->to->loads[period];
    double moved = trade->in->loads[trade->partition][period];
    moved -= trade->back == 0 ? 0 : trade->in->loads[trade->back][period];
    return (struct shift){from, to, from - moved, to + moved, LOAD_MIN};
}

static bool exceeds(double high, double low, double minimum)
{
    return high >= minimum && high > RATIO * low;
}

static double required_share(const struct trade *trade)
{
    return MIN(GAIN_OF_SET, GAIN_OF_PARTITION / trade->from->partitions);
}

/* By how much the higher weight falls; 0: not enough. */
static double gain_of(const struct trade *trade, struct shift shift)
{
    double gain = shift.from - MAX(shift.from_after, shift.to_after);
    return exceeds(shift.from, shift.to, shift.minimum) && gain >= required_share(trade) * shift.from ? gain : 0;
}

/* Whether the sets end uneven and noticeably worse, so that the next step might undo this one. */
static bool does_harm(const struct trade *trade, struct shift shift)
{
    double high = MAX(shift.from_after, shift.to_after), low = MIN(shift.from_after, shift.to_after);
    return exceeds(high, low, shift.minimum) && high > MAX(shift.from, shift.to) * (1 + required_share(trade) / 4);
}

static double rate_by_bytes(const struct trade *trade)
{
    struct shift fill = shift_of_fill(trade);
    double gain = gain_of(trade, fill);
    bool harms_load = gain > 0 && fill.from < FILL_URGENT;
    for (unsigned period = 0; period < LAYOUT_LOAD_PERIODS && harms_load; period++) {
        harms_load = does_harm(trade, shift_of_load(trade, period));
    }
    return harms_load ? 0 : gain;
}

/* The trade must have helped in every period, so bursts and alternating loads move nothing. */
static double rate_by_load(const struct trade *trade)
{
    double gain = DBL_MAX;
    for (unsigned period = 0; period < LAYOUT_LOAD_PERIODS && gain > 0; period++) {
        double then = gain_of(trade, shift_of_load(trade, period));
        gain = MIN(gain, then);
    }
    struct shift fill = shift_of_fill(trade);
    bool fills_up = fill.to_after > MAX(fill.to, FILL_URGENT) || fill.from_after > MAX(fill.from, FILL_URGENT);
    bool pays = bytes_in(trade, trade->partition) + bytes_in(trade, trade->back) <= gain * BYTES_PER_LOAD_GAIN;
    return pays && !fills_up && !does_harm(trade, fill) ? gain : 0;
}

/* ---- choosing one ---- */

static bool has_room(const struct layout_budget *budget, unsigned partition, const struct set_weight *set)
{
    return partition == 0 || layout_budget_fitting(budget, partition, set->nodes, LAYOUT_FIT_HEADROOM) == set->nodes;
}

struct trade_search {
    const struct layout_budget *budget;
    double (*rate)(const struct trade *trade);
    struct trade best;
    double worth;
};

static void consider(struct trade_search *search, struct trade trade)
{
    double worth = trade.from == trade.to ? 0 : search->rate(&trade);
    if (trade.back == 0 && trade.from->partitions <= trade.to->partitions) {
        worth *= UNEVEN_COUNT_WORTH;
    }
    if (worth > search->worth && has_room(search->budget, trade.partition, trade.to) &&
        has_room(search->budget, trade.back, trade.from)) {
        search->best = trade;
        search->worth = worth;
    }
}

static bool take_best(struct layout *layout, const struct set_weight *sets, struct trade_search search)
{
    const struct layout_input *in = search.budget->in;
    for (unsigned p = 1; p <= layout->partitions; p++) {
        const struct set_weight *from = &sets[layout->set_of[p]];
        for (unsigned to = 1; to <= layout->sets; to++) {
            consider(&search, (struct trade){in, from, &sets[to], p, 0});
        }
        for (unsigned back = 1; back <= layout->partitions; back++) {
            consider(&search, (struct trade){in, from, &sets[layout->set_of[back]], p, back});
        }
    }
    if (search.best.partition == 0) {
        return false;
    }
    if (search.best.back != 0) {
        layout->set_of[search.best.back] = layout->set_of[search.best.partition];
    }
    layout->set_of[search.best.partition] = (uint8_t)(search.best.to - sets);
    return true;
}

bool layout_balance(struct layout *layout, const struct layout_input *input)
{
    struct layout_budget budget;
    struct set_weight sets[LAYOUT_SETS_MAX + 1] = {0};
    layout_budget_init(&budget, input);
    return layout_is_at_rest(layout, input) && weigh_sets(layout, &budget, sets) &&
           (take_best(layout, sets, (struct trade_search){.budget = &budget, .rate = rate_by_bytes}) ||
            take_best(layout, sets, (struct trade_search){.budget = &budget, .rate = rate_by_load}));
}
