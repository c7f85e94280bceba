/* Parses a URL with libcurl. That repairs some mistakes, such as http:/host and the address 0x7f.1, but belfry uses a
 * setting as it is written. So the text is also compared with its normal form. */
#include "node/outbound/url_check.h"

#include <curl/curl.h>
#include <strings.h>

struct url_parts {
    char *scheme, *host, *port; /* libcurl's; the port may be NULL */
};

static CURLUcode parse(const char *text, struct url_parts *out)
{
    CURLU *url = curl_url();
    CHECK(url != NULL);
    CURLUcode code = curl_url_set(url, CURLUPART_URL, text, CURLU_NON_SUPPORT_SCHEME);
    if (code == CURLUE_OK) {
        code = curl_url_get(url, CURLUPART_SCHEME, &out->scheme, 0);
    }
    if (code == CURLUE_OK) {
        code = curl_url_get(url, CURLUPART_HOST, &out->host, 0);
        (void)curl_url_get(url, CURLUPART_PORT, &out->port, 0);
    }
    curl_url_cleanup(url);
    return code;
}

static bool is_normal_origin(const char *text, const struct url_parts *parts, bool ignores_case)
{
    struct buf normal = {0};
    buf_printf(&normal, "%s://%s", parts->scheme, parts->host);
    if (parts->port != NULL) {
        buf_printf(&normal, ":%s", parts->port);
    }
    bool is_normal = bytes_is_nocase(buf_bytes(&normal), text);
    buf_free(&normal);
    for (; *text != 0 && is_normal; text++) { /* libcurl keeps capital letters and international names */
        is_normal = (uint8_t)*text < 0x80 && (ignores_case || *text < 'A' || *text > 'Z');
    }
    return is_normal;
}

static bool has_scheme(const char *text, unsigned rules)
{
    int (*compare)(const char *, const char *, size_t) = (rules & URL_ANY_CASE) != 0 ? strncasecmp : strncmp;
    const char *slashes = strstr(text, "://");
    if (slashes == NULL || slashes[strlen("://")] == '/') {
        return false;
    }
    return (rules & URL_ANY_SCHEME) != 0 || compare(text, "http://", strlen("http://")) == 0 ||
           compare(text, "https://", strlen("https://")) == 0;
}

static const char *find_fault(const char *text, unsigned rules, struct url_parts *parts)
{
    if (!has_scheme(text, rules)) {
        return "it does not begin with http:// or https:// and a host";
    }
    CURLUcode code = parse(text, parts);
    if (code != CURLUE_OK) {
        return curl_url_strerror(code);
    }
    if ((rules & URL_ORIGIN) != 0 && !is_normal_origin(text, parts, (rules & URL_ANY_CASE) != 0)) {
        return "write only the scheme, host and port, in lowercase ASCII and without a path";
    }
    return NULL;
}

const char *url_fault(struct bytes text, unsigned rules)
{
    struct url_parts parts = {0};
    struct buf copy = {0};
    buf_add_bytes(&copy, text);
    buf_add_char(&copy, 0);
    const char *fault = find_fault((const char *)copy.ptr, rules, &parts);
    curl_free(parts.scheme);
    curl_free(parts.host);
    curl_free(parts.port);
    buf_free(&copy);
    return fault;
}
