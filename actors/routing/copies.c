/* Brings a change of a routing setting to every data partition. */
#include "actors/routing/copies.h"

#include "actors/features.h"
#include "actors/routing/routing.h"
#include "actors/shared/follow_up.h"

#define DECISION_KEY BYTES_LIT("decision")
#define COPY_KEY BYTES_LIT("copy")

enum { VERSION_RANDOM_BITS = 24 };

int64_t routing_next_version(struct procedure *p, int64_t newest)
{
    uint32_t chance;
    p->services->random(p, &chance, sizeof chance);
    return ((newest >> VERSION_RANDOM_BITS) + 1) << VERSION_RANDOM_BITS | chance >> (32 - VERSION_RANDOM_BITS);
}

void routing_send_change(struct procedure *p, uint8_t op, unsigned home, const void *in)
{
    procedure_command(p, KIND_ROUTING, op, (struct address){home, DECISION_KEY}, in, false);
}

bool routing_decides(const struct command_context *ctx)
{
    return ctx->known >= FOLLOW_UPS_SINCE && bytes_eq(ctx->key, DECISION_KEY);
}

enum err routing_send_copies(struct command_context *ctx, uint8_t op, const void *in)
{
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        if (partition != ctx->partition) {
            TRY(follow_up_send(ctx, KIND_ROUTING, op, (struct address){partition, COPY_KEY}, in));
        }
    }
    return OK;
}
