/* Turns a key's scopes into a filter of events. */
#include "actors/messages/stream_scopes.h"

#include "actors/system/api_key_scopes.h"

enum err stream_scopes_load(struct query_context *ctx, struct stream_scopes *out)
{
    struct scopes scopes = {0};
    if (caller_has_key(&ctx->caller)) {
        TRY(scopes_of_key(ctx->rows(ctx, 0), &ctx->caller, &scopes));
    }
    *out = (struct stream_scopes){.reads_reminders = !scopes.is_narrowed, .reads_chats = !scopes.is_narrowed};
    struct id *channels = arena_alloc(ctx->arena, (scopes.len + 1) * sizeof *channels);
    size_t len = 0;
    for (size_t i = 0; i < scopes.len; i++) {
        const struct scope *scope = &scopes.list[i];
        if (scope->access != SCOPE_READ) {
            continue;
        }
        if (scope->area == SCOPE_REMINDERS) {
            out->reads_reminders = true;
        } else if (scope->area == SCOPE_CHANNELS && scope->name.len == 0) {
            out->reads_chats = true;
        } else if (scope->area == SCOPE_CHANNELS && id_parse(scope->name, &channels[len])) {
            len++;
        }
    }
    if (!out->reads_chats && len > 0) {
        out->reads_chats = true;
        out->channels = bytes_of(channels, len * sizeof *channels);
    }
    return OK;
}

bool stream_scopes_cover(struct bytes channels, struct id channel)
{
    for (size_t at = 0; at < channels.len; at += sizeof channel.b) {
        if (memcmp(channels.ptr + at, channel.b, sizeof channel.b) == 0) {
            return true;
        }
    }
    return channels.len == 0;
}

bool stream_scopes_allow_event(const struct stream_scopes *scopes, struct bytes name)
{
    bool reads_all_chats = scopes->reads_chats && scopes->channels.len == 0;
    return scopes->reads_reminders &&
           (reads_all_chats || bytes_start_with(name, BYTES_LIT("reminder.")) || bytes_is(name, "list.changed"));
}
