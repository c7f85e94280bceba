#include "node/core/config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "actors/quota.h"
#include "node/base/cpu_limit.h"
#include "node/base/host_port.h"
#include "node/base/limits.h"
#include "node/base/log.h"
#include "node/base/log_mask.h"
#include "node/base/net_address.h"
#include "node/base/text.h"
#include "node/core/public_url.h"
#include "node/core/rate_policies.h"
#include "node/core/setting_checks.h"
#include "node/identity/directory.h"
#include "node/net/smtp.h"

enum { REASON_BYTES = 4096 };

enum flag_type { FLAG_TEXT, FLAG_NUMBER, FLAG_LIST, FLAG_SWITCH };

struct flag {
    const char *name;
    enum flag_type type;
    size_t offset, cap; /* of its member; for a text the size in bytes */
    int64_t min, max, number;
    const char *text; /* the default of a text */
    const char *help;
    /* Whether a text is good; if not, *why says what is. NULL: any text is good. */
    bool (*check)(const char *value, struct buf *why);
    /* Set for a deprecated name. Its row has the same member and comes first, so in the environment the new one wins.
     */
    const char *successor;
};

/* ---- the settings ---- */

#define MEMBER(member) offsetof(struct config, member), sizeof((struct config *)0)->member
#define TEXT(name, member, text, help) CHECKED(name, member, text, help, NULL)
#define CHECKED(name, member, text, help, check)                    \
    {                                                               \
        name, FLAG_TEXT, MEMBER(member), 0, 0, 0, text, help, check \
    }
#define NUMBER(name, member, min, max, number, help)                    \
    {                                                                   \
        name, FLAG_NUMBER, MEMBER(member), min, max, number, NULL, help \
    }
#define SWITCH(name, member, help)                             \
    {                                                          \
        name, FLAG_SWITCH, MEMBER(member), 0, 0, 0, NULL, help \
    }

