/* The kind of the system partition: signing keys, revoked sessions, removed nodes, and the current date. It has one
 * actor, with the key "system". */
#ifndef BELFRY_ACTORS_SYSTEM_H
#define BELFRY_ACTORS_SYSTEM_H

#include "actors/kind.h"

extern const struct kind system_kind;

/* Never reused. */
enum { KIND_SYSTEM = 1 };
enum {
    TABLE_REVOKED = 10,
    TABLE_REVOKED_TIME = 11,
    TABLE_KEYS = 12,
    TABLE_RETIRED = 13,
    TABLE_DATES = 14,
    TABLE_VERSION = 16,
    TABLE_RUNS = 18,
    TABLE_LAYOUT = 19
};
enum {
    SYSTEM_REVOKE = 1,
    SYSTEM_ADD_KEY = 2,
    SYSTEM_RETIRE = 3,
    SYSTEM_REMOVE_NODE = 4,
    SYSTEM_DEPART = 5,
    SYSTEM_TICK = 20,
    SYSTEM_RUN = 40
};
static const struct address system_address = {0, {(const uint8_t *)"system", 6}};

/* Tokens of one session, or of an account issued up to now (except one session), are refused from
 * now on. Kept as long as such a token could live. */
struct revoke {
    struct fieldset set;
    struct id account, session; /* one of the two is set */
    struct id except;           /* with account: this session's tokens stay good */
    int64_t keep_ms;            /* the longest life of such a token; not given: an access token's */
    bool deletes_api_keys;      /* with account */
};
extern const struct field revoke_fields[];

/* A stored and announced revocation. */
struct revocation {
    struct fieldset set;
    struct id account, session, except;
    int64_t cutoff_ms; /* tokens whose jti is from then or before; of an account */
    int64_t until_ms;  /* forgotten then */
    /* The cutoff for the session `except`: what earlier revocations have ended stays ended. */
    int64_t except_cutoff_ms;
};
extern const struct field revocation_fields[];

struct signing_key {
    struct fieldset set;
    struct bytes kid;    /* text */
    struct bytes secret; /* Ed25519, 64 bytes, sealed (node/crypto/seal.h) */
    struct bytes public; /* 32 bytes */
    int64_t created_at;
    int64_t ahead_ms; /* for so long it is only published, so that other servers can fetch it */
    bool is_es256;    /* access tokens are signed with a key of P-256 that is derived from the secret */
};
extern const struct field signing_key_fields[];

/* What date it is (node/time/dates.h), as the partition's leader says every ten seconds; by its stamp the log also
 * tells how late it was when all stop. */
struct tick {
    struct fieldset set;
    int64_t offset_ms, settled_ms, lost_ms;
    bool settled;
    /* One more than that of the one before, which it was made of; else it is refused. A command without it is an
     * operator's: that is made of wall clocks alone, and follows whichever tick came before. */
    int64_t number;
};
extern const struct field tick_fields[];

/* A node is never a member again; whoever leads a group takes it out of its membership. The row's key is
 * the replica, 8 bytes; its value the time. */
struct retire {
    struct fieldset set;
    struct bytes replica;
};
extern const struct field retire_fields[];
enum err system_retire_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

/* A node has started anew. The row's key is the replica. */
struct run_in {
    struct fieldset set;
    struct bytes replica;
    int64_t run;         /* the bits of an unsigned one */
    struct bytes before; /* runs that it follows, 8 bytes each */
    int64_t holds;       /* the node has this entry of the system partition on its disk, and all before it */
};
struct run_row {
    struct fieldset set;
    int64_t run, number; /* how manieth it is */
    int64_t holds;       /* the highest of all its runs */
};
extern const struct field run_fields[], run_row_fields[];
enum err system_run_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

/* The replica of the node with that id: its random half (node/core/identity.h). */
static inline struct bytes system_replica(const struct id *node)
{
    return bytes_of(node->b + 8, 8);
}

#endif
