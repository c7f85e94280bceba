/* Each account's storage as a node knows it: the result of the last pass over the data, plus the writes that the node
 * has admitted since that pass began. With more than LEDGER_ACCOUNTS_MAX accounts it forgets the smaller half. Not
 * thread-safe. */
#ifndef BELFRY_USAGE_LEDGER_H
#define BELFRY_USAGE_LEDGER_H

#include "actors/services/storage_usage.h"
#include "node/base/map.h"

enum { LEDGER_ACCOUNTS_MAX = 20000 };

struct ledger_entry {
    struct id account;
    struct ledger_counts {
        int64_t measured, found;   /* by the last pass, and by the running one */
        int64_t admitted, covered; /* since the last pass began, and the part of that before the running one */
        int64_t in_flight;         /* the part of `admitted` that a pass may not find yet */
        int64_t unreachable;       /* the part of `measured` that was last seen in partitions that are down */
    } of[USAGE_CATEGORIES];
    struct topic_size largest, largest_found; /* by the last pass over USAGE_TOPICS, and by the running one */
};

struct usage_ledger {
    struct map accounts;
    bool was_incomplete[USAGE_CATEGORIES]; /* the last pass */
};

void ledger_init(struct usage_ledger *ledger);
void ledger_close(struct usage_ledger *ledger);
/* Finds or adds the account. The entry is valid until the next call of a function that takes the ledger. */
struct ledger_entry *ledger_entry(struct usage_ledger *ledger, struct id account);
struct account_usage ledger_usage(const struct ledger_entry *entry);
/* Between these two, the pass adds to `found`. */
void ledger_begin_pass(struct usage_ledger *ledger, enum usage_category category);
/* A pass is incomplete if it could not read some partition. What the first such pass lacks, compared with the one
 * before, counts until a pass is complete again. */
void ledger_end_pass(struct usage_ledger *ledger, enum usage_category category, bool is_complete);
/* Writes up to `limit` accounts that store anything, largest first, and returns their number. */
size_t ledger_largest(const struct usage_ledger *ledger, struct account_usage *out, size_t limit);

#endif