static const struct flag flags[] = {
    TEXT("data", data, "./belfry-data", "DIR where the node keeps everything"),
    {"listen", FLAG_LIST, offsetof(struct config, listen), CONFIG_LISTEN, 0, 0, 0, "127.0.0.1:8080",
     "ADDR:PORT[,host=NAME[,cert=FILE[,key=FILE]]][,facade=NAME][,limits=POLICIES][,tls=off][,redirect[=URL]] "
     "where clients reach this node by HTTP; may be given several times; localhost is 127.0.0.1 and ::1",
     config_listen_is_good},
    CHECKED(
        "admin-listen", admin_listen, "",
        "ADDR:PORT[,limits=POLICIES][,tls=off] for operators alone: administrators have their rights only there, and "
        "/metrics is only there",
        config_admin_listen_is_good),
    CHECKED("peer-listen", peer_listen, "127.0.0.1:9080",
            "ADDR:PORT or NAME:PORT where this node listens for the others; 0.0.0.0: all addresses",
            setting_peer_listen),
    CHECKED("advertise", advertise, "",
            "NAME:PORT or ADDR:PORT where the others reach this node; default: as --join names it, else its address",
            setting_dialed),
    CHECKED("join", join, "",
            "A,B,C: NAME:PORT of the nodes to found a cluster with, or to join, its own too; the same on all nodes",
            setting_dialed),
    CHECKED(
        "public-url", public_url, "",
        "https://NAME/: the cluster's one public address, the same on all nodes; links in mails are made of it, and "
        "browsers keep a session only for its pages",
        public_url_is_good),
    CHECKED("smtp-url", smtp_url, "",
            "smtp://HOST:PORT or smtps://HOST:PORT of the server that takes the cluster's mails; default: no mails",
            smtp_url_is_good),
    TEXT("smtp-user", smtp_user, "", "NAME by which that server knows the cluster"),
    TEXT("smtp-password-file", smtp_password_file, "", "FILE with the password of --smtp-user"),
    CHECKED("mail-from", mail_from, "", "ADDRESS from which the cluster's mails come", setting_mail_from),
    {"found", FLAG_SWITCH, MEMBER(found), .help = "deprecated: use --bootstrap", .successor = "bootstrap"},
    SWITCH("bootstrap", found,
           "found the cluster at once, without the other nodes of --join; they join it: say this to one node, once"),
    TEXT("secret-file", secret_file, "",
         "FILE with the cluster's secret, the same on all nodes (belfry secret FILE makes one)"),
    TEXT("lost-secret", lost_secret, "", "ID of a secret that is lost: start without what it sealed"),
    TEXT("config", config_file, "", "FILE with these settings, as lines of name = value"),
    CHECKED("log-level", log_level, "info", "debug, info, warn or error: these lines and worse ones", setting_level),
    TEXT("log-file", log_file, "", "FILE instead of stderr; rotated at 64 MiB"),
    CHECKED("log-mask", log_mask, "off",
            "people's names and addresses in the log: off: as they are; mask: their beginning; token: a sign for each",
            log_mask_check),
    NUMBER("log-history-mib", log_history_mib, 1, 1048576, 1024,
           "MiB of log lines, compressed, that belfry logs can search; at most a tenth of the disk"),
    NUMBER("log-history-days", log_history_days, 1, 36500, 30, "days for which those lines are kept"),
    CHECKED("cors-origins", cors_origins, "", "origins that browsers may call from, separated by spaces, or *",
            setting_origins),
    CHECKED("limits", limits, RATE_POLICIES_DEFAULT,
            "how many requests a client may send in how many seconds; off: no limits", setting_limits),
    CHECKED("quotas", quotas, "topics=1000 file-mib=1000 file-size-mib=25",
            "how many things an account or a community may have; off: any number", setting_quotas),
    CHECKED("signup", signup, "open",
            "who makes accounts; open: everybody; invite: who has an invitation; closed: only administrators",
            setting_signup),
    CHECKED("oidc-issuer", oidc_issuer, "",
            "URL of an OpenID Connect issuer at which people may sign in, as it writes it itself; default: none",
            setting_issuer),
    TEXT("oidc-client-id", oidc_client_id, "", "ID by which the issuer knows this cluster"),
    TEXT("oidc-client-secret-file", oidc_client_secret_file, "", "FILE with the secret that belongs to it"),
    TEXT("oidc-name", oidc_name, "Single sign-on", "what people read on the button that leads to the issuer"),
    CHECKED(
        "oidc-signup", oidc_signup, "as-signup",
        "who gets an account at the first sign-in: as-signup: as --signup says; open: everybody whom the issuer knows",
        setting_oidc_signup),
    TEXT("oidc-admin-group", oidc_admin_group, "",
         "members of this group (claim `groups`) are administrators; default: groups say nothing"),
    CHECKED("ldap-url", ldap_url, "", "ldaps://HOST[:PORT] or ldap://HOST[:PORT] of a directory; default: none",
            directory_url_is_good),
    TEXT("ldap-base", ldap_base, "", "ENTRY below which people are, like ou=people,dc=example,dc=org"),
    TEXT("ldap-attribute", ldap_attribute, "uid",
         "attribute that people sign in with; Active Directory: sAMAccountName"),
    TEXT("ldap-user", ldap_user, "", "ENTRY that searches the directory; default: everybody may"),
    TEXT("ldap-password-file", ldap_password_file, "", "FILE with the password of --ldap-user"),
    TEXT("ldap-name", ldap_name, "Company directory", "what people read on the button"),
    TEXT("ldap-admin-group", ldap_admin_group, "",
         "ENTRY of the group whose members are administrators; default: groups say nothing"),
    CHECKED("trusted-proxies", trusted_proxies, "",
            "A,B/BITS,C: addresses and networks of proxies, which are believed when they say whose request it is",
            setting_networks),
    CHECKED("webhook-allow", webhook_allow, "",
            "A,B/BITS,C: addresses and networks that webhooks may reach beside the public Internet", setting_networks),
    CHECKED("otlp-url", otlp_url, "",
            "URL of an OpenTelemetry collector for traces, like http://10.0.0.9:4318/v1/traces", setting_url),
    NUMBER("trace-one-in", trace_one_in, 0, 1000000000, 0,
           "trace one of so many requests, beside those that their callers want to see; 0: no others"),
    NUMBER("workers", workers, 1, 64, 0, "threads that serve requests; default: one for each core but one"),
    NUMBER("partitions", partitions, 1, 256, 16, "partitions of the data; fixed when the cluster is founded"),
    NUMBER("election-timeout-ms", election_timeout_ms, 50, 60000, 200,
           "who hears no leader for so long asks for an election"),
    NUMBER("heartbeat-ms", heartbeat_ms, 10, 10000, 50, "a leader gives a sign of life so often"),
    NUMBER("replace-after-s", replace_after_s, 1, 31536000, 10,
           "a healthy learner takes the vote of a voter that is silent for this long"),
    CHECKED("balance", balance, "weighted_response_time",
            "who hashes a password: round_robin, least_connections or weighted_response_time", setting_balance),
    NUMBER("argon2-memory-kib", argon2_memory_kib, 8, 4194304, 7168, "memory that hashing a password takes"),
    NUMBER("argon2-passes", argon2_passes, 1, 64, 5, "passes over that memory"),
    NUMBER("mailbox-limit", mailbox_limit, 1, 65536, LIMIT_MAILBOX,
           "commands that may wait for one account, topic or other actor; further ones get 503"),
    NUMBER("actor-idle-ms", actor_idle_ms, 10, 86400000, LIMIT_ACTOR_IDLE_MS,
           "an actor without work leaves the memory after this time"),
    NUMBER("max-connections", max_connections, 1, 1000000, LIMIT_CONNECTIONS,
           "connections that each worker keeps open; further ones are closed"),
    {"durable-interval-ms", FLAG_NUMBER, MEMBER(durable_interval_ms), 10, 3600000, LIMIT_DURABLE_MS,
     .help = "deprecated: use --checkpoint-interval-ms", .successor = "checkpoint-interval-ms"},
    NUMBER("checkpoint-interval-ms", durable_interval_ms, 10, 3600000, LIMIT_DURABLE_MS,
           "time between checkpoints of the state file"),
    NUMBER("sync-gap-us", sync_gap_us, 0, 20000, LIMIT_SYNC_GAP_US,
           "least time from one sync of the log to the next, while writes share them"),
    NUMBER("state-quota-mib", state_quota_mib, 0, 1048576, 0,
           "with a larger state file, only deletions are taken; 0: any size"),
    NUMBER("disk-reserve-mib", disk_reserve_mib, 0, 1048576, LIMIT_DISK_RESERVE_MIB,
           "with less room on the disk, only deletions are taken"),
    NUMBER("log-segment-mib", log_segment_mib, LIMIT_SEGMENT_MIB_MIN, 1024, LIMIT_SEGMENT_MIB,
           "size of each file of the replicated log"),
    NUMBER("log-keep-mib", log_keep_mib, 0, 1048576, LIMIT_LOG_KEEP_MIB,
           "MiB of the replicated log that are kept for nodes that lag; at most a tenth of the disk"),
    TEXT("backup-dir", backup_dir, "",
         "DIR, or s3://BUCKET/PREFIX: where backups are made, on a schedule and by POST /v1/cluster/backup"),
    TEXT("backup-key-file", backup_key_file, "", "FILE with their key (belfry secret FILE)"),
    TEXT("s3-endpoint", s3_endpoint, "", "URL of the storage of s3://; default: AWS_ENDPOINT_URL, or that of AWS"),
    TEXT("s3-region", s3_region, "", "its region; default: AWS_REGION, or us-east-1"),
    TEXT("s3-credentials-file", s3_credentials_file, "",
         "FILE with aws_access_key_id and aws_secret_access_key; default: the variables AWS_ACCESS_KEY_ID and "
         "AWS_SECRET_ACCESS_KEY"),
    TEXT("minitwit-key-file", minitwit_key_file, "",
         "FILE with the password of minitwit-api's clients (belfry secret FILE); default: the public one, from this "
         "machine alone"),
    TEXT("web-root", web_root, "", "DIR with the built web client of Beep: listeners with facade=beep serve it, too"),
    CHECKED(
        "call-address", call_address, "",
        "IP address of this node for the sound and pictures of calls; default: the one that the client's socket came "
        "to, or for clients of other nodes the one that it has among the nodes",
        setting_address),
    CHECKED("media-server-url", media_server_url, "",
            "URL of a Jitsi Meet, to which people are led when a call is full", setting_url),
    TEXT("media-server-app", media_server_app, "belfry", "the app id that it expects in tokens"),
    TEXT("media-server-secret-file", media_server_secret_file, "",
         "FILE with the secret of its tokens; default: people get none"),
    TEXT("tls-cert-file", tls_cert_file, "",
         "FILE (PEM) with this node's certificate and those that lead to its root: then clients speak TLS, but where "
         "--listen says tls=off"),
    TEXT("tls-key-file", tls_key_file, "", "FILE (PEM) with the certificate's key; default: it is in --tls-cert-file"),
    TEXT("tls-client-ca-file", tls_client_ca_file, "",
         "FILE (PEM) of certificates: each client must show one that these have signed"),
    NUMBER("hsts-max-age-s", hsts_max_age_s, 0, 63072000, 0,
           "browsers that came by https come back only by https, for so long; 0: they are not told"),
    NUMBER("signing-key-every-s", signing_key_every_s, 0, 3153600000, 7776000,
           "so often a new key begins to sign access tokens; 0: only with another secret"),
    NUMBER("backup-every-s", backup_every_s, 0, 31536000, 0, "seconds between backups; 0: only when asked for"),
    NUMBER("backup-keep", backup_keep, 1, 100000, 7, "so many backups are kept, and older ones deleted"),
    NUMBER("verify-backups", verify_backups, 0, 100000, 0,
           "restore one of so many backups as a drill, and check it; 0: none"),
    SWITCH("print-config", print_config, "print the settings that apply, as lines of a config file, and stop"),
    SWITCH("example-config", example_config, "print a config file that explains every setting, and stop"),
    SWITCH("check-config", check_config, "say all that a start would refuse, one line each, and stop"),
};
_Static_assert(ARRAY_LEN(flags) <= CONFIG_SETTINGS, "each has its place in said");

