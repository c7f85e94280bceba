/* What sending, listing and live delivery read of a partition that another node holds. */
#include "actors/messages/probes.h"

#include "actors/auth/auth.h"
#include "actors/messages/activity_stream.h"
#include "actors/messages/inner.h"
#include "actors/messages/log_filter.h"
#include "actors/messages/lost_position.h"

enum err probe_roles(const struct probe *probe, const struct hint *hint)
{
    struct named_role *roles;
    size_t len;
    return roles_of_channel(probe->rows, probe->arena, hint->id, &roles, &len);
}

/* The arguments name no sender, so all senders of a channel share the rows. */
enum err probe_conversation(const struct probe *probe, const struct hint *hint)
{
    struct direct_member own, other;
    struct bytes value;
    enum err err = rows_get(probe->rows, TABLE_CHANNEL, id_bytes(&hint->id), &value);
    return err == ERR_NOT_FOUND ? direct_find_pair(probe->rows, probe->arena, hint->id, (struct id){{0}}, &own, &other)
                                : err;
}

enum err probe_script(const struct probe *probe, const struct hint *hint)
{
    struct bytes owner = id_bytes(&hint->account), value;
    struct account account;
    enum err err = account_find(probe->rows, hint->account, &account);
    err = err == OK && hint->number == SCRIPT_INCOMING ? rows_get(probe->rows, TABLE_AUTO_REPLY, owner, &value) : err;
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(script_is_on(probe->rows, hint->account, (enum script_event)(uint8_t)hint->number));
    return hint->number == SCRIPT_MENTION ? OK : rows_get(probe->rows, TABLE_SCRIPT_STORE, owner, &value);
}

/* An anonymous caller sees the fewest posts, and so reads the most rows. */
enum err probe_wall(const struct probe *probe, const struct hint *hint)
{
    struct probe_context context;
    struct list_in in = {0};
    struct reply reply = {0};
    TRY(field_unpack(message_posts_in_fields, hint->input, &in));
    TRY(in.limit <= LIMIT_PAGE ? OK : ERR_BAD_REQUEST);
    in.id = hint->id;
    enum err err = messages_list_query(probe_context(&context, probe), &in, &reply);
    reply_close(&reply);
    return err;
}

/* Reads at most as many bytes of messages as a stream sends at a time. */
enum err probe_news(const struct probe *probe, const struct hint *hint)
{
    struct change_batch batch;
    size_t bytes = 0;
    uint64_t number;
    enum err err = log_filter_scan(probe->rows, hint->from, NULL, CHANGE_BATCH_MAX, &batch);
    for (size_t i = 0; err == OK && i < batch.len && bytes < LIMIT_STREAM_BYTES; i++) {
        const struct news news = batch.changes[i];
        struct bytes packed = BYTES_NONE;
        struct id_pair key = id_pair(news.channel, news.message);
        err = id_eq(news.channel, hint->id) ? rows_get(probe->rows, TABLE_MESSAGE, id_pair_bytes(&key), &packed) : OK;
        err = err == ERR_NOT_FOUND ? OK : err;
        bytes += packed.len;
    }
    return err == OK && bytes > 0 ? channel_rights_number(probe->rows, hint->id, &number) : err;
}

enum err probe_activity(const struct probe *probe, const struct hint *hint)
{
    struct probe_context context;
    struct query_context *ctx = probe_context(&context, probe);
    struct activity activity = {0};
    struct buf event = {0};
    const char *name;
    TRY(field_unpack(activity_fields, hint->input, &activity));
    ctx->caller = (struct caller){.account = hint->account, .role = ROLE_USER};
    enum err err = activity_event(ctx, &activity, &name, &event);
    buf_free(&event);
    return err;
}

enum err probe_log_end(const struct probe *probe, const struct hint *hint)
{
    struct id dropped, newest;
    struct change_batch none;
    TRY(message_log_dropped(probe->rows, &dropped));
    TRY(message_log_newest(probe->rows, probe->partition, &newest));
    (void)position_is_lost(probe->rows, id_is_none(hint->from) ? newest : hint->from);
    return log_filter_scan(probe->rows, newest, NULL, 1, &none);
}
