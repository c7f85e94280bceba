/* Converts a fork between its stored and its exported form. */
#include "actors/queue/export/exported_fork.h"

#include "node/codec/field_any.h"

static const char digits[] = "0123456789abcdef";
enum { RADIX = sizeof digits - 1, CHILD_DIGITS = 2 };
_Static_assert(LIMIT_FORK_TARGETS <= RADIX && (int)CHILD_STATES <= RADIX, "each is one digit");

const struct field exported_fork_fields[] = {
    FIELD_INT(1, exported_fork, step, 1, INT32_MAX, FIELD_REQUIRED),
    FIELD_ANY(2, exported_fork, data, LIMIT_FORK_DATA_BYTES, FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_OBJECTS(3, exported_fork, targets, fork_target_fields, struct fork_target, 0, LIMIT_FORK_TARGETS, 0),
    FIELD_STRING(4, exported_fork, children, 0, (int64_t)CHILD_DIGITS *LIMIT_FORK_CHILDREN, FIELD_IN_BYTES),
    FIELDS_END};
#define OUT(member, value) FIELD_SET(exported_fork_fields, out, struct exported_fork, member, value)

enum err exported_fork_encode(const struct job_note *note, struct arena *arena, struct exported_fork *out)
{
    struct fork_state fork;
    TRY(fork_note_check(note));
    TRY(fork_state_read(note, &fork));
    char *children = arena_alloc(arena, CHILD_DIGITS * fork_child_count(&fork));
    for (size_t i = 0; i < fork_child_count(&fork); i++) {
        const struct fork_slot slot = fork_slot_decode(fork.slots.ptr, i);
        children[CHILD_DIGITS * i] = digits[slot.target];
        children[CHILD_DIGITS * i + 1] = digits[child_state_shown(slot.state)];
    }
    OUT(step, fork.step);
    OUT(targets, fork.targets);
    OUT(children, bytes_of(children, CHILD_DIGITS * fork_child_count(&fork)));
    if (FORK_HAS_DATA(&fork)) {
        OUT(data, fork.data);
    }
    return OK;
}

/* Returns RADIX for any other character. */
static unsigned value_of(uint8_t digit)
{
    const char *found = memchr(digits, digit, RADIX);
    return found != NULL ? (unsigned)(found - digits) : RADIX;
}

enum err exported_fork_decode(const struct exported_fork *in, struct arena *arena, struct fork_state *out)
{
    struct fork_target targets[LIMIT_FORK_TARGETS];
    const size_t len = in->children.len / CHILD_DIGITS;
    uint8_t *slots = arena_alloc(arena, len * FORK_SLOT_BYTES);
    for (size_t i = 0; i < len; i++) {
        const uint8_t *child = in->children.ptr + CHILD_DIGITS * i;
        if (value_of(child[1]) == CHILD_REPLAYED) {
            return ERR_CORRUPT;
        }
        fork_slot_encode(slots, i, (struct fork_slot){.target = value_of(child[0]), .state = value_of(child[1])});
    }
    *out = (struct fork_state){0};
    FORK_SET(out, step, in->step);
    FORK_SET(out, targets, in->targets);
    FORK_SET(out, slots, bytes_of(slots, len * FORK_SLOT_BYTES));
    if (FIELD_HAS(exported_fork_fields, in, struct exported_fork, data)) {
        FORK_SET(out, data, in->data);
    }
    return in->step > 0 && in->children.len % CHILD_DIGITS == 0 ? fork_targets_read(out, targets) : ERR_CORRUPT;
}