/* These are read again on SIGHUP (node/reload.h). */
static const char *const live[] = {"log-level",      "log-file",        "cors-origins",   "mailbox-limit",
                                   "actor-idle-ms",  "max-connections", "backup-every-s", "backup-keep",
                                   "verify-backups", "limits",          "quotas",         "trusted-proxies",
                                   "hsts-max-age-s", "signup"};

static void *member(struct config *config, const struct flag *flag)
{
    return (char *)config + flag->offset;
}

static const struct flag *find(struct bytes name)
{
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        if (bytes_is(name, flags[i].name)) {
            return &flags[i];
        }
    }
    return NULL;
}

/* ---- reading ---- */

enum { SAID_DEFAULT, SAID_FLAG, SAID_ENVIRONMENT, SAID_LINE /* larger numbers: a line of the file */ };

struct reading {
    struct config *config;
    struct buf *refused;
    unsigned said;   /* the place */
    bool list_fresh; /* the next value of a list replaces those from a place that counts less */
};

static void add_place(const struct config *config, unsigned said, const char *name, struct buf *out)
{
    if (said >= SAID_LINE) {
        buf_printf(out, "%s:%u: %s", config->config_file, said - SAID_LINE, name);
    } else if (said == SAID_ENVIRONMENT) {
        buf_add_lit(out, "BELFRY_");
        for (; *name != 0; name++) {
            buf_add_char(out, *name == '-' ? '_' : *name >= 'a' ? (char)(*name - 'a' + 'A') : *name);
        }
    } else {
        buf_printf(out, "--%s", name);
    }
}

