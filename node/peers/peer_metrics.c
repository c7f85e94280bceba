/* Names the types of peer messages, and writes their counters. */
#include "node/peers/peer_metrics.h"

#include "node/core/metrics.h"
#include "node/peers/messages.h"
#include "node/peers/peer_net.h"

/* Other types, such as those that modules define, are labelled with their number. */
static const char *const names[PEER_MESSAGE_TYPES] = {
    [PEER_GROUP] = "raft",
    [PEER_COMMAND] = "command",
    [PEER_ANSWER] = "command_reply",
    [PEER_ASK] = "read_index",
    [PEER_INDEX] = "read_index_reply",
    [PEER_HASH] = "hash",
    [PEER_HASHED] = "hash_reply",
    [PEER_JOIN] = "join",
    [PEER_PROMISE] = "promise",
    [PEER_PROMISED] = "promised",
    [PEER_STATUS] = "status",
    [PEER_ORDER] = "order",
    [PEER_ROWS] = "snapshot",
    [PEER_STAGED] = "snapshot_reply",
    [PEER_LOAD] = "load",
    [PEER_WATCH] = "watch",
    [PEER_CLOCK] = "clock",
    [PEER_ABOUT] = "about",
    [PEER_REMOVED] = "removed",
    [PEER_DETOUR] = "detour",
    [PEER_GUESSED] = "guessed",
    [PEER_FILE_KEEP] = "file_keep",
    [PEER_FILE_KEPT] = "file_kept",
    [PEER_FILE_ASK] = "file_ask",
    [PEER_FILE_PART] = "file_part",
    [PEER_PRESENT] = "present",
    [PEER_AVAILABILITY] = "availability",
    [PEER_LOG_ASK] = "log_ask",
    [PEER_LOG_FOUND] = "log_found",
    [PEER_REACHED] = "reached",
    [PEER_TYPING] = "typing",
    [PEER_HEAR] = "hear",
    [PEER_TRAFFIC] = "traffic",
    [PEER_CALL_ASK] = "call_ask",
    [PEER_CALL_TELL] = "call_tell",
    [PEER_PAUSE] = "pause",
    [PEER_RUNS] = "runs",
    [PEER_LEADERS] = "leaders",
    [PEER_FETCH] = "fetch",
    [PEER_FETCHED] = "fetch_reply",
    [PEER_SUBSCRIBE] = "subscribe",
    [PEER_TOUCHED] = "touched",
    [PEER_GATEWAY] = "gateway",
    [PEER_BACKUP_ASK] = "backup_ask",
    [PEER_BACKUP_ANSWER] = "backup_answer",
    [PEER_SNAPSHOT_ASK] = "snapshot_ask",
    [PEER_ABSENCE] = "absence",
    [PEER_QUERY] = "query",
    [PEER_QUERY_REPLY] = "query_reply",
    [PEER_QUERY_LOAD] = "query_load",
    [160] = "fetch_batch", /* node/remote/fetch_batch.h */
};

static void write_by_type(struct buf *out, const char *metric, const char *help, const uint64_t *values)
{
    metrics_head(out, metric, "counter", help);
    for (unsigned type = 0; type < PEER_MESSAGE_TYPES; type++) {
        unsigned long long value = values[type];
        if (value == 0 && type != PEER_GROUP) { /* a node without peers has one series, which shows the label */
            continue;
        }
        if (names[type] != NULL) {
            buf_printf(out, "%s{type=\"%s\"} %llu\n", metric, names[type], value);
        } else {
            buf_printf(out, "%s{type=\"%u\"} %llu\n", metric, type, value);
        }
    }
}

void peer_metrics_write(struct node *node, struct buf *out)
{
    uint64_t messages[PEER_MESSAGE_TYPES] = {0}, bytes[PEER_MESSAGE_TYPES] = {0};
    for (unsigned w = 0; w < node->workers_len; w++) {
        const struct peer_net *net = node->workers[w].peers;
        for (unsigned type = 0; net != NULL && type < PEER_MESSAGE_TYPES; type++) {
            messages[type] += atomic_load_explicit(&net->sent[type].messages, memory_order_relaxed);
            bytes[type] += atomic_load_explicit(&net->sent[type].bytes, memory_order_relaxed);
        }
    }
    write_by_type(out, "belfry_peer_sent_messages_total",
                  "Messages sent to other nodes, by type. The types are internal, and may change with a release.",
                  messages);
    write_by_type(out, "belfry_peer_sent_bytes_total",
                  "Bytes of the messages sent to other nodes, by type, without framing and encryption.", bytes);
}
