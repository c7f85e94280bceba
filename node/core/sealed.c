#include "node/core/sealed.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "actors/shared/sealed_field.h"
#include "actors/system/system.h"
#include "node/base/text_file.h"
#include "node/base/wipe.h"
#include "node/core/identity.h"
#include "node/crypto/key_file.h"
#include "node/crypto/token.h"

enum { ID_TEXT = 2 * SEAL_ID_BYTES + 1 };

struct sealed {
    struct secrets secrets; /* these three do not change after the start */
    struct seals *seals;
    bool has_old_own_secret;
    atomic_bool key_is_current;    /* the first secret seals a signing key */
    atomic_bool newest_is_current; /* and that is the newest one */
    atomic_uint_fast64_t unopened; /* id of a missing secret that sealed a signing key; 0: none */
};

static struct sealed *sealed_of(const struct node *node)
{
    return module_state(node, &sealed_module);
}

static struct seal_place place_of(struct bytes kid)
{
    return (struct seal_place){"signing key", TABLE_KEYS, kid};
}

static uint64_t number_of(struct seal_id id)
{
    uint64_t number;
    memcpy(&number, id.b, sizeof number);
    return number;
}

static void id_text(struct seal_id id, char out[ID_TEXT])
{
    (void)sodium_bin2hex(out, ID_TEXT, id.b, sizeof id.b);
}

/* The seals of a cluster without a secret: their key is in belfry's source. The caller frees them. */
static struct seals *public_seals_new(void)
{
    const struct secrets none = {0};
    return seals_new(&none, &none);
}

/* Like seals_open, but also opens what the cluster sealed while it had no secret. */
static enum err open_even_if_public(const struct node *node, const struct seal_place *place, struct bytes sealed,
                                    struct buf *out)
{
    enum err err = seals_open(sealed_of(node)->seals, place, sealed, out);
    if (err == ERR_FORBIDDEN) {
        struct seals *public = public_seals_new();
        err = seals_open(public, place, sealed, out);
        seals_free(public);
    }
    return err;
}

/* ---- which secrets ---- */

static bool is_loopback(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strncmp(address, "localhost:", 10) == 0 ||
           strncmp(address, "[::1]:", 6) == 0;
}

enum err sealed_read_given(const struct config *config, struct secrets *out, char *why, size_t why_cap)
{
    *out = (struct secrets){0};
    if (config->secret_file[0] != 0) {
        enum err err = key_file_read_secrets(config->secret_file, out);
        if (err != OK) {
            char reason[TEXT_FILE_WHY_BYTES];
            key_file_explain(config->secret_file, err, reason, sizeof reason);
            (void)snprintf(why, why_cap, "the secret file %.300s cannot be used: %s", config->secret_file, reason);
        }
        return err;
    }
    (void)snprintf(why, why_cap,
                   "%.200s is not loopback: peers on other machines need --secret-file (belfry secret FILE)",
                   config->peer_listen);
    return is_loopback(config->peer_listen) ? OK : ERR_FORBIDDEN;
}

enum err sealed_read_own(const char *data, struct secrets *out)
{
    char path[PATH_MAX];
    disk_path(data, SEALED_OWN_SECRET, path);
    return key_file_read_shared_secrets(path, data, out);
}

void sealed_explain_own(const char *data, enum err err, char *why, size_t why_cap)
{
    char path[PATH_MAX], reason[TEXT_FILE_WHY_BYTES] = "it is corrupt";
    disk_path(data, SEALED_OWN_SECRET, path);
    if (err != ERR_CORRUPT) { /* a new secret, as key_file_explain suggests, would open nothing */
        key_file_explain(path, err, reason, sizeof reason);
    }
    (void)snprintf(why, why_cap, "the secret %.300s cannot be created or read: %s", path, reason);
}

static bool is_alone(const struct node *node, struct identity *out)
{
    return node->config.join[0] == 0 && identity_read(disk_posix(), node->config.data, "identity", out) == OK &&
           out->founders.len == 1;
}

/* A restore writes DIR/secret if the backup has a secret. If it has none, the restored cluster gets none either, so
 * that the other nodes can join with their usual settings. */
static bool may_make_own(const struct node *node, const struct identity *identity)
{
    return id_is_none(identity->continues) || node->config.lost_secret[0] != 0;
}

