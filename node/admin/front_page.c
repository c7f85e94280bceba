#include "node/admin/front_page.h"

#include <stdio.h>

#include "actors/versions.h"
#include "node/admin/readiness.h"
#include "node/api/responses/html.h"
#include "node/codec/formats/form.h"
#include "node/console/console.h"
#include "node/core/public_url.h"
#include "node/membership/members.h"

/* ---- the page ---- */

static const char page_top[] = /* version */
    "<h1><img src=/favicon.ico alt=''>belfry</h1>\n"
    "<p>Accounts, reminders and a message queue over HTTP. <small>Version %s</small></p>\n";

static const char page_ready[] = /* nodes */
    "<p class='state good'><b>Ready.</b> %s</p>\n";

static const char page_not_ready[] = /* reasons */
    "<div class='state bad'><b>Not ready.</b> Requests may fail until these checks pass:\n"
    "<ul>%s</ul>\n"
    "<small>This page reloads every two seconds.</small></div>\n";

static const char page_tour[] = /* address */
    "<h2>Sign up</h2>\n"
    "<p>Run these blocks in a shell, in order:</p>\n"
    "<pre>api=%s/v1\n"
    "json='Content-Type: application/json'\n"
    "curl -H \"$json\" $api/auth/signup \\\n"
    "  -d '{\"username\":\"ada\",\n"
    "    \"email\":\"ada@example.org\",\n"
    "    \"password\":\"correct horse\"}'</pre>\n"
    "<h2>Sign in, and keep the token</h2>\n"
    "<pre>token=$(curl -s -H \"$json\" \\\n"
    "  $api/auth/login \\\n"
    "  -d '{\"login\":\"ada\",\n"
    "    \"password\":\"correct horse\"}' |\n"
    "  cut -d'\"' -f4)</pre>\n"
    "<h2>Create a reminder, and list it</h2>\n"
    "<pre>auth=\"Authorization: Bearer $token\"\n"
    "curl -H \"$auth\" -H \"$json\" \\\n"
    "  $api/reminders \\\n"
    "  -d '{\"title\":\"buy milk\",\n"
    "    \"due_at\":\"2030-01-31T09:00:00Z\"}'\n"
    "curl -H \"$auth\" $api/reminders</pre>\n";

static const char page_end[] = /* node */
    "<h2>Next steps</h2>\n"
    "<ul>\n"
    "<li><a href=/>The web console</a>\n"
    "<li><a href=/docs>API reference</a>, interactive\n"
    "<li><a href=/openapi.json>OpenAPI</a>, to generate clients from\n"
    "<li><a href='/readyz?verbose'>Status</a> of this node, check by check\n"
    "</ul>\n"
    "<p><small>Node %s</small></p>\n"
    "</html>\n";

static const char text_tour[] = /* address, four times */
    "\n"
    "sign up    curl %s/v1/auth/signup -H 'Content-Type: application/json' \\\n"
    "             -d '{\"username\":\"ada\",\"email\":\"ada@example.org\",\"password\":\"correct horse\"}'\n"
    "API docs   %s/docs\n"
    "OpenAPI    %s/openapi.json\n"
    "status     %s/readyz?verbose\n";

/* ---- the content ---- */

static bool is_host(struct bytes host)
{
    for (size_t i = 0; i < host.len; i++) {
        uint8_t c = host.ptr[i], low = c | 0x20;
        if (!(low >= 'a' && low <= 'z') && !(c >= '0' && c <= '9') && (c == 0 || strchr(".-_:[]", c) == NULL)) {
            return false;
        }
    }
    return host.len > 0 && host.len <= 255 + sizeof ":65535";
}

/* Writes the public address, or without one that by which the visitor reached us. This one goes into HTML and into
 * shell commands. So it is used only if it consists of letters, digits and a few signs that have no meaning in either.
 */
static void add_address(struct buf *out, const struct node *node, const struct http_request *request)
{
    struct bytes host = http_header(request, "host"), own = public_url_origin(node->config.public_url);
    if (own.len > 0) {
        buf_add_bytes(out, own);
        buf_add_char(out, 0);
        return;
    }
    bool tls = request->secure ||
               bytes_is_nocase(http_header(request, "x-forwarded-proto"), "https"); /* set by a proxy in front of us */
    buf_add_str(out, tls ? "https://" : "http://");
    if (is_host(host)) {
        buf_add_bytes(out, host);
    } else {
        buf_printf(out, "localhost:%u", node_http_port(node));
    }
    buf_add_char(out, 0);
}

static bool wants_html(const struct http_request *request)
{
    struct bytes left = http_header(request, "accept");
    while (left.len > 0) {
        const uint8_t *comma = memchr(left.ptr, ',', left.len);
        size_t len = comma == NULL ? left.len : (size_t)(comma - left.ptr), skip = len + (comma != NULL);
        if (form_is_media_type(bytes_of(left.ptr, len), "text/html")) {
            return true;
        }
        left = bytes_of(left.ptr + skip, left.len - skip);
    }
    return false;
}

static void add_reasons(struct buf *out, const struct readiness *found, const char *before)
{
    for (unsigned i = 0; i < found->len; i++) {
        if (!found->checks[i].good) {
            buf_printf(out, "%s%s: %s\n", before, found->checks[i].name, found->checks[i].why);
        }
    }
}

static void write_html(struct node *node, const struct readiness *found, const char *address, struct buf *out)
{
    struct raft_group_members members;
    char nodes[80] = "A single node.";
    members_list(node->members, &members);
    if (members.len > 1) {
        (void)snprintf(nodes, sizeof nodes, "One of %u nodes; any of them serves any request.", members.len);
    }
    html_begin(out, "belfry");
    if (found->failing > 0) {
        buf_add_lit(out, "<meta http-equiv=refresh content=2>\n");
    }
    buf_printf(out, page_top, version_release());
    if (found->failing == 0) {
        buf_printf(out, page_ready, nodes);
    } else {
        struct buf reasons = {0};
        add_reasons(&reasons, found, "<li>");
        buf_add_char(&reasons, 0);
        buf_printf(out, page_not_ready, (const char *)reasons.ptr);
        buf_free(&reasons);
    }
    buf_printf(out, page_tour, address);
    buf_printf(out, page_end, node->name);
}

static void write_text(const struct node *node, const struct readiness *found, const char *address, struct buf *out)
{
    buf_printf(out, "belfry %s: accounts, reminders and a message queue over HTTP\nnode %s is %sready\n",
               version_release(), node->name, found->failing == 0 ? "" : "not ");
    add_reasons(out, found, "  ");
    buf_printf(out, text_tour, address, address, address, address);
}

int front_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct readiness found;
    struct buf address = {0};
    if (wants_html(request)) {
        return console_page(node, request, out);
    }
    readiness_now(node, &found);
    add_address(&address, node, request);
    buf_add_lit(out->headers, "Vary: Accept\r\n");
    out->type = "text/plain; charset=utf-8";
    write_text(node, &found, (const char *)address.ptr, &out->body);
    buf_free(&address);
    return 200;
}

int start_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct readiness found;
    struct buf address = {0};
    readiness_now(node, &found);
    add_address(&address, node, request);
    html_headers(out);
    write_html(node, &found, (const char *)address.ptr, &out->body);
    buf_free(&address);
    return 200;
}
