/* Converts first-layout rows of accounts, sessions and signing keys, and passes the others on. */
#include "node/migrate/first_layout.h"

#include <sodium.h>
#include <stdio.h>

#include "actors/auth/ask.h"
#include "actors/auth/first_admin.h"
#include "actors/events/events.h"
#include "actors/queue/rows/topic.h"
#include "actors/reminders/reminders.h"
#include "actors/shared/packed_row.h"
#include "actors/system/system.h"
#include "node/crypto/seal.h"
#include "node/migrate/first_layout_queue.h"
#include "node/partition/apply.h"

enum { ROWS_PER_TRANSACTION = 5000, COMMAND_VERSION = 1 };

/* Seals the key. The sealing secret is derived from the first signing key and the nonce from each key, so that all
 * members of a cluster arrive at the same secret and the same rows without talking to each other. */
static enum err convert_signing_key(struct secrets *secrets, struct rows *rows, struct bytes kid, struct bytes value)
{
    static const char label[] = "belfry.first-layout.secret";
    const struct secrets none = {0};
    struct signing_key key = {0};
    struct buf sealed = {0};
    TRY(field_unpack(signing_key_fields, value, &key));
    if (key.secret.len != crypto_sign_SECRETKEYBYTES) {
        return ERR_CORRUPT;
    }
    if (secrets->len == 0) {
        CHECK(crypto_generichash(secrets->list[0], SECRET_BYTES, (const uint8_t *)label, sizeof label - 1,
                                 key.secret.ptr, key.secret.len) == 0);
        secrets->len = 1;
    }
    struct seals *seals = seals_new(secrets, &none);
    const struct seal_place place = {"signing key", TABLE_KEYS, kid}; /* as node/core/sealed.c opens it */
    seals_seal_deterministic(seals, &place, key.secret, &sealed);
    seals_free(seals);
    key.secret = buf_bytes(&sealed);
    enum err err = packed_row_put(rows, TABLE_KEYS, kid, signing_key_fields, &key);
    buf_free(&sealed);
    return err;
}

/* Drops the field `version`, and adds administrators to their index. */
static enum err convert_account(struct rows *rows, struct bytes key, struct bytes value)
{
    struct account account = {0};
    TRY(field_unpack(account_fields, value, &account));
    TRY(packed_row_put(rows, TABLE_ACCOUNT, key, account_fields, &account));
    return admins_note(rows, &account);
}

/* A session expires by `exchanged_ms` now; it did by `used_at`. */
static enum err convert_session(struct rows *rows, struct bytes key, struct bytes value)
{
    struct session session = {0};
    TRY(field_unpack(session_fields, value, &session));
    FIELD_SET(session_fields, &session, struct session, exchanged_ms, session.used_at);
    return packed_row_put(rows, TABLE_SESSION, key, session_fields, &session);
}

/* The row of an unfinished account deletion was empty; it now holds the time at which the deletion began. */
static enum err convert_deletion(struct rows *rows, struct bytes key)
{
    struct account account = {0};
    struct bytes value;
    TRY(rows_get(rows, TABLE_ACCOUNT, key, &value));
    TRY(field_unpack(account_fields, value, &account));
    return rows_put(rows, TABLE_DELETING, key, bytes_of(&account.updated_at, sizeof account.updated_at));
}

