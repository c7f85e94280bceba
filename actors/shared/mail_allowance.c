/* Counts each mailbox's requested emails in a sliding window. */
#include "actors/shared/mail_allowance.h"

#include "actors/features.h"
#include "actors/services/account_rules.h"
#include "actors/services/leaders.h"
#include "actors/shared/mail_text.h"
#include "node/base/endian.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum { TIME_BYTES = 8, TICKET_KEY_BYTES = DIGEST_BYTES + sizeof(struct id), EXPIRED_PER_COMMAND = 4 };

const struct field mail_admit_fields[] = {
    FIELD_ID(1, mail_admit, ticket, FIELD_REQUIRED),
    {FIELD_AT(TYPE_BYTES, 2, mail_admit, address, FIELD_HIDDEN), .max = DIGEST_BYTES, .since = MAIL_TAG_LIMITS_SINCE},
    FIELDS_END};

static int64_t expires_ms(struct bytes time)
{
    return (int64_t)key_u64(time);
}

/* Either row may be missing after `belfry recover`. */
static enum err erase_ticket(struct rows *rows, struct bytes expiry_key, size_t *bytes)
{
    *bytes += TIME_BYTES;
    enum err err = rows_del(rows, TABLE_MAIL_TICKET, bytes_of(expiry_key.ptr + TIME_BYTES, TICKET_KEY_BYTES));
    TRY(err == ERR_NOT_FOUND ? OK : err);
    err = rows_del(rows, TABLE_MAIL_TICKET_EXPIRY, expiry_key);
    return err == ERR_NOT_FOUND ? OK : err;
}

const struct expiring expiring_mail_tickets = {.index = TABLE_MAIL_TICKET_EXPIRY,
                                               .key_len_min = TIME_BYTES + TICKET_KEY_BYTES,
                                               .expires_ms = expires_ms,
                                               .erase = erase_ticket};

static bool counts_for_address(struct bytes ticket_row, struct bytes address)
{
    struct bytes own = bytes_of(ticket_row.ptr + TIME_BYTES, ticket_row.len - TIME_BYTES);
    return own.len == 0 || address.len == 0 || bytes_eq(own, address);
}

/* Sets *out_own_ms to the ticket's expiry if it has a row. Errors: ERR_LIMIT_REACHED. */
static enum err check_allowance(struct command_context *ctx, const struct mail_admit *in, int64_t *out_own_ms)
{
    struct walk walk = walk_of(ctx->rows, TABLE_MAIL_TICKET, ctx->key);
    struct bytes key, value;
    unsigned of_mailbox = 0, of_address = 0;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        if (bytes_eq(key, id_bytes(&in->ticket))) {
            *out_own_ms = expires_ms(value);
        } else if (expires_ms(value) > ctx->now_ms) {
            of_mailbox++;
            of_address += counts_for_address(value, in->address);
        }
        if (of_mailbox == LIMIT_MAILS_MAILBOX || of_address == LIMIT_MAILS_RECIPIENT) {
            return ERR_LIMIT_REACHED;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err mail_admit_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct mail_admit *in = raw;
    uint8_t key[TIME_BYTES + TICKET_KEY_BYTES], row[TIME_BYTES + DIGEST_BYTES];
    int64_t own_ms = 0;
    size_t erased = 0;
    (void)reply;
    if (ctx->key.len != DIGEST_BYTES || in->address.len > DIGEST_BYTES) {
        return ERR_BAD_REQUEST;
    }
    TRY(check_allowance(ctx, in, &own_ms));
    memcpy(key + TIME_BYTES, ctx->key.ptr, DIGEST_BYTES);
    memcpy(key + TIME_BYTES + DIGEST_BYTES, in->ticket.b, sizeof in->ticket.b);
    if (own_ms != 0) { /* the hour counts from the last attempt */
        put_be(key, TIME_BYTES, (uint64_t)own_ms);
        TRY(erase_ticket(ctx->rows, bytes_of(key, sizeof key), &erased));
    }
    put_be(key, TIME_BYTES, (uint64_t)ctx->now_ms + LIMIT_MAILS_RECIPIENT_MS);
    memcpy(row, key, TIME_BYTES);
    if (in->address.len > 0) {
        memcpy(row + TIME_BYTES, in->address.ptr, in->address.len);
    }
    TRY(rows_put(ctx->rows, TABLE_MAIL_TICKET, bytes_of(key + TIME_BYTES, TICKET_KEY_BYTES),
                 bytes_of(row, TIME_BYTES + in->address.len)));
    TRY(rows_put(ctx->rows, TABLE_MAIL_TICKET_EXPIRY, bytes_of(key, sizeof key), BYTES_NONE));
    return expiring_erase(&expiring_mail_tickets, ctx->rows, ctx->now_ms, EXPIRED_PER_COMMAND, SIZE_MAX);
}

/* The name of the allowance that an email uses, or NULL. A new type of email is limited unless it is named here.
 * Notices, reminders and reset links go only to verified addresses, and no stranger may use up their allowance. */
static const char *allowance_of(const struct mail *mail)
{
    if (mail->recipient.len > 0 || mail->type == MAIL_REMINDER || mail->type == MAIL_PASSWORD) {
        return NULL;
    }
    return mail->type == MAIL_UNVERIFIED ? "resets" : "requests";
}

/* Case and the form of the domain do not count. Without its +tag (RFC 5233), an address has its mailbox's digest. */
static struct digest address_digest(const char *allowance, struct bytes address, bool with_tag)
{
    struct buf ascii = {0}, mailbox = {0}, folded = {0};
    mail_add_address(&ascii, address);
    struct bytes domain = buf_bytes(&ascii), local = bytes_cut(&domain, '@');
    buf_add_bytes(&mailbox, with_tag || bytes_start_with(local, BYTES_LIT("+")) ? local : bytes_cut(&local, '+'));
    buf_add_char(&mailbox, '@');
    buf_add_bytes(&mailbox, domain);
    bool is_folded = text_fold(buf_bytes(&mailbox), &folded);
    struct digest digest = digest_of(bytes_str(allowance), buf_bytes(is_folded ? &folded : &mailbox));
    buf_free(&ascii);
    buf_free(&mailbox);
    buf_free(&folded);
    return digest;
}

void mail_admit(struct procedure *p, const struct mail *mail, struct bytes recipient)
{
    const char *allowance = allowance_of(mail);
    if (allowance == NULL || !procedure_account_rules(p).limits_emails) {
        return;
    }
    struct digest digest = address_digest(allowance, recipient, false);
    struct bytes key = arena_copy(p->arena, digest_bytes(&digest));
    struct address address = {partition_of_name(key, p->partitions), key};
    if (!procedure_is_down(p, address.partition)) { /* its outage must not hold up this partition's emails */
        struct mail_admit *in = arena_zalloc(p->arena, sizeof *in);
        FIELD_SET(mail_admit_fields, in, struct mail_admit, ticket, mail_ticket(mail));
        digest = address_digest(allowance, recipient, true);
        FIELD_SET(mail_admit_fields, in, struct mail_admit, address, arena_copy(p->arena, digest_bytes(&digest)));
        procedure_command(p, KIND_MAIL, MAIL_ADMIT, address, in, false);
    }
}
