#include "node/core/revocations.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/system/partition_revocation.h"
#include "actors/system/system.h"
#include "node/base/map.h"
#include "node/base/walk.h"
#include "node/core/sealed.h"

struct revocations {
    pthread_rwlock_t lock;
    struct map map; /* has struct revocation, by account or session */
    atomic_uint_fast64_t generation;
};

static struct id subject(const struct revocation *revocation)
{
    return id_is_none(revocation->account) ? revocation->session : revocation->account;
}

static bool same_subject(const void *item, const void *raw)
{
    return id_eq(subject(item), *(const struct id *)raw);
}

struct revocations *revocations_new(void)
{
    struct revocations *revocations = mem_zalloc(sizeof *revocations);
    CHECK(pthread_rwlock_init(&revocations->lock, NULL) == 0);
    map_init(&revocations->map, same_subject);
    atomic_init(&revocations->generation, 1);
    return revocations;
}

void revocations_free(struct revocations *revocations)
{
    if (revocations != NULL) {
        size_t at = 0;
        for (struct revocation *row = map_next(&revocations->map, &at); row != NULL;
             row = map_next(&revocations->map, &at)) {
            free(row);
        }
        map_close(&revocations->map);
        (void)pthread_rwlock_destroy(&revocations->lock);
        free(revocations);
    }
}

uint64_t revocations_generation(const struct revocations *revocations)
{
    return atomic_load_explicit(&revocations->generation, memory_order_acquire);
}

static struct revocation *find(const struct revocations *revocations, struct id id)
{
    return map_find(&revocations->map, map_hash(id_bytes(&id)), &id);
}

/* Removes rows whose tokens have all ended by now. The caller holds the lock for writing. */
static void forget_expired(struct revocations *revocations, int64_t now_ms)
{
    size_t at = 0;
    struct revocation *dead[64];
    size_t count = 0;
    for (struct revocation *row = map_next(&revocations->map, &at); row != NULL && count < ARRAY_LEN(dead);
         row = map_next(&revocations->map, &at)) {
        if (row->until_ms < now_ms) {
            dead[count++] = row;
        }
    }
    for (size_t i = 0; i < count; i++) {
        struct id id = subject(dead[i]);
        map_remove(&revocations->map, map_hash(id_bytes(&id)), dead[i]);
        free(dead[i]);
    }
}

static void add(struct revocations *revocations, const struct revocation *revocation, int64_t now_ms)
{
    struct id id = subject(revocation);
    CHECK(pthread_rwlock_wrlock(&revocations->lock) == 0);
    if ((revocations->map.len & 63) == 63) {
        forget_expired(revocations, now_ms);
    }
    struct revocation *row = find(revocations, id);
    if (row == NULL) {
        row = mem_alloc(sizeof *row);
        *row = *revocation;
        map_add(&revocations->map, map_hash(id_bytes(&id)), row);
    } else {
        *row = *revocation;
    }
    atomic_fetch_add_explicit(&revocations->generation, 1, memory_order_release);
    CHECK(pthread_rwlock_unlock(&revocations->lock) == 0);
}

static int64_t partition_cutoff_ms(const struct revocations *revocations, struct id account)
{
    const struct revocation *row = find(revocations, partition_revocation_subject(id_partition(account)));
    return row == NULL ? 0 : row->cutoff_ms;
}

bool revocations_allow(struct revocations *revocations, const struct claims *claims)
{
    CHECK(pthread_rwlock_rdlock(&revocations->lock) == 0);
    const struct revocation *account = claims->is_key ? NULL : find(revocations, claims->account);
    bool in_session = !id_is_none(claims->session); /* else none can except it */
    bool allowed =
        (!in_session || find(revocations, claims->session) == NULL) &&
        (account == NULL || id_ms(claims->jti) > account->cutoff_ms ||
         (in_session && id_eq(account->except, claims->session) && id_ms(claims->jti) > account->except_cutoff_ms));
    int64_t cutoff = claims->is_key ? 0 : partition_cutoff_ms(revocations, claims->account);
    allowed = allowed && (cutoff == 0 || id_ms(claims->jti) > cutoff);
    CHECK(pthread_rwlock_unlock(&revocations->lock) == 0);
    return allowed;
}

int64_t revocations_cutoff_ms(struct revocations *revocations, struct id account)
{
    CHECK(pthread_rwlock_rdlock(&revocations->lock) == 0);
    const struct revocation *row = find(revocations, account);
    int64_t cutoff = MAX(row == NULL ? 0 : row->cutoff_ms, partition_cutoff_ms(revocations, account));
    CHECK(pthread_rwlock_unlock(&revocations->lock) == 0);
    return cutoff;
}

void revocations_add(struct revocations *revocations, struct bytes packed, int64_t now_ms)
{
    struct revocation row = {0};
    CHECK(field_unpack(revocation_fields, packed, &row) == OK);
    add(revocations, &row, now_ms);
}

static enum err load_rows(struct node *node, struct rows *rows)
{
    struct walk revoked = walk_of(rows, TABLE_REVOKED, BYTES_NONE), keys = walk_of(rows, TABLE_KEYS, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&revoked, &key, &value)) == OK) {
        struct revocation row = {0};
        TRY(field_unpack(revocation_fields, value, &row));
        add(node->revocations, &row, 0);
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    while ((err = walk_next(&keys, &key, &value)) == OK) {
        TRY(sealed_add_key(node, value));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err revocations_load(struct node *node)
{
    struct state_reader *reader;
    TRY(state_reader_new(node->state, &reader));
    enum err err = state_reader_renew(reader);
    err = err == OK ? load_rows(node, state_reader_rows(reader, 0)) : err;
    state_reader_free(reader);
    return err;
}
