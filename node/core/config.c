#include "node/core/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "actors/auth/limits.h"
#include "actors/shared/quota.h"
#include "node/admission/memory.h"
#include "node/admission/queue_delay.h"
#include "node/base/cpu_limit.h"
#include "node/base/limits.h"
#include "node/base/log.h"
#include "node/base/log_mask.h"
#include "node/base/net_address.h"
#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/base/text_file.h"
#include "node/base/typo.h"
#include "node/base/url_secrets.h"
#include "node/core/config_list.h"
#include "node/core/config_text.h"
#include "node/core/operation_names.h"
#include "node/core/public_url.h"
#include "node/core/rate_policies.h"
#include "node/core/setting_checks.h"
#include "node/crypto/token.h"
#include "node/outbound/directory.h"
#include "node/outbound/smtp.h"

enum { REASON_BYTES = 4096, FILE_BYTES = 16 << 20 };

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
    TEXT("data", data, "./belfry-data", "DIR: the node's data directory"),
    {"listen", FLAG_LIST, offsetof(struct config, listen), CONFIG_LISTEN, 0, 0, 0, "127.0.0.1:8080",
     "ADDR:PORT[,OPTION]... HTTP address for clients; may be repeated; localhost means 127.0.0.1 and ::1. Options: "
     "host=NAME[,cert=FILE[,key=FILE]], limits=POLICIES, tls=off, redirect[=URL], url=URL to announce it to client "
     "libraries, facade=NAME to serve another product's API",
     config_listen_is_good},
    CHECKED("admin-listen", admin_listen, "",
            "ADDR:PORT[,limits=POLICIES][,tls=off] address for operators: administrator permissions and /metrics are "
            "available only there",
            config_admin_listen_is_good),
    CHECKED("peer-listen", peer_listen, "127.0.0.1:9080",
            "ADDR:PORT or NAME:PORT on which this node listens for peers; 0.0.0.0: all addresses", setting_peer_listen),
    CHECKED("advertise", advertise, "",
            "NAME:PORT or ADDR:PORT at which peers reach this node; default: its entry in --join, else its address",
            setting_dialed),
    CHECKED("join", join, "",
            "A,B,C: NAME:PORT of the nodes to bootstrap a cluster with or to join, including this one; the same on all "
            "nodes",
            setting_dialed),
    CHECKED("public-url", public_url, "",
            "https://NAME/: the cluster's public URL, the same on all nodes; used for links in emails, and the only "
            "origin for browser sessions",
            public_url_is_good),
    CHECKED("smtp-url", smtp_url, "",
            "smtp://HOST:PORT or smtps://HOST:PORT of the server for outgoing email; default: no email",
            smtp_url_is_good),
    TEXT("smtp-user", smtp_user, "", "NAME for SMTP authentication"),
    TEXT("smtp-password-file", smtp_password_file, "", "FILE with the password of --smtp-user"),
    CHECKED("smtp-hello-name", smtp_hello_name, "",
            "NAME that this node gives in EHLO; default: the host name if it is a full one, else the node's IP address",
            smtp_hello_name_is_good),
    CHECKED("mail-from", mail_from, "", "ADDRESS: the sender of the cluster's emails", setting_mail_from),
    TEXT("mail-templates", mail_templates, "",
         "DIR with the subjects and texts of account emails; default: the built-in ones"),
    CHECKED("mail-link-url", mail_link_url, "",
            "URL of the page that links in account emails open; default: /link at --public-url", setting_mail_link_url),
    CHECKED("password-policy", password_policy, "basic",
            "basic: any 8 characters; strict: refuse guessable passwords, and deleting an account needs its password",
            setting_password_policy),
    {"found", FLAG_SWITCH, MEMBER(found), .help = "deprecated: use --bootstrap", .successor = "bootstrap"},
    SWITCH("bootstrap", found,
           "bootstrap the cluster now, without waiting for the other nodes of --join; use it on one node, once"),
    SWITCH("read-only", read_only,
           "serve a restored backup alone: no writes but sign-ins, and no timers, webhooks, push or email"),
    CHECKED("disable-operations", disable_operations, "",
            "A,B,C: routes, alarms and background jobs that this node does not run, named as in the log",
            operations_are_known),
    TEXT("secret-file", secret_file, "",
         "FILE with the cluster's secret, the same on all nodes (belfry secret FILE generates one)"),
    TEXT("lost-secret", lost_secret, "", "ID of a lost secret: start without the data that it encrypted"),
    TEXT("config", config_file, "", "FILE with these settings, as lines of name = value"),
    CHECKED("log-level", log_level, "info", "minimum level to log: debug, info, warn or error", setting_level),
    TEXT("log-file", log_file, "", "FILE to log to instead of stderr; rotated at 64 MiB"),
    CHECKED("log-mask", log_mask, "off",
            "how usernames and addresses are logged; off: in full; mask: only their start; token: a pseudonym for each",
            log_mask_check),
    NUMBER("log-history-mib", log_history_mib, 1, 1048576, 1024,
           "MiB of compressed log history that belfry logs can search; at most a tenth of the disk"),
    NUMBER("log-history-days", log_history_days, 1, 36500, 30, "days to keep the log history"),
    CHECKED("cors-origins", cors_origins, "", "origins allowed by CORS, separated by spaces, or *", setting_origins),
    CHECKED("limits", limits, RATE_POLICIES_DEFAULT,
            "rate limits for each client, as POLICY=REQUESTS/SECONDS; off: no limits", setting_limits),
    CHECKED("quotas", quotas, "topics=1000 file-mib=1000 file-size-mib=25",
            "quotas for each account and community; off: no quotas", setting_quotas),
    CHECKED("signup", signup, "open",
            "who can create accounts; open: anyone; invite: users with an invitation; closed: only administrators",
            setting_signup),
    SWITCH("private", is_private, "show no user's data without a sign-in, except through links that users make"),
    CHECKED("topic-creators", topic_creators, "all",
            "who can create topics; all: every account, and beanstalkd clients; bots: bots and administrators; admins: "
            "only administrators",
            setting_topic_creators),
    CHECKED("topic-provisioners", topic_provisioners, "admins",
            "who can give away topics that count against the new owner's quotas immediately; admins: only "
            "administrators; bots: bots too; all: every account",
            setting_topic_creators),
    CHECKED("oidc-issuer", oidc_issuer, "", "URL of an OpenID Connect issuer for single sign-on; default: none",
            setting_issuer),
    TEXT("oidc-client-id", oidc_client_id, "", "ID of this cluster as the issuer's OAuth client"),
    TEXT("oidc-client-secret-file", oidc_client_secret_file, "", "FILE with the OAuth client secret"),
    TEXT("oidc-scopes", oidc_scopes, "",
         "scopes to request besides openid, separated by spaces; default: profile, and email and groups if needed and "
         "supported"),
    TEXT("oidc-name", oidc_name, "Single sign-on", "label of the OpenID Connect sign-in button"),
    CHECKED("oidc-signup", oidc_signup, "as-signup",
            "who gets an account at their first sign-in; as-signup: follow --signup; open: every user of the issuer",
            setting_oidc_signup),
    TEXT("oidc-admin-group", oidc_admin_group, "",
         "members of this group (claim `groups`) are administrators; default: groups are ignored"),
    CHECKED("ldap-url", ldap_url, "",
            "ldaps://HOST[:PORT] or ldap://HOST[:PORT] of a directory; for failover, several servers separated by "
            "spaces or commas; default: none",
            directory_url_is_good),
    CHECKED("ldap-previous", ldap_previous, "",
            "URL BASE;URL BASE: the values of --ldap-url and --ldap-base under which release 0.1.0 created accounts, "
            "if they have changed since",
            directory_previous_is_good),
    TEXT("ldap-base", ldap_base, "", "ENTRY: the base DN of users, like ou=people,dc=example,dc=org"),
    TEXT("ldap-attribute", ldap_attribute, "uid",
         "attribute that holds the username; Active Directory: sAMAccountName"),
    TEXT("ldap-user", ldap_user, "", "ENTRY: the bind DN for searches; default: anonymous"),
    TEXT("ldap-password-file", ldap_password_file, "", "FILE with the password of --ldap-user"),
    TEXT("ldap-name", ldap_name, "Company directory", "label of the LDAP sign-in button"),
    TEXT("ldap-admin-group", ldap_admin_group, "",
         "ENTRY: the DN of the group whose members, also those of nested groups, are administrators; default: groups "
         "are ignored"),
    CHECKED("trusted-proxies", trusted_proxies, "",
            "A,B/BITS,C: addresses and networks of reverse proxies that are trusted to report the client's address",
            setting_networks),
    CHECKED("webhook-allow", webhook_allow, "",
            "A,B/BITS,C: private addresses and networks that webhooks and Web Push may reach (SSRF exceptions)",
            setting_networks),
    CHECKED("push-contact", push_contact, "",
            "mailto:ADDRESS or https://NAME at which Web Push services can reach the operator; Apple's requires one; "
            "default: an https --public-url, or else --mail-from",
            setting_push_contact),
    SWITCH("link-previews", link_previews, "fetch the pages that messages link to, and show their title and image"),
    CHECKED("link-preview-allow", link_preview_allow, "",
            "A,B/BITS,C: private addresses and networks that link previews may reach; all users can read their titles",
            setting_networks),
    CHECKED("otlp-url", otlp_url, "",
            "URL of an OpenTelemetry collector for traces, like http://10.0.0.9:4318/v1/traces", setting_url),
    TEXT("otlp-headers-file", otlp_headers_file, "",
         "FILE with HTTP headers for the collector, such as an API key, as lines of Name: value"),
    NUMBER("trace-one-in", trace_one_in, 0, 1000000000, 0,
           "sample one in this many requests, in addition to those that their callers sample; 0: only those"),
    NUMBER("workers", workers, 1, 64, 0, "threads that serve requests; default: the number of cores minus one"),
    NUMBER("partitions", partitions, 1, 256, 16, "number of data partitions; fixed at bootstrap"),
    NUMBER("election-timeout-ms", election_timeout_ms, 50, 60000, 200,
           "a follower starts an election after this long without contact to a leader"),
    NUMBER("heartbeat-ms", heartbeat_ms, 10, 10000, 50, "interval between a leader's heartbeats"),
    NUMBER("replace-after-s", replace_after_s, 1, 31536000, 10,
           "a node that is unreachable or unhealthy for this long loses its vote to a healthy learner; setting it also "
           "changes the default of --move-after-s to the same value"),
    NUMBER("move-after-s", move_after_s, 1, 31536000, 300,
           "from six nodes on, the partitions of a node that is unreachable, unhealthy or drained for this long move "
           "to other nodes"),
    CHECKED("copies", copies, "",
            "nodes that hold each partition once a new cluster has six nodes: 3, 5 or all; default: 3; belfry copies "
            "changes it later",
            setting_copies),
    CHECKED("zone", zone, "",
            "NAME of this node's failure domain, such as a rack; a partition's copies are spread over zones; default: "
            "the host name",
            setting_zone),
    SWITCH("gateway", gateway, "serve clients without holding data partitions or a vote; needs --join"),
    SWITCH("remove-on-exit", remove_on_exit,
           "a gateway leaves the cluster when it stops, and joins as a new node at its next start; for autoscaling"),
    NUMBER("shutdown-delay-ms", shutdown_delay_ms, 0, 300000, 0,
           "after SIGTERM, /readyz fails for this long before the listeners close, so that load balancers notice"),
    NUMBER("rebalance-after-s", rebalance_after_s, 0, 86400, 600,
           "seconds of uneven load before partitions or leaderships move; 0: nothing moves for its load or size"),
    NUMBER("move-rate-mib", move_rate_mib, 1, 65536, 64,
           "MiB per second at which a node sends the rows of moving partitions, and at which it fetches their files"),
    CHECKED("balance", balance, "weighted_response_time",
            "load balancing of password hashing and expensive reads: "
            "round_robin, least_connections or weighted_response_time",
            setting_balance),
    NUMBER("argon2-memory-kib", argon2_memory_kib, 8, 4194304, 7168, "Argon2 memory cost of a password hash"),
    NUMBER("argon2-passes", argon2_passes, 1, 64, 5, "Argon2 iterations of a password hash"),
    NUMBER("memory-mib", memory_mib, 0, 16777216, 0,
           "memory budget of the node, at least 64; 0: the limit of its cgroup, or else half of the machine's memory"),
    NUMBER("queue-target-ms", queue_target_ms, 10, 60000, QUEUE_TARGET_MS,
           "when requests keep waiting twice as long, those that would wait longer than this get 503"),
    NUMBER("mailbox-limit", mailbox_limit, 1, 65536, LIMIT_MAILBOX,
           "maximum queued commands for one account, topic or other actor; further ones get 503"),
    NUMBER("actor-idle-ms", actor_idle_ms, 10, 86400000, LIMIT_ACTOR_IDLE_MS,
           "an idle actor is evicted from memory after this time"),
    NUMBER("max-connections", max_connections, 1, 1000000, LIMIT_CONNECTIONS,
           "maximum open connections for each worker; further ones are closed"),
    {"durable-interval-ms", FLAG_NUMBER, MEMBER(durable_interval_ms), 10, 3600000, LIMIT_DURABLE_MS,
     .help = "deprecated: use --checkpoint-interval-ms", .successor = "checkpoint-interval-ms"},
    NUMBER("checkpoint-interval-ms", durable_interval_ms, 10, 3600000, LIMIT_DURABLE_MS,
           "time between checkpoints of the state file"),
    NUMBER("sync-gap-us", sync_gap_us, 0, 20000, LIMIT_SYNC_GAP_US,
           "minimum time between syncs of the write-ahead log under load (group commit)"),
    NUMBER("state-quota-mib", state_quota_mib, 0, 1048576, 0,
           "above this size of the state file, new data is refused; 0: no limit"),
    NUMBER("disk-reserve-mib", disk_reserve_mib, 0, 1048576, LIMIT_DISK_RESERVE_MIB,
           "with less free disk space, new data is refused"),
    NUMBER("log-segment-mib", log_segment_mib, LIMIT_SEGMENT_MIB_MIN, 1024, LIMIT_SEGMENT_MIB,
           "size of each segment file of the write-ahead log"),
    NUMBER("log-segment-kib", log_segment_kib, 0, 4096, 0,
           "for tests: a smaller segment size, in place of --log-segment-mib; 0: off"),
    NUMBER("log-keep-mib", log_keep_mib, 0, 1048576, LIMIT_LOG_KEEP_MIB,
           "MiB of the write-ahead log kept for lagging replicas; at most a tenth of the disk"),
    TEXT("backup-dir", backup_dir, "",
         "DIR or s3://BUCKET/PREFIX for scheduled backups and those of POST /v1/cluster/backup"),
    TEXT("backup-key-file", backup_key_file, "", "FILE with the backups' encryption key (belfry secret FILE)"),
    TEXT("s3-endpoint", s3_endpoint, "", "URL of the S3 endpoint; default: AWS_ENDPOINT_URL, or AWS"),
    TEXT("s3-region", s3_region, "", "S3 region; default: AWS_REGION, or us-east-1"),
    CHECKED("s3-addressing", s3_addressing, "auto",
            "where S3 URLs name the bucket: path, virtual (in the host name), or auto (path, unless the storage "
            "requires virtual)",
            setting_s3_addressing),
    TEXT("s3-credentials-file", s3_credentials_file, "",
         "FILE with aws_access_key_id and aws_secret_access_key; default: the variables AWS_ACCESS_KEY_ID and "
         "AWS_SECRET_ACCESS_KEY"),
    TEXT("minitwit-key-file", minitwit_key_file, "",
         "FILE with the password of minitwit-api's clients (belfry secret FILE); default: the well-known one, accepted "
         "from this machine only"),
    TEXT("web-root", web_root, "", "DIR with Beep's built web client, served by listeners with facade=beep"),
    CHECKED("call-address", call_address, "",
            "IP address of this node for the audio and video of calls; default: the address that the client's socket "
            "connected to, or the peer address for clients of other nodes",
            setting_address),
    CHECKED("call-ports", call_ports, "",
            "MIN-MAX: the UDP ports for the audio and video of calls; default: the system's ephemeral ports",
            setting_port_range),
    CHECKED("turn-urls", turn_urls, "",
            "URLs of TURN servers for users who cannot reach the call ports, separated by spaces, like "
            "turn:turn.example.org?transport=tcp",
            setting_turn_urls),
    TEXT("turn-secret-file", turn_secret_file, "",
         "FILE with the secret that signs TURN credentials: coturn's static-auth-secret"),
    CHECKED("media-server-url", media_server_url, "",
            "URL of a Jitsi Meet server to which users are sent when a call is full", setting_url),
    TEXT("media-server-app", media_server_app, "belfry", "app id for the Jitsi Meet tokens"),
    TEXT("media-server-secret-file", media_server_secret_file, "",
         "FILE with the secret that signs Jitsi Meet tokens; default: no tokens"),
    TEXT("tls-cert-file", tls_cert_file, "",
         "FILE (PEM) with this node's certificate chain; enables TLS, except on listeners with tls=off"),
    TEXT("tls-key-file", tls_key_file, "",
         "FILE (PEM) with the certificate's private key; default: read from --tls-cert-file"),
    TEXT("tls-client-ca-file", tls_client_ca_file, "",
         "FILE (PEM) with CA certificates for mutual TLS: each client must present a certificate that they signed"),
    NUMBER("hsts-max-age-s", hsts_max_age_s, 0, 63072000, 0,
           "max-age of the Strict-Transport-Security header; 0: no such header"),
    SWITCH("no-http2", no_http2, "speak only HTTP/1 with clients: offer no h2 in ALPN, and refuse prior knowledge"),
    NUMBER("signing-key-every-s", signing_key_every_s, 0, 3153600000, 7776000,
           "rotation interval of the key that signs access tokens; a new key is published half an interval, at most a "
           "day, before it signs; 0: only when the secret changes"),
    CHECKED("token-issuer", token_issuer, TOKEN_ISSUER_DEFAULT,
            "the claim `iss` of access tokens, the same on all nodes; for OpenID Connect discovery, the cluster's URL",
            setting_token_issuer),
    CHECKED("token-audience", token_audience, "",
            "the claim `aud` of access tokens, the same on all nodes; default: none", setting_token_audience),
    NUMBER("refresh-grace-s", refresh_grace_s, LIMIT_EXCHANGE_MS / 1000, LIMIT_SESSION_MS / 1000, 300,
           "an exchanged refresh token still works for this long, unless its successor was exchanged too; later reuse "
           "ends the session"),
    NUMBER("backup-every-s", backup_every_s, 0, 31536000, 0,
           "time between backups, like 3600 or 1d; 0: only on request"),
    NUMBER("backup-keep", backup_keep, 1, 100000, 7, "number of backups to keep; older ones are deleted"),
    NUMBER("verify-backups", verify_backups, 0, 100000, 0,
           "restore and verify one in this many backups as a drill; 0: none"),
    NUMBER("scrub-interval-s", scrub_interval_s, 0, 31536000, 86400,
           "time between the starts of two scrub passes, which verify the state and all files; 0: only on request"),
    NUMBER("scrub-rate-mib", scrub_rate_mib, 1, 65536, 16, "MiB per second that the scrub reads at most"),
    SWITCH("print-config", print_config, "print the effective settings as a config file, and exit"),
    SWITCH("example-config", example_config, "print a config file that explains every setting, and exit"),
    SWITCH("check-config", check_config, "report each problem that would prevent a start, and exit"),
};
_Static_assert(ARRAY_LEN(flags) <= CONFIG_SETTINGS, "each has its place in said");

