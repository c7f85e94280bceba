#include "node/backup/s3_account.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "node/base/text_file.h"
#include "node/base/wipe.h"
#include "node/core/config_text.h"
#include "node/crypto/key_file.h"
#include "node/outbound/s3.h"
#include "node/outbound/url_check.h"

enum { FILE_BYTES = 1 << 20 };

/* The first of them that says something, or "". */
static const char *first_of(const char *setting, const char *one, const char *other)
{
    const char *said[] = {setting, getenv(one), getenv(other)};
    for (size_t i = 0; i < ARRAY_LEN(said); i++) {
        if (said[i] != NULL && said[i][0] != 0) {
            return said[i];
        }
    }
    return "";
}

/* Leaves out the line end that a variable brings along from a file. Returns false if nothing is left, or too much. */
static bool copy(const char *from, char *to, size_t cap)
{
    struct bytes text = bytes_trim(bytes_of(from, strcspn(from, "\r\n")));
    return text.len > 0 && snprintf(to, cap, "%.*s", (int)text.len, (const char *)text.ptr) < (int)cap;
}

/* Text that was copied from a web page may bring a no-break space or curly quotation marks. */
static bool is_decorated(struct bytes value)
{
    return (value.ptr[0] >= 0x80 || value.ptr[value.len - 1] >= 0x80) && config_value_warning(value) != NULL;
}

/* Takes a line `name = value` of the file that the AWS tools use, too. Returns what is wrong with the value, or
 * NULL. */
static const char *take_line(struct bytes line, struct s3_account *out)
{
    struct bytes name = bytes_trim(bytes_cut(&line, '=')), value = config_value_read(line).text;
    const struct {
        const char *name;
        char *to;
        size_t cap;
    } members[] = {{"aws_access_key_id", out->user, sizeof out->user},
                   {"aws_secret_access_key", out->secret, sizeof out->secret},
                   {"aws_session_token", out->token, sizeof out->token}};
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        if (value.len > 0 && bytes_is_nocase(name, members[i].name)) {
            if (is_decorated(value)) {
                return "begins or ends with an invisible character or a curly quotation mark";
            }
            int len = snprintf(members[i].to, members[i].cap, "%.*s", (int)value.len, (const char *)value.ptr);
            return len < (int)members[i].cap ? NULL : "is too long";
        }
    }
    return NULL;
}

/* Reads the lines of the section [default], or of the one that AWS_PROFILE names. Lines before any section count, too.
 */
static enum err read_lines(const char *path, struct bytes text, struct s3_account *out, char *why, size_t cap)
{
    const char *profile = first_of(NULL, "AWS_PROFILE", "AWS_DEFAULT_PROFILE");
    const char *wanted = profile[0] == 0 ? "default" : profile;
    struct bytes line;
    bool ours = true;
    for (unsigned number = 1; text_file_next_line(&text, &line); number++) {
        const char *fault;
        line = bytes_trim(line);
        if (line.len > 0 && line.ptr[0] == '[') {
            line = bytes_of(line.ptr + 1, line.len - 1);
            ours = bytes_is(bytes_trim(bytes_cut(&line, ']')), wanted);
        } else if (ours && (fault = take_line(line, out)) != NULL) {
            (void)snprintf(why, cap, "the value in line %u of the S3 credentials file %.200s %s", number, path, fault);
            return ERR_BAD_REQUEST;
        }
    }
    (void)snprintf(why, cap, "%.200s has no aws_access_key_id and aws_secret_access_key in [%.60s]", path, wanted);
    return out->user[0] != 0 && out->secret[0] != 0 ? OK : ERR_BAD_REQUEST;
}

