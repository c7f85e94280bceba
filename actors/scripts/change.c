/* A program is uploaded, turned off or deleted. */
#include "actors/auth/auth.h"
#include "actors/scripts/inner.h"

#define CHANGE_SET(member, value) FIELD_SET(script_change_fields, &st->change, struct script_in, member, value)

static enum err send_change(struct procedure *p)
{
    struct script_put_state *st = p->state;
    struct address address;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_command(p, KIND_SCRIPTS, SCRIPTS_CHANGE, address, &st->change, true);
    return OK;
}

static enum err put_begin(struct procedure *p)
{
    const struct script_in *in = p->in;
    struct script_put_state *st = p->state;
    bool off = FIELD_HAS(script_put_fields, in, struct script_in, enabled) && !in->enabled;
    CHANGE_SET(event, in->event);
    CHANGE_SET(source, in->source);
    CHANGE_SET(enabled, !off);
    if (in->groups && in->event != SCRIPT_INCOMING && in->event != SCRIPT_OUTGOING) {
        return reply_invalid(p->reply, "/groups", "conflict", "Only incoming and outgoing scripts have this setting");
    }
    if (in->groups) {
        CHANGE_SET(groups, true);
    }
    st->run.owner = p->caller.account;
    FIELD_SET(script_job_fields, &st->run.job, struct script_job, event, in->event);
    FIELD_SET(script_job_fields, &st->run.job, struct script_job, source, in->source);
    FIELD_SET(script_job_fields, &st->run.job, struct script_job, compile, true);
    procedure_script(p, &st->run);
    return OK;
}

static enum err put_send(struct procedure *p)
{
    const struct script_put_state *st = p->state;
    struct bytes why = st->run.result.failure;
    TRY(st->run.result.not_run ? ERR_OVERLOADED : OK);
    if (why.len > 0) {
        const char *text = arena_text(p->arena, (const char *)arena_copy(p->arena, why).ptr);
        return reply_invalid(p->reply, "/source", "not_a_program", text);
    }
    return send_change(p);
}

static enum err delete_begin(struct procedure *p)
{
    struct script_put_state *st = p->state;
    CHANGE_SET(event, ((const struct script_in *)p->in)->event);
    CHANGE_SET(deleted, true);
    return send_change(p);
}

enum err script_change_applied(struct procedure *p)
{
    TRY(procedure_answer(p));
    procedure_applied(p, id_partition(p->caller.account), p->answer.index);
    return OK;
}

const struct step script_put_steps[] = {{"begin", put_begin, false},
                                        {"send", put_send, false},
                                        {"applied", script_change_applied, false},
                                        {"end", procedure_done, false},
                                        {0}};
const struct step script_delete_steps[] = {
    {"begin", delete_begin, false}, {"applied", script_change_applied, false}, {"end", procedure_done, false}, {0}};

/* ---- the command; the actor is the account ---- */

static enum err key_of(const struct command_context *ctx, const struct script_in *in, struct script_key *out)
{
    struct id account;
    TRY(ctx->key.len == sizeof account ? OK : ERR_BAD_REQUEST);
    memcpy(account.b, ctx->key.ptr, sizeof account.b);
    *out = script_key(account, (enum script_event)in->event);
    return OK;
}

enum err script_tag(const struct command_context *ctx, const void *in, uint64_t *out)
{
    struct script_key key;
    TRY(key_of(ctx, in, &key));
    return context_tag(ctx, TABLE_SCRIPT, bytes_of(key.b, sizeof key.b), out);
}

#define SCRIPT_SET(member, value) FIELD_SET(script_fields, &script, struct script, member, value)

enum err script_change_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct script_in *in = raw;
    struct script script = {0};
    struct buf packed = {0};
    struct account account;
    struct script_key key;
    TRY(key_of(ctx, in, &key));
    if (in->deleted) {
        return rows_del(ctx->rows, TABLE_SCRIPT, bytes_of(key.b, sizeof key.b));
    }
    enum err err = account_find(ctx->rows, ctx->caller.account, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    SCRIPT_SET(event, in->event);
    SCRIPT_SET(source, in->source);
    SCRIPT_SET(enabled, in->enabled);
    SCRIPT_SET(updated_at, ctx->wall_ms);
    if (in->groups) {
        SCRIPT_SET(groups, true);
    }
    field_pack(&packed, script_fields, &script);
    err = rows_put(ctx->rows, TABLE_SCRIPT, bytes_of(key.b, sizeof key.b), buf_bytes(&packed));
    if (err == OK) {
        reply_record(reply, script_fields, buf_bytes(&packed), TABLE_SCRIPT, bytes_of(key.b, sizeof key.b));
    }
    buf_free(&packed);
    return err;
}