/* These are read again on SIGHUP (node/reload.h). */
static const char *const live[] = {
    "log-level",       "log-file",           "cors-origins",       "mailbox-limit",  "actor-idle-ms",
    "max-connections", "backup-every-s",     "backup-keep",        "verify-backups", "limits",
    "quotas",          "trusted-proxies",    "hsts-max-age-s",     "signup",         "topic-creators",
    "queue-target-ms", "topic-provisioners", "disable-operations", "mail-templates", "mail-link-url",
    "password-policy"};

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
    struct buf *refused, *warnings;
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

/* Returns the setting that a mistyped name probably means, or NULL. */
static const struct flag *find_similar(struct bytes name)
{
    struct typo typo = {.typed = name};
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        (void)typo_consider(&typo, bytes_str(flags[i].name));
    }
    return find(typo.nearest);
}

/* Ends the line about a name that is not a setting, with a suggestion that is spelled as its place needs it. */
static void add_unknown(const struct reading *in, struct bytes name, struct buf *out)
{
    const struct flag *similar = find_similar(name);
    if (similar == NULL) {
        buf_add_lit(out, "; belfry serve --help-all lists them\n");
        return;
    }
    const char *meant = similar->successor != NULL ? similar->successor : similar->name;
    buf_add_lit(out, "; did you mean ");
    if (in->said >= SAID_LINE) {
        buf_add_str(out, meant);
    } else {
        add_place(in->config, in->said, meant, out);
    }
    buf_add_lit(out, "?\n");
}

