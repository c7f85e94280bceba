/* Reconciles accounts with their names and credentials, which live in other partitions.
 *
 * Only deleting an account frees a username. So an older account whose username is free or another's on the surviving
 * side was deleted since. An address or identity that the surviving side has freed stays free. */
#include "actors/auth/reconcile.h"

#include "actors/auth/email.h"
#include "actors/auth/email_key.h"
#include "actors/auth/identity.h"
#include "actors/auth/inner.h"
#include "actors/auth/username.h"
#include "actors/system/api_keys.h"
#include "actors/system/partition_revocation.h"
#include "node/base/limits.h"
#include "node/base/walk.h"

/* Also finds an account that is being deleted. Strings are arena memory. */
static enum err load_account(struct reconcile *r, struct id id, struct account *out)
{
    struct bytes value;
    *out = (struct account){0};
    TRY(rows_get(reconcile_rows(r, id_partition(id)), TABLE_ACCOUNT, id_bytes(&id), &value));
    return field_unpack(account_fields, arena_copy(r->arena, value), out);
}

static enum err load_name(struct reconcile *r, struct bytes key, struct name *out)
{
    struct bytes value;
    *out = (struct name){0};
    TRY(rows_get(reconcile_rows(r, partition_of_name(key, r->partitions)), TABLE_NAME, key, &value));
    return field_unpack(name_fields, value, out);
}

static bool is_older_name(const struct reconcile *r, struct bytes key)
{
    return key.len > 0 && r->is_older[partition_of_name(key, r->partitions)];
}

static const char *name_text(struct reconcile *r, struct bytes key)
{
    return reconcile_text(r, bytes_of(key.ptr + 1, key.len - 1));
}

const char *reconcile_account_text(struct reconcile *r, struct id account)
{
    struct account found;
    if (!id_is_placed(account, r->partitions) ||
        account_find(reconcile_rows(r, id_partition(account)), account, &found) != OK) {
        return reconcile_id_text(r, account);
    }
    struct buf text = {0};
    buf_add_bytes(&text, found.username);
    buf_printf(&text, " (%s)", reconcile_id_text(r, account));
    const char *copy = reconcile_text(r, buf_bytes(&text));
    buf_free(&text);
    return copy;
}

static enum err free_name(struct reconcile *r, struct bytes key, struct id holder)
{
    return reconcile_apply(r, address_of_name(key, r->partitions), name_free, &(struct name_in){.account = holder});
}

/* ---- deleted accounts ---- */

/* The alarm `finish deletions` erases the rest once a node runs. */
static enum err delete_again(struct reconcile *r, struct id id)
{
    reconcile_report(r, "deleted: the account %s was deleted after the older backup, and is erased again",
                     reconcile_account_text(r, id));
    return reconcile_apply(r, address_of_account(&id), account_mark_deleted_silently, &(struct auth_forget){0});
}

