/* The table of settings, and which of them can change while the node runs. */
#include "node/core/config.h"

#include "actors/auth/limits.h"
#include "node/admission/queue_delay.h"
#include "node/base/limits.h"
#include "node/base/log_mask.h"
#include "node/core/config_inner.h"
#include "node/core/logged_bodies.h"
#include "node/core/operation_names.h"
#include "node/core/public_url.h"
#include "node/core/rate_policies.h"
#include "node/core/setting_checks.h"
#include "node/crypto/token.h"
#include "node/outbound/directory.h"
#include "node/outbound/smtp.h"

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

const struct flag config_flags[] = {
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
    CHECKED("mail-from", mail_from, "", "ADDRESS or 'NAME <ADDRESS>': the sender of the cluster's emails",
            setting_mail_from),
    CHECKED("app-name", app_name, "",
            "NAME that authenticator apps show instead of belfry, and the sender's name unless --mail-from has one",
            setting_app_name),
    SWITCH("require-verified-email", require_verified_email,
           "refuse an account's requests until its email address is verified; administrators and bots are exempt"),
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
    CHECKED("log-bodies", log_bodies, "",
            "A,B: operations whose request bodies are logged, up to 4 KiB each; *: all that carry no credentials",
            logged_bodies_check),
    NUMBER("log-history-mib", log_history_mib, 1, 1048576, 1024,
           "MiB of compressed log history that belfry logs can search; at most a tenth of the disk"),
    NUMBER("log-history-days", log_history_days, 1, 36500, 30, "days to keep the log history"),
    CHECKED("cors-origins", cors_origins, "", "origins allowed by CORS, separated by spaces, or *", setting_origins),
    CHECKED("limits", limits, RATE_POLICIES_DEFAULT,
            "rate limits for each client, as POLICY=REQUESTS/SECONDS; off: no limits", setting_limits),
    CHECKED("quotas", quotas, "topics=1000 file-mib=1000 file-size-mib=25",
            "quotas for each account and community; off: no quotas", setting_quotas),
    SWITCH("count-communities", count_communities,
           "count a community's channels, roles and other settings as its owner's storage"),
    CHECKED("signup", signup, "open",
            "who can create accounts; open: anyone; invite: users with an invitation; closed: only administrators",
            setting_signup),
    SWITCH("private", is_private, "show no user's data without a sign-in, except through links that users make"),
    SWITCH("scoped-metrics", scoped_metrics,
           "with --private: /metrics shows an API key only the topics that its owner can see"),
    CHECKED("topic-creators", topic_creators, "all",
            "who can create topics; all: every account, and beanstalkd clients; bots: bots and administrators; admins: "
            "only administrators",
            setting_topic_creators),
    CHECKED("topic-provisioners", topic_provisioners, "admins",
            "who can give away topics that count against the new owner's quotas immediately; admins: only "
            "administrators; bots: bots too; all: every account",
            setting_topic_creators),
    SWITCH("sqs-exact", sqs_exact,
           "follow Amazon SQS in FIFO batches, dead-lettering and error codes; recommended, and the same on all nodes"),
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
    SWITCH("avoid-leadership", avoid_leadership,
           "lead a partition only while no other healthy voter can; for a node that is far from the others"),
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
           "minimum time between syncs of the log under load (group commit); unless set, only after large syncs"),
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
    NUMBER("session-idle-s", session_idle_s, 0, LIMIT_SESSION_SETTING_S, 0,
           "a session ends if it is not refreshed for this long, like 30m or 90d; 0: 30 days"),
    NUMBER("session-max-s", session_max_s, 0, LIMIT_SESSION_SETTING_S, 0,
           "a session ends this long after its sign-in, even if it is in use; 0: never"),
    NUMBER("sso-session-max-s", sso_session_max_s, 0, LIMIT_SESSION_SETTING_S, 0,
           "a shorter --session-max-s for sign-ins through OpenID Connect or LDAP; 0: none"),
    SWITCH("end-sessions-with-identity", end_sessions_with_identity,
           "unlinking an identity ends the sessions that signed in through it"),
    SWITCH("email-sign-in", email_sign_in, "users can sign in with a code that is sent to their verified address"),
    SWITCH("reauthenticate-email-change", reauthenticate_email_change,
           "an account without a password can change its address only within ten minutes of a sign-in"),
    NUMBER("backup-every-s", backup_every_s, 0, 31536000, 0,
           "time between backups, like 3600 or 1d; 0: only on request"),
    NUMBER("backup-increment-s", backup_increment_s, 0, 86400, 0,
           "continuous backups for restore --at: time between increments; 0: none"),
    NUMBER("backup-keep", backup_keep, 1, 100000, 7, "number of backups to keep; older ones are deleted"),
    NUMBER("backup-keep-s", backup_keep_s, 0, 3153600000, 0,
           "also keep the backups that a restore to any time of this period needs, like 14d; 0: none"),
    NUMBER("verify-backups", verify_backups, 0, 100000, 0,
           "restore and verify one in this many backups as a drill; 0: none"),
    NUMBER("scrub-interval-s", scrub_interval_s, 0, 31536000, 86400,
           "time between the starts of two scrub passes, which verify the state and all files; 0: only on request"),
    NUMBER("scrub-rate-mib", scrub_rate_mib, 1, 65536, 16, "MiB per second that the scrub reads at most"),
    SWITCH("print-config", print_config, "print the effective settings as a config file, and exit"),
    SWITCH("example-config", example_config, "print a config file that explains every setting, and exit"),
    SWITCH("check-config", check_config, "report each problem that would prevent a start, and exit"),
};
const size_t config_flags_len = ARRAY_LEN(config_flags);
_Static_assert(ARRAY_LEN(config_flags) <= CONFIG_SETTINGS, "each has its place in said");

/* These are read again on SIGHUP (node/reload.h). */
static const char *const live[] = {
    "log-level",       "log-file",           "cors-origins",       "mailbox-limit",  "actor-idle-ms",
    "max-connections", "backup-every-s",     "backup-keep",        "verify-backups", "limits",
    "quotas",          "trusted-proxies",    "hsts-max-age-s",     "signup",         "topic-creators",
    "queue-target-ms", "topic-provisioners", "disable-operations", "mail-templates", "mail-link-url",
    "backup-keep-s",   "password-policy"};

void *config_flag_member(struct config *config, const struct flag *flag)
{
    return (char *)config + flag->offset;
}

const struct flag *config_flag_find(struct bytes name)
{
    for (size_t i = 0; i < ARRAY_LEN(config_flags); i++) {
        if (bytes_is(name, config_flags[i].name)) {
            return &config_flags[i];
        }
    }
    return NULL;
}

bool config_flag_is_label(const struct flag *flag)
{
    return flag->offset == offsetof(struct config, oidc_name) || flag->offset == offsetof(struct config, ldap_name);
}

/* ---- changing ---- */

bool config_flag_is_live(const struct flag *flag)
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
    for (size_t i = 0; i < ARRAY_LEN(config_flags); i++) {
        const void *from = (const char *)fresh + config_flags[i].offset;
        struct buf *names = config_flag_is_live(&config_flags[i]) ? changed : fixed;
        if (config_flags[i].successor == NULL &&
            memcmp(config_flag_member(config, &config_flags[i]), from, size_of(&config_flags[i])) != 0) {
            buf_printf(names, "%s%s", names->len > 0 ? ", " : "", config_flags[i].name);
            if (names == changed) {
                memcpy(config_flag_member(config, &config_flags[i]), from, size_of(&config_flags[i]));
            }
        }
    }
    return changed->len > before;
}
