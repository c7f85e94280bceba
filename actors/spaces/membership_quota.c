/* Counts an account's communities, and compares them with its quota. */
#include "actors/spaces/membership_quota.h"

#include "actors/features.h"
#include "actors/services/known_usage.h"
#include "actors/services/leaders.h"
#include "actors/spaces/inner.h"
#include "node/base/walk.h"

const struct field membership_quota_fields[] = {FIELD_INT(1, membership_quota, max, 0, INT64_MAX, 0),
                                                FIELD_INT(2, membership_quota, elsewhere, 0, INT64_MAX, 0), FIELDS_END};

/* ---- procedures ---- */

bool membership_quota_applies(const struct procedure *p)
{
    return p->caller.role != ROLE_ADMIN && p->quotas != NULL && p->quotas->list[QUOTA_SPACES] != INT64_MAX;
}

void membership_quota_read(struct procedure *p, unsigned partition)
{
    procedure_read(p, membership_quota_applies(p) ? PROCEDURE_ALL_PARTITIONS : partition);
}

/* A partition without a leader counts with what this node has read there last. */
static enum err count_in(struct procedure *p, unsigned partition, uint64_t *out)
{
    const struct usage_counter counter = {p->caller.account, TABLE_SPACE_BY_MEMBER, partition};
    if (procedure_is_unreachable(p, partition)) {
        *out = (uint64_t)procedure_known_usage(p, counter);
        return OK;
    }
    TRY(walk_count(procedure_rows(p, partition), counter.table, id_bytes(&counter.account), out));
    procedure_note_usage(p, counter, (int64_t)*out);
    return OK;
}

enum err membership_quota_count(struct procedure *p, unsigned home, struct membership_quota *out)
{
    int64_t max = p->quotas->list[QUOTA_SPACES], elsewhere = 0;
    if (max == QUOTA_BY_PARTITIONS) {
        max = (int64_t)p->partitions * LIMIT_SPACES_OF_ACCOUNT;
    }
    for (unsigned partition = 1; partition <= p->partitions; partition++) {
        uint64_t count = 0;
        if (partition != home) {
            TRY(count_in(p, partition, &count));
        }
        elsewhere += (int64_t)count;
    }
    FIELD_SET(membership_quota_fields, out, struct membership_quota, max, max);
    FIELD_SET(membership_quota_fields, out, struct membership_quota, elsewhere, elsewhere);
    return OK;
}

/* ---- reducers ---- */

enum err membership_quota_check(struct command_context *ctx, const struct membership_quota *quota,
                                const struct id *space)
{
    uint64_t here;
    if (!FIELD_HAS(membership_quota_fields, quota, struct membership_quota, max)) {
        return OK;
    }
    if (space != NULL) {
        struct id_pair key = id_pair(ctx->caller.account, *space);
        struct bytes value;
        enum err err = rows_get(ctx->rows, TABLE_SPACE_BY_MEMBER, id_pair_bytes(&key), &value);
        if (err != ERR_NOT_FOUND) {
            return err; /* a member may join again */
        }
    }
    TRY(walk_count(ctx->rows, TABLE_SPACE_BY_MEMBER, id_bytes(&ctx->caller.account), &here));
    if (here + (uint64_t)quota->elsewhere >= (uint64_t)quota->max) {
        return context_limit(ctx, ERR_LIMIT_REACHED,
                             "An account can belong to at most %lld communities: leave one first",
                             (long long)quota->max);
    }
    return OK;
}

int membership_bound(unsigned known)
{
    return known >= MEMBERSHIP_QUOTA_SINCE ? LIMIT_SPACES_IN_PARTITION : LIMIT_SPACES_OF_ACCOUNT;
}

enum err membership_check_bound(struct command_context *ctx, struct id account)
{
    uint64_t here;
    TRY(walk_count(ctx->rows, TABLE_SPACE_BY_MEMBER, id_bytes(&account), &here));
    if (here >= (uint64_t)membership_bound(ctx->known)) {
        return context_limit(ctx, ERR_LIMIT_REACHED,
                             "An account can belong to at most %d communities per partition: leave one first",
                             membership_bound(ctx->known));
    }
    return OK;
}