void config_refuse(const struct config *config, struct buf *refused, const char *name, const char *fmt, ...)
{
    const struct flag *flag = find(bytes_str(name));
    char why[REASON_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(why, sizeof why, fmt, args);
    va_end(args);
    CHECK(flag != NULL);
    add_place(config, config->said[flag - flags], name, refused);
    buf_printf(refused, ": %s\n", why);
}

static bool is_good(const struct flag *flag, const char *value, struct buf *why)
{
    uint64_t number;
    switch (flag->type) {
    case FLAG_SWITCH:
        buf_printf(why, "'%s' is not true or false", value);
        return strcmp(value, "true") == 0 || strcmp(value, "false") == 0;
    case FLAG_NUMBER:
        buf_printf(why, "'%s' is not a number from %lld to %lld", value, (long long)flag->min, (long long)flag->max);
        return text_parse_u64(bytes_str(value), &number) && number >= (uint64_t)flag->min &&
               number <= (uint64_t)flag->max;
    case FLAG_TEXT:
    case FLAG_LIST: break;
    }
    if (strlen(value) >= flag->cap) {
        buf_printf(why, "'%.40s...' is longer than %zu bytes", value, flag->cap - 1);
        return false;
    }
    return flag->check == NULL || flag->check(value, why);
}

static void take(struct reading *in, const struct flag *flag, const char *value)
{
    struct config *config = in->config;
    uint64_t number = 0;
    char *to = member(config, flag);
    if (flag->type == FLAG_SWITCH) {
        *(bool *)member(config, flag) = strcmp(value, "true") == 0;
        return;
    }
    if (flag->type == FLAG_NUMBER) {
        CHECK(text_parse_u64(bytes_str(value), &number));
        *(int64_t *)member(config, flag) = (int64_t)number;
        return;
    }
    if (flag->type == FLAG_LIST) {
        if (in->list_fresh) {
            memset(config->listen, 0, sizeof config->listen);
            config->listen_len = 0;
        }
        in->list_fresh = false;
        if (config->listen_len == CONFIG_LISTENS) {
            config_refuse(config, in->refused, flag->name, "'%s' is one too many: at most %d", value, CONFIG_LISTENS);
            return;
        }
        to = config->listen[config->listen_len++];
    }
    memset(to, 0, flag->cap); /* settings are compared as bytes */
    memcpy(to, value, strlen(value));
}

static void set(struct reading *in, const struct flag *flag, const char *value)
{
    struct buf why = {0};
    in->config->said[flag - flags] = in->said;
    if (is_good(flag, value, &why)) {
        take(in, flag, value);
    } else {
        config_refuse(in->config, in->refused, flag->name, "%.*s", (int)why.len, (const char *)why.ptr);
    }
    buf_free(&why);
}

unsigned config_cores(void)
{
    unsigned cores = cpu_limit();
    return cores > 64 ? 64 : cores;
}

static void set_defaults(struct config *config)
{
    *config = (struct config){0};
    struct reading in = {.config = config, .list_fresh = true};
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        if (flags[i].type == FLAG_NUMBER) {
            *(int64_t *)member(config, &flags[i]) = flags[i].number;
        } else if (flags[i].type != FLAG_SWITCH) {
            take(&in, &flags[i], flags[i].text);
        }
    }
    /* One core is left to the threads that write the log and the state. With as many workers as cores, each worker
     * would have less to do in a turn, and a request would cost more turns, frames, syncs and wakes
     * (bench/README.md). */
    long cores = (long)config_cores();
    config->workers = cores > 1 ? cores - 1 : 1;
}

