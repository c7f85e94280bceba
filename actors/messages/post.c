/* A message is written. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/files/files.h"
#include "actors/files/limits.h"
#include "actors/hint.h"
#include "actors/messages/announce.h"
#include "actors/messages/inner.h"
#include "actors/messages/search.h"
#include "actors/services/known_channels.h"
#include "actors/services/typing.h"
#include "actors/shared/coalesced.h"
#include "actors/spaces/direct_index.h"
#include "node/base/endian.h"
#include "node/codec/field_list.h"

#define SEND_FIELDS                                                                                               \
    FIELD_STRING(2, send_in, text, 0, LIMIT_MESSAGE_BYTES, FIELD_IN_BYTES | FIELD_TEXT),                          \
        FIELD_STRING(3, send_in, nonce, 1, LIMIT_NONCE_BYTES, FIELD_IN_BYTES), FIELD_ID(4, send_in, reply_to, 0), \
        FIELD_LIST(5, send_in, files, 0, LIMIT_MESSAGE_FILES, 0)
const struct field message_send_in_fields[] = {
    FIELD_ID(1, send_in, id, FIELD_QUERY | FIELD_REQUIRED),
    SEND_FIELDS,
    {FIELD_AT(TYPE_ID, 6, send_in, read_to, FIELD_NULLABLE), .since = READ_TO_SINCE},
    FIELDS_NAMED("NewChannelMessage")};
const struct field message_send_post_in_fields[] = {FIELD_ID(1, send_in, id, FIELD_HIDDEN), SEND_FIELDS, FIELDS_END};
const struct field message_post_fields[] = {
    FIELD_STRING(1, message_post, text, 0, 0, 0),
    FIELD_STRING(2, message_post, nonce, 0, 0, 0),
    FIELD_ID(3, message_post, reply_to, 0),
    FIELD_STRING(4, message_post, author, 0, 0, 0),
    FIELD_BOOL(5, message_post, automatic, 0),
    FIELD_BLOB(6, message_post, mentions, 0),
    FIELD_BOOL(7, message_post, quiet, 0),
    FIELD_BLOB(8, message_post, files, 0),
    FIELD_ID(12, message_post, webhook, 0),
    FIELD_BOOL(13, message_post, dropped, 0),
    FIELD_BLOB(14, message_post, ran, 0),
    FIELD_BLOB(15, message_post, called, 0),
    SPACE_QUOTA_FIELD(16, message_post),
    {FIELD_AT(TYPE_BYTES, 30, message_post, dropped_for, FIELD_HIDDEN), .since = 3},
    {FIELD_AT(TYPE_ID, 31, message_post, read_to, 0), .since = READ_TO_SINCE},
    FIELDS_END};
#define POST_HAS(ptr, member) FIELD_HAS(message_post_fields, ptr, struct message_post, member)

/* ---- nonces: a message that is sent again is stored once ---- */

/* A week's nonces are erased when the week after it is over too: so each is remembered for a week at least, and needs
 * no second row by its age. */
struct nonce_key {
    uint8_t b[4 + DIGEST_BYTES];
};

static struct nonce_key nonce_key(int64_t week, struct id author, struct id channel, struct bytes nonce)
{
    struct id_pair who = id_pair(author, channel);
    struct digest digest = digest_of(id_pair_bytes(&who), nonce);
    struct nonce_key key;
    put_be(key.b, 4, (uint64_t)week);
    memcpy(key.b + 4, digest.b, sizeof digest.b);
    return key;
}

static int64_t this_week(const struct command_context *ctx)
{
    return ctx->now_ms / LIMIT_NONCE_MS;
}

static enum err expire_nonces(struct command_context *ctx)
{
    struct bytes key, value;
    for (int i = 0; i < LIMIT_NONCE_STEP; i++) {
        enum err err = rows_seek_ge(ctx->rows, TABLE_MESSAGE_NONCE, BYTES_NONE, &key, &value);
        if (err != OK || (int64_t)get_be(key.ptr, 4) >= this_week(ctx) - 1) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(rows_del(ctx->rows, TABLE_MESSAGE_NONCE, arena_copy(ctx->arena, key)));
    }
    return OK;
}