/* Does nothing if `text` is NULL. */
static void warn(const struct reading *in, const struct flag *flag, const char *text)
{
    if (text != NULL) {
        add_place(in->config, in->said, flag->name, in->warnings);
        buf_printf(in->warnings, ": %s\n", text);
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
    size_t from = refused->len;
    buf_printf(refused, ": %s\n", why);
    url_hide_secrets(refused, from);
}

/* A setting whose name ends with a unit, such as -ms or -mib, also takes values with units. */
static bool read_number(const struct flag *flag, const char *value, uint64_t *out, struct buf *why)
{
    return quantity_parse(bytes_str(value), quantity_unit_of(bytes_str(flag->name)), (uint64_t)flag->min,
                          (uint64_t)flag->max, out, why);
}

static bool is_good(const struct flag *flag, const char *value, struct buf *why)
{
    uint64_t number;
    switch (flag->type) {
    case FLAG_SWITCH:
        buf_printf(why, "'%s' is not true or false", value);
        return strcmp(value, "true") == 0 || strcmp(value, "false") == 0;
    case FLAG_NUMBER: return read_number(flag, value, &number, why);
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
        CHECK(read_number(flag, value, &number, NULL));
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
        if (flag->check == setting_origins) {
            setting_origins_normalize(member(in->config, flag));
        }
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
     * (docs/internals/threads.md). */
    long cores = (long)config_cores();
    config->workers = cores > 1 ? cores - 1 : 1;
}

static void warn_of_unknown_variables(const struct reading *in)
{
    const struct bytes prefix = BYTES_LIT("BELFRY_");
    struct buf spelled = {0};
    for (char **entry = environ; entry != NULL && *entry != NULL; entry++) {
        struct bytes value = bytes_str(*entry), variable = bytes_cut(&value, '=');
        if (strncasecmp(*entry, (const char *)prefix.ptr, prefix.len) != 0 || value.ptr == NULL ||
            config_variable_is_foreign(variable, value)) {
            continue;
        }
        struct bytes name = bytes_of(variable.ptr + prefix.len, variable.len - prefix.len);
        const struct flag *similar = find_similar(name);
        spelled.len = 0;
        add_place(in->config, SAID_ENVIRONMENT, similar != NULL ? similar->name : "", &spelled);
        if (similar == NULL || !bytes_eq(variable, buf_bytes(&spelled))) {
            buf_printf(in->warnings, "%.*s is not a setting and is ignored", (int)variable.len, *entry);
            add_unknown(in, name, in->warnings);
        }
    }
    buf_free(&spelled);
}

static void from_environment(struct config *config, struct buf *refused, struct buf *warnings)
{
    struct reading in = {config, refused, warnings, SAID_ENVIRONMENT, true};
    struct buf name = {0};
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        name.len = 0;
        add_place(config, SAID_ENVIRONMENT, flags[i].name, &name);
        buf_add_char(&name, 0);
        const char *value = getenv((const char *)name.ptr);
        if (value != NULL) {
            warn(&in, &flags[i], config_value_warning(bytes_str(value)));
            set(&in, &flags[i], value);
        }
    }
    buf_free(&name);
    warn_of_unknown_variables(&in);
}

/* Text that is only shown to users. */
static bool is_label(const struct flag *flag)
{
    return flag->offset == offsetof(struct config, oidc_name) || flag->offset == offsetof(struct config, ldap_name);
}

/* The caller frees it. */
static char *string_of(struct bytes text)
{
    char *string = strndup((const char *)text.ptr, text.len);
    CHECK(string != NULL);
    return string;
}

/* Whether a file that release 0.1.0 reads in another way may depend on that: there every # begins a comment, and
 * quotation marks are part of a value, so data = "db" has created a directory with them in its name. */
static bool needs_literal(const struct flag *flag, const struct config_value *value)
{
    if (bytes_eq(value->text, value->literal) || is_label(flag)) {
        return false;
    }
    struct buf why = {0};
    char *literal = string_of(value->literal);
    bool needs =
        value->is_quoted ? flag->cap == CONFIG_PATH && access(literal, F_OK) == 0 : is_good(flag, literal, &why);
    free(literal);
    buf_free(&why);
    return needs;
}

static void set_from_line(struct reading *in, const struct flag *flag, struct bytes behind_name)
{
    struct config_value value = config_value_read(behind_name);
    if (needs_literal(flag, &value)) {
        value.text = value.literal;
        warn(in, flag,
             value.is_quoted ? "the quotation marks are used as part of the path, because that path exists"
                             : "the value ends at '#': put a space before a comment, or quote a value that has a '#'");
    } else if (!value.is_quoted || text_utf8_prefix(value.text) < value.text.len) {
        warn(in, flag, config_value_warning(value.text));
    }
    char *text = string_of(value.text);
    set(in, flag, text);
    free(text);
}

/* Appending a line to override an earlier one works, so this is not an error. */
static void warn_if_repeated(const struct reading *in, const struct flag *flag)
{
    unsigned before = SAID_DEFAULT;
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        if (flags[i].offset == flag->offset && in->config->said[i] > before) { /* also by a deprecated name */
            before = in->config->said[i];
        }
    }
    if (before >= SAID_LINE && flag->type != FLAG_LIST) {
        add_place(in->config, in->said, flag->name, in->warnings);
        buf_printf(in->warnings, ": also set in line %u, which is ignored; keep one line\n", before - SAID_LINE);
    }
}

