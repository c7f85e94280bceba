/* Signs time-limited credentials as in draft-uberti-behave-turn-rest, which is coturn's use-auth-secret. */
#include "node/modules/voice/turn.h"

#include <openssl/hmac.h>
#include <stdio.h>

#include "node/base/json_out.h"
#include "node/base/text.h"
#include "node/crypto/key_file.h"
#include "node/time/stamp.h"

/* Each offer has new credentials, and coturn checks their time only when an allocation begins. */
enum { CREDENTIAL_S = 600 };

static char *secret_of(const struct node *node)
{
    return module_state(node, &turn_module);
}

static enum err start(struct node *node, char *why, size_t why_cap)
{
    const char *path = node->config.turn_secret_file;
    (void)snprintf(why, why_cap, "--turn-secret-file cannot be read");
    return path[0] == 0 ? OK : key_file_read_password(path, secret_of(node), CONFIG_TEXT);
}

static void add_credentials(const struct node *node, struct id account, struct buf *out)
{
    char id[ID_TEXT_BYTES];
    uint8_t mac[EVP_MAX_MD_SIZE];
    unsigned mac_len;
    struct buf username = {0}, credential = {0};
    const char *secret = secret_of(node);
    id_format(account, id);
    buf_add_i64(&username, stamp_now(node).wall_ms / 1000 + CREDENTIAL_S);
    buf_add_char(&username, ':');
    buf_add(&username, id, sizeof id);
    CHECK(HMAC(EVP_sha1(), secret, (int)strlen(secret), username.ptr, username.len, mac, &mac_len) != NULL);
    text_base64_add(&credential, bytes_of(mac, mac_len));
    json_out_text(out, "username", buf_bytes(&username));
    json_out_text(out, "credential", buf_bytes(&credential));
    buf_free(&username);
    buf_free(&credential);
}

void turn_add_ice_servers(const struct node *node, struct id account, struct buf *out)
{
    struct bytes rest = bytes_trim(bytes_str(node->config.turn_urls));
    if (rest.len == 0) {
        return;
    }
    json_out_open(out, "ice_servers", '[');
    json_out_open(out, NULL, '{');
    json_out_open(out, "urls", '[');
    while (rest.len > 0) {
        struct bytes url = bytes_cut(&rest, ' ');
        if (url.len > 0) {
            json_out_text(out, NULL, url);
        }
    }
    buf_add_char(out, ']');
    add_credentials(node, account, out);
    buf_add_lit(out, "}]");
}

struct module turn_module = {.size = CONFIG_TEXT, .start = start};