/* It was deleted since, and nothing of it is left. */
static void add_deleted(const struct command_context *ctx, struct id channel, struct id id, struct buf *out)
{
    struct message gone = {0};
    MESSAGE_SET(&gone, id, id);
    MESSAGE_SET(&gone, channel, channel);
    MESSAGE_SET(&gone, text, BYTES_LIT(""));
    MESSAGE_SET(&gone, created_at, id_ms(id) + (ctx->wall_ms - ctx->now_ms));
    MESSAGE_SET(&gone, deleted, true);
    field_pack(out, message_fields, &gone);
}

/* Adds the message that came with this nonce before; ERR_NOT_FOUND: none did. */
static enum err find_sent(const struct command_context *ctx, struct id channel, struct id author, struct bytes nonce,
                          struct buf *out)
{
    struct message message;
    struct bytes value, packed;
    struct id id;
    enum err err = ERR_NOT_FOUND;
    for (int64_t week = this_week(ctx); week >= this_week(ctx) - 1 && err == ERR_NOT_FOUND; week--) {
        struct nonce_key key = nonce_key(week, author, channel, nonce);
        err = rows_get(ctx->rows, TABLE_MESSAGE_NONCE, bytes_of(key.b, sizeof key.b), &value);
    }
    TRY(err);
    TRY(value.len == sizeof id.b ? OK : ERR_CORRUPT);
    memcpy(id.b, value.ptr, sizeof id.b);
    err = message_find(ctx->rows, channel, id, &message, &packed);
    if (err == OK) {
        buf_add_bytes(out, packed);
    } else if (err == ERR_NOT_FOUND) {
        add_deleted(ctx, channel, id, out);
        err = OK;
    }
    return err;
}

static enum err keep_nonce(struct command_context *ctx, const struct message *message)
{
    struct id author = id_is_none(message->webhook) ? message->author_id : message->webhook;
    struct nonce_key key = nonce_key(this_week(ctx), author, message->channel, message->nonce);
    return rows_put(ctx->rows, TABLE_MESSAGE_NONCE, bytes_of(key.b, sizeof key.b), id_bytes(&message->id));
}

/* ---- the command ---- */

/* A mention that an edit has added after read_to stays as it is, read or unread. */
static enum err mark_read(struct rows *rows, const struct message *message, struct id read_to)
{
    struct marker read = {message->id, message->id};
    if (id_less(read_to, message->id)) {
        TRY(marker_find(rows, message->author_id, message->channel, &read));
        read = (struct marker){read_to, id_less(read.at, read_to) ? read_to : read.at};
    }
    return marker_move(rows, message->author_id, message->channel, &read);
}

enum err message_write(struct command_context *ctx, const struct channel_access *access, const struct message *message,
                       struct bytes packed, struct id read_to)
{
    struct id_pair key = id_pair(message->channel, message->id);
    TRY(rows_put(ctx->rows, TABLE_MESSAGE, id_pair_bytes(&key), packed));
    TRY(message_index(ctx->rows, message, true));
    TRY(quota_count(ctx->rows, TABLE_SPACE_MESSAGES, space_of_access(access), 1));
    TRY(message_log_new(ctx, message));
    TRY(access->type == CHANNEL_DIRECT ? direct_touch(ctx, access->space) : OK);
    TRY(access->type == CHANNEL_DIRECT ? direct_index_message(ctx->rows, access->space, message->id) : OK);
    TRY(announce_message(ctx, access, message));
    bool in_person = !id_is_none(message->author_id) && (!message->automatic || ctx->known < AUTOMATIC_UNREAD_SINCE);
    if (access->type != CHANNEL_WALL && in_person) {
        TRY(mark_read(ctx->rows, message, read_to));
        TRY(access->type == CHANNEL_DIRECT ? direct_note_writer(ctx, access->space, message->author_id) : OK);
    }
    TRY(files_show(ctx, message->files, message->id));
    return message->nonce.len > 0 ? keep_nonce(ctx, message) : OK;
}