static void from_environment(struct config *config, struct buf *refused)
{
    struct buf name = {0};
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        struct reading in = {config, refused, SAID_ENVIRONMENT, true};
        name.len = 0;
        add_place(config, SAID_ENVIRONMENT, flags[i].name, &name);
        buf_add_char(&name, 0);
        const char *value = getenv((const char *)name.ptr);
        if (value != NULL) {
            set(&in, &flags[i], value);
        }
    }
    buf_free(&name);
}

static void from_line(struct reading *in, char *line)
{
    struct bytes text = bytes_trim(bytes_of(line, strcspn(line, "\r\n#"))), value = text;
    struct bytes name = bytes_trim(bytes_cut(&value, '='));
    const struct flag *flag = bytes_is(name, "config") ? NULL : find(name); /* a file cannot name another one */
    if (text.len == 0) {
        return;
    }
    if (value.ptr == NULL || flag == NULL) {
        buf_printf(in->refused, "%s:%u: '%.*s' %s\n", in->config->config_file, in->said - SAID_LINE, (int)name.len,
                   (const char *)name.ptr,
                   value.ptr == NULL ? "is not 'name = value'" : "is no setting; belfry serve --help lists them");
        return;
    }
    value = bytes_trim(value);
    line[(const char *)value.ptr + value.len - line] = 0;
    set(in, flag, (const char *)value.ptr);
}