static void from_line(struct reading *in, struct bytes line)
{
    struct bytes rest = line, value = bytes_trim(bytes_cut(&rest, '#'));
    if (value.len == 0) {
        return;
    }
    struct bytes name = bytes_trim(bytes_cut(&value, '='));
    const struct flag *flag = find(name);
    bool has_nul = memchr(line.ptr, 0, line.len) != NULL;
    if (!has_nul && value.ptr != NULL && flag != NULL && !bytes_is(name, "config")) {
        warn_if_repeated(in, flag);
        set_from_line(in, flag, bytes_of(value.ptr, (size_t)(line.ptr + line.len - value.ptr)));
        return;
    }
    buf_printf(in->refused, "%s:%u: ", in->config->config_file, in->said - SAID_LINE);
    if (has_nul) {
        buf_add_lit(in->refused, "the line has a NUL byte (binary, or partly UTF-16); save the file as UTF-8\n");
    } else if (value.ptr == NULL) {
        buf_printf(in->refused, "'%.*s' is not 'name = value'\n", (int)name.len, (const char *)name.ptr);
    } else if (flag != NULL) {
        buf_add_lit(in->refused, "a config file cannot name another one\n");
    } else {
        buf_printf(in->refused, "'%.*s' is not a setting", (int)name.len, (const char *)name.ptr);
        add_unknown(in, name, in->refused);
    }
}