/* May he write it? Finds whom he answers. ERR_INVALID_FIELDS: there is no message reply_to, or he may not see it. */
static enum err check(const struct command_context *ctx, const struct caller *caller, const struct message_post *post,
                      const struct channel_access *access, struct id *out_answered)
{
    struct message answered;
    struct bytes packed;
    *out_answered = (struct id){{0}};
    bool may = (access->rights & RIGHT_SEND) != 0 && access->type != CHANNEL_FOLDER;
    if (!may || (mentions_name_role(post->mentions) && (access->rights & RIGHT_MENTION_ALL) == 0)) {
        return ERR_FORBIDDEN;
    }
    if (!POST_HAS(post, reply_to)) {
        return OK;
    }
    enum err err = message_find(ctx->rows, access->channel, post->reply_to, &answered, &packed);
    if (err == ERR_NOT_FOUND || (err == OK && !message_is_shown(&answered, access, caller))) {
        return ERR_INVALID_FIELDS;
    }
    *out_answered = post->quiet ? (struct id){{0}} : answered.author_id;
    return err;
}

static void fill(struct command_context *ctx, struct id channel, const struct caller *caller,
                 const struct message_post *post, struct message *out)
{
    *out = (struct message){0};
    MESSAGE_SET(out, id, context_new_id(ctx));
    MESSAGE_SET(out, channel, channel);
    MESSAGE_SET(out, author, post->author);
    if (id_is_none(post->webhook)) {
        MESSAGE_SET(out, author_id, caller->account);
    } else {
        MESSAGE_SET(out, webhook, post->webhook);
    }
    MESSAGE_SET(out, text, post->text);
    MESSAGE_SET(out, created_at, ctx->wall_ms);
    if (POST_HAS(post, reply_to)) {
        MESSAGE_SET(out, reply_to, post->reply_to);
    }
    if (POST_HAS(post, nonce)) {
        MESSAGE_SET(out, nonce, post->nonce);
    }
    if (post->mentions.len > 0) {
        MESSAGE_SET(out, mentions, post->mentions);
    }
    if (post->dropped_for.len > 0) {
        MESSAGE_SET(out, dropped_for, post->dropped_for);
    }
    if (post->automatic) {
        MESSAGE_SET(out, automatic, true);
    }
}

/* Before anything is written: the attachments for the files that the message is to show. Arena memory. */
static enum err check_files(const struct command_context *ctx, const struct caller *caller,
                            const struct message_post *post, const struct channel_access *access, struct bytes *out)
{
    struct buf attachments = {0};
    *out = BYTES_NONE;
    if (post->files.len == 0) {
        return OK;
    }
    if ((access->rights & RIGHT_ATTACH) == 0) {
        return ERR_FORBIDDEN;
    }
    enum err err = files_check(ctx->rows, caller->account, access->channel, post->files, &attachments);
    *out = arena_copy(ctx->arena, buf_bytes(&attachments));
    buf_free(&attachments);
    return err;
}

/* What who writes may do here: the caller, or a webhook of this channel. */
static enum err find_access(const struct command_context *ctx, struct id channel, const struct caller *caller,
                            struct message_post *post, struct channel_access *out)
{
    struct channel_webhook webhook;
    if (id_is_none(post->webhook)) {
        return channel_access(ctx->rows, channel, caller, out);
    }
    *out = (struct channel_access){.channel = channel, .type = CHANNEL_TEXT, .rights = RIGHT_VIEW | RIGHT_SEND};
    TRY(channel_webhook_find(ctx->rows, post->webhook, &webhook));
    POST_SET(post, author, arena_copy(ctx->arena, webhook.name));
    TRY(space_of_channel(ctx->rows, channel, &out->space));
    return id_eq(webhook.channel, channel) ? OK : ERR_NOT_FOUND;
}