static void from_file(struct config *config, struct buf *refused)
{
    struct reading in = {config, refused, SAID_LINE, true};
    char *line = NULL;
    size_t cap = 0;
    FILE *file = fopen(config->config_file, "re");
    bool good = file != NULL;
    while (good && getline(&line, &cap, file) >= 0) {
        in.said++;
        from_line(&in, line);
    }
    if (!good || ferror(file)) {
        config_refuse(config, refused, "config", "'%s' cannot be read: %s", config->config_file, strerror(errno));
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    free(line);
}

/* only_config: reads only --config, and refuses nothing. */
static void from_flags(struct config *config, int argc, char **argv, bool only_config, struct buf *refused)
{
    struct reading in = {config, refused, SAID_FLAG, true};
    for (int i = 0; i < argc; i++) {
        struct bytes value = bytes_str(argv[i]), name = bytes_cut(&value, '=');
        bool dashes = bytes_start_with(name, BYTES_LIT("--"));
        const struct flag *flag = dashes ? find(bytes_of(name.ptr + 2, name.len - 2)) : NULL;
        const char *text = (const char *)value.ptr;
        if (flag != NULL && text == NULL) {
            text = flag->type == FLAG_SWITCH ? "true" : i + 1 < argc ? argv[++i] : NULL;
        }
        if (only_config && flag != NULL && text != NULL && strcmp(flag->name, "config") == 0) {
            struct buf again = {0}; /* these errors are reported when everything is read */
            in.refused = &again;
            set(&in, flag, text);
            buf_free(&again);
        } else if (!only_config && flag != NULL && text != NULL) {
            set(&in, flag, text);
        } else if (!only_config) {
            buf_printf(refused, "'%s' %s\n", argv[i],
                       flag != NULL ? "needs a value"
                       : dashes     ? "is no setting; belfry serve --help lists them"
                                    : "is not --NAME VALUE");
        }
    }
}

/* ---- addresses for clients ---- */

unsigned config_listens(const struct config *config)
{
    return config->listen_len + (config->admin_listen[0] != 0);
}

void config_listen_get(const struct config *config, unsigned i, struct config_listen *out)
{
    struct buf why = {0};
    bool admin = i == config->listen_len;
    CHECK(i < config_listens(config) &&
          config_listen_read(admin ? config->admin_listen : config->listen[i], out, &why));
    out->tls = out->tls && config->tls_cert_file[0] != 0;
    out->admin = admin;
    if (out->goes_home) {
        struct bytes home = public_url_origin(config->public_url);
        (void)snprintf(out->redirect, sizeof out->redirect, "%.*s", (int)home.len, (const char *)home.ptr);
    }
}

unsigned config_listen_first(const struct config *config, unsigned i)
{
    struct config_listen listen, before;
    unsigned first = 0;
    config_listen_get(config, i, &listen);
    for (; first < i; first++) {
        config_listen_get(config, first, &before);
        if (config_listen_shares(&listen, &before)) {
            break;
        }
    }
    return first;
}

static void check_listen(const struct config *config, unsigned i, struct buf *refused)
{
    struct config_listen listen, before;
    struct buf why = {0};
    config_listen_get(config, i, &listen);
    const char *name = listen.admin ? "admin-listen" : "listen";
    if (listen.cert[0] != 0 && config->tls_cert_file[0] == 0) {
        config_refuse(config, refused, name, "cert= needs --tls-cert-file: for clients that ask for no such name");
    }
    if (listen.goes_home && config->public_url[0] == 0) {
        config_refuse(config, refused, name, "redirect needs --public-url, or an address: redirect=https://HOST");
    }
    if (config_listen_is_taken(listen.address, config->peer_listen)) {
        config_refuse(config, refused, name, "%s is taken by --peer-listen %s", listen.address, config->peer_listen);
    }
    for (unsigned b = 0; b < i; b++) {
        config_listen_get(config, b, &before);
        if (!config_listen_fits(&listen, &before, &why)) {
            config_refuse(config, refused, name, "%.*s", (int)why.len, (const char *)why.ptr);
            why.len = 0;
        }
    }
    buf_free(&why);
}

bool config_load_tls(const struct config *config, struct ssl_ctx_st **out, char *why, size_t why_cap)
{
    struct config_listen *listens = mem_alloc(CONFIG_LISTENS * sizeof *listens);
    struct tls_files files[CONFIG_LISTENS + 1] = {
        {"", config->tls_cert_file, config->tls_key_file, config->tls_client_ca_file}};
    size_t len = 1;
    for (unsigned i = 0; i < config->listen_len; i++) {
        config_listen_get(config, i, &listens[i]);
        if (listens[i].cert[0] != 0) {
            files[len++] = (struct tls_files){listens[i].host, listens[i].cert, listens[i].key, files[0].client_ca};
        }
    }
    *out = config->tls_cert_file[0] == 0 ? NULL : tls_load(files, len, why, why_cap);
    free(listens);
    return *out != NULL || config->tls_cert_file[0] == 0;
}

static void check_identities(const struct config *config, struct buf *refused)
{
    if (config->oidc_issuer[0] != 0 && (config->oidc_client_id[0] == 0 || config->public_url[0] == 0)) {
        config_refuse(config, refused, "oidc-issuer",
                      "needs --oidc-client-id and --public-url: who asks the issuer, and where it sends people back");
    }
    if (config->ldap_url[0] != 0 && (config->ldap_base[0] == 0 || config->ldap_attribute[0] == 0)) {
        config_refuse(config, refused, "ldap-url", "needs --ldap-base: where people are in the directory");
    }
    if ((config->ldap_user[0] != 0) != (config->ldap_password_file[0] != 0)) {
        config_refuse(config, refused, config->ldap_user[0] != 0 ? "ldap-user" : "ldap-password-file",
                      "--ldap-user and --ldap-password-file belong together");
    }
}

/* Checks settings that are good alone but not together. */
static void check_together(const struct config *config, struct buf *refused)
{
    for (unsigned i = 0; i < config_listens(config); i++) {
        check_listen(config, i, refused);
    }
    if (config->tls_cert_file[0] == 0 && config->tls_key_file[0] != 0) {
        config_refuse(config, refused, "tls-key-file", "needs --tls-cert-file: the certificate that it belongs to");
    }
    if (config->tls_cert_file[0] == 0 && config->tls_client_ca_file[0] != 0) {
        config_refuse(config, refused, "tls-client-ca-file", "needs --tls-cert-file: only TLS has certificates");
    }
    if (config->smtp_url[0] != 0 && (config->mail_from[0] == 0 || config->public_url[0] == 0)) {
        config_refuse(config, refused, "smtp-url", "needs --mail-from and --public-url: whom and where mails name");
    }
    if ((config->smtp_user[0] != 0) != (config->smtp_password_file[0] != 0)) {
        config_refuse(config, refused, config->smtp_user[0] != 0 ? "smtp-user" : "smtp-password-file",
                      "--smtp-user and --smtp-password-file belong together");
    }
    if (config->media_server_secret_file[0] != 0 && config->media_server_url[0] == 0) {
        config_refuse(config, refused, "media-server-secret-file", "needs --media-server-url");
    }
    check_identities(config, refused);
    if (config->backup_dir[0] != 0 && config->backup_key_file[0] == 0) {
        config_refuse(config, refused, "backup-dir", "needs --backup-key-file: backups are encrypted");
    }
    if (config->backup_every_s > 0 && config->backup_dir[0] == 0) {
        config_refuse(config, refused, "backup-every-s", "needs --backup-dir: where they are made");
    }
    if (config->verify_backups > 0 && config->backup_dir[0] == 0) {
        config_refuse(config, refused, "verify-backups", "needs --backup-dir: where they are made");
    }
    if (config->heartbeat_ms * 2 > config->election_timeout_ms) {
        config_refuse(config, refused, "heartbeat-ms", "%lld is more than half of --election-timeout-ms, %lld",
                      (long long)config->heartbeat_ms, (long long)config->election_timeout_ms);
    }
}

enum err config_parse(struct config *config, int argc, char **argv, struct buf *refused)
{
    size_t before = refused->len;
    set_defaults(config);
    from_flags(config, argc, argv, true, refused);
    if (config->config_file[0] == 0 && getenv("BELFRY_CONFIG") != NULL) {
        (void)snprintf(config->config_file, sizeof config->config_file, "%s", getenv("BELFRY_CONFIG"));
    }
    if (config->config_file[0] != 0) {
        from_file(config, refused);
    }
    from_environment(config, refused);
    from_flags(config, argc, argv, false, refused);
    check_together(config, refused);
    return refused->len == before ? OK : ERR_BAD_REQUEST;
}

/* ---- changing ---- */

static bool is_live(const struct flag *flag)
{
    for (size_t i = 0; i < ARRAY_LEN(live); i++) {
        if (strcmp(live[i], flag->name) == 0) {
            return true;
        }
    }
    return false;
}

static size_t size_of(const struct flag *flag)
{
    return flag->type == FLAG_LIST ? sizeof((struct config *)0)->listen : flag->cap;
}

bool config_change(struct config *config, const struct config *fresh, struct buf *changed, struct buf *fixed)
{
    size_t before = changed->len;
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        const void *from = (const char *)fresh + flags[i].offset;
        struct buf *names = is_live(&flags[i]) ? changed : fixed;
        if (flags[i].successor == NULL && memcmp(member(config, &flags[i]), from, size_of(&flags[i])) != 0) {
            buf_printf(names, "%s%s", names->len > 0 ? ", " : "", flags[i].name);
            if (names == changed) {
                memcpy(member(config, &flags[i]), from, size_of(&flags[i]));
            }
        }
    }
    return changed->len > before;
}