/* An erasure needs the account's row. The username is a reserved one. */
static enum err put_tombstone(struct reconcile *r, struct id id)
{
    struct account account = {0};
    struct buf packed = {0};
    FIELD_SET(account_fields, &account, struct account, id, id);
    FIELD_SET(account_fields, &account, struct account, username, BYTES_LIT("deleted"));
    FIELD_SET(account_fields, &account, struct account, role, 0);
    FIELD_SET(account_fields, &account, struct account, created_at, 0);
    FIELD_SET(account_fields, &account, struct account, updated_at, 0);
    FIELD_SET(account_fields, &account, struct account, deleted, true);
    field_pack(&packed, account_fields, &account);
    enum err err = rows_put(reconcile_rows(r, id_partition(id)), TABLE_ACCOUNT, id_bytes(&id), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err auth_reconcile_reference(struct reconcile *r, struct id account, bool *out_is_lost)
{
    struct account found;
    enum err err = load_account(r, account, &found);
    *out_is_lost = err == ERR_NOT_FOUND && r->is_older[id_partition(account)];
    if (err != ERR_NOT_FOUND || *out_is_lost) {
        return *out_is_lost ? OK : err;
    }
    TRY(put_tombstone(r, account));
    return delete_again(r, account);
}

/* ---- the older accounts ---- */

/* Whether the name is on the surviving side, and does not lead to the account there. */
static enum err has_released(struct reconcile *r, struct id account, struct bytes key, bool *out)
{
    struct name name;
    *out = false;
    if (key.len == 0 || is_older_name(r, key)) {
        return OK;
    }
    enum err err = load_name(r, key, &name);
    *out = !id_eq(name.account, account);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err visit_older_account(struct reconcile *r, const struct reconcile_row *row, void *signed_out)
{
    struct account account = {0};
    int64_t cutoff_ms;
    bool is_released;
    TRY(field_unpack(account_fields, row->value, &account));
    if (account.deleted) {
        return OK;
    }
    TRY(has_released(r, account.id, name_key(NAME_USERNAME, account.username, r->arena), &is_released));
    if (is_released) {
        return delete_again(r, account.id);
    }
    TRY(has_released(r, account.id, account_email_key(&account, r->arena), &is_released));
    if (is_released) {
        reconcile_report(r, "name: %s has an email address that is no longer theirs, and must set one again",
                         reconcile_account_text(r, account.id));
    }
    TRY(system_cutoff_ms(reconcile_rows(r, 0), account.id, &cutoff_ms));
    if (cutoff_ms > r->older_ms) {
        reconcile_report(r,
                         "access: the tokens of %s were revoked after the older backup. A new password, a change of "
                         "role, disabling or deletion may be undone",
                         reconcile_account_text(r, account.id));
    }
    ++*(uint64_t *)signed_out;
    return session_end_all(r->ops->command(r, row->partition, row->key), account.id, (struct id){{0}});
}

/* ---- names that lead to the other side ---- */

/* The newer username goes on leading to the account, and is freed with it. */
static enum err keep_newer_username(struct reconcile *r, const struct account *account, struct bytes key)
{
    struct walk former =
        walk_of(reconcile_rows(r, id_partition(account->id)), TABLE_FORMER_NAME, id_bytes(&account->id));
    struct bytes found, value;
    walk_begin(&former, key);
    enum err err = walk_next(&former, &found, &value);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if ((err == OK && bytes_eq(found, key)) || bytes_eq(name_key(NAME_USERNAME, account->username, r->arena), key)) {
        return OK;
    }
    reconcile_report(r, "name: the renaming of %s to %s is undone; both names lead to the account",
                     reconcile_account_text(r, account->id), name_text(r, key));
    const struct username_in in = {.username = bytes_of(key.ptr + 1, key.len - 1)};
    err = reconcile_apply(r, address_of_account(&account->id), username_want, &in);
    return err == ERR_LIMIT_REACHED ? OK : err;
}

static enum err check_name_of(struct reconcile *r, const struct account *account, struct bytes key)
{
    struct identity identity;
    if (key.ptr[0] == NAME_USERNAME) {
        return r->is_older[id_partition(account->id)] ? keep_newer_username(r, account, key) : OK;
    }
    if (key.ptr[0] == NAME_EMAIL) {
        return bytes_eq(account_email_key(account, r->arena), key) ? OK : free_name(r, key, account->id);
    }
    enum err err = identity_find(reconcile_rows(r, id_partition(account->id)), account->id, key, &identity);
    return err == ERR_NOT_FOUND ? free_name(r, key, account->id) : err;
}

/* The alarm `settle names` decides on those that are not confirmed. */
static enum err visit_name(struct reconcile *r, const struct reconcile_row *row, void *data)
{
    struct name name = {0};
    struct account account;
    bool is_lost;
    (void)data;
    TRY(field_unpack(name_fields, row->value, &name));
    if (!name.confirmed || !reconcile_spans(r, row->partition, name.account)) {
        return OK;
    }
    TRY(auth_reconcile_reference(r, name.account, &is_lost));
    if (is_lost && row->key.ptr[0] != NAME_IDENTITY) {
        reconcile_report(r, "lost: the account %s was created after the older backup; its name %s is free again",
                         reconcile_id_text(r, name.account), name_text(r, row->key));
    }
    TRY(is_lost ? OK : load_account(r, name.account, &account));
    return is_lost || account.deleted ? free_name(r, row->key, name.account) : check_name_of(r, &account, row->key);
}

/* ---- the surviving accounts' names on the older side ---- */

enum claim_mode { CLAIM_IF_FREE, CLAIM_UNVERIFIED, CLAIM_VERIFIED, CLAIM_ALWAYS };

static bool displaces(const struct reconcile *r, enum claim_mode claim, const struct name *held)
{
    bool is_older = id_is_placed(held->account, r->partitions) && r->is_older[id_partition(held->account)];
    return claim >= CLAIM_VERIFIED ||
           (claim == CLAIM_UNVERIFIED && (!held->confirmed || (is_older && !held->verified)));
}

static enum err displace(struct reconcile *r, struct bytes key, const struct name *held)
{
    struct account holder;
    if (!held->confirmed || !id_is_placed(held->account, r->partitions) || !r->is_older[id_partition(held->account)]) {
        return OK;
    }
    enum err err = load_account(r, held->account, &holder);
    if (err != OK || holder.deleted) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (key.ptr[0] == NAME_USERNAME) {
        return delete_again(r, holder.id);
    }
    reconcile_report(r, "name: an email address or identity of %s belongs to another account now",
                     reconcile_account_text(r, holder.id));
    return OK;
}

static enum err claim_name(struct reconcile *r, struct id account, struct bytes key, enum claim_mode claim)
{
    struct name held;
    if (!is_older_name(r, key)) {
        return OK;
    }
    enum err err = load_name(r, key, &held);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == OK && id_eq(held.account, account)) {
        if (held.verified || claim != CLAIM_VERIFIED) {
            return OK;
        }
    } else if (err == OK) {
        if (!displaces(r, claim, &held)) {
            return OK;
        }
        TRY(displace(r, key, &held));
    }
    const struct name_in in = {.account = account, .verified = claim == CLAIM_VERIFIED};
    TRY(reconcile_apply(r, address_of_name(key, r->partitions), name_erase, NULL));
    return reconcile_apply(r, address_of_name(key, r->partitions), name_claim, &in);
}

static enum err claim_alias(struct reconcile *r, struct id account, enum alias_type type, struct bytes text)
{
    struct bytes key = alias_key(type, text, r->arena);
    if (text.len == 0 || key.len == 0 || !r->is_older[alias_partition(key, r->partitions)]) {
        return OK;
    }
    return alias_put(reconcile_rows(r, alias_partition(key, r->partitions)), key, account);
}

static enum err visit_surviving_account(struct reconcile *r, const struct reconcile_row *row, void *data)
{
    struct account account = {0};
    struct email email;
    (void)data;
    TRY(field_unpack(account_fields, row->value, &account));
    if (account.deleted) {
        return OK;
    }
    TRY(claim_name(r, account.id, name_key(NAME_USERNAME, account.username, r->arena), CLAIM_ALWAYS));
    TRY(email_read(reconcile_rows(r, row->partition), account.id, r->arena, &email));
    TRY(claim_name(r, account.id, account_email_key(&account, r->arena),
                   email.verified ? CLAIM_VERIFIED : CLAIM_UNVERIFIED));
    TRY(claim_alias(r, account.id, ALIAS_USERNAME, account.alias_username));
    return claim_alias(r, account.id, ALIAS_EMAIL, account.alias_email);
}

/* The table also has names that the account has only asked for. */
static enum err visit_former_name(struct reconcile *r, const struct reconcile_row *row, void *data)
{
    (void)data;
    TRY(row->key.len > sizeof(struct id) ? OK : ERR_CORRUPT);
    struct bytes key = bytes_of(row->key.ptr + sizeof(struct id), row->key.len - sizeof(struct id));
    return claim_name(r, reconcile_key_id(row->key, 0), key, CLAIM_IF_FREE);
}

static enum err visit_identity(struct reconcile *r, const struct reconcile_row *row, void *data)
{
    struct identity identity = {0};
    (void)data;
    TRY(field_unpack(identity_fields, row->value, &identity));
    return claim_name(r, reconcile_key_id(row->key, 0), identity.key, CLAIM_ALWAYS);
}

/* ---- the system partition ---- */

static enum err check_api_key(struct reconcile *r, struct id account, struct id id)
{
    struct account owner;
    enum err err = account_find(reconcile_rows(r, id_partition(account)), account, &owner);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == OK) {
        reconcile_report(r, "key: API key %s of %s", reconcile_id_text(r, id), reconcile_account_text(r, account));
        return OK;
    }
    reconcile_report(r, "revoked: API key %s, because its account %s no longer exists", reconcile_id_text(r, id),
                     reconcile_id_text(r, account));
    const struct api_key_command in = {.account = account, .id = id};
    return reconcile_apply(r, system_address, api_key_drop_reduce, &in);
}

static enum err check_api_keys(struct reconcile *r)
{
    struct walk walk = walk_of(reconcile_rows(r, 0), TABLE_API_KEY, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct id account = reconcile_key_id(key, 0);
        TRY(reconcile_spans(r, 0, account) ? check_api_key(r, account, reconcile_key_id(key, 1)) : OK);
        TRY(r->ops->rest(r));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* By partition, because no row may be left of an account that has a token. */
static enum err revoke_tokens(struct reconcile *r)
{
    for (unsigned partition = 1; partition <= r->partitions; partition++) {
        if (!r->is_older[partition]) {
            continue;
        }
        struct revoke in = {0};
        FIELD_SET(revoke_fields, &in, struct revoke, account, partition_revocation_subject(partition));
        FIELD_SET(revoke_fields, &in, struct revoke, keep_ms, LIMIT_FACADE_TOKEN_S * 1000LL);
        TRY(reconcile_apply(r, system_address, kind_op(&system_kind, SYSTEM_REVOKE)->reduce, &in));
    }
    return OK;
}

enum err auth_reconcile(struct reconcile *r)
{
    uint64_t signed_out = 0;
    TRY(reconcile_each(r, RECONCILE_OLDER, TABLE_ACCOUNT, visit_older_account, &signed_out));
    TRY(reconcile_each(r, RECONCILE_BOTH, TABLE_NAME, visit_name, NULL));
    TRY(reconcile_each(r, RECONCILE_SURVIVING, TABLE_ACCOUNT, visit_surviving_account, NULL));
    TRY(reconcile_each(r, RECONCILE_SURVIVING, TABLE_FORMER_NAME, visit_former_name, NULL));
    TRY(reconcile_each(r, RECONCILE_SURVIVING, TABLE_IDENTITY, visit_identity, NULL));
    TRY(check_api_keys(r));
    TRY(revoke_tokens(r));
    reconcile_report(r, "signed out: all accounts of the older partitions (%llu)", (unsigned long long)signed_out);
    return OK;
}
