/* Finds and repairs what interrupted requests of releases before 0.5.0 have left: leaked names, and the API keys of
 * disabled accounts. The texts name accounts by id, and contain no address. */
#include "actors/auth/cross_checks.h"

#include "actors/auth/ask.h"
#include "actors/auth/claim.h"
#include "actors/auth/credentials.h"
#include "actors/shared/follow_up.h"
#include "actors/system/api_keys.h"

static void add_id(struct buf *text, struct id id)
{
    char formatted[ID_TEXT_BYTES];
    id_format(id, formatted);
    buf_add(text, formatted, sizeof formatted);
}

/* Returns NULL if the account's partition is not available, or still has work for the row's. */
static struct rows *settled_rows(struct cross_view *view, struct id account, const struct cross_row *row)
{
    unsigned partition = id_partition(account);
    struct rows *rows = id_is_placed(account, view->partitions) ? view->rows(view, partition) : NULL;
    return rows != NULL && !view->is_in_flight(view, partition, row->partition) ? rows : NULL;
}

/* A repair first lets pending follow-ups arrive, so that it does not log an ordinary request as damage. */
static enum err deliver(struct procedure *p)
{
    const struct id *account = p->state;
    procedure_deliver_follow_ups(p, id_partition(*account), ((const struct cross_row *)p->in)->partition);
    return OK;
}

static enum err read_row(struct procedure *p)
{
    procedure_read(p, ((const struct cross_row *)p->in)->partition);
    return OK;
}

/* ---- leaked addresses and identities ---- */

static const char *noun_of(struct bytes key)
{
    return key.ptr[0] == NAME_EMAIL ? "an email address" : "an identity";
}

static enum err check_name(struct cross_view *view, const struct cross_row *row, struct buf *problem)
{
    struct name name = {0};
    struct account account;
    bool is_held;
    if (row->key.ptr[0] != NAME_EMAIL && row->key.ptr[0] != NAME_IDENTITY) {
        return OK;
    }
    TRY(field_unpack(name_fields, row->value, &name));
    bool is_open = id_eq(name_claimant(&name), name.account); /* then the alarm settles it */
    struct rows *rows = is_open ? NULL : settled_rows(view, name.account, row);
    if (rows == NULL) {
        return OK;
    }
    enum err err = account_find(rows, name.account, &account);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(claim_is_held(rows, name.account, row->key, view->arena, &is_held));
    if (!is_held && !account.deleted) { /* a deletion in progress frees its names itself */
        buf_printf(problem, "%s is taken by the account ", noun_of(row->key));
        add_id(problem, name.account);
        buf_add_str(problem, err == OK ? ", which does not have it" : ", which does not exist");
    }
    return OK;
}

static enum err name_begin(struct procedure *p)
{
    struct name name = {0};
    TRY(field_unpack(name_fields, ((const struct cross_row *)p->in)->value, &name));
    *(struct id *)p->state = name.account;
    return deliver(p);
}

static enum err is_still_taken(struct procedure *p, bool *out)
{
    const struct cross_row *row = p->in;
    struct id holder;
    enum err err = name_find(procedure_rows(p, row->partition), row->key, &holder);
    *out = err == OK && id_eq(holder, *(const struct id *)p->state);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Ending epoch 0 fences the requests that began before the upgrade. Later ones have an open claim, which stays. */
static enum err name_settle(struct procedure *p)
{
    bool is_taken;
    TRY(is_still_taken(p, &is_taken));
    if (!is_taken) {
        return procedure_done(p);
    }
    claim_settle(p, *(const struct id *)p->state, ((const struct cross_row *)p->in)->key, 0, false);
    return OK;
}

static enum err name_report(struct procedure *p)
{
    bool is_taken;
    TRY(is_still_taken(p, &is_taken));
    if (!is_taken) {
        buf_printf(&p->reply->body, "freed %s that was left over from the account ",
                   noun_of(((const struct cross_row *)p->in)->key));
        add_id(&p->reply->body, *(const struct id *)p->state);
    }
    return OK;
}

const struct step repair_name_steps[] = {{"begin", name_begin, false},   {"read", read_row, false},
                                         {"settle", name_settle, false}, {"read_again", read_row, false},
                                         {"report", name_report, false}, {0}};

const struct cross_check leaked_names_check = {
    .name = "leaked_names", .table = TABLE_NAME, .check = check_name, .kind = KIND_AUTH, .repair_op = AUTH_REPAIR_NAME};

/* ---- API keys of disabled accounts ---- */

static enum err leading_id(struct bytes key, struct id *out)
{
    TRY(key.len >= sizeof *out ? OK : ERR_BAD_REQUEST);
    memcpy(out->b, key.ptr, sizeof out->b);
    return OK;
}

/* Errors: ERR_NOT_FOUND. */
static enum err find_disabled(struct rows *rows, struct id id)
{
    struct account account;
    TRY(account_find(rows, id, &account));
    return account.disabled ? OK : ERR_NOT_FOUND;
}

static enum err check_key(struct cross_view *view, const struct cross_row *row, struct buf *problem)
{
    struct id owner;
    TRY(leading_id(row->key, &owner));
    struct rows *rows = settled_rows(view, owner, row);
    enum err err = rows == NULL ? ERR_NOT_FOUND : find_disabled(rows, owner);
    if (err == OK) {
        buf_add_str(problem, "an API key belongs to the disabled account ");
        add_id(problem, owner);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err account_revoke_disabled(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct id id;
    (void)in;
    (void)reply;
    TRY(leading_id(ctx->key, &id));
    TRY(find_disabled(ctx->rows, id));
    return credentials_end_remote(ctx, ON_DISABLE, id, (struct id){{0}});
}

static enum err access_begin(struct procedure *p)
{
    TRY(leading_id(((const struct cross_row *)p->in)->key, p->state));
    return deliver(p);
}

static enum err access_end(struct procedure *p)
{
    static const struct auth_forget nothing;
    const struct cross_row *row = p->in;
    struct bytes value;
    enum err err = rows_get(procedure_rows(p, row->partition), TABLE_API_KEY, row->key, &value);
    if (err == ERR_NOT_FOUND) {
        return procedure_done(p);
    }
    TRY(err);
    procedure_command(p, KIND_AUTH, AUTH_REVOKE_DISABLED, address_of_account(p->state), &nothing, false);
    return OK;
}

static enum err access_report(struct procedure *p)
{
    if (p->err == OK) {
        buf_add_str(&p->reply->body, "revoked the API keys and tokens of the disabled account ");
        add_id(&p->reply->body, *(const struct id *)p->state);
    }
    return p->err == ERR_NOT_FOUND ? OK : p->err;
}

const struct step repair_access_steps[] = {{"begin", access_begin, false},
                                           {"read", read_row, false},
                                           {"revoke", access_end, false},
                                           {"report", access_report, true},
                                           {0}};

const struct cross_check disabled_keys_check = {.name = "disabled_accounts",
                                                .table = TABLE_API_KEY,
                                                .check = check_key,
                                                .kind = KIND_AUTH,
                                                .repair_op = AUTH_REPAIR_ACCESS};
