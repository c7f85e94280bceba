/* Makes the keys that sign tokens. The leader of the system partition makes a new one if the newest is not sealed with
 * this node's first secret (node/core/sealed.h), is older than --signing-key-every-s, or is not of --token-algorithm.
 */
#include <sodium.h>
#include <sys/param.h>

#include "actors/system/system.h"
#include "node/core/module.h"
#include "node/core/sealed.h"
#include "node/core/upgrade.h"
#include "node/crypto/token.h"
#include "node/membership/secret_reports.h"
#include "node/partition/forward.h"
#include "node/partition/partition.h"
#include "node/time/stamp.h"

extern struct module signing_keys_module;

enum { ASK_MS = 3000, AHEAD_MAX_MS = 24 * 3600 * 1000 };
enum { SWITCH_AHEAD_MS = 50000 }; /* until another algorithm signs */

struct signing_keys {
    int64_t asked_ms; /* the last request for a new key */
};

static enum token_algorithm next_algorithm(const struct node *node)
{
    return strcmp(node->config.token_algorithm, token_algorithm_names[TOKEN_ES256]) == 0 ? TOKEN_ES256 : TOKEN_EDDSA;
}

static bool switches_algorithm(const struct node *node)
{
    return keyring_newest_algorithm(node->keyring) != next_algorithm(node);
}

/* Other servers cache the published keys, so a planned key waits. One that follows a new secret must not. */
static int64_t ahead_ms_of(const struct node *node)
{
    bool is_planned = sealed_newest_key_is_current(node);
    if (is_planned && switches_algorithm(node)) {
        return SWITCH_AHEAD_MS;
    }
    return is_planned ? MIN(node->config.signing_key_every_s * 1000 / 2, AHEAD_MAX_MS) : 0;
}

static void propose_key(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct signing_key key = {0};
    struct buf sealed = {0};
    uint8_t public[crypto_sign_PUBLICKEYBYTES], secret[crypto_sign_SECRETKEYBYTES];
    char kid[ID_TEXT_BYTES];
    struct id id = id_make(stamp_now(node).now_ms, 0, random_u64(&worker->worker.random));
    id_format(id, kid);
    CHECK(crypto_sign_keypair(public, secret) == 0);
    sealed_seal_key(node, bytes_of(kid, sizeof kid), bytes_of(secret, sizeof secret), &sealed);
    FIELD_SET(signing_key_fields, &key, struct signing_key, kid, bytes_of(kid, sizeof kid));
    FIELD_SET(signing_key_fields, &key, struct signing_key, secret, buf_bytes(&sealed));
    FIELD_SET(signing_key_fields, &key, struct signing_key, public, bytes_of(public, sizeof public));
    int64_t ahead_ms = ahead_ms_of(node);
    if (ahead_ms > 0) {
        FIELD_SET(signing_key_fields, &key, struct signing_key, ahead_ms, ahead_ms);
    }
    if (next_algorithm(node) == TOKEN_ES256) {
        FIELD_SET(signing_key_fields, &key, struct signing_key, is_es256, true);
    }
    forward_system(worker, SYSTEM_ADD_KEY, &key);
    sodium_memzero(secret, sizeof secret);
    buf_free(&sealed);
}

static bool needs_key(struct node_worker *worker)
{
    struct node *node = worker->node;
    int64_t every_ms = node->config.signing_key_every_s * 1000;
    if (!keyring_can_sign(node->keyring)) {
        return true;
    }
    if (!sealed_key_is_current(node)) {
        return secret_reports_spread(worker) != SECRET_MISSING; /* such a member would refuse the key's tokens */
    }
    if (!sealed_newest_key_is_current(node) && secret_reports_spread(worker) == SECRET_FIRST) {
        return true; /* a rotation was undone, or a leader made a planned key in the middle of one */
    }
    if (switches_algorithm(node)) {
        return true;
    }
    return every_ms != 0 && stamp_now(node).now_ms >= keyring_newest_ms(node->keyring) + every_ms;
}

static void signing_keys_tend(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct partition *system = &node->partitions[0];
    int64_t now_ms = clock_boot_ms(node->clock);
    struct signing_keys *keys = module_state(node, &signing_keys_module);
    if (system->home != worker || upgrade_is_below_window(node)) {
        return;
    }
    bool asked = keys->asked_ms != 0 && now_ms - keys->asked_ms < ASK_MS; /* such a request is under way */
    if (!asked && partition_is_led_here(system) && needs_key(worker) &&
        atomic_load(&system->applied) == atomic_load(&system->last)) {
        keys->asked_ms = now_ms;
        propose_key(worker);
    }
}

struct module signing_keys_module = {
    .size = sizeof(struct signing_keys), .worker_tick = signing_keys_tend, .needs_storage = true};