static bool has_secret(const struct secrets *secrets, const uint8_t *secret)
{
    for (unsigned i = 0; i < secrets->len; i++) {
        if (sodium_memcmp(secrets->list[i], secret, SECRET_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

/* DIR/secret is not replicated, so other nodes cannot open what only it opens. */
static void warn_if_unshared(const struct node *node, const struct secrets *own)
{
    if (node->config.join[0] != 0 && own->len > 0 && !has_secret(&sealed_of(node)->secrets, own->list[0])) {
        log_text(node->log, LOG_WARN, "the secret in the data directory is not in --secret-file",
                 "nodes without %.200s/" SEALED_OWN_SECRET " cannot use the tokens, webhooks and second factors that "
                 "it encrypted: add its lines to the end of every node's --secret-file. If a rotation has retired it, "
                 "delete that file once belfry rotation succeeds, and restart this node",
                 node->config.data);
    }
}

static bool has_other_than(const struct secrets *secrets, const uint8_t *secret)
{
    return secrets->len > (has_secret(secrets, secret) ? 1U : 0U);
}

bool sealed_has_old_own_secret(const struct node *node)
{
    return sealed_of(node)->has_old_own_secret;
}

/* Writes a file that is whole as soon as it has its name, and that survives a power failure. Only then is anything
 * sealed with it. */
static enum err make_own(const char *data, const char *path)
{
    char begun[PATH_MAX];
    struct disk *disk = disk_posix();
    disk_path(data, SEALED_OWN_SECRET ".tmp", begun);
    (void)unlink(begun);
    TRY(key_file_create(begun));
    TRY(disk->rename(disk, begun, path));
    return disk->sync_dir(disk, data);
}

/* Tells backups where the secret file is. The file stays there. */
static enum err link_given(const struct config *config)
{
    char link[PATH_MAX], there[PATH_MAX] = "", here[PATH_MAX] = "", to[2 * PATH_MAX] = "";
    const char *file = config->secret_file;
    disk_path(config->data, SEALED_SECRET_LINK, link);
    if (file[0] != 0 && file[0] != '/' && getcwd(here, sizeof here) == NULL) {
        return ERR_IO;
    }
    (void)snprintf(to, sizeof to, "%s%s%s", here, here[0] != 0 ? "/" : "", file);
    if (readlink(link, there, sizeof there - 1) >= 0 && strcmp(there, to) == 0) {
        return OK;
    }
    (void)unlink(link);
    return to[0] == 0 || symlink(to, link) == 0 ? OK : ERR_IO;
}

enum err sealed_open(struct node *node, char *why, size_t why_cap)
{
    const char *data = node->config.data;
    struct secrets own = {0};
    struct identity identity;
    char path[PATH_MAX];
    TRY(sealed_read_given(&node->config, &sealed_of(node)->secrets, why, why_cap));
    disk_path(data, SEALED_OWN_SECRET, path);
    (void)snprintf(why, why_cap, "the secret %.300s cannot be created or read", path);
    TRY(link_given(&node->config));
    bool go_by_own = sealed_of(node)->secrets.len == 0 && is_alone(node, &identity);
    enum err err = sealed_read_own(data, &own);
    if (err == ERR_NOT_FOUND && go_by_own && may_make_own(node, &identity)) {
        TRY(make_own(data, path));
        err = sealed_read_own(data, &own);
    }
    if (err != OK && err != ERR_NOT_FOUND) {
        sealed_explain_own(data, err, why, why_cap);
        return err;
    }
    if (go_by_own) {
        sealed_of(node)->secrets = own;
    }
    if (sealed_of(node)->secrets.len == 0) {
        log_text(node->log, LOG_WARN, "no --secret-file: not safe for production",
                 "anyone who can reach %s can join, and anyone who copies %s can sign tokens", node->config.peer_listen,
                 data);
    }
    warn_if_unshared(node, &own);
    sealed_of(node)->has_old_own_secret =
        node->config.secret_file[0] != 0 && has_other_than(&own, sealed_of(node)->secrets.list[0]);
    sealed_of(node)->seals = seals_new(&sealed_of(node)->secrets, &own);
    sodium_memzero(&own, sizeof own);
    return OK;
}

/* ---- secrets in rows ---- */

/* The purpose is a part of what is sealed. It has the name of the first rows that held secrets. */
static struct seal_place place_in(const struct sealed_secret *secret)
{
    return (struct seal_place){"webhook secret", secret->table, secret->key};
}

static bool is_declared(uint8_t table)
{
    for (const struct kind *const *kind = kinds; *kind != NULL; kind++) {
        for (const struct sealed_field *field = (*kind)->sealed; field != NULL && field->name != NULL; field++) {
            if (field->table == table) {
                return true;
            }
        }
    }
    return false;
}

void sealed_seal(const struct node *node, const struct sealed_secret *place, struct bytes secret, struct buf *out)
{
    struct seal_place seal_place = place_in(place);
    CHECK(is_declared(place->table)); /* or a rotation would lose the value */
    (place->deterministic ? seals_seal_deterministic : seals_seal)(sealed_of(node)->seals, &seal_place, secret, out);
}

bool sealed_open_secret(const struct node *node, const struct sealed_secret *sealed, struct buf *out)
{
    struct seal_place place = place_in(sealed);
    return open_even_if_public(node, &place, sealed->value, out) == OK;
}

void sealed_log_unopened(const struct node *node, const char *message, const struct sealed_secret *sealed)
{
    char id[ID_TEXT];
    id_text(seals_id(sealed->value), id);
    log_text(node->log, LOG_ERROR, message,
             "it was encrypted with the secret %s, which this node does not have: add that secret to the end of "
             "--secret-file (after a restore it is in the restored DIR/secret); if it is lost, set this up again",
             id);
}

/* ---- signing keys ---- */

void sealed_seal_key(const struct node *node, struct bytes kid, struct bytes secret, struct buf *out)
{
    struct seal_place place = place_of(kid);
    seals_seal(sealed_of(node)->seals, &place, secret, out);
}

enum err sealed_add_key(struct node *node, struct bytes packed)
{
    struct signing_key key = {0};
    struct buf secret = {0};
    char id[ID_TEXT];
    TRY(field_unpack(signing_key_fields, packed, &key));
    struct seal_place place = place_of(key.kid);
    atomic_store(&sealed_of(node)->newest_is_current, seals_is_current(sealed_of(node)->seals, key.secret));
    /* Anybody may know a key that was sealed without a secret, and --secret-file is there to lock them out. */
    enum err err = node->config.secret_file[0] != 0 ? seals_open(sealed_of(node)->seals, &place, key.secret, &secret)
                                                    : open_even_if_public(node, &place, key.secret, &secret);
    if (err == OK && secret.len == crypto_sign_SECRETKEYBYTES) {
        keyring_add(node->keyring, key.kid, buf_bytes(&secret), key.created_at, key.ahead_ms,
                    key.is_es256 ? TOKEN_ES256 : TOKEN_EDDSA);
        atomic_store(&sealed_of(node)->unopened, 0); /* keys arrive oldest first, and only the newest counts */
        if (seals_is_current(sealed_of(node)->seals, key.secret)) {
            atomic_store(&sealed_of(node)->key_is_current, true);
        }
    } else if (err == ERR_FORBIDDEN) {
        id_text(seals_id(key.secret), id);
        atomic_store(&sealed_of(node)->unopened, number_of(seals_id(key.secret)));
        atomic_store(&sealed_of(node)->key_is_current,
                     false); /* a new key follows, so --lost-secret is needed only once */
        log_text(node->log, LOG_INFO, "signing key ignored",
                 "it was encrypted with the secret %s, which is not configured", id);
        err = OK;
    } else {
        log_text(node->log, LOG_ERROR, "signing key ignored", "it was modified after it was encrypted");
        err = OK;
    }
    buf_wipe(&secret);
    return err;
}

static enum err sealed_check(struct node *node, char *why, size_t why_cap)
{
    struct seal_id unopened;
    char missing[ID_TEXT], given[ID_TEXT];
    uint64_t number = atomic_load(&sealed_of(node)->unopened);
    if (number == 0) {
        return OK;
    }
    memcpy(unopened.b, &number, sizeof unopened.b);
    id_text(unopened, missing);
    id_text(seals_current(sealed_of(node)->seals), given);
    struct seals *public = public_seals_new();
    bool had_none = number == number_of(seals_current(public));
    seals_free(public);
    if (had_none) {
        log_text(node->log, LOG_WARN, "access tokens from before --secret-file are invalid",
                 "their signing key was stored unprotected: clients must refresh them or sign in again");
    }
    bool meant = had_none || strcmp(node->config.lost_secret, missing) == 0;
    (void)snprintf(why, why_cap,
                   "the secrets in %.100s were encrypted with the secret %s, but %s is configured: start with the "
                   "previous --secret-file; if the cluster's secret was rotated, put the old line after the new one; "
                   "if it is permanently lost, use --lost-secret %s (its tokens become invalid)",
                   node->config.data, missing, given, missing);
    return meant ? OK : ERR_FORBIDDEN;
}

const struct secrets *sealed_secrets(const struct node *node)
{
    return &sealed_of(node)->secrets;
}

const struct seals *sealed_seals(const struct node *node)
{
    return sealed_of(node)->seals;
}

bool sealed_key_is_current(const struct node *node)
{
    return atomic_load(&sealed_of(node)->key_is_current);
}

bool sealed_newest_key_is_current(const struct node *node)
{
    return atomic_load(&sealed_of(node)->newest_is_current);
}

static void destroy(void *state)
{
    struct sealed *sealed = state;
    seals_free(sealed->seals);
    sodium_memzero(sealed, sizeof *sealed);
    free(sealed);
}

struct module sealed_module = {.size = sizeof(struct sealed), .destroy = destroy, .start = sealed_check};