static void from_file(struct config *config, struct buf *refused, struct buf *warnings)
{
    struct reading in = {config, refused, warnings, SAID_LINE, true};
    struct buf text = {0};
    char why[TEXT_FILE_WHY_BYTES];
    if (text_file_read(config->config_file, FILE_BYTES, TEXT_FILE_ANY_BYTES, &text, why, sizeof why) != OK) {
        config_refuse(config, refused, "config", "'%s' cannot be used: %s", config->config_file, why);
    }
    for (struct bytes rest = buf_bytes(&text), line; text_file_next_line(&rest, &line);) {
        in.said++;
        from_line(&in, line);
    }
    buf_free(&text);
}

/* A later flag overrides an earlier one, as usual. Only for a list may the operator expect both to count. */
static void set_from_flag(struct reading *in, const struct flag *flag, const char *value)
{
    if (in->config->said[flag - flags] == SAID_FLAG &&
        (flag->check == setting_networks || flag->check == setting_origins)) {
        warn(in, flag, "given more than once, and only the last one counts; write all entries in one value");
    }
    set(in, flag, value);
}

/* only_config: reads only --config, and refuses nothing. */
static void from_flags(struct reading in, int argc, char **argv, bool only_config)
{
    struct buf *refused = in.refused;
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
            set_from_flag(&in, flag, text);
        } else if (!only_config && flag == NULL && dashes) {
            buf_printf(refused, "'%s' is not a setting", argv[i]);
            add_unknown(&in, bytes_of(name.ptr + 2, name.len - 2), refused);
        } else if (!only_config) {
            buf_printf(refused, "'%s' %s\n", argv[i], flag != NULL ? "needs a value" : "is not --NAME VALUE");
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
        config_refuse(config, refused, name,
                      "cert= needs --tls-cert-file, the default for clients that request another name");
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
        config_refuse(config, refused, "oidc-issuer", "needs --oidc-client-id, and --public-url for the redirect URI");
    }
    if (config->ldap_url[0] != 0 && (config->ldap_base[0] == 0 || config->ldap_attribute[0] == 0)) {
        config_refuse(config, refused, "ldap-url", "needs --ldap-base, the base DN of users");
    }
    if ((config->ldap_user[0] != 0) != (config->ldap_password_file[0] != 0)) {
        config_refuse(config, refused, config->ldap_user[0] != 0 ? "ldap-user" : "ldap-password-file",
                      "--ldap-user and --ldap-password-file must be set together");
    }
}

