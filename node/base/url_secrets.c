/* Finds credentials in URLs without a URL parser, because the URLs that errors quote are those that do not parse. */
#include "node/base/url_secrets.h"

#include "node/base/text.h"

static bool has(struct bytes text, const char *part)
{
    return text.len > 0 && memmem(text.ptr, text.len, part, strlen(part)) != NULL;
}

/* The offset of the first byte that is in `set`, or the length. */
static size_t find_any(struct bytes text, const char *set)
{
    size_t at = 0;
    while (at < text.len && (text.ptr[at] == 0 || strchr(set, text.ptr[at]) == NULL)) {
        at++;
    }
    return at;
}

static struct bytes skip(struct bytes text, size_t len)
{
    return bytes_of(text.ptr + len, text.len - len);
}

/* The length up to the end of "://"; 0: there is none. */
static size_t scheme_len(struct bytes url)
{
    const uint8_t *slashes = memmem(url.ptr, url.len, "://", strlen("://"));
    return slashes == NULL ? 0 : (size_t)(slashes - url.ptr) + strlen("://");
}

/* The length of "user:password" at the start of `rest`; 0: there is none. An "@" behind a slash belongs to the path,
 * unless a colon before the slash may have begun a password. Without a scheme, "name@host" is an email address. */
static size_t userinfo_len(struct bytes rest, bool has_scheme)
{
    const uint8_t *last = memrchr(rest.ptr, '@', rest.len);
    if (last == NULL) {
        return 0;
    }
    size_t len = (size_t)(last - rest.ptr), authority = find_any(rest, "/?#"), colon = find_any(rest, ":");
    bool has_password = colon < len && colon < authority;
    return has_password || (has_scheme && find_any(rest, "@") < authority) ? len : 0;
}

static void add_query(struct buf *out, struct bytes query)
{
    while (query.ptr != NULL) {
        struct bytes value = bytes_cut(&query, '&');
        buf_add_bytes(out, bytes_cut(&value, '='));
        buf_add_str(out, value.ptr == NULL ? "" : "=" URL_HIDDEN);
        buf_add_str(out, query.ptr == NULL ? "" : "&");
    }
}

static void add_url(struct buf *out, struct bytes url)
{
    if (url.len == 0) {
        return;
    }
    size_t scheme = scheme_len(url), userinfo = userinfo_len(skip(url, scheme), scheme > 0);
    struct bytes rest = skip(url, scheme + userinfo);
    buf_add(out, url.ptr, scheme);
    buf_add_str(out, userinfo > 0 ? URL_HIDDEN : "");
    size_t path = scheme > 0 || userinfo > 0 ? find_any(rest, "?") : rest.len;
    buf_add(out, rest.ptr, path);
    if (path < rest.len) {
        buf_add_char(out, '?');
        add_query(out, skip(rest, path + 1));
    }
}

/* A "#" in a password begins a comment in a config file, which leaves "http://user:pass" without its "@". */
void url_add_without_secrets(struct buf *out, struct bytes url)
{
    size_t scheme = url.len == 0 ? 0 : scheme_len(url);
    struct bytes rest = scheme == 0 ? BYTES_NONE : skip(url, scheme);
    struct bytes port = bytes_of(rest.ptr, find_any(rest, "/?,; "));
    bool is_ipv6 = has(bytes_cut(&port, ':'), "[");
    uint64_t number;
    if (port.len > 0 && !is_ipv6 && !has(rest, "@") && !text_parse_u64(port, &number)) {
        buf_add(out, url.ptr, scheme);
        buf_add_lit(out, URL_HIDDEN);
    } else {
        add_url(out, url);
    }
}

void url_add_without_tokens(struct buf *out, struct bytes url, const char *usual_path)
{
    struct buf clean = {0};
    url_add_without_secrets(&clean, url);
    if (clean.len > 0) {
        size_t scheme = scheme_len(buf_bytes(&clean));
        size_t origin = scheme + find_any(skip(buf_bytes(&clean), scheme), "/?#");
        struct bytes rest = skip(buf_bytes(&clean), origin), path = bytes_of(rest.ptr, find_any(rest, "?#"));
        buf_add(out, clean.ptr, origin);
        buf_add_bytes(out, path.len <= 1 || bytes_is(path, usual_path) ? path : BYTES_LIT("/" URL_HIDDEN));
        buf_add_str(out, path.len < rest.len ? "?" URL_HIDDEN : "");
    }
    buf_free(&clean);
}

/* The length of the quoted value at the start of `rest`, which follows the opening quote; 0: it has no end in its line.
 * A password may contain quotes, so the closing one is the first that no part of a word follows. */
static size_t quoted_len(struct bytes rest)
{
    size_t line = find_any(rest, "\n");
    for (size_t at = 0; at < line; at++) {
        if (rest.ptr[at] == '\'' && (at + 1 == line || find_any(skip(rest, at + 1), " :;,") == 0)) {
            return at;
        }
    }
    return 0;
}

/* A value that was cut short may have lost the "@" that marks its password. */
static void add_quoted(struct buf *out, struct bytes value)
{
    size_t scheme = scheme_len(value);
    if (scheme > 0 && memcmp(value.ptr + value.len - strlen("..."), "...", strlen("...")) == 0) {
        buf_add(out, value.ptr, scheme);
        buf_add_lit(out, "...");
    } else {
        add_url(out, value);
    }
}

void url_hide_secrets(struct buf *text, size_t from)
{
    struct buf clean = {0};
    if (text->len == from) {
        return;
    }
    for (struct bytes rest = skip(buf_bytes(text), from); rest.len > 0;) {
        size_t quoted = rest.ptr[0] == '\'' ? quoted_len(skip(rest, 1)) : 0;
        size_t len = quoted > 0 ? 1 + quoted : find_any(rest, " \n");
        if (quoted > 0) {
            buf_add_char(&clean, '\'');
            add_quoted(&clean, bytes_of(rest.ptr + 1, quoted));
        } else {
            add_url(&clean, bytes_of(rest.ptr, len));
        }
        size_t separator = len < rest.len ? 1 : 0;
        buf_add(&clean, rest.ptr + len, separator);
        rest = skip(rest, len + separator);
    }
    text->len = from;
    buf_add_bytes(text, buf_bytes(&clean));
    buf_free(&clean);
}
