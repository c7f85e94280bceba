/* The bounds of a node, and what happens when one is reached. The bounds of a kind are in its folder:
 * actors/KIND/limits.h. */
#ifndef BELFRY_LIMITS_H
#define BELFRY_LIMITS_H

/* HTTP. A number is the status with which a request is refused. */
#define LIMIT_HEAD_BYTES (16 * 1024)           /* request line and headers: 431 */
#define LIMIT_TARGET_BYTES (8 * 1024)          /* request target: 414 */
#define LIMIT_HEADERS 100                      /* header fields: 431 */
#define LIMIT_BODY_BYTES (1024 * 1024)         /* a body, if the operation sets no limit of its own (body_max): 413 */
#define LIMIT_BODY_BYTES_MAX (3 * 1024 * 1024) /* a body, whatever the operation: 413 */
#define LIMIT_BODY_BYTES_MIN 4096              /* bodies up to this are read without asking for the operation's limit */
#define LIMIT_JSON_DEPTH 32                    /* a JSON body: 400 */
#define LIMIT_CONNECTIONS 120000               /* of one worker; it accepts further ones and closes them */
#define LIMIT_FILES_KEPT 256                   /* file descriptors of the process that are not for connections */
#define LIMIT_HEAD_MS 10000                    /* from the first byte of a head to its end: 408 */
#define LIMIT_BODY_MS 30000                    /* a body without progress: 408 */
#define LIMIT_IDLE_MS 75000                    /* a kept-alive connection without a request: closed */
#define LIMIT_SEND_MS 30000                    /* a response that the client does not take: closed */
#define LIMIT_OUT_BYTES (256 * 1024)           /* unsent response bytes; with more, further requests wait */
#define LIMIT_KERNEL_BYTES (128 * 1024)        /* of a connection, in the kernel, in each direction */
#define LIMIT_PROGRESS_BYTES (16 * 1024)       /* of a body or a response: then its time begins again */

/* The way of a request. */
#define LIMIT_COMMIT_MS 8000                     /* a command that is not answered by then: 504 */
#define LIMIT_READ_MS 1800                       /* a read whose replica is not up to date by then: 503 no_quorum */
#define LIMIT_LONG_QUERY_MS 10000                /* a query on a reader thread that is not answered by then: 504 */
#define LIMIT_COMPUTE_MS 30000                   /* a hash that is not computed by then: 504 */
#define LIMIT_COALESCED_ITEMS 256                /* items of one coalesced command */
#define LIMIT_COALESCED_BYTES (512 * 1024)       /* all items of one, if there are several */
#define LIMIT_COALESCED_ITEM_BYTES (3072 * 1024) /* one item: too_large */
#define LIMIT_COALESCED_FLIGHTS 2    /* coalesced commands under way, for one actor and operation on a worker */
#define LIMIT_COALESCED_WAITING 4096 /* items that wait until one can be sent: 503 overloaded */
#define LIMIT_WATCHES 1000           /* ids that one procedure watches; also tubes that a beanstalkd client watches */
#define LIMIT_WOKEN_MS 2             /* and for how long the worker lets them go on; at least one does */
#define LIMIT_LINES \
    16 /* of an id, whose first hear of a command early (node/exec/reads/wait.h); others at its commit */
#define LIMIT_PATIENCE_MS 3         /* a patient command waits for the next one (node/partition/propose.h) */
#define LIMIT_WOKEN 256             /* procedures that go on in one turn of a worker after a wait */
#define LIMIT_MAILBOX 16384         /* commands that wait in one actor: 503 overloaded */
#define LIMIT_PHC_BYTES 128         /* a hashed password as text */
#define LIMIT_COMPUTE_QUEUE 256     /* hashes that wait on a node: 503 with Retry-After */
#define LIMIT_HASH_STARVED_MS 100   /* a hash without CPU time for this long goes to a process with a better priority */
#define LIMIT_INFLIGHT_ENTRIES 4096 /* proposed and not applied, a partition; then commands wait in mailboxes */
#define LIMIT_RATE_ROWS \
    65536 /* clients whose requests are counted; then the least busy ones are forgotten (buckets.h) */
#define LIMIT_TOKEN_CACHE 65536    /* verified tokens of one worker; then it drops the oldest */
#define LIMIT_NODE_TOKENS 262144   /* the same for the cache that all workers share */
#define LIMIT_ALARM_LATE_MS 120000 /* an alarm that is later does all its work at once (actors/kind.h) */
#define LIMIT_ACTOR_IDLE_MS 60000  /* then an actor without work is dropped */

/* Maps of strings (TYPE_MAP). Larger ones: 422. */
#define LIMIT_MAP_ENTRIES 50
#define LIMIT_MAP_KEY_BYTES 128
#define LIMIT_MAP_VALUE_BYTES 4096