/* Adds the record to out. */
static enum err post_one(struct command_context *ctx, struct id channel, const struct caller *caller, struct bytes item,
                         struct buf *out)
{
    struct message_post post = {0};
    struct channel_access access;
    struct message message;
    struct bytes files;
    struct id answered;
    TRY(field_unpack(message_post_fields, item, &post));
    TRY(find_access(ctx, channel, caller, &post, &access));
    if (POST_HAS(&post, nonce)) {
        struct id author = id_is_none(post.webhook) ? caller->account : post.webhook;
        enum err err = find_sent(ctx, channel, author, post.nonce, out);
        if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    TRY(check(ctx, caller, &post, &access, &answered));
    TRY(check_files(ctx, caller, &post, &access, &files));
    if (!id_is_none(space_of_access(&access))) {
        int64_t quota = SPACE_QUOTA_SENT(message_post_fields, &post, struct message_post);
        TRY(space_has_room(ctx, access.space, QUOTA_SPACE_MESSAGES, quota, 1));
    }
    fill(ctx, channel, caller, &post, &message);
    if (!id_is_none(answered)) {
        MESSAGE_SET(&message, answered, answered);
    }
    if (mentions_name_role(post.mentions)) {
        MESSAGE_SET(&message, space, access.space);
    }
    if (access.unheard || post.dropped) {
        MESSAGE_SET(&message, only_author, true);
    }
    if (files.len > 0) {
        MESSAGE_SET(&message, files, files);
    }
    field_pack(out, message_fields, &message);
    TRY(message_write(ctx, &access, &message, buf_bytes(out), POST_HAS(&post, read_to) ? post.read_to : message.id));
    if (access.unheard) {
        return OK;
    }
    TRY(message_call(ctx, &message, post.called));
    return message_carry_out(ctx, channel, &post);
}

enum err message_post_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct bytes rest = ((const struct coalesced *)in)->items, item;
    struct caller caller;
    struct id channel;
    struct buf record = {0};
    unsigned count = 0;
    if (ctx->key.len != sizeof channel.b) {
        return ERR_BAD_REQUEST;
    }
    memcpy(channel.b, ctx->key.ptr, sizeof channel.b);
    TRY(expire_nonces(ctx));
    while (coalesced_next(&rest, &caller, &item)) {
        record.len = 0;
        enum err err = budget_is_spent(ctx) ? COALESCED_DEFERRED : post_one(ctx, channel, &caller, item, &record);
        coalesced_answer(reply, err, err == OK ? buf_bytes(&record) : BYTES_NONE);
        count += err == OK;
    }
    buf_free(&record);
    return search_wrote(ctx, channel, count);
}

/* ---- the procedure ---- */

void message_send(struct procedure *p, struct id channel, const struct message_post *post)
{
    struct buf item = {0};
    struct id *key = arena_alloc(p->arena, sizeof *key);
    struct message_post sent = *post;
    *key = channel;
    SPACE_QUOTA_SEND(message_post_fields, &sent, struct message_post, p, QUOTA_SPACE_MESSAGES);
    field_pack(&item, message_post_fields, &sent);
    procedure_coalesce(p, KIND_MESSAGES, MESSAGES_POST, (struct address){id_partition(channel), id_bytes(key)},
                       arena_copy(p->arena, buf_bytes(&item)));
    buf_free(&item);
}

/* Without a channel: the own wall. */
static struct id channel_of(const struct procedure *p)
{
    const struct send_in *in = p->in;
    return id_is_none(in->id) ? p->caller.account : in->id;
}

enum err message_caller_name(struct procedure *p, struct bytes *out)
{
    struct account account;
    TRY(account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account));
    *out = arena_copy(p->arena, account.username);
    return OK;
}

enum { SEND_BEGIN = 0, SEND_INCOMING = 4 };

/* Does the writer block whom he answers? ERR_NOT_FOUND: this node has no such message, or not yet. */
static enum err look_up_answered(struct procedure *p)
{
    struct send_state *st = p->state;
    const struct send_in *in = p->in;
    struct message answered;
    struct bytes packed;
    bool quiet;
    if (!FIELD_HAS(message_send_in_fields, in, struct send_in, reply_to)) {
        return OK;
    }
    TRY(message_find(procedure_rows(p, id_partition(channel_of(p))), channel_of(p), in->reply_to, &answered, &packed));
    TRY(contact_blocks(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, answered.author_id,
                       &quiet));
    if (quiet) {
        POST_SET(&st->post, quiet, true);
    }
    return OK;
}

/* What the command needs to know: who writes, and whom he names and answers. ERR_NOT_FOUND: somebody is not in this
 * node's rows. */
static enum err look_up(struct procedure *p, struct bytes text, struct bytes mentions)
{
    struct send_state *st = p->state;
    struct account account;
    POST_SET(&st->post, text, text);
    POST_SET(&st->post, mentions, mentions);
    TRY(account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account));
    POST_SET(&st->post, author, arena_copy(p->arena, account.username));
    if (account.bot) {
        POST_SET(&st->post, automatic, true);
    }
    return look_up_answered(p);
}

