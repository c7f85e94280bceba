/* Groups the settings for the help. Their table keeps its own order, which is that of --print-config. */
#include "node/core/config_help.h"

#include "actors/facades/facade.h"
#include "node/core/config_list.h"

enum { COLUMNS = 100, COMMON_INDENT = 23, ALL_INDENT = 29 };

/* A setting is in the first group that names it. A name that ends with * is a prefix. */
static const struct {
    const char *heading, *names;
    bool is_common;
} groups[] = {
    {"Node", "data listen public-url signup private log-level config check-config", true},
    {"Cluster", "peer-listen join secret-file", true},
    {"TLS", "tls-cert-file tls-key-file", true},
    {"Backups", "backup-dir backup-key-file backup-every-s backup-increment-s", true},
    {"Config files", "print-config example-config"},
    {"Membership and placement",
     "advertise bootstrap partitions copies zone gateway avoid-* remove-on-exit replace-after-s move-* rebalance-*"},
    {"HTTP and proxies", "admin-listen trusted-proxies cors-origins tls-* hsts-* no-http2 shutdown-delay-ms"},
    {"Backup retention and S3", "backup-* verify-backups s3-*"},
    {"Limits and quotas", "limits quotas count-communities topic-* memory-mib max-connections state-quota-mib disk-*"},
    {"Logs and traces", "log-file log-mask log-bodies log-history-* otlp-* trace-* scoped-metrics"},
    {"Tokens and passwords", "token-* signing-* refresh-* password-* argon2-*"},
    {"OpenID Connect", "oidc-*"},
    {"LDAP", "ldap-*"},
    {"Email", "smtp-* mail-* app-name require-verified-email"},
    {"Webhooks, push and link previews", "webhook-* push-* link-*"},
    {"Calls", "call-* turn-* media-*"},
    {"Facades", "sqs-exact minitwit-* web-root"},
    {"Scrub and recovery", "scrub-* read-only disable-operations lost-secret"},
    {"Tuning", "workers balance election-* heartbeat-* queue-target-ms mailbox-* actor-* checkpoint-* sync-* "
               "log-segment-mib log-keep-mib"},
    {"Deprecated, or for tests", "found durable-interval-ms log-segment-kib"},
    {"Other", "*"},
};

static const char footer[] =
    "\nDefaults are in parentheses. Durations and sizes take units: 500ms, 90s, 1h30m, 7d, 512MiB, 2GiB.\n"
    "A flag (--log-level warn) overrides the environment (BELFRY_LOG_LEVEL=warn), which overrides the\n"
    "config file (log-level = warn). SIGHUP reloads the settings marked *; the others need a restart.\n";

static bool matches(struct bytes pattern, const char *name)
{
    struct bytes prefix = bytes_cut(&pattern, '*');
    return pattern.ptr == NULL ? bytes_is(prefix, name) : bytes_start_with(bytes_str(name), prefix);
}

static size_t group_of(const char *name)
{
    for (size_t group = 0; group + 1 < ARRAY_LEN(groups); group++) {
        for (struct bytes rest = bytes_str(groups[group].names); rest.len > 0;) {
            if (matches(bytes_cut(&rest, ' '), name)) {
                return group;
            }
        }
    }
    return ARRAY_LEN(groups) - 1;
}

static void add_wrapped(struct buf *out, const char *name, struct bytes text, int indent)
{
    size_t line = out->len;
    buf_printf(out, "  --%-*s", indent - (int)strlen("  -- "), name);
    while (text.len > 0) {
        struct bytes word = bytes_cut(&text, ' ');
        if (out->len - line + 1 + word.len > COLUMNS) {
            line = out->len + 1;
            buf_printf(out, "\n%*s", indent - 1, "");
        }
        buf_add_char(out, ' ');
        buf_add_bytes(out, word);
    }
    buf_add_char(out, '\n');
}

static void add_setting(struct buf *out, const struct config_description *setting, int indent)
{
    struct buf text = {0};
    buf_add_str(&text, setting->help);
    if (strcmp(setting->name, "listen") == 0) {
        for (size_t i = 0; facades[i] != NULL; i++) {
            buf_printf(&text, "%s %s", i == 0 ? "; the facades are" : ",", facades[i]->name);
        }
    }
    if (setting->default_number != 0) {
        buf_printf(&text, " (%lld)", (long long)setting->default_number);
    } else if (setting->default_text != NULL && setting->default_text[0] != 0) {
        buf_printf(&text, " (%s)", setting->default_text);
    }
    buf_add_str(&text, setting->is_reloadable ? " *" : "");
    add_wrapped(out, setting->name, buf_bytes(&text), indent);
    buf_free(&text);
}

static void add_group(struct buf *out, size_t group, int indent)
{
    struct config_description setting;
    size_t start = out->len;
    for (size_t i = 0; config_describe(i, &setting); i++) {
        if (group_of(setting.name) != group) {
            continue;
        }
        if (out->len == start) {
            buf_printf(out, "\n%s:\n", groups[group].heading);
        }
        add_setting(out, &setting, indent);
    }
}

static void add_help(struct buf *out, bool shows_all)
{
    buf_add_lit(out, "usage: belfry serve [--SETTING VALUE]...\n");
    for (size_t group = 0; group < ARRAY_LEN(groups); group++) {
        if (shows_all || groups[group].is_common) {
            add_group(out, group, shows_all ? ALL_INDENT : COMMON_INDENT);
        }
    }
    buf_add_str(out, footer);
}

void config_help_common(struct buf *out)
{
    add_help(out, false);
    buf_add_lit(out,
                "\nbelfry serve --help-all lists all settings: single sign-on, email, S3, quotas, tuning and more.\n");
}

void config_help_all(struct buf *out)
{
    add_help(out, true);
}
