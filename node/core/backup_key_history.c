/* Follows the order in which backup keys and cluster secrets appear. */
#include "node/core/backup_key_history.h"

#include "node/base/digest.h"

enum { FRESH_MS = 24 * 3600 * 1000, LIST_BYTES_MAX = 16 * DIGEST_BYTES };

const struct field backup_key_history_fields[] = {FIELD_BLOB(1, backup_key_history, keys, LIST_BYTES_MAX),
                                                  FIELD_INT(2, backup_key_history, replaced_ms, 0, INT64_MAX, 0),
                                                  FIELD_BLOB(3, backup_key_history, secrets, LIST_BYTES_MAX),
                                                  FIELD_BLOB(4, backup_key_history, exposed, LIST_BYTES_MAX),
                                                  FIELDS_END};

static struct digest fingerprint(const uint8_t *secret)
{
    return digest_of(BYTES_LIT("backup key history"), bytes_of(secret, SECRET_BYTES));
}

static bool contains(struct bytes list, struct digest digest)
{
    return list.len > 0 && memmem(list.ptr, list.len, digest.b, sizeof digest.b) != NULL;
}

static bool ends_with(struct bytes list, struct digest digest)
{
    return list.len >= DIGEST_BYTES && contains(bytes_of(list.ptr + list.len - DIGEST_BYTES, DIGEST_BYTES), digest);
}

/* A full list loses its oldest digest. */
static void append(struct bytes *list, struct digest digest, struct arena *arena)
{
    struct buf longer = {0};
    buf_add_bytes(&longer, *list);
    buf_add_bytes(&longer, digest_bytes(&digest));
    const size_t excess = longer.len > LIST_BYTES_MAX ? longer.len - LIST_BYTES_MAX : 0;
    *list = arena_copy(arena, bytes_of(longer.ptr + excess, longer.len - excess));
    buf_free(&longer);
}

bool backup_key_history_observe(struct backup_key_history *history, const uint8_t *key, const struct secrets *secrets,
                                int64_t wall_ms, struct arena *arena)
{
    const bool is_first = history->keys.len == 0;
    bool is_exposed = false;
    history->set.has = field_bit(ARRAY_LEN(backup_key_history_fields) - 1) - 1;
    if (!ends_with(history->keys, fingerprint(key))) {
        history->replaced_ms = is_first || contains(history->keys, fingerprint(key)) ? 0 : wall_ms;
        append(&history->keys, fingerprint(key), arena);
    }
    const bool is_safe =
        history->secrets.len == 0 || (history->replaced_ms != 0 && wall_ms - history->replaced_ms <= FRESH_MS);
    for (unsigned i = 0; i < secrets->len; i++) {
        const struct digest secret = fingerprint(secrets->list[i]);
        if (!contains(history->secrets, secret)) {
            append(&history->secrets, secret, arena);
            history->replaced_ms = 0;
            if (!is_safe) {
                append(&history->exposed, secret, arena);
            }
        }
        is_exposed = is_exposed || contains(history->exposed, secret);
    }
    return is_exposed;
}
