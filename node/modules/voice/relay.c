#include "node/modules/voice/relay.h"

#include "node/modules/voice/stun.h"

enum {
    SILENT_MS = 30000,          /* who has not asked for so long (RFC 7675) gets nothing any more */
    SECOND_BYTES = 1024 * 1024, /* to one port; the rest of the second is dropped */
    SECOND_ASKS = 50            /* binding requests that are answered in a second */
};

static bool may_take(struct relay *relay, struct bytes datagram, bool asks)
{
    int64_t second = relay->worker->now_ms / 1000;
    if (relay->taken.second != second) {
        relay->taken = (struct relay_taken){.second = second};
    }
    relay->taken.bytes += datagram.len;
    relay->taken.asks += asks;
    return relay->taken.bytes <= SECOND_BYTES && relay->taken.asks <= SECOND_ASKS;
}

static void answer_ask(struct relay *relay, const struct sockaddr_storage *from, struct bytes datagram)
{
    struct buf out = {0};
    bool chosen, known = relay->heard_ms != 0;
    if (!stun_read(datagram, relay->username, relay->password, &chosen)) {
        return;
    }
    if (chosen || !known || memcmp(from, &relay->client, sizeof *from) == 0) {
        relay->client = *from;
        relay->heard_ms = relay->worker->now_ms;
    }
    stun_answer(&out, datagram, from, relay->password);
    if (out.len <= datagram.len) { /* else somebody could make more of his bytes than they are */
        udp_send(relay->port, from, buf_bytes(&out));
    }
    buf_free(&out);
}

static bool listens(const struct relay *relay)
{
    return relay->ready && relay->heard_ms != 0 && relay->worker->now_ms - relay->heard_ms < SILENT_MS;
}

static void on_datagram(void *owner, const struct sockaddr_storage *from, struct bytes datagram)
{
    struct relay *relay = owner;
    const struct relay *other = relay->other;
    bool asks = stun_is(datagram);
    if (!may_take(relay, datagram, asks)) {
        return;
    }
    if (asks) {
        answer_ask(relay, from, datagram);
    } else if (other != NULL && listens(relay) && listens(other) && memcmp(from, &relay->client, sizeof *from) == 0) {
        udp_send(other->port, &other->client, datagram);
    }
}

static void draw(struct relay *relay, char *out, size_t len)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    random_fill(&relay->worker->random, out, len);
    for (size_t i = 0; i < len; i++) {
        out[i] = letters[(unsigned char)out[i] % 64];
    }
    out[len] = 0;
}

enum err relay_open(struct relay *relay, struct worker *worker, const char *address, struct udp_range range)
{
    *relay = (struct relay){.worker = worker};
    draw(relay, relay->username, RELAY_USERNAME_CHARS);
    draw(relay, relay->password, RELAY_PASSWORD_CHARS);
    return udp_open(worker, address, range, on_datagram, relay, &relay->port);
}
