/* Programs post into a channel: whoever has the address of a webhook (actors/spaces/channel_webhook.c) needs no token.
 */
#include "actors/messages/by_webhook.h"

#include "actors/auth/delegation.h"
#include "actors/messages/inner.h"
#include "actors/services/leaders.h"
#include "actors/services/rate_limit.h"
#include "actors/spaces/delegations.h"
#include "node/base/text.h"
#include "node/codec/formats/form.h"
#include "node/codec/formats/markdown_out.h"

const struct field message_by_webhook_in_fields[] = {
    FIELD_ID(1, by_webhook_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_STRING(2, by_webhook_in, key, 0, 0, FIELD_QUERY | FIELD_REQUIRED | FIELD_SECRET), /* what is none is 404 */
    FIELD_STRING(3, by_webhook_in, text, 1, LIMIT_MESSAGE_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_STRING(4, by_webhook_in, nonce, 1, LIMIT_NONCE_BYTES, FIELD_IN_BYTES),
    FIELD_BOOL(5, by_webhook_in, wait, FIELD_QUERY),
    FIELDS_NAMED("WebhookMessage")};

const struct field message_by_slack_in_fields[] = {
    FIELD_ID(1, by_webhook_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_STRING(2, by_webhook_in, key, 0, 0, FIELD_QUERY | FIELD_REQUIRED | FIELD_SECRET),
    FIELD_STRING(3, by_webhook_in, text, 0, 0, FIELD_TEXT),
    FIELD_STRING(4, by_webhook_in, nonce, 1, LIMIT_NONCE_BYTES, FIELD_IN_BYTES), FIELDS_NAMED("SlackMessage")};
const struct field message_by_discord_in_fields[] = {
    FIELD_ID(1, by_webhook_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_STRING(2, by_webhook_in, key, 0, 0, FIELD_QUERY | FIELD_REQUIRED | FIELD_SECRET),
    FIELD_STRING(3, by_webhook_in, content, 0, 0, FIELD_TEXT),
    FIELD_STRING(4, by_webhook_in, nonce, 1, LIMIT_NONCE_BYTES, FIELD_IN_BYTES),
    FIELD_BOOL(5, by_webhook_in, wait, FIELD_QUERY),
    FIELDS_NAMED("DiscordMessage")};

static enum webhook_dialect dialect_of_address(const struct op *op)
{
    if (op->tag == MESSAGES_BY_WEBHOOK) {
        return WEBHOOK_NATIVE;
    }
    return op->tag == MESSAGES_BY_SLACK ? WEBHOOK_SLACK : WEBHOOK_DISCORD;
}

static enum err take_payload(const struct op *op, const struct webhook_payload *payload, struct arena *arena,
                             struct by_webhook_in *in, struct field_errors *errors)
{
    in->nonce = payload->nonce;
    in->dialect = payload->dialect;
    in->text = payload->text;
    if (op->tag == MESSAGES_BY_WEBHOOK && in->text.len > 0) { /* where it is a required member */
        FIELD_SET(op->in, in, struct by_webhook_in, text, payload->text);
    }
    if (in->nonce.len > LIMIT_NONCE_BYTES || text_has_controls(in->nonce)) {
        field_errors_add(errors, arena, "/nonce", in->nonce.len > LIMIT_NONCE_BYTES ? "too_long" : "control_characters",
                         "A nonce has at most 64 bytes, and no control characters");
        return ERR_INVALID_FIELDS;
    }
    return OK;
}

enum err message_by_webhook_decode(const struct op *op, struct bytes content_type, struct bytes body,
                                   struct arena *arena, void *raw, struct field_errors *errors)
{
    struct by_webhook_in *in = raw;
    struct by_webhook_in native = *in;
    struct field_errors unused = {0};
    if (op->tag == MESSAGES_BY_WEBHOOK && form_is_media_type(content_type, "application/json") &&
        body.len <= (size_t)LIMIT_BODY_BYTES &&
        field_decode_json(op->in, op_passes_over(op), body, arena, &native, &unused) == OK) {
        *in = native;
        return OK;
    }
    struct webhook_payload payload = webhook_payload_read(dialect_of_address(op), content_type, body, arena);
    in->is_exact = op->tag != MESSAGES_BY_WEBHOOK;
    if (payload.is_too_large) {
        return ERR_TOO_LARGE;
    }
    if (payload.dialect != WEBHOOK_NATIVE) {
        return take_payload(op, &payload, arena, in, errors);
    }
    return payload.json.len == 0 ? ERR_UNSUPPORTED_MEDIA_TYPE
                                 : field_decode_json(op->in, op_passes_over(op), payload.json, arena, in, errors);
}

static enum err begin(struct procedure *p)
{
    const struct by_webhook_in *in = p->in;
    bool names = mentions_possible(in->text);
    if (in->text.len == 0) {
        return reply_invalid(p->reply, in->dialect == WEBHOOK_DISCORD ? "/content" : "/text", "required",
                             "The payload has nothing to show");
    }
    TRY(id_is_placed(in->id, p->partitions) ? OK : ERR_NOT_FOUND);
    procedure_read(p, names ? PROCEDURE_ALL_PARTITIONS : id_partition(in->id));
    return OK;
}

static enum err find(struct procedure *p)
{
    const struct by_webhook_in *in = p->in;
    struct by_webhook_state *st = p->state;
    struct channel_webhook webhook;
    TRY(channel_webhook_find(procedure_rows(p, id_partition(in->id)), in->id, &webhook));
    TRY(channel_webhook_has_key(&webhook, in->key) ? OK : ERR_NOT_FOUND);
    st->channel = webhook.channel;
    TRY(channel_webhook_creator(procedure_rows(p, id_partition(in->id)), &webhook, &st->creator));
    delegation_read(p, st->creator);
    return OK;
}

/* Only what comes with the key counts, so nobody else can use up what the webhook may post. */
static enum err admit(struct procedure *p)
{
    static const struct bucket_rate rate = {LIMIT_WEBHOOK_POSTS, 60 * 1000000000LL};
    const struct by_webhook_in *in = p->in;
    struct by_webhook_state *st = p->state;
    enum channel_webhook_pause pause;
    TRY(channel_webhook_find_pause(p, st->channel, st->creator, &pause));
    if (pause == PAUSE_CREATOR_UNAVAILABLE) {
        return procedure_refuse_down(p, id_partition(st->creator));
    }
    if (pause != PAUSE_NONE) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                           "The webhook is paused, because its creator may no longer manage this channel's webhooks: "
                           "ask a manager to take it over");
    }
    /* The parts of a long text leave room for mentions, which grow when they are resolved. */
    size_t bytes_max = in->text.len <= (size_t)LIMIT_MESSAGE_BYTES ? LIMIT_MESSAGE_BYTES : LIMIT_WEBHOOK_PART_BYTES;
    st->parts[0] = in->text;
    st->parts_len = in->dialect == WEBHOOK_NATIVE
                        ? 1
                        : markdown_split(in->text, bytes_max, p->arena, st->parts, LIMIT_WEBHOOK_PARTS);
    return procedure_limit(p, in->id, &rate);
}

/* Each part has its own, so a repeated request completes a text of which only some parts were stored. */
static struct bytes nonce_of_part(struct procedure *p, struct bytes nonce, size_t part)
{
    struct buf text = {0};
    struct digest digest = digest_of(nonce, BYTES_NONE);
    text_base64url_add(&text, digest_bytes(&digest));
    buf_printf(&text, ".%zu", part);
    struct bytes copy = arena_copy(p->arena, buf_bytes(&text));
    buf_free(&text);
    return copy;
}

static enum err send(struct procedure *p)
{
    const struct by_webhook_in *in = p->in;
    struct by_webhook_state *st = p->state;
    struct message_post post = {0};
    struct bytes text, mentions;
    for (size_t i = 1; st->sent == 0 && i < st->parts_len; i++) { /* a refusal comes before any part is stored */
        TRY(mentions_resolve_fresh(p, st->channel, st->parts[i], &text, &mentions));
    }
    TRY(mentions_resolve_fresh(p, st->channel, st->parts[st->sent], &text, &mentions));
    POST_SET(&post, text, in->dialect == WEBHOOK_NATIVE ? text : markdown_unmute(text, p->arena));
    POST_SET(&post, mentions, mentions);
    POST_SET(&post, webhook, in->id);
    if (in->nonce.len > 0) {
        POST_SET(&post, nonce, st->sent == 0 ? in->nonce : nonce_of_part(p, in->nonce, st->sent));
    }
    message_find_called(p, &post);
    message_send(p, st->channel, &post);
    return OK;
}

enum { STEP_SEND = 3 };

static enum err answer(struct procedure *p)
{
    const struct by_webhook_in *in = p->in;
    struct by_webhook_state *st = p->state;
    struct channel_webhook webhook;
    if (p->err == ERR_SPACE_FULL &&
        channel_webhook_find(procedure_rows(p, id_partition(in->id)), in->id, &webhook) == OK) {
        return space_refuse_message(p, webhook.channel);
    }
    TRY(p->err);
    if (++st->sent < st->parts_len) {
        procedure_goto(p, STEP_SEND);
        return OK;
    }
    if (in->is_exact && in->dialect == WEBHOOK_DISCORD && !in->wait) {
        p->reply->status = 204;
        return OK;
    }
    TRY(message_sent(p));
    if (in->is_exact && in->dialect == WEBHOOK_DISCORD) {
        TRY(message_reply_as_discord(p->reply, buf_bytes(&p->answer.body)));
    }
    p->reply->location = (struct id){{0}}; /* whoever has no token cannot read it */
    if (in->dialect == WEBHOOK_SLACK) {    /* its clients take any other JSON than Slack's for a failure */
        reply_close(p->reply);
        *p->reply = (struct reply){.type = "text/plain"};
        buf_add_lit(&p->reply->body, "ok");
    }
    p->reply->status = in->dialect == WEBHOOK_NATIVE ? p->reply->status : 200;
    return OK;
}

const struct step message_by_webhook_steps[] = {{"begin", begin, false},  {"find", find, false},
                                                {"admit", admit, false},  {"send", send, false},
                                                {"answer", answer, true}, {0}};
