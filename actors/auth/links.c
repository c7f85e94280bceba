/* Refuses a link that was issued for an earlier address. */
#include "actors/auth/links.h"

#include "actors/features.h"

enum err links_check_recipient(const struct command_context *ctx, struct bytes recipient, struct bytes address)
{
    bool is_stale = ctx->known >= LINKS_END_SINCE && recipient.len > 0 && !bytes_eq(recipient, address);
    return is_stale ? ERR_CONFLICT : OK;
}
