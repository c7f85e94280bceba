/* Finds the key of an email address, whichever way its domain is spelt. */
#include "actors/auth/email_key.h"

#include <strings.h>

#include "actors/features.h"
#include "actors/shared/mail_text.h"

struct bytes account_email_key(const struct account *account, struct arena *arena)
{
    return account->address_key.len > 0 ? arena_copy(arena, account->address_key)
                                        : name_key(NAME_EMAIL, account->email, arena);
}

void account_set_email_key(struct account *account, struct bytes key)
{
    FIELD_SET(account_fields, account, struct account, address_key, key);
    if (key.len == 0) {
        FIELD_CLEAR(account_fields, account, struct account, address_key);
    }
}

struct bytes email_key_to_store(struct bytes address, struct bytes key, struct arena *arena)
{
    return bytes_eq(name_key(NAME_EMAIL, address, arena), key) ? BYTES_NONE : key;
}

/* ---- spellings ---- */

static struct bytes respell(struct bytes address, void (*add)(struct buf *out, struct bytes address),
                            struct arena *arena)
{
    struct buf text = {0};
    if (!mail_can_reach(address)) {
        return address;
    }
    add(&text, address);
    struct bytes out = arena_copy(arena, buf_bytes(&text));
    buf_free(&text);
    return out;
}

struct bytes email_key_canonical(struct bytes address, struct arena *arena)
{
    struct bytes key = name_key(NAME_EMAIL, respell(address, mail_add_address, arena), arena);
    return key.len > 0 ? key : name_key(NAME_EMAIL, address, arena); /* the ASCII form may be too long */
}

struct bytes email_other_spelling(struct bytes address, struct arena *arena)
{
    struct bytes other = respell(address, mail_add_address, arena);
    if (bytes_eq(other, address)) {
        other = respell(address, mail_add_unicode_address, arena);
    }
    return bytes_eq(other, address) ? BYTES_NONE : other;
}

struct bytes email_spelled_as(struct bytes address, struct bytes stored, struct arena *arena)
{
    struct bytes a = respell(address, mail_add_address, arena), b = respell(stored, mail_add_address, arena);
    bool is_same = a.len > 0 && a.len == b.len && strncasecmp((const char *)a.ptr, (const char *)b.ptr, a.len) == 0;
    if (!is_same || bytes_eq(name_key(NAME_EMAIL, address, arena), name_key(NAME_EMAIL, stored, arena))) {
        return address;
    }
    return arena_copy(arena, stored);
}

/* ---- the lookup ---- */

/* Returns whether the mailbox may have a legacy row. Otherwise the lookup has its result. */
static bool begin(struct email_lookup *lookup, struct bytes address, enum email_purpose purpose, unsigned known,
                  struct arena *arena)
{
    struct bytes as_typed = name_key(NAME_EMAIL, address, arena);
    *lookup = (struct email_lookup){.key = as_typed, .address = address, .legacy_key = as_typed};
    if (purpose == EMAIL_TO_TAKE && known < EMAIL_KEY_SINCE) {
        return false;
    }
    lookup->key = email_key_canonical(address, arena);
    if (bytes_eq(lookup->key, as_typed)) {
        lookup->legacy_key = name_key(NAME_EMAIL, respell(address, mail_add_unicode_address, arena), arena);
    }
    return lookup->legacy_key.len > 0 && !bytes_eq(lookup->key, lookup->legacy_key);
}

static enum err find_legacy_holder(struct query_context *ctx, struct email_lookup *lookup)
{
    struct rows *rows = ctx->rows(ctx, partition_of_name(lookup->legacy_key, ctx->partitions));
    enum err err = name_find(rows, lookup->legacy_key, &lookup->legacy_holder);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* The legacy key of straße.example is also the key of strasse.example, which is another domain. */
static enum err check_legacy_holder(struct query_context *ctx, struct email_lookup *lookup)
{
    struct id holder = lookup->legacy_holder;
    struct account account;
    if (id_is_none(holder)) {
        return OK;
    }
    enum err err = account_find(ctx->rows(ctx, id_partition(holder)), holder, &account);
    if (err != OK || !bytes_eq(email_key_canonical(account.email, ctx->arena), lookup->key)) {
        lookup->legacy_holder = (struct id){{0}};
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err choose_key(struct query_context *ctx, struct email_lookup *lookup)
{
    struct id holder;
    if (id_is_none(lookup->legacy_holder)) {
        return OK;
    }
    enum err err = name_find(ctx->rows(ctx, partition_of_name(lookup->key, ctx->partitions)), lookup->key, &holder);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    lookup->key = err == OK ? name_key(NAME_EMAIL, lookup->address, ctx->arena) : lookup->legacy_key;
    return OK;
}

enum err email_key_find(struct query_context *ctx, struct bytes address, enum email_purpose purpose, struct bytes *out)
{
    struct email_lookup lookup;
    if (begin(&lookup, address, purpose, ctx->known, ctx->arena)) {
        TRY(find_legacy_holder(ctx, &lookup));
        TRY(check_legacy_holder(ctx, &lookup));
        TRY(choose_key(ctx, &lookup));
    }
    *out = lookup.key;
    return OK;
}

static enum err read_legacy_name(struct procedure *p)
{
    const struct email_lookup *lookup = p->state;
    procedure_read(p, partition_of_name(lookup->legacy_key, p->partitions));
    return OK;
}

static enum err read_holder(struct procedure *p)
{
    struct email_lookup *lookup = p->state;
    struct procedure_context context;
    TRY(find_legacy_holder(procedure_context(&context, p), lookup));
    procedure_read(p, id_is_none(lookup->legacy_holder) ? partition_of_name(lookup->key, p->partitions)
                                                        : id_partition(lookup->legacy_holder));
    return OK;
}

static enum err read_name(struct procedure *p)
{
    struct email_lookup *lookup = p->state;
    struct procedure_context context;
    TRY(check_legacy_holder(procedure_context(&context, p), lookup));
    procedure_read(p, partition_of_name(lookup->key, p->partitions));
    return OK;
}

static enum err choose(struct procedure *p)
{
    struct procedure_context context;
    return choose_key(procedure_context(&context, p), p->state);
}

enum err email_look_up(struct procedure *p, struct email_lookup *lookup, struct bytes address,
                       enum email_purpose purpose)
{
    static const struct step steps[] = {{"legacy_name", read_legacy_name, false},
                                        {"holder", read_holder, false},
                                        {"name", read_name, false},
                                        {"choose", choose, false},
                                        {0}};
    if (begin(lookup, address, purpose, p->known, p->arena)) {
        return procedure_call(p, &lookup->frame, steps, 0, lookup);
    }
    if (purpose == EMAIL_TO_FIND) {
        procedure_read(p, partition_of_name(lookup->key, p->partitions));
    }
    return OK;
}
