/* The bounds of messages. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_MESSAGES_LIMITS_H
#define BELFRY_ACTORS_MESSAGES_LIMITS_H

#define LIMIT_MESSAGE_BYTES (16 * 1024)         /* of a text: 422 */
#define LIMIT_NONCE_BYTES 64                    /* 422 */
#define LIMIT_NONCE_MS (7LL * 24 * 3600 * 1000) /* a message sent again after that is a new one */
#define LIMIT_NONCE_STEP 4                      /* nonces that are too old, erased with each message */
#define LIMIT_MENTIONS 50                       /* names in a text; further ones stay plain text */
#define LIMIT_EMOJI_BYTES 64                    /* of a reaction: 404, it stands in the path */
#define LIMIT_REACTIONS 20                      /* different ones to a message; one more: 422 limit_reached */
#define LIMIT_MESSAGE_LOG_MS (10LL * 60 * 1000) /* who resumes later is told of the gap, and loads anew */
#define LIMIT_MESSAGE_LOG_STEP 4                /* older rows of the log, erased with each new one */
#define LIMIT_UNREAD 100                        /* unread messages and mentions are counted up to this */
#define LIMIT_UNREAD_SCAN 5000       /* rows looked at for that; if there are more, the count is at least 1 */
#define LIMIT_UNREAD_ROWS 1000       /* for a page of unread channels; then it is short, and has a cursor */
#define LIMIT_MESSAGE_ERASE_STEP 200 /* rows that one command of the alarm erases */

#define LIMIT_MODERATION_STEP 100 /* rows that one command of a moderator's request looks at; then the next follows */
#define LIMIT_PURGE_HOURS 168     /* of a banned user's messages that one request deletes: 422 */

#define LIMIT_WEBHOOK_POSTS 60 /* of a webhook, on a node in a minute: 429 */
#define LIMIT_WEBHOOK_PARTS 10 /* messages that a long payload for Slack or Discord becomes; the rest is cut, */
#define LIMIT_WEBHOOK_PART_BYTES (15 * 1024) /* and the size of each */

#define LIMIT_SEARCH_CHARS 1000       /* of what is searched for: 422 */
#define LIMIT_SEARCH_CHANNELS 5000    /* and conversations, in a search of all of a user's: 422 limit_reached */
#define LIMIT_SEARCH_NAMES 8          /* terms of a query that may be a renamed member's name, and members for each */
#define LIMIT_SEARCH_HASHES 32        /* by which blocks are searched; the texts are compared with all words */
#define LIMIT_SEARCH_TEXTS 2000       /* read by one search; then its page is short. A text counts once, */
#define LIMIT_SEARCH_TEXT_BYTES 256   /* and once more for each so many bytes */
#define LIMIT_SEARCH_BLOCKS 10000     /* looked at by one search (20 ms); then its page is short */
#define LIMIT_SEARCH_RENEW 500        /* blocks that the alarm looks at in one run, for those of an older version */
#define LIMIT_SEARCH_BLOCK_BYTES 8168 /* a block's row, which fills two pages of LMDB; then the next one begins, */
#define LIMIT_SEARCH_BLOCK_TEXT_BYTES (32 * 1024) /* or after this much text */
#define LIMIT_SEARCH_SEAL_EACH 128 /* after about so many new messages it is looked whether they fill a block, */
#define LIMIT_SEARCH_SEAL_MS 1000  /* and this often at most, in a channel */

#define LIMIT_LIVE_CHANNELS 100    /* of one source of live events: 422 */
#define LIMIT_LIVE_SILENT_MS 60000 /* a live client that hears nothing is told so often where it stands */

#endif