static enum err refuse_files(struct procedure *p)
{
    return reply_invalid(p->reply, "/files", "no_such_file",
                         "The file is not your upload to this channel, or is already attached to a message");
}

static enum err take_files(struct procedure *p)
{
    const struct send_in *in = p->in;
    struct send_state *st = p->state;
    struct bytes *texts;
    size_t len;
    if (!FIELD_HAS(message_send_in_fields, in, struct send_in, files)) {
        return OK;
    }
    TRY(field_strings(in->files, p->arena, &texts, &len));
    if (len > LIMIT_MESSAGE_FILES) {
        return reply_invalid(p->reply, "/files", "too_many", "A message can have at most 10 files");
    }
    struct id *ids = arena_alloc(p->arena, (len + 1) * sizeof *ids);
    for (size_t i = 0; i < len; i++) {
        if (!id_parse(texts[i], &ids[i])) {
            return refuse_files(p);
        }
    }
    POST_SET(&st->post, files, bytes_of(ids, len * sizeof *ids));
    return OK;
}

/* With remote rows: reads whether the channel is a conversation of two, and prefetches its members' scripts. It reads
 * no permissions, which only the reducer decides on. ERR_NOT_FOUND: these rows do not have the channel. */
static enum err fetch_channel(struct procedure *p, struct rows *rows)
{
    struct send_state *st = p->state;
    struct id channel = channel_of(p);
    struct bytes value;
    st->no_direct = id_eq(channel, p->caller.account) || procedure_knows_channel(p, channel);
    if (st->no_direct) {
        return OK;
    }
    HINT(rows, PROBE_CONVERSATION, .id = channel);
    st->no_direct = rows_get(rows, TABLE_CHANNEL, id_bytes(&channel), &value) == OK;
    if (st->no_direct) {
        procedure_note_channel(p, channel);
        return OK;
    }
    TRY(rows_get(rows, TABLE_SPACE_STATE, id_bytes(&channel), &value));
    if (direct_find_pair(rows, p->arena, channel, p->caller.account, &st->self, &st->other) == OK) {
        struct rows *own = procedure_rows(p, id_partition(st->self.account));
        struct rows *other = procedure_rows(p, id_partition(st->other.account));
        PREFETCH(own, PROBE_SCRIPT, .account = st->self.account, .number = SCRIPT_OUTGOING);
        PREFETCH(other, PROBE_SCRIPT, .account = st->other.account, .number = SCRIPT_INCOMING);
    }
    return OK;
}

/* With remote rows: reads now what the later steps read, so that all misses share their round trips. */
static void fetch_names(struct procedure *p)
{
    const struct send_state *st = p->state;
    struct account account;
    struct bytes text, mentions;
    (void)mentions_resolve(p, channel_of(p), st->text, &text, &mentions);
    enum err err = account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account);
    (void)err; /* the later steps meet these errors again */
    err = look_up_answered(p);
    (void)err;
}

/* A conversation that this node does not know may have begun a moment ago, and its first message is the one that a
 * program should see. */
static void find_channel(struct procedure *p)
{
    struct channel_access access;
    unsigned partition = id_partition(channel_of(p));
    struct rows *rows = procedure_rows(p, partition);
    bool remote = rows_are_remote(rows) || rows_are_remote(procedure_rows(p, id_partition(p->caller.account)));
    enum err err = remote ? fetch_channel(p, rows) : channel_access(rows, channel_of(p), &p->caller, &access);
    if (remote) {
        fetch_names(p);
    }
    if (err == ERR_NOT_FOUND) {
        procedure_read(p, partition);
    }
}

/* Roles and unknown names must be read behind a barrier. With remote rows it comes first, or they are fetched twice. */
static bool needs_barrier_first(struct procedure *p)
{
    const struct send_state *st = p->state;
    struct procedure_context context;
    return !st->fresh && mentions_possible(st->text) && query_has_remote_rows(procedure_context(&context, p));
}

