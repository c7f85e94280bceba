/* Hints: a step, query or stream names the probe that reads what it is about to read (probes.h). For rows that this
 * node holds, a hint costs one comparison. */
#ifndef BELFRY_ACTORS_HINT_H
#define BELFRY_ACTORS_HINT_H

#include "actors/context.h"

/* Numbers are never reused. Each line names the arguments. */
enum probe_id {
    PROBE_NONE,
    PROBE_PREFIX,         /* table, id, limit: the first rows whose keys begin with the id */
    PROBE_PAGE,           /* table, prefixes, number (how many), from, limit: indexes, merged newest first */
    PROBE_CHANNEL_ACCESS, /* id, account */
    PROBE_RIGHTS_NUMBER,  /* id */
    PROBE_ROLES,          /* id: those of a channel's community */
    PROBE_CONVERSATION,   /* id: whether the channel is a conversation of two, and their members */
    PROBE_SCRIPT,         /* account, number (the event): what a message needs of a user and their script */
    PROBE_WALL,           /* id, input: a page of posts */
    PROBE_NEWS,           /* id, from: the partition's log, with the messages of one channel */
    PROBE_LOG_END,        /* from (optional): what a stream needs to begin there */
    PROBE_EVENTS,         /* account, number (the cursor), limit (bytes) */
    PROBE_GROUP,          /* topic, group (optional), number (a consumer, optional): their counters */
    PROBE_DELIVERY,       /* topic, gid, smallest, number (the delivery): with its messages */
    PROBE_GROUP_STATS,    /* topic, group (else all of them) */
    PROBE_BROWSE,         /* topic, group (for its dead letters) or table (delayed ones), number (from), limit */
    PROBE_SPACE_EXPORT,   /* id, input (the cursor) */
    PROBE_TENANTS,        /* topic, group, input (one tenant, optional) */
    PROBE_LOG_FILTER,     /* from, input (a Bloom filter of channels), limit (bytes of messages) */
    PROBE_CHANGE,         /* id: a row of the message log, with its message */
    PROBE_ACTIVITY,       /* account, input (an activity): what its event shows. Since protocol 8 */
    PROBE_JOB_NAME        /* topic, input (digests of a unique_id): their newest messages. Since protocol 9 */
};

/* The arguments of all probes. Zero means absent. */
struct hint {
    struct fieldset set;
    struct id id, account, from;
    struct bytes topic, group, prefixes, input;
    int64_t table, number, limit, gid, smallest;
};

/* What a leader returns in place of the rows that it has read. */
struct part_result {
    struct buf bytes;
    unsigned items; /* each counts as a row in belfry_remote_rows_total */
};

/* What a probe reads: one partition, on its leader. */
struct probe {
    struct rows *rows;
    struct arena *arena;
    unsigned partition, partitions;
    int64_t now_ms;
    struct bytes args;
    struct rows *shipped;       /* the same snapshot; what is read here is always sent to the reader */
    struct part_result *result; /* NULL unless hint_compute asks; then what is read in `rows` is not sent */
};

/* As rows_hint and rows_prefetch (node/base/rows.h), with designated initialisers of struct hint. */
#define HINT(rows, probe, ...) HINT_IF_REMOTE(rows, probe, false, __VA_ARGS__)
#define PREFETCH(rows, probe, ...) HINT_IF_REMOTE(rows, probe, true, __VA_ARGS__)
#define HINT_IF_REMOTE(rows, probe, forces, ...)                         \
    do {                                                                 \
        if (UNLIKELY(rows_are_remote(rows))) {                           \
            hint_give(rows, probe, forces, &(struct hint){__VA_ARGS__}); \
        }                                                                \
    } while (0)
void hint_give(struct rows *rows, enum probe_id probe, bool forces, struct hint *hint);
/* Runs the probe at the leader, and gives its result, which is from the snapshot of `rows` and lives as their values
 * do. PART_BY_ROWS: the rows are local, the leader is of an earlier release, or the probe failed or read too much. */
enum part_status hint_compute(struct rows *rows, enum probe_id probe, struct hint *hint, struct bytes *out);
/* Strings point into packed. Errors: ERR_CORRUPT. */
enum err hint_unpack(struct bytes packed, struct hint *out) MUST_USE;

/* Lets a probe call the code of queries. The caller is anonymous, and the other partitions look empty. */
struct probe_context {
    struct query_context ctx;
    const struct probe *probe;
};
struct query_context *probe_context(struct probe_context *out, const struct probe *probe);

/* Whether another node holds any data partition. The query must be allowed to read all of them. */
bool query_has_remote_rows(struct query_context *ctx);

enum err probe_prefix(const struct probe *probe, const struct hint *hint);

#endif
