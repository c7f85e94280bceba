/* A kind that only the next release has: what comes later, one of each, all `since` 7. build/belfry_next is belfry with
 * it, and one command version ahead (tests/e2e/upgrades/upgrade_test.py); build/belfry is the release before. */
#ifndef BELFRY_TESTS_NEXT_NEXT_H
#define BELFRY_TESTS_NEXT_NEXT_H

struct kind;
extern const struct kind next_kind;

#endif