/* Checks settings that are good alone but not together. */
static void check_together(const struct config *config, struct buf *refused)
{
    for (unsigned i = 0; i < config_listens(config); i++) {
        check_listen(config, i, refused);
    }
    if (config->tls_cert_file[0] == 0 && config->tls_key_file[0] != 0) {
        config_refuse(config, refused, "tls-key-file", "needs --tls-cert-file, the key's certificate");
    }
    if (config->tls_cert_file[0] == 0 && config->tls_client_ca_file[0] != 0) {
        config_refuse(config, refused, "tls-client-ca-file", "needs --tls-cert-file: client certificates require TLS");
    }
    if (config->smtp_url[0] != 0 && (config->mail_from[0] == 0 || config->public_url[0] == 0)) {
        config_refuse(config, refused, "smtp-url", "needs --mail-from, and --public-url for links in emails");
    }
    if ((config->smtp_user[0] != 0) != (config->smtp_password_file[0] != 0)) {
        config_refuse(config, refused, config->smtp_user[0] != 0 ? "smtp-user" : "smtp-password-file",
                      "--smtp-user and --smtp-password-file must be set together");
    }
    if (config->media_server_secret_file[0] != 0 && config->media_server_url[0] == 0) {
        config_refuse(config, refused, "media-server-secret-file", "needs --media-server-url");
    }
    if ((config->turn_urls[0] != 0) != (config->turn_secret_file[0] != 0)) {
        config_refuse(config, refused, config->turn_urls[0] != 0 ? "turn-urls" : "turn-secret-file",
                      "--turn-urls and --turn-secret-file must be set together");
    }
    check_identities(config, refused);
    if (config->gateway && (config->join[0] == 0 || config->found)) {
        config_refuse(config, refused, "gateway", "needs --join, and cannot bootstrap a cluster: it holds no data");
    }
    if (config->read_only && (config->join[0] != 0 || config->backup_dir[0] != 0)) {
        config_refuse(config, refused, config->join[0] != 0 ? "join" : "backup-dir",
                      "cannot be combined with --read-only: a copy must not touch the cluster or its backups");
    }
    if (config->remove_on_exit && !config->gateway) {
        config_refuse(config, refused, "remove-on-exit", "needs --gateway: remove other nodes with belfry remove");
    }
    if (config->backup_dir[0] != 0 && config->backup_key_file[0] == 0) {
        config_refuse(config, refused, "backup-dir", "needs --backup-key-file: backups are encrypted");
    }
    if (config->backup_every_s > 0 && config->backup_dir[0] == 0) {
        config_refuse(config, refused, "backup-every-s", "needs --backup-dir, where backups are stored");
    }
    if (config->verify_backups > 0 && config->backup_dir[0] == 0) {
        config_refuse(config, refused, "verify-backups", "needs --backup-dir, where backups are stored");
    }
    if (config->memory_mib > 0 && config->memory_mib < MEMORY_MIB_MIN) {
        config_refuse(config, refused, "memory-mib", "%lld is less than %d", (long long)config->memory_mib,
                      MEMORY_MIB_MIN);
    }
    if (config->heartbeat_ms * 2 > config->election_timeout_ms) {
        config_refuse(config, refused, "heartbeat-ms", "%lld is more than half of --election-timeout-ms, %lld",
                      (long long)config->heartbeat_ms, (long long)config->election_timeout_ms);
    }
}

