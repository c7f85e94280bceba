/* Adds up and prints what reducers spend. */
#include "tests/stored/spending.h"

#include <inttypes.h>
#include <stdio.h>

#include "actors/queue/limits.h"
#include "actors/shared/budget.h"

enum { SITES_MAX = 1024 };

/* The names are those of spending.sed. */
static struct counter {
    const char *name;
    uint64_t amount;
} counters[] = {{"budget"},       {"queue_moves"}, {"run_moves"},     {"at_work_moves"},
                {"queue_looked"}, {"pick_looked"}, {"search_looked"}, {"looks"}};

static struct site {
    const char *file;
    int line;
} sites[SITES_MAX];

static void note_site(const char *file, int line)
{
    struct site *site = sites;
    while (site->file != NULL && (site->line != line || site->file != file)) {
        site++;
    }
    CHECK(site + 1 < sites + SITES_MAX);
    *site = (struct site){file, line};
}

void spending_add(const char *name, uint64_t before, uint64_t after, const char *file, int line)
{
    if (after == before) {
        return;
    }
    size_t i = 0;
    while (strcmp(counters[i].name, name) != 0) {
        i++;
        CHECK(i < ARRAY_LEN(counters));
    }
    counters[i].amount += after - before;
    note_site(file, line);
}

void spending_print_entry(unsigned partition, uint64_t index, const char *operation)
{
    struct buf amounts = {0};
    for (size_t i = 0; i < ARRAY_LEN(counters); i++) {
        if (counters[i].amount != 0) {
            buf_printf(&amounts, " %s=%" PRIu64, counters[i].name, counters[i].amount);
            counters[i].amount = 0;
        }
    }
    if (amounts.len > 0) {
        (void)printf("spent %u %" PRIu64 "%.*s # %s\n", partition, index, (int)amounts.len, (const char *)amounts.ptr,
                     operation);
    }
    buf_free(&amounts);
}

#define PRINT_LIMIT(name) (void)printf("limit %s %d\n", #name, name)

void spending_print_summary(void)
{
    for (const struct site *site = sites; site->file != NULL; site++) {
        (void)printf("reached %s:%d\n", site->file, site->line);
    }
    PRINT_LIMIT(BUDGET_UNITS);
    PRINT_LIMIT(BUDGET_UNIT_BYTES);
    PRINT_LIMIT(LIMIT_KEY_BATCH_LOOKS);
    PRINT_LIMIT(LIMIT_PICK_LOOKS);
    PRINT_LIMIT(LIMIT_QUEUE_DUE_ALONE);
    PRINT_LIMIT(LIMIT_QUEUE_DUE_MOVES);
    PRINT_LIMIT(LIMIT_QUEUE_MOVE_BYTES);
    PRINT_LIMIT(LIMIT_RECEIVE_LOOKS);
    PRINT_LIMIT(LIMIT_RECLAIM_LOOKS);
    PRINT_LIMIT(LIMIT_RECLAIM_STEP);
}
