/* Names and revokes the sessions of facade tokens. */
#include "actors/facades/sign_out.h"

#include "actors/auth/limits.h"
#include "actors/system/system.h"
#include "node/base/limits.h"

struct id facade_new_session(struct procedure *p, struct id account)
{
    uint64_t chance = 0;
    p->services->random(p, &chance, sizeof chance);
    return id_make(p->now_ms, id_partition(account), chance);
}

enum err facade_revoke_session(struct procedure *p)
{
    if (!id_is_none(p->caller.session)) {
        struct revoke *revoke = arena_zalloc(p->arena, sizeof *revoke);
        FIELD_SET(revoke_fields, revoke, struct revoke, session, p->caller.session);
        FIELD_SET(revoke_fields, revoke, struct revoke, keep_ms, LIMIT_FACADE_TOKEN_S * 1000LL);
        procedure_command(p, KIND_SYSTEM, SYSTEM_REVOKE, system_address, revoke, false);
    }
    return OK;
}