static enum err read_file(const char *path, struct s3_account *out, char *why, size_t cap)
{
    struct stat st;
    struct buf text = {0};
    char reason[TEXT_FILE_WHY_BYTES];
    enum err err = ERR_BAD_REQUEST;
    FILE *file = fopen(path, "re");
    if (file == NULL || fstat(fileno(file), &st) != 0) {
        (void)snprintf(why, cap, "the S3 credentials file %.200s cannot be read: %s", path, strerror(errno));
    } else if (!key_file_is_private(&st)) {
        (void)snprintf(why, cap, "the S3 credentials file %.200s is readable by others: chmod 600", path);
    } else if (text_file_read_fd(fileno(file), FILE_BYTES, TEXT_FILE_ANY_BYTES, &text, reason, sizeof reason) != OK) {
        (void)snprintf(why, cap, "the S3 credentials file %.200s cannot be read: %s", path, reason);
    } else {
        err = read_lines(path, buf_bytes(&text), out, why, cap);
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    buf_wipe(&text);
    return err;
}

static enum err read_environment(struct s3_account *out, char *why, size_t cap)
{
    (void)snprintf(why, cap,
                   "S3 needs credentials: --s3-credentials-file, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the "
                   "environment");
    const char *token = first_of(NULL, "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN");
    if (!copy(token, out->token, sizeof out->token) && out->token[0] != 0) {
        (void)snprintf(why, cap, "AWS_SESSION_TOKEN is longer than %zu characters", sizeof out->token - 1);
        return ERR_BAD_REQUEST;
    }
    return copy(first_of(NULL, "AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY"), out->user, sizeof out->user) &&
                   copy(first_of(NULL, "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"), out->secret, sizeof out->secret)
               ? OK
               : ERR_BAD_REQUEST;
}

/* Whoever issues temporary credentials replaces their file before they expire. */
static bool renew(struct s3_account *account)
{
    struct s3_account fresh = *account;
    char why[S3_WHY_BYTES];
    fresh.user[0] = fresh.secret[0] = fresh.token[0] = 0;
    bool has_changed = read_file(account->credentials_file, &fresh, why, sizeof why) == OK &&
                       (strcmp(fresh.user, account->user) != 0 || strcmp(fresh.token, account->token) != 0);
    if (has_changed) {
        *account = fresh;
    }
    sodium_memzero(&fresh, sizeof fresh);
    return has_changed;
}

static enum err find_endpoint(const char *said, struct s3_account *out, char *why, size_t cap)
{
    char *url = out->endpoint;
    const char *domain = strncmp(out->region, "cn-", 3) == 0 ? "amazonaws.com.cn" : "amazonaws.com";
    int len = said[0] == 0 ? snprintf(url, sizeof out->endpoint, "https://s3.%s.%s", out->region, domain)
                           : snprintf(url, sizeof out->endpoint, "%s", said);
    bool fits = len < (int)sizeof out->endpoint;
    if (fits && url[len - 1] == '/') {
        url[len - 1] = 0;
    }
    if (strchr(said, '@') != NULL) { /* it may hold a password, so it is not quoted */
        (void)snprintf(why, cap, "the S3 endpoint must not contain credentials: use --s3-credentials-file");
        return ERR_BAD_REQUEST;
    }
    const char *fault = fits ? url_fault(bytes_str(url), URL_ANY_CASE) : "it is too long";
    const char *path = fault == NULL ? strchr(strstr(url, "://") + strlen("://"), '/') : NULL;
    if (fault == NULL && (strpbrk(url, "?#") != NULL || (path != NULL && !s3_is_key(path + 1)))) {
        fault = "it has a query, or a path that S3 cannot sign";
    }
    if (fault != NULL) {
        (void)snprintf(why, cap,
                       "the S3 endpoint '%.200s' is not http://HOST:PORT or https://HOST, with an optional path: %s",
                       said, fault);
        return ERR_BAD_REQUEST;
    }
    return OK;
}

enum err s3_account_find(const struct s3_settings *settings, struct s3_account *out, char *out_why, size_t why_cap)
{
    *out = (struct s3_account){0};
    const char *region = first_of(settings->region, "AWS_REGION", "AWS_DEFAULT_REGION");
    (void)snprintf(out->region, sizeof out->region, "%s", region[0] != 0 ? region : "us-east-1");
    if (strpbrk(out->region, ":/ ") != NULL) {
        (void)snprintf(out_why, why_cap, "'%.60s' is not a valid region", out->region);
        return ERR_BAD_REQUEST;
    }
    TRY(find_endpoint(first_of(settings->endpoint, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"), out, out_why, why_cap));
    if (!s3_addressing_find(settings->addressing, &out->addressing)) {
        (void)snprintf(out_why, why_cap, "--s3-addressing '%.60s' is not auto, path or virtual", settings->addressing);
        return ERR_BAD_REQUEST;
    }
    const char *file = settings->credentials_file;
    if (file == NULL || file[0] == 0) {
        return read_environment(out, out_why, why_cap);
    }
    (void)snprintf(out->credentials_file, sizeof out->credentials_file, "%s", file);
    out->renew = renew;
    return read_file(file, out, out_why, why_cap);
}