/* ---- showing ---- */

void config_print(const struct config *config, struct buf *out)
{
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        if (i > 0 && flags[i - 1].successor != NULL) {
            continue; /* printed under its released name, which scripts and older releases read */
        }
        const void *value = (const char *)config + flags[i].offset;
        if (flags[i].type == FLAG_NUMBER) {
            buf_printf(out, "%s = %lld\n", flags[i].name, (long long)*(const int64_t *)value);
        } else if (flags[i].type == FLAG_TEXT && strcmp(flags[i].name, "config") != 0) {
            buf_printf(out, "%s = %s\n", flags[i].name, (const char *)value);
        } else if (flags[i].type == FLAG_LIST) {
            for (unsigned at = 0; at < config->listen_len; at++) {
                buf_printf(out, "%s = %s\n", flags[i].name, config->listen[at]);
            }
        }
    }
}

void config_example(struct buf *out)
{
    buf_add_str(
        out,
        "# Settings of belfry serve. Remove the # in front of a line to change it; the values here are the defaults.\n"
        "# belfry serve --config FILE --check-config says what is wrong in it.\n");
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        if (flags[i].type != FLAG_SWITCH && flags[i].successor == NULL && strcmp(flags[i].name, "config") != 0) {
            buf_printf(out, "\n# %s%s\n#%s = ", flags[i].help, is_live(&flags[i]) ? " (changes on SIGHUP)" : "",
                       flags[i].name);
            if (flags[i].type != FLAG_NUMBER) {
                buf_add_str(out, flags[i].text);
            } else if (flags[i].number >= flags[i].min) { /* the others depend on the machine */
                buf_printf(out, "%lld", (long long)flags[i].number);
            }
            buf_add_char(out, '\n');
        }
    }
}

void config_help(struct buf *out)
{
    buf_add_str(out, "usage: belfry serve [--SETTING VALUE]...\n\n");
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        buf_printf(out, "  --%-22s %s", flags[i].name, flags[i].help);
        if (flags[i].type == FLAG_NUMBER && flags[i].number != 0) {
            buf_printf(out, " (%lld)", (long long)flags[i].number);
        } else if (flags[i].text != NULL && flags[i].text[0] != 0) {
            buf_printf(out, " (%s)", flags[i].text);
        }
        buf_add_str(out, is_live(&flags[i]) ? " *\n" : "\n");
    }
    buf_add_str(
        out,
        "\nIn parentheses: what applies if you say nothing. Each setting can also stand in the environment "
        "(--log-level is\nBELFRY_LOG_LEVEL), or in the file that --config names (log-level = warn). The command line "
        "counts most, the file least.\n"
        "*: on SIGHUP belfry reads the file again, and takes these over. The others need a restart.\n");
}