bool config_is_set(const struct config *config, const char *name)
{
    return config->said[find(bytes_str(name)) - flags] != SAID_DEFAULT;
}

enum err config_parse_and_warn(struct config *config, int argc, char **argv, struct buf *refused, struct buf *warnings)
{
    const struct reading command_line = {config, refused, warnings, SAID_FLAG, true};
    size_t before = refused->len;
    set_defaults(config);
    from_flags(command_line, argc, argv, true);
    if (config->config_file[0] == 0 && getenv("BELFRY_CONFIG") != NULL) {
        (void)snprintf(config->config_file, sizeof config->config_file, "%s", getenv("BELFRY_CONFIG"));
        config->said[find(BYTES_LIT("config")) - flags] = SAID_ENVIRONMENT;
    }
    if (config->config_file[0] != 0) {
        from_file(config, refused, warnings);
    }
    from_environment(config, refused, warnings);
    from_flags(command_line, argc, argv, false);
    url_hide_secrets(refused, before);
    if (!config_is_set(config, "move-after-s") && config_is_set(config, "replace-after-s")) {
        config->move_after_s = config->replace_after_s;
    }
    if (config->read_only) { /* where no other node looks for it, and a node on the same machine does not listen */
        (void)snprintf(config->peer_listen, sizeof config->peer_listen, "127.0.0.1:0");
    }
    check_together(config, refused);
    return refused->len == before ? OK : ERR_BAD_REQUEST;
}

