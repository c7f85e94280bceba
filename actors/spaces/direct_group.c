/* Lists the members of a group conversation. */
#include "actors/spaces/direct_group.h"

#include "actors/spaces/inner.h"
#include "node/base/walk.h"

enum err direct_find_group(struct rows *rows, struct arena *arena, struct id space, struct id account,
                           struct direct_member *out_own, struct direct_member **out_others, size_t *out_len)
{
    struct space_state state = {0};
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    struct direct_member own = {0};
    size_t len = 0;
    TRY(record_load(rows, NULL, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state));
    TRY(state.direct && state.members > 2 && state.members <= LIMIT_DIRECT_MEMBERS ? OK : ERR_NOT_FOUND);
    struct direct_member *others = arena_alloc(arena, (size_t)state.members * sizeof *others);
    for (int64_t i = 0; i < state.members; i++) {
        struct member member = {0};
        struct bytes rest, value;
        TRY(walk_next(&walk, &rest, &value));
        TRY(field_unpack(member_fields, value, &member));
        *(id_eq(member.id, account) ? &own : &others[len++]) =
            (struct direct_member){member.id, arena_copy(arena, member.username)};
    }
    TRY(id_is_none(own.account) ? ERR_NOT_FOUND : OK);
    *out_own = own;
    *out_others = others;
    *out_len = len;
    return OK;
}
