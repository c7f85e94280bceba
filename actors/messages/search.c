/* Messages are searched, newest first. */
#include "actors/messages/search.h"
#include "actors/spaces/limits.h"
#include "node/base/text.h"
#include "node/base/words.h"

const struct field message_search_fields[] = {
    FIELD_ID(1, search_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_STRING(2, search_in, q, 1, LIMIT_SEARCH_CHARS, FIELD_QUERY | FIELD_REQUIRED | FIELD_TEXT),
    FIELD_INT(3, search_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), FIELD_CURSOR(4, search_in), FIELDS_END};

/* A search in one channel, on its way from the newest message to the oldest one. */
struct place {
    struct channel_access access;
    struct id at;              /* the messages from this one on are done with */
    struct id sealed;          /* the last message of the newest block; none: there is no block */
    struct id edited;          /* the newest marked message that no block was asked about; none: there is none */
    bool in_block;             /* `at` is in this block: */
    struct search_block block; /* the messages of these bits are still to be read */
    struct search_bits bits;
    struct bytes found; /* the record of the message `at`, which is to be shown; of no length: it is not */
    bool done;
};

struct search {
    struct rows *rows;
    const struct caller *caller;
    struct blocks blocked; /* authors */
    struct buf words, hashes, folded;
    unsigned texts, blocks; /* that may still be looked at */
    struct place *places;   /* a heap: the first one has the greatest `at` */
    size_t len;
};

/* ---- one channel ---- */

static enum err read_text(struct search *search, struct place *place, struct bytes packed)
{
    struct message message = {0};
    bool listed;
    TRY(field_unpack(message_fields, packed, &message));
    TRY(message_is_listed(&message, &place->access, search->caller, &search->blocked, &listed));
    if (!listed) {
        return OK;
    }
    unsigned counts = (unsigned)(message.text.len / LIMIT_SEARCH_TEXT_BYTES);
    search->texts -= counts < search->texts ? counts : search->texts;
    search->folded.len = 0;
    search_fold(&message, &search->folded);
    if (words_contain(buf_bytes(&search->folded), buf_bytes(&search->words))) {
        place->found = packed;
    }
    return OK;
}

/* The next older message, unless it is not behind `after`: then ERR_NOT_FOUND. */
static enum err read_older(struct search *search, struct place *place, struct id before, struct id after)
{
    struct bytes packed;
    struct id id;
    TRY(search_seek_before(search->rows, TABLE_MESSAGE, place->access.channel, before, &id, &packed));
    if (!id_less(after, id)) {
        return ERR_NOT_FOUND;
    }
    search->texts--;
    place->at = id;
    return read_text(search, place, packed);
}

/* Marked messages of the block may have any words. */
static enum err add_edited(struct search *search, struct place *place)
{
    while (id_less(place->block.after, place->edited)) {
        struct id before = place->edited;
        struct bytes value;
        search_block_add(&place->block, before, &place->bits);
        search->texts -= search->texts > 0;
        place->edited = (struct id){{0}};
        TRY(none_is_ok(search_seek_before(search->rows, TABLE_SEARCH_EDITED, place->access.channel, before,
                                          &place->edited, &value)));
    }
    return OK;
}

static enum err enter_block(struct search *search, struct place *place)
{
    struct bytes value;
    struct id last;
    search->blocks--;
    TRY(search_seek_from(search->rows, TABLE_SEARCH_BLOCK, place->access.channel, id_previous(place->at), &last,
                         &value));
    TRY(search_block_read(value, &place->block));
    search_block_find(&place->block, buf_bytes(&search->hashes), &place->bits);
    place->in_block = true;
    return add_edited(search, place);
}

static void leave_block(struct place *place)
{
    place->in_block = false;
    place->at = id_next(place->block.after);
    place->done = id_is_none(place->block.after);
}

/* Reads the next message that the block names, or leaves it. */
static enum err look_in_block(struct search *search, struct place *place)
{
    uint64_t *bits = place->bits.b;
    size_t word = ARRAY_LEN(place->bits.b);
    while (word > 0 && bits[word - 1] == 0) {
        word--;
    }
    if (word == 0) {
        leave_block(place);
        return OK;
    }
    size_t bit = 63 - (size_t)__builtin_clzll(bits[word - 1]);
    /* All ids of that time, which several messages may have. */
    struct id first = {{0}}, last, after = place->block.after;
    memcpy(first.b, place->block.times.ptr + ((word - 1) * 64 + bit) * BLOCK_TIME_BYTES, BLOCK_TIME_BYTES);
    memset(last.b, 0xff, sizeof last.b);
    memcpy(last.b, first.b, BLOCK_TIME_BYTES);
    first = id_previous(first);
    enum err err =
        read_older(search, place, id_less(last, place->at) ? last : place->at, id_less(first, after) ? after : first);
    if (err == ERR_NOT_FOUND || !place->block.shared) { /* there is no other one of that time */
        bits[word - 1] &= ~(1ULL << bit);
    }
    return none_is_ok(err);
}

/* One step: a text, or a block. */
static enum err step(struct search *search, struct place *place)
{
    if (id_ms(place->at) < place->access.from_ms) { /* the caller sees nothing older */
        place->done = true;
        return OK;
    }
    if (place->in_block) {
        return look_in_block(search, place);
    }
    if (!id_is_none(place->sealed) && !id_less(place->sealed, id_previous(place->at))) {
        return enter_block(search, place);
    }
    enum err err = read_older(search, place, place->at, place->sealed);
    if (err == ERR_NOT_FOUND) {
        place->at = id_next(place->sealed);
        place->done = id_is_none(place->sealed);
        err = OK;
    }
    return err;
}

static enum err begin(struct search *search, const struct channel_access *access, struct id before)
{
    struct place *place = &search->places[search->len++];
    struct bytes value;
    *place = (struct place){.access = *access, .at = before};
    enum err err =
        search_seek_before(search->rows, TABLE_SEARCH_BLOCK, access->channel, search_newest, &place->sealed, &value);
    if (err != OK) {
        return none_is_ok(err);
    }
    struct id end = id_less(place->sealed, before) ? id_next(place->sealed) : before;
    return none_is_ok(
        search_seek_before(search->rows, TABLE_SEARCH_EDITED, access->channel, end, &place->edited, &value));
}

/* ---- all of them ---- */

static void sink(struct search *search, size_t at)
{
    struct place *places = search->places;
    for (;;) {
        size_t best = at;
        for (size_t child = 2 * at + 1; child <= 2 * at + 2 && child < search->len; child++) {
            best = id_less(places[best].at, places[child].at) ? child : best;
        }
        if (best == at) {
            return;
        }
        struct place moved = places[at];
        places[at] = places[best];
        places[best] = moved;
        at = best;
    }
}

/* Always goes on in the channel that is least far, so what is found there is the newest of all. */
static enum err fill(struct search *search, unsigned limit, struct reply *reply)
{
    unsigned taken = 0;
    reply->fields = message_fields;
    while (search->len > 0 && taken < limit && search->texts > 0 && search->blocks > 0) {
        struct place *first = &search->places[0];
        if (first->found.len > 0) {
            reply_item(reply, message_fields, first->found);
            first->found = BYTES_NONE;
            taken++;
        } else {
            TRY(step(search, first));
        }
        if (first->done) {
            *first = search->places[--search->len];
        }
        sink(search, 0);
    }
    if (search->len > 0) {
        const struct place *first = &search->places[0];
        struct id before = first->found.len > 0 ? id_next(first->at) : first->at;
        text_base64url_add(&reply->cursor, id_bytes(&before));
    }
    return OK;
}

/* ---- what is searched for ---- */

static enum err read_words(struct search *search, struct bytes q, struct reply *reply)
{
    struct bytes rest, word;
    unsigned count = 0;
    words_fold(q, &search->words);
    for (rest = buf_bytes(&search->words); words_next(&rest, &word);) {
        count++;
    }
    if (count == 0) {
        return reply_invalid(reply, "?q", "no_words", "The query contains no searchable word");
    }
    if (count > LIMIT_SEARCH_WORDS) {
        return reply_invalid(reply, "?q", "too_many_words", "A query can have at most 8 words");
    }
    words_hash_wanted(buf_bytes(&search->words), &search->hashes);
    size_t most = LIMIT_SEARCH_HASHES * sizeof(uint16_t);
    search->hashes.len = search->hashes.len < most ? search->hashes.len : most;
    return OK;
}

static enum err read_cursor(struct bytes cursor, struct id *out)
{
    size_t len;
    *out = search_newest;
    return cursor.len == 0 || (text_base64url_decode(cursor, out->b, sizeof out->b, &len) && len == sizeof out->b)
               ? OK
               : ERR_INVALID_CURSOR;
}

static enum err search_in(struct query_context *ctx, const struct search_in *in,
                          enum err (*find)(struct query_context *ctx, struct id id, struct channel_access *out,
                                           size_t *out_len),
                          struct reply *reply)
{
    struct search search = {.caller = &ctx->caller, .texts = LIMIT_SEARCH_TEXTS, .blocks = LIMIT_SEARCH_BLOCKS};
    struct channel_access *channels = arena_alloc(ctx->arena, LIMIT_SPACE_CHANNELS * sizeof *channels);
    struct id before;
    size_t len = 0;
    enum err err = read_words(&search, in->q, reply);
    err = err == OK ? read_cursor(in->cursor, &before) : err;
    err = err == OK ? find(ctx, in->id, channels, &len) : err; /* last: what is wrong with the question is said first */
    err = err == OK ? blocks_open(ctx, &search.blocked) : err;
    search.rows = ctx->rows(ctx, id_partition(in->id));
    search.places = arena_alloc(ctx->arena, (len + 1) * sizeof *search.places);
    for (size_t i = 0; i < len && err == OK; i++) {
        err = begin(&search, &channels[i], before);
    }
    if (err == OK) { /* all begin at the same message, so they are a heap */
        err = fill(&search, in->limit > 0 ? (unsigned)in->limit : LIMIT_PAGE_DEFAULT, reply);
    }
    buf_free(&search.words);
    buf_free(&search.hashes);
    buf_free(&search.folded);
    return err;
}

static enum err find_channel(struct query_context *ctx, struct id id, struct channel_access *out, size_t *out_len)
{
    *out_len = 1;
    return channel_access(ctx->rows(ctx, id_partition(id)), id, &ctx->caller, out);
}

static enum err find_channels(struct query_context *ctx, struct id id, struct channel_access *out, size_t *out_len)
{
    return space_access(ctx->rows(ctx, id_partition(id)), id, &ctx->caller, out, out_len);
}

enum err messages_search_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    return search_in(ctx, in, find_channel, reply);
}

enum err messages_search_space_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    return search_in(ctx, in, find_channels, reply);
}
