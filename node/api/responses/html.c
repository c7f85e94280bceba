#include "node/api/responses/html.h"

#include <sodium.h>

#include "node/base/text.h"

static const char style[] =
    ":root{color-scheme:light dark;"
    "--paper:#fdfcf9;--ink:#24211c;--faint:#6b645a;--line:#e4dfd5;--code:#f4f1ea;--link:#85550a;--good:#2f7a3d;--bad:#"
    "b3401f;--field:#fff}\n"
    "@media(prefers-color-scheme:dark){:root{"
    "--paper:#191816;--ink:#e9e5dc;--faint:#a39c8f;--line:#37342e;--code:#24221e;--link:#e6b455;--good:#7cc489;--bad:#"
    "f08a66;--field:#22201d}}\n"
    "*{box-sizing:border-box}\n"
    "body{max-width:44rem;margin:0 auto;padding:3rem 1.25rem 4rem;background:var(--paper);color:var(--ink);"
    "font:1.0625rem/1.6 system-ui,sans-serif;text-wrap:pretty}\n"
    "h1{margin:0;font-size:2rem;line-height:1.2;letter-spacing:-.02em}\n"
    "h1 img{width:1.1em;height:1.1em;margin-right:.3em;vertical-align:-.18em}\n"
    "h2{margin:2.5rem 0 .5rem;font-size:1.1rem;line-height:1.4}\n"
    "p{margin:.5rem 0}\n"
    "a{color:var(--link);text-underline-offset:.15em}\n"
    "code,pre{font:.875rem/1.6 ui-monospace,'DejaVu Sans Mono',Menlo,Consolas,monospace}\n"
    "code{overflow-wrap:anywhere}\n"
    "pre{margin:.75rem 0 1.25rem;padding:.75rem 1rem;border:1px solid "
    "var(--line);border-radius:.5rem;background:var(--code);"
    "white-space:pre-wrap;overflow-wrap:anywhere}\n"
    "ul{margin:.5rem 0;padding-left:1.25rem}\n"
    "small{color:var(--faint);font-size:.875rem}\n"
    "h3{margin:1.75rem 0 .25rem;font-size:1rem;line-height:1.4}\n"
    "h3 code{font-size:1rem;font-weight:600}\n"
    "ul ul{margin:0}\n"
    ".state{margin:1.5rem 0;padding:.75rem 1rem;border:1px solid;border-radius:.5rem}\n"
    ".good{border-color:var(--good)}\n"
    ".good b{color:var(--good)}\n"
    ".bad{border-color:var(--bad)}\n"
    ".bad b{color:var(--bad)}\n"
    "input,button{font:inherit;padding:.4rem .6rem;border:1px solid "
    "var(--line);border-radius:.375rem;background:var(--code);color:inherit}\n"
    "input{width:100%;max-width:24rem}\n"
    "output{color:var(--bad)}\n"
    ".door{max-width:22rem;margin:1rem auto 0;font-size:1rem;line-height:1.5}\n"
    ".door .lead{margin:.5rem 0 2rem;color:var(--faint)}\n"
    ".door h2{margin:0;font-size:1.2rem}\n"
    ".door form,.door form p{margin:.75rem 0}\n"
    ".door label{display:block;margin-bottom:.2rem;font-size:.9rem;font-weight:600}\n"
    ".door small,.door output{display:block;margin-top:.25rem}\n"
    ".door input,.door button{width:100%;min-height:2.5rem;border-radius:.6rem;background:var(--field)}\n"
    ".door button{margin-top:.5rem;border:0;background:var(--link);color:var(--paper);font-weight:600;cursor:pointer}\n"
    ".door :focus-visible{outline:2px solid var(--link);outline-offset:2px}\n"
    "@media(max-width:30rem){body{padding-top:1.5rem}code,pre{font-size:.8125rem}pre{padding:.75rem}}\n";

/* A bell, in a brass colour that can be seen on any background. */
static const char icon[] =
    "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 32 32' fill='#c98a1b'>"
    "<path d='M16 2a2.5 2.5 0 0 0-2.4 3.3C9.5 6.5 7.5 10 7.5 14.5c0 5-1.3 7-3.5 9V25h24v-1.5c-2.2-2-3.5-4-3.5-9"
    " 0-4.5-2-8-6.1-9.2A2.5 2.5 0 0 0 16 2z'/><path d='M12 27a4 4 0 0 0 8 0z'/></svg>";

void html_begin(struct buf *out, const char *title)
{
    buf_printf(out,
               "<!doctype html>\n<html lang=en>\n<meta charset=utf-8>\n"
               "<meta name=viewport content='width=device-width,initial-scale=1'>\n"
               "<link rel=icon href=/favicon.ico type=image/svg+xml>\n<title>%s</title>\n<style>%s</style>\n",
               title, style);
}

static void add_digest(struct buf *headers, const char *text)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    CHECK(crypto_hash_sha256(digest, (const uint8_t *)text, strlen(text)) == 0);
    buf_add_lit(headers, "'sha256-");
    text_base64_add(headers, bytes_of(digest, sizeof digest));
    buf_add_char(headers, '\'');
}

/* The policy allows our style and the script by their digests, and no others (Content Security Policy Level 3, section
 * 2.3.1). */
static void add_headers(struct page_out *out, const char *script)
{
    out->type = "text/html; charset=utf-8";
    buf_add_lit(out->headers, "Content-Security-Policy: default-src 'none'; img-src 'self'; style-src ");
    add_digest(out->headers, style);
    if (script[0] != 0) {
        buf_add_lit(out->headers, "; connect-src 'self'; script-src ");
        add_digest(out->headers, script);
    }
    buf_add_lit(out->headers, "; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"
                              "X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\n");
}

void html_headers(struct page_out *out)
{
    add_headers(out, "");
}

int html_script_page(struct page_out *out, const char *title, const char *content, const char *script)
{
    add_headers(out, script);
    html_begin(&out->body, title);
    buf_printf(&out->body, "%s<script>%s</script>\n</html>\n", content, script);
    return 200;
}

int html_icon(struct node *node, const struct http_request *request, struct page_out *out)
{
    (void)node;
    (void)request;
    out->type = "image/svg+xml";
    out->kept_s = PAGE_KEPT_SHORTLY;
    buf_add_lit(&out->body, icon);
    return 200;
}