/* Lists every table of the first layout. */
static enum err convert(struct first_layout *conversion, struct rows *rows, uint8_t table, struct bytes key,
                        struct bytes value)
{
    switch (table) {
    case TABLE_KEYS: return convert_signing_key(&conversion->secrets, rows, key, value);
    case TABLE_ACCOUNT: return convert_account(rows, key, value);
    case TABLE_SESSION: return convert_session(rows, key, value);
    case TABLE_DELETING: return convert_deletion(rows, key);
    case TABLE_OUTBOX: return first_layout_outbox_row(rows, key, value);
    case TABLE_TOPIC: return first_layout_topic_row(rows, key, value);
    case TABLE_QUEUE: return first_layout_queue_row(rows, key, value);
    case TABLE_QUEUE_MESSAGE: return first_layout_message_row(rows, key, value);
    case TABLE_QUEUE_GROUP: return first_layout_group_row(rows, key, value);
    case TABLE_QUEUE_TIME: return first_layout_time_row(rows, key, value);
    case TABLE_CONFIGURATION:
    case TABLE_REQUESTS:
    case TABLE_IDEM:
    case TABLE_IDEM_TIME:
    case TABLE_IDEM_COUNT:
    case TABLE_REVOKED:
    case TABLE_REVOKED_TIME:
    case TABLE_RETIRED:
    case TABLE_ABORTED:
    case TABLE_NAME:
    case TABLE_PENDING:
    case TABLE_ALIAS:
    case TABLE_REMINDER:
    case TABLE_REMINDER_BY_OWNER:
    case TABLE_REMINDER_PUBLIC:
    case TABLE_REMINDER_BY_ASSIGNEE:
    case TABLE_REMINDER_DUE:
    case TABLE_FEED:
    case TABLE_EVENT:
    case TABLE_EVENT_HEAD:
    case TABLE_EVENT_AGE:
    case TABLE_INBOX:
    case TABLE_TOPIC_USER: return rows_put(rows, table, key, value);
    default: return ERR_CORRUPT;
    }
}

enum err first_layout_add_row(struct first_layout *conversion, unsigned partition, uint8_t table, struct bytes key,
                              struct bytes value)
{
    enum err err = convert(conversion, state_rows(conversion->state, partition), table, key, value);
    if (err == ERR_CORRUPT || err == ERR_NOT_FOUND) {
        (void)snprintf(conversion->why, sizeof conversion->why,
                       "partition %u has a row in table %u that commit 173472af does not write", partition, table);
        return ERR_CORRUPT;
    }
    TRY(err);
    if (++conversion->rows % ROWS_PER_TRANSACTION != 0) {
        return OK;
    }
    TRY(state_commit(conversion->state));
    return state_begin(conversion->state);
}

static enum err check_partition(struct first_layout *conversion, unsigned partition)
{
    for (size_t i = 0; kinds[i] != NULL; i++) {
        struct arena arena = {0};
        enum err err = kinds[i]->check == NULL ? OK : kinds[i]->check(state_rows(conversion->state, partition), &arena);
        arena_close(&arena);
        if (err != OK) {
            (void)snprintf(conversion->why, sizeof conversion->why,
                           "the converted rows of partition %u fail the consistency check of '%s'", partition,
                           kinds[i]->name);
            return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
        }
    }
    return OK;
}

/* In the first layout the date and the cluster's time were one clock. The tick has no number, so the node is not ready
 * until a real one has added the downtime to the offset. */
static enum err put_date_offset(struct rows *system_rows)
{
    struct tick tick = {0};
    FIELD_SET(tick_fields, &tick, struct tick, offset_ms, 0);
    return packed_row_put(system_rows, TABLE_DATES, system_address.key, tick_fields, &tick);
}

enum err first_layout_finish(struct first_layout *conversion, const struct state_partition *old, unsigned partitions,
                             int64_t stopped_ms)
{
    int64_t newest_ms = stopped_ms;
    for (unsigned p = 0; p < partitions; p++) {
        struct state_partition *metadata = state_partition_edit(conversion->state, p);
        metadata->applied_index = old[p].applied_index;
        metadata->applied_term = old[p].applied_term;
        metadata->now_ms = old[p].now_ms;
        metadata->order_ms = old[p].order_ms;
        metadata->order_index = old[p].order_index;
        metadata->version = COMMAND_VERSION;
        if (old[p].now_ms > newest_ms) {
            newest_ms = old[p].now_ms;
        }
        TRY(check_partition(conversion, p));
    }
    if (conversion->secrets.len > 0) { /* a replica without a signing key has applied no command, and stays empty */
        TRY(put_date_offset(state_rows(conversion->state, 0)));
    }
    /* A node resumes the cluster's time from the system partition, which today gets a tick every ten seconds. The first
     * layout had no ticks, so the stamp there can be months older than the data. */
    state_partition_edit(conversion->state, 0)->now_ms = newest_ms;
    return state_commit(conversion->state);
}