enum err config_parse(struct config *config, int argc, char **argv, struct buf *refused)
{
    struct buf warnings = {0};
    enum err err = config_parse_and_warn(config, argc, argv, refused, &warnings);
    buf_free(&warnings);
    return err;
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

static void print_text(const struct flag *flag, const char *value, struct buf *out)
{
    buf_printf(out, "%s = ", flag->name);
    config_value_write(bytes_str(value), is_label(flag), out);
    buf_add_char(out, '\n');
}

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
            print_text(&flags[i], value, out);
        } else if (flags[i].type == FLAG_LIST) {
            for (unsigned at = 0; at < config->listen_len; at++) {
                print_text(&flags[i], config->listen[at], out);
            }
        }
    }
}

void config_list(const struct config *config, void (*visit)(void *data, const struct config_item *item), void *data)
{
    for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
        const struct flag *flag = &flags[i];
        const char *value = (const char *)config + flag->offset;
        struct config_item item = {.name = flag->name, .help = flag->help, .is_reloadable = is_live(flag)};
        char text[24];
        if (flag->successor != NULL || (flag->type == FLAG_SWITCH && !*(const bool *)value)) {
            continue;
        }
        if (flag->type == FLAG_NUMBER) {
            int64_t number = *(const int64_t *)(const void *)value;
            (void)snprintf(text, sizeof text, "%lld", (long long)number);
            item.is_default = number == flag->number;
            value = text;
        } else if (flag->type == FLAG_SWITCH) {
            value = "true";
        }
        for (unsigned at = 0; at < (flag->type == FLAG_LIST ? config->listen_len : 1); at++) {
            item.value = bytes_str(flag->type == FLAG_LIST ? config->listen[at] : value);
            if (flag->text != NULL) {
                item.is_default = bytes_is(item.value, flag->text);
            }
            visit(data, &item);
        }
    }
}

void config_example(struct buf *out)
{
    buf_add_str(out, "# Settings of belfry serve, with their defaults. Uncomment a line to change it.\n"
                     "# Check this file with: belfry serve --config FILE --check-config\n");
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

bool config_describe(size_t i, struct config_description *out)
{
    if (i >= ARRAY_LEN(flags)) {
        return false;
    }
    const struct flag *flag = &flags[i];
    *out = (struct config_description){flag->name, flag->help, flag->text, flag->number, is_live(flag)};
    return true;
}
