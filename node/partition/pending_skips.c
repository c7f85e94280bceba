/* Finds the skip commands among log entries. */
#include "node/partition/pending_skips.h"

#include <stdlib.h>

#include "actors/system/skips.h"
#include "actors/system/system.h"
#include "node/partition/command.h"

void pending_skips_close(struct pending_skips *skips)
{
    free(skips->list);
    *skips = (struct pending_skips){0};
}

uint64_t pending_skips_target(const struct raft_group_entry *entry)
{
    if (LIKELY(entry->kind != ENTRY_COMMAND || !command_is(entry->payload, KIND_SYSTEM, SYSTEM_SKIP))) {
        return 0;
    }
    struct command command;
    struct skipped_entry in = {0};
    if (command_decode(entry->payload, &command) != OK ||
        field_unpack(skipped_entry_fields, command.params, &in) != OK) {
        return 0;
    }
    return (uint64_t)in.index;
}

void pending_skips_note(struct pending_skips *skips, const struct raft_group_entry *entry)
{
    while (skips->len > 0 && skips->list[skips->len - 1].at >= entry->index) {
        skips->len--;
    }
    uint64_t target = pending_skips_target(entry);
    if (target != 0) {
        skips->list = mem_realloc(skips->list, (skips->len + 1) * sizeof *skips->list);
        skips->list[skips->len++] = (struct pending_skip){entry->index, target};
    }
}

void pending_skips_trim(struct pending_skips *skips, uint64_t index)
{
    while (skips->len > 0 && skips->list[0].at <= index) {
        skips->len--;
        memmove(skips->list, skips->list + 1, skips->len * sizeof *skips->list);
    }
}

uint64_t pending_skips_find(const struct pending_skips *skips, uint64_t target)
{
    for (size_t i = 0; i < skips->len; i++) {
        if (skips->list[i].target == target) {
            return skips->list[i].at;
        }
    }
    return 0;
}