static enum err send_begin(struct procedure *p)
{
    struct send_state *st = p->state;
    const struct send_in *in = p->in;
    TRY(take_files(p));
    st->text = in->text.len > 0 ? in->text : BYTES_LIT("");
    if (st->text.len == 0 && st->post.files.len == 0) {
        return reply_invalid(p->reply, "/text", "required", "A message needs text, files, or both");
    }
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_FORBIDDEN; /* the operator has no account */
    }
    if (!id_is_placed(channel_of(p), p->partitions)) {
        return ERR_NOT_FOUND;
    }
    if (needs_barrier_first(p)) {
        st->fresh = true;
        procedure_read(p, PROCEDURE_ALL_PARTITIONS);
        procedure_goto(p, SEND_BEGIN);
        return OK;
    }
    find_channel(p);
    return OK;
}

static enum err send_outgoing(struct procedure *p)
{
    return message_ask_program(p, channel_of(p), SCRIPT_OUTGOING);
}

static enum err send_look_up(struct procedure *p)
{
    const struct send_state *st = p->state;
    struct bytes text, mentions;
    message_take_program(p);
    bool all = mentions_resolve(p, channel_of(p), st->text, &text, &mentions);
    if (look_up(p, text, mentions) == OK && all) { /* names never change, so any snapshot will do */
        procedure_goto(p, SEND_INCOMING);
    } else if (!st->fresh) {
        procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    }
    return OK;
}

static enum err send_again(struct procedure *p)
{
    const struct send_state *st = p->state;
    struct bytes text, mentions;
    TRY(mentions_resolve_fresh(p, channel_of(p), st->text, &text, &mentions));
    enum err err = look_up(p, text, mentions);
    TRY(err == ERR_NOT_FOUND ? OK : err); /* a name that is not found now is nobody's */
    return st->post.author.len > 0 ? OK : ERR_UNAUTHORIZED;
}

static enum err send_incoming(struct procedure *p)
{
    return message_ask_program(p, channel_of(p), SCRIPT_INCOMING);
}

static enum err send_command(struct procedure *p)
{
    const struct send_in *in = p->in;
    struct send_state *st = p->state;
    message_take_program(p);
    if (st->members_asked < st->members_len) {
        procedure_goto(p, SEND_INCOMING);
        return OK;
    }
    TRY(message_add_auto_reply(p));
    if (FIELD_HAS(message_send_in_fields, in, struct send_in, nonce)) {
        POST_SET(&st->post, nonce, in->nonce);
    }
    if (FIELD_HAS(message_send_in_fields, in, struct send_in, reply_to)) {
        POST_SET(&st->post, reply_to, in->reply_to);
    }
    if (FIELD_HAS(message_send_in_fields, in, struct send_in, read_to) ||
        FIELD_IS_NULL(message_send_in_fields, in, struct send_in, read_to)) {
        POST_SET(&st->post, read_to, in->read_to);
    }
    if (!st->direct) { /* there his program has seen it already */
        message_find_called(p, &st->post);
    }
    message_send(p, channel_of(p), &st->post);
    return OK;
}

enum err message_sent(struct procedure *p)
{
    struct message message = {0};
    TRY(field_unpack(message_fields, buf_bytes(&p->answer.body), &message));
    struct id_pair key = id_pair(message.channel, message.id);
    reply_record(p->reply, message_fields, buf_bytes(&p->answer.body), TABLE_MESSAGE, id_pair_bytes(&key));
    p->reply->location = message.id;
    procedure_typing(p, message.channel, false);
    return OK;
}

static enum err send_answer(struct procedure *p)
{
    if (p->err == ERR_INVALID_FIELDS) {
        return reply_invalid(p->reply, "/reply_to", "no_such_message", "Message not found in this channel");
    }
    if (p->err == ERR_CONFLICT) {
        return refuse_files(p);
    }
    TRY(p->err == ERR_SPACE_FULL ? space_refuse_message(p, channel_of(p)) : p->err);
    return message_sent(p);
}

const struct step message_send_steps[] = {{"begin", send_begin, false},       {"outgoing", send_outgoing, false},
                                          {"look_up", send_look_up, false},   {"again", send_again, false},
                                          {"incoming", send_incoming, false}, {"command", send_command, false},
                                          {"answer", send_answer, true},      {0}};
