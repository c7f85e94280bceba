/* Max-min fair shares by progressive filling. */
#include "actors/queue/control/shares.h"

#include <sys/param.h>

static uint64_t demand_of(const struct share_claim *claim)
{
    return claim->backlog > 0 ? claim->used + claim->backlog : 0;
}

/* Raises each `next` toward its demand, in equal steps. Returns what is left. */
static uint64_t fill(struct share_claim *claims, size_t len, uint64_t left, unsigned turn)
{
    for (;;) {
        size_t hungry = 0;
        for (size_t i = 0; i < len; i++) {
            hungry += claims[i].next < demand_of(&claims[i]);
        }
        if (hungry == 0 || left == 0) {
            return left;
        }
        const uint64_t step = MAX(left / hungry, 1);
        for (size_t i = 0; i < len; i++) {
            struct share_claim *claim = &claims[(turn + i) % len];
            uint64_t more = MIN(MIN(step, left), demand_of(claim) - MIN(claim->next, demand_of(claim)));
            claim->next += more;
            left -= more;
        }
    }
}

/* What nobody needs is spread evenly, so that a new message rarely waits for a share. */
static void set_targets(struct share_claim *claims, size_t len, uint64_t limit, unsigned turn)
{
    uint64_t left = limit;
    for (size_t i = 0; i < len; i++) {
        claims[i].next = 0;
        left -= claims[i].backlog == 0 ? MIN(left, claims[i].used) : 0;
    }
    left = fill(claims, len, left, turn);
    for (size_t i = 0; i < len; i++) {
        struct share_claim *claim = &claims[(turn + i) % len];
        uint64_t spare = left / len + (i < left % len);
        claim->next += spare + (claim->backlog == 0 && spare > 0 ? claim->used : 0);
    }
}

static uint64_t held_by(const struct share_claim *claim)
{
    return MAX(claim->share, claim->used);
}

static void raise_share(struct share_claim *claim, uint64_t *unheld)
{
    claim->next = MIN(claim->next, held_by(claim) + *unheld);
    *unheld -= claim->next - MIN(claim->next, held_by(claim));
}

bool shares_divide(struct share_claim *claims, size_t len, uint64_t limit, unsigned turn)
{
    uint64_t held = 0;
    bool is_unfair = false, is_short = false;
    set_targets(claims, len, limit, turn);
    for (size_t i = 0; i < len; i++) {
        held += held_by(&claims[i]);
        is_unfair = is_unfair || claims[i].share < MIN(claims[i].next, demand_of(&claims[i]));
    }
    uint64_t unheld = limit - MIN(held, limit);
    for (size_t i = 0; i < len; i++) { /* nobody gives anything up unless another needs it */
        struct share_claim *claim = &claims[(turn + i) % len];
        if (held > limit) { /* the limit was lowered: even replacing a finished message would exceed it */
            claim->next = MIN(claim->next, claim->share);
        } else if (!is_unfair) {
            claim->next = MAX(claim->next, claim->share);
        }
        if (claim->backlog > 0) {
            raise_share(claim, &unheld);
        }
    }
    for (size_t i = 0; i < len; i++) {
        struct share_claim *claim = &claims[(turn + i) % len];
        if (claim->backlog == 0) {
            raise_share(claim, &unheld);
        }
        is_short = is_short || claim->next < demand_of(claim);
    }
    return is_short;
}