/* Replicated state. */
#define LIMIT_KEY_BYTES 511               /* LMDB's own bound */
#define LIMIT_COMMAND_BYTES (3200 * 1024) /* one command in the log: has room for an item, a body and their fields */
#define LIMIT_ACTOR_KEY_BYTES 256         /* the key of an actor */
#define LIMIT_CLOCK_SKEW_MS 250           /* between the estimates that nodes have of the time */
#define LIMIT_STAMP_AHEAD_MS 15000        /* a stamp that is ahead of the time by no more is still followed */
#define LIMIT_DEFER_MS 1000 /* a node that does not know the time yet, or stops, starts elections this much later */
#define LIMIT_REQUEST_WINDOW_MS 120000 /* for how long request ids are remembered; older ones are refused */
#define LIMIT_IDEMPOTENCY_MS (24LL * 3600 * 1000)
#define LIMIT_IDEMPOTENCY_KEYS 10000 /* of one account; further ones: 422 limit_reached */
#define LIMIT_IDEMPOTENCY_KEY_BYTES 255
#define LIMIT_CURSOR_CHARS 2048 /* a cursor of events or of a list */
#define LIMIT_STAMPED 100       /* commands of a partition with the same order_ms */
#define LIMIT_EXPIRE_STEP 16    /* expired rows that each command erases */

/* Between nodes. */
#define LIMIT_PEERS 64             /* nodes of a cluster */
#define LIMIT_PEER_RETRY_MS 500    /* between attempts to reach a node, at most */
#define LIMIT_PEER_CONNECT_MS 2000 /* from a connection to its hello */
#define LIMIT_PEER_SILENCE_MS 500  /* sent bytes that are not acknowledged by then: the connection is given up */
#define LIMIT_PEER_FRAME_BYTES (1024 * 1024) /* a turn's messages to one node; then they are sent before its end */
#define LIMIT_PEER_QUEUE_BYTES (64ULL << 20) /* waiting on one connection; further messages are dropped */
#define LIMIT_PEER_HANDSHAKES 1024           /* unauthenticated connections to one worker; further ones are closed */
#define LIMIT_PEER_CONNECTIONS 16384         /* the same for all: twice what 64 nodes with 64 workers open */
#define LIMIT_PEER_KEEP_MS 10000             /* an address that nobody has named for this long is forgotten */
#define LIMIT_KEEP_BYTES (1024 * 1024)       /* newest entries of a partition kept in memory for replicas */
#define LIMIT_APPEND_BYTES (1024 * 1024)     /* entries in one message to a replica, if more than one */
#define LIMIT_LOADS 2                        /* reads of the log for replicas at a time, for each worker */
#define LIMIT_CONTACT_MS 1000 /* without the leader of the system partition for this long, a node accepts no token */
#define LIMIT_RETRY_MS 1800   /* a command that reaches no leader by then: 503 no_quorum */
#define LIMIT_OPEN_ASKS 4096  /* questions of other nodes that wait for a majority, on one worker */
#define LIMIT_RESEND_MS 700   /* a forwarded command that may have been lost is sent again */

/* Password hashes that other nodes compute. */
#define LIMIT_LOAD_FRESH_MS 600  /* a node whose last report is older gets no hashes, */
#define LIMIT_LOAD_LOST_MS 1500  /* and if it is older than this, the node's hashes go to others */
#define LIMIT_LOAD_KEEP_MS 60000 /* then the node's numbers are forgotten */
#define LIMIT_HASH_RETRY_MS 1000 /* a hash without an answer goes to another node, after this time at the earliest */
#define LIMIT_HASH_RETRY_MS_MAX 10000 /* and after this time at the latest */
#define LIMIT_HASH_TRIES 3            /* attempts on other nodes; then this one computes the hash */
#define LIMIT_BREAKER_FAILURES 3      /* in a row: then the node gets no hashes for a pause */
#define LIMIT_BREAKER_MS 1000         /* the first pause; each further one is twice as long, up to */
#define LIMIT_BREAKER_MS_MAX 30000

/* Pages and scans. */
#define LIMIT_PAGE 200
#define LIMIT_PAGE_DEFAULT 50
#define LIMIT_SCAN_ROWS 5000                 /* rows that one page looks at; then the page is short and has a cursor */
#define LIMIT_ANSWER_BYTES (8 * 1024 * 1024) /* a facade's list ends when it has more */

/* Passwords and tokens. */
#define LIMIT_GUESSES 60       /* wrong passwords for an account, then 429; */
#define LIMIT_GUESS_S 60       /* one more is accepted after this time */
#define LIMIT_GUESSES_EACH 20  /* wrong passwords for an account from one address, then 429; */
#define LIMIT_GUESS_EACH_S 600 /* one more is accepted after this time */
#define LIMIT_GUESS_ROWS 65536 /* accounts and addresses that are counted; then those with the fewest are forgotten */
#define LIMIT_PASSWORD_BYTES 1024
#define LIMIT_ACCESS_TOKEN_S 900
#define LIMIT_FACADE_TOKEN_S 360000 /* life of a facade's token, at most; revocations of accounts are kept as long */
#define LIMIT_OLD_KEY_MS (LIMIT_FACADE_TOKEN_S * 1000LL + 60000) /* a signing key is kept beside the next one */

