#include "node/api/access/gate.h"

#include <sodium.h>
#include <stdio.h>

#include "node/base/digest.h"
#include "node/base/text.h"
#include "node/crypto/key_file.h"

enum { GATE_KEY_TEXT = 2 * KEY_FILE_BYTES + 1 }; /* the password is the file's text */

/* Without a file the text is empty, and the facade's public password counts. */
static enum err gate_load(struct node *node, char *why, size_t why_cap)
{
    const char *path = node->config.minitwit_key_file;
    char *key = module_state(node, &gate_module);
    uint8_t raw[KEY_FILE_BYTES];
    (void)snprintf(why, why_cap, "--minitwit-key-file cannot be read");
    if (path[0] == 0) {
        return OK;
    }
    TRY(key_file_read(path, raw));
    (void)sodium_bin2hex(key, GATE_KEY_TEXT, raw, sizeof raw);
    sodium_memzero(raw, sizeof raw);
    return OK;
}

/* A proxy on this machine speaks for people elsewhere. */
static bool is_from_here(const struct http_request *http, const struct net_address *client)
{
    static const uint8_t here[] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 127}; /* 127.0.0.0/8 */
    static const uint8_t here_six[NET_ADDRESS_BYTES] = {[NET_ADDRESS_BYTES - 1] = 1};
    bool own = memcmp(client->b, here, sizeof here) == 0 || memcmp(client->b, here_six, sizeof here_six) == 0;
    return own && http_header(http, "x-forwarded-for").len == 0 && http_header(http, "forwarded").len == 0;
}

/* All clients send the same header; the comparison takes the same time wherever it differs. */
static bool is_basic(struct bytes header, const char *user, const char *password)
{
    struct buf pair = {0}, wanted = {0};
    buf_printf(&pair, "%s:%s", user, password);
    buf_add_lit(&wanted, "Basic ");
    text_base64_add(&wanted, buf_bytes(&pair));
    struct digest expected = digest_of(BYTES_NONE, buf_bytes(&wanted)), sent = digest_of(BYTES_NONE, header);
    buf_free(&pair);
    buf_free(&wanted);
    return digest_same(digest_bytes(&expected), digest_bytes(&sent));
}

bool gate_opens(const struct node *node, const struct facade *facade, const struct http_request *http,
                const struct net_address *client)
{
    const char *key = module_state(node, &gate_module);
    if (facade->gate_user == NULL) {
        return true;
    }
    struct bytes header = http_header(http, "authorization");
    return key[0] != 0 ? is_basic(header, facade->gate_user, key)
                       : is_from_here(http, client) && is_basic(header, facade->gate_user, facade->gate_password);
}

struct module gate_module = {.size = GATE_KEY_TEXT, .start = gate_load};
