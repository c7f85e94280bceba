/* Writes the part of OpenID Connect Discovery 1.0 that verifiers of access tokens need. belfry is no OpenID provider,
 * so the document has no endpoints for signing in. */
#include "node/admin/discovery_page.h"

#include "node/base/json_out.h"
#include "node/core/public_url.h"
#include "node/crypto/token.h"
#include "node/time/stamp.h"

/* Without --public-url it is where the client has asked; no cache keeps the page. Behind a proxy that ends TLS, only an
 * issuer with that host tells the scheme. */
static void add_origin(struct buf *out, const struct node *node, const struct http_request *request)
{
    struct bytes origin = public_url_origin(node->config.public_url);
    if (origin.len > 0) {
        buf_add_bytes(out, origin);
        return;
    }
    struct bytes host = http_header(request, "host");
    buf_add_lit(out, "https://");
    buf_add_bytes(out, host);
    if (!request->secure && !bytes_eq(buf_bytes(out), public_url_origin(node->config.token_issuer))) {
        out->len = 0;
        buf_add_lit(out, "http://");
        buf_add_bytes(out, host);
    }
}

int discovery_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct buf keys_url = {0};
    add_origin(&keys_url, node, request);
    buf_add_lit(&keys_url, "/.well-known/jwks.json");
    json_out_open(&out->body, NULL, '{');
    json_out_str(&out->body, "issuer", node->config.token_issuer);
    json_out_text(&out->body, "jwks_uri", buf_bytes(&keys_url));
    json_out_raw(&out->body, "response_types_supported", BYTES_LIT("[\"token\"]"));
    json_out_raw(&out->body, "subject_types_supported", BYTES_LIT("[\"public\"]"));
    json_out_open(&out->body, "id_token_signing_alg_values_supported", '[');
    for (enum token_algorithm algorithm = TOKEN_EDDSA; algorithm < TOKEN_ALGORITHMS; algorithm++) {
        if (keyring_publishes(node->keyring, algorithm, stamp_now(node).now_ms)) {
            json_out_str(&out->body, NULL, token_algorithm_names[algorithm]);
        }
    }
    buf_add_lit(&out->body, "]}");
    buf_free(&keys_url);
    return 200;
}