/* Requests to webhooks (node/outbound/client.h). */
#define LIMIT_POSTS 512                     /* under way on a node; further ones are sent later */
#define LIMIT_POST_CONNECT_MS 5000          /* the name is found and the connection is open by then, */
#define LIMIT_POST_MS 15000                 /* and the answer is complete; otherwise the request has failed */
#define LIMIT_POST_ANSWER_BYTES (64 * 1024) /* of an answer; the rest is cut off */

#define LIMIT_SPANS 2048 /* that wait for the collector of traces; further ones are lost */

/* Event streams. */
#define LIMIT_STREAMS 50                 /* open event streams of an account on a node: 429 */
#define LIMIT_STREAM_BYTES (64 * 1024)   /* sent ahead on an event stream; then the stream waits for its client */
#define LIMIT_MEMO_BYTES (4 << 20)       /* what a worker's streams share of a snapshot; then it forgets all of it */
#define LIMIT_STREAM_BEAT_MS 15000       /* after this much silence an event stream gets a comment */
#define LIMIT_STREAM_IGNORED (64 * 1024) /* bytes that a stream's client sends and nobody reads; then: closed */

/* Who is online, and who types (node/modules/presence/presence.h). */
#define LIMIT_ABSENT_MS 10000        /* who has had no socket for this long is offline */
#define LIMIT_PRESENT_ROUND_MS 10000 /* in this time a node tells the others once of everybody who has a socket */
#define LIMIT_PRESENT_MS 20000       /* after this time without a word of them they are offline */
#define LIMIT_TYPING_MS 6000         /* so long after the last sign nobody types any more */
#define LIMIT_TYPISTS 8              /* who type in a channel at a time; further ones are not shown */
#define LIMIT_TYPING_CHANNELS 65536  /* in which somebody types; in further ones nobody is shown */

/* WebSockets. */
#define LIMIT_SOCKET_BYTES (64 * 1024) /* a client's message: close code 1009 */
#define LIMIT_SOCKET_CALLS 32          /* calls under way on a socket: further ones are 429 */
#define LIMIT_SOCKET_SOURCES 200       /* sources that a socket listens to: 422 limit_reached */
#define LIMIT_SIGN_IN_MS 10000         /* a socket without a token is closed after this time */
#define LIMIT_PING_MS 20000            /* time between the pings to a client */
#define LIMIT_PONG_MS 60000            /* a client that sends nothing for so long, no pong either, is closed */
#define LIMIT_CLOSE_MS 1000            /* time for the client to take the last bytes */

/* Files' bytes (node/modules/files/files.h). */
#define LIMIT_FILE_PART_BYTES (1024 * 1024) /* one message between nodes, one digest */
#define LIMIT_FILE_KEEP_MS 8000             /* a part that no majority has by then: 503 no_quorum */
#define LIMIT_FILE_ASK_MS 2000              /* a node that has not sent a part by then: the next one is asked */
#define LIMIT_FILE_ORPHAN_MS 3600000        /* bytes that no row names are erased after this time at the earliest, */
#define LIMIT_FILE_ROUND_MS 3600000         /* and looked for so often; so are bytes that are missing */

/* Storage. */
#define LIMIT_SEGMENT_MIB 32   /* a file of the log */
#define LIMIT_LOG_KEEP_MIB 256 /* old entries of the log that are kept for replicas; at most a tenth of the disk */
#define LIMIT_DISK_SPARE_BYTES (8ULL << 20) /* of a file that gives room for deletions, votes and durable points */
#define LIMIT_SEGMENT_MIB_MIN 4             /* has room for any record, and for the first records */
#define LIMIT_DISK_RESERVE_MIB 64           /* with less free space: 507, except for deletions */
#if defined(__SANITIZE_THREAD__)
#define LIMIT_MAP_BYTES (1ULL << 34) /* TSan's shadow memory leaves no more room */
#else
#define LIMIT_MAP_BYTES (1ULL << 40) /* address space reserved for the state */
#endif
#define LIMIT_SYNC_GAP_US 1000 /* between the log's syncs while writes share them (storage/log_writer.h) */
#define LIMIT_DURABLE_MS 2000  /* between durable points */
#define LIMIT_APPLY_BATCH 1024 /* entries that the state writer applies in one batch */
#define LIMIT_APPLY_MS 500     /* a period, after which it may flush (storage/state_writer.h) */

#endif
