#include "actors/auth/old_password.h"

#include "actors/auth/account_use.h"

enum err account_replace_hash(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct set_password *in = raw;
    struct account account = {0};
    struct bytes value;
    struct buf packed = {0};
    (void)reply;
    TRY(rows_get(ctx->rows, TABLE_ACCOUNT, ctx->key, &value));
    TRY(field_unpack(account_fields, value, &account));
    TRY(!account.deleted && bytes_eq(account.password, in->old) ? OK : ERR_CONFLICT);
    FIELD_SET(account_fields, &account, struct account, password, in->password);
    field_pack(&packed, account_fields, &account);
    enum err err = rows_put(ctx->rows, TABLE_ACCOUNT, ctx->key, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

static enum err renew_end(struct procedure *p)
{
    procedure_chain(p, ((struct login_state *)p->state)->then);
    return OK;
}

static enum err note_sign_in(struct procedure *p)
{
    const struct login_state *st = p->state;
    if (st->job.matches && st->is_unused) {
        account_send_sign_in_note(p, &st->token.account);
    }
    return OK;
}

static enum err renew_hash(struct procedure *p)
{
    struct login_state *st = p->state;
    if (!st->job.matches || !st->job.rehash) {
        return renew_end(p);
    }
    FIELD_SET(set_password_fields, &st->renewal, struct set_password, old,
              arena_copy(p->arena, bytes_str(st->job.phc)));
    procedure_password(p, &st->job, false);
    return OK;
}

static enum err renew_store(struct procedure *p)
{
    struct login_state *st = p->state;
    FIELD_SET(set_password_fields, &st->renewal, struct set_password, password, bytes_str(st->job.phc));
    procedure_command(p, KIND_AUTH, AUTH_REPLACE_HASH, address_of_account(&st->token.account), &st->renewal, false);
    return OK;
}

/* Another login may have been faster, or the disk is full: then the password is compared with what the account has. */
static enum err renew_stored(struct procedure *p)
{
    struct login_state *st = p->state;
    if (p->err == OK) {
        st->job.matches = true;
        return renew_end(p);
    }
    procedure_read(p, id_partition(st->token.account));
    return OK;
}

const struct step login_renew_steps[] = {{"note", note_sign_in, false},
                                         {"hash", renew_hash, false},
                                         {"store", renew_store, false},
                                         {"stored", renew_stored, true},
                                         {"verify", login_verify, false},
                                         {"end", renew_end, false},
                                         {0}};
