/* Search in channels by words (node/base/words.h).
 *
 * The leader of a partition seals the messages of each channel in blocks, in the background: a block is one row that
 * says which words are in which of its messages. The newest messages of a channel are in no block yet; a search reads
 * their texts. Blocks only say where to look: a search compares the text of each message that it shows. So a deleted
 * message may stay in its block, and an edited one is marked, and read, until its block is made again.
 *
 * Reducers fold no text, because another version of utf8proc could give other words: the hashes come with the command.
 */
#ifndef BELFRY_ACTORS_MESSAGES_SEARCH_H
#define BELFRY_ACTORS_MESSAGES_SEARCH_H

#include "actors/messages/limits.h"
#include "actors/messages/messages.h"

/* ---- a block: TABLE_SEARCH_BLOCK ---- */

enum { BLOCK_MESSAGES = 256, BLOCK_TIME_BYTES = 6, BLOCK_ENTRY_BYTES = 3 };

struct search_block {
    uint32_t version;     /* of the hashes: words_version */
    struct id after;      /* the last message of the block before this one; none: there is none */
    struct id edited;     /* the block knows all edits of its messages up to this one (struct message.change) */
    struct bytes times;   /* of its messages, each once, as their ids have it (id_ms) */
    bool shared;          /* several of its messages may have the same time */
    bool has_content;     /* it has the hashes of search_hash_content; not before SEARCH_CONTENT_SINCE */
    struct bytes entries; /* hash (2 bytes), which of the times (1 byte); in this order, each once */
};
enum err search_block_read(struct bytes value, struct search_block *out) MUST_USE;
/* Another block got its first messages: value becomes the row without them. */
void search_block_begin_after(struct id after, struct bytes value, struct buf *out);

/* The messages of a block that may be wanted, by the index of their times. */
struct search_bits {
    uint64_t b[BLOCK_MESSAGES / 64];
};
/* Those which have all these hashes (uint16_t each). All, if the block is of another version. */
void search_block_find(const struct search_block *block, struct bytes hashes, struct search_bits *out);
/* Adds the message. */
void search_block_add(const struct search_block *block, struct id message, struct search_bits *out);

struct block_maker;
struct block_maker *block_maker_new(struct id after, bool has_content);
/* The next message in the order of ids. Returns false if the block is full without it. */
bool block_maker_add(struct block_maker *maker, const struct message *message) MUST_USE;
/* Appends the row. */
void block_maker_end(struct block_maker *maker, struct id edited, struct buf *out);
void block_maker_free(struct block_maker *maker);

/* Appends the folded text of the message as people see it, and the names of its files. */
void search_fold(const struct message *message, struct buf *out);
/* Appends all hashes by which a block finds the message: of its words, its author, whom it mentions, and perhaps its
 * content. `folded` is scratch space. */
void search_hash(const struct message *message, bool has_content, struct buf *folded, struct buf *out);
/* Not after its author's account was deleted, which changes the name and leaves the block as it is. */
static inline bool search_has_author(const struct message *message)
{
    return message->author.len > 0 && (!id_is_none(message->author_id) || !id_is_none(message->webhook));
}
/* Each appends one of them. */
void search_hash_author(struct id account, struct buf *out);
void search_hash_author_name(struct bytes folded, struct buf *out);
void search_hash_mention(struct id account, struct buf *out);
/* Appends one for each SEARCH_HAS_ bit (search_filter.h). */
void search_hash_content(unsigned content, struct buf *out);

/* ---- rows whose keys are a channel and a message ---- */

extern const struct id search_newest; /* behind all messages */
static inline enum err none_is_ok(enum err err)
{
    return err == ERR_NOT_FOUND ? OK : err;
}
/* The first one from this message on, and the last one before it. ERR_NOT_FOUND: the channel has none there. */
enum err search_seek_from(struct rows *rows, uint8_t table, struct id channel, struct id from, struct id *out,
                          struct bytes *out_value) MUST_USE;
enum err search_seek_before(struct rows *rows, uint8_t table, struct id channel, struct id before, struct id *out,
                            struct bytes *out_value) MUST_USE;

/* ---- sealing ---- */

/* In a reducer: that many messages were written to the channel. */
enum err search_wrote(struct command_context *ctx, struct id channel, unsigned count) MUST_USE;
/* In a reducer: the message has another text. */
enum err search_edited(struct command_context *ctx, const struct message *message) MUST_USE;
/* In a reducer: the message is deleted. */
enum err search_deleted(struct rows *rows, const struct message *message) MUST_USE;
/* Erases a row of a channel that has no messages any more. ERR_NOT_FOUND: there is none. */
enum err search_erase(struct rows *rows, struct id channel) MUST_USE;

struct seal_in {
    struct fieldset set;
    struct id channel;
    struct id last;       /* of the block; none: there is no block to store */
    struct bytes block;   /* the row */
    struct bytes due;     /* the key of a row of TABLE_SEARCH_DUE that is done with */
    struct bytes renewed; /* the row of TABLE_SEARCH_RENEWED */
};
extern const struct field message_seal_fields[];
struct seal_state {
    struct seal_in seal;
};
extern const struct bytes search_renewed_key; /* of the one row of TABLE_SEARCH_RENEWED */
int64_t messages_seal_due(struct rows *rows);
/* What is to be done next, of arena memory. ERR_NOT_FOUND: nothing now. */
enum err search_next_seal(struct rows *rows, int64_t now_ms, bool has_content, struct arena *arena,
                          struct seal_in *out) MUST_USE;
extern const struct step message_seal_steps[];
enum err messages_seal_reduce(struct command_context *ctx, const void *in, struct reply *reply);

enum err search_check(struct rows *rows) MUST_USE;
enum err search_repair(struct rows *rows) MUST_USE;

/* ---- searching ---- */

struct search_in {
    struct fieldset set;
    struct id id; /* a channel or a space */
    struct bytes q, time_zone;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field message_search_fields[], message_search_all_fields[];
enum err messages_search_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err messages_search_all_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err messages_search_space_query(struct query_context *ctx, const void *in, struct reply *reply);

#endif
