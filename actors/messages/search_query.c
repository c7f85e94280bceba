/* Parses a search's query, and compares messages with it. */
#include "actors/messages/search_query.h"

#include <sys/param.h>

#include "actors/spaces/record.h"
#include "node/base/text.h"
#include "node/base/walk.h"
#include "node/base/words.h"

/* ---- parsing ---- */

static struct bytes keep(struct arena *arena, struct buf *buf)
{
    struct bytes kept = buf->len > 0 ? arena_copy(arena, buf_bytes(buf)) : BYTES_NONE;
    buf_free(buf);
    return kept;
}

static struct bytes fold_name(struct arena *arena, struct bytes name)
{
    struct buf folded = {0};
    if (name.len > 0 && !text_fold(name, &folded)) {
        folded.len = 0;
    }
    return keep(arena, &folded);
}

static bool skip(struct bytes *text, struct bytes prefix)
{
    size_t len = words_skip_ignoring_case(*text, prefix);
    if (len > 0) {
        *text = bytes_of(text->ptr + len, text->len - len);
    }
    return len > 0;
}

/* Phones and other languages' keyboards type the typographic ones. */
static bool skip_quotation_mark(struct bytes *text)
{
    static const char *const marks[] = {"\"", "“", "”", "„", "«", "»"};
    for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
        if (skip(text, bytes_str(marks[i]))) {
            return true;
        }
    }
    return false;
}

static struct bytes take_bytes(struct bytes *text, size_t len)
{
    struct bytes taken = bytes_of(text->ptr, len);
    *text = bytes_of(text->ptr + len, text->len - len);
    return taken;
}

/* Takes a text in quotation marks. A mark without a partner is punctuation. */
static bool take_quoted(struct bytes *rest, struct bytes *out)
{
    struct bytes text = *rest;
    if (!skip_quotation_mark(&text)) {
        return false;
    }
    for (struct bytes after = text; after.len > 0; (void)take_bytes(&after, 1)) {
        *out = bytes_of(text.ptr, (size_t)(after.ptr - text.ptr));
        if (skip_quotation_mark(&after)) {
            *rest = after;
            return true;
        }
    }
    return false;
}

/* Takes at least one byte, and ends before a space or a quotation mark. */
static struct bytes take_word(struct bytes *rest)
{
    struct bytes after = *rest;
    size_t len = 0;
    do {
        len++;
        after = bytes_of(rest->ptr + len, rest->len - len);
    } while (after.len > 0 && after.ptr[0] != ' ' && !skip_quotation_mark(&after));
    return take_bytes(rest, len);
}

static enum err set_author(struct query_context *ctx, struct bytes name, struct search_query *out)
{
    out->from = fold_name(ctx->arena, name);
    if (bytes_is(out->from, "me")) { /* a username that nobody can have */
        out->from_me = ctx->caller.account;
    }
    return out->from.len > 0 ? OK : ERR_NOT_FOUND;
}

struct parser {
    struct query_context *ctx;
    struct search_query *query;
    bool takes_in;
    struct bytes rest;
    struct buf words, quoted;
};

/* from:bob, from:@bob, in:"two words". Errors: ERR_NOT_FOUND, no filter begins here. */
static enum err take_filter(struct parser *parser)
{
    struct bytes after = parser->rest, name = bytes_cut(&after, ':'), value;
    bool is_author = bytes_is_nocase(name, "from") && parser->query->from.len == 0;
    (void)skip(&after, is_author ? BYTES_LIT("@") : BYTES_LIT("#"));
    if (!take_quoted(&after, &value)) {
        value = skip(&after, BYTES_LIT("\"")) ? take_bytes(&after, after.len) : bytes_cut(&after, ' ');
    }
    if (value.len == 0 || (bytes_is_nocase(name, "in") && !parser->takes_in)) {
        return ERR_NOT_FOUND;
    }
    TRY(is_author ? set_author(parser->ctx, value, parser->query)
                  : search_filter_add(&parser->query->filter, name, value));
    parser->rest = after;
    return OK;
}

static void add_terms(struct parser *parser, struct bytes text)
{
    struct search_query *query = parser->query;
    while (text.len > 0) {
        struct bytes term = bytes_cut(&text, ' ');
        (void)skip(&term, BYTES_LIT("@"));
        words_fold(term, &parser->words);
        if (term.len > 0 && query->terms_len < ARRAY_LEN(query->terms)) {
            query->terms[query->terms_len++] = term;
        }
    }
}

static enum err parse(struct parser *parser)
{
    while (parser->rest.len > 0) {
        struct bytes phrase;
        if (skip(&parser->rest, BYTES_LIT(" "))) {
            continue;
        }
        if (take_quoted(&parser->rest, &phrase)) {
            words_fold(phrase, &parser->quoted);
            buf_add_char(&parser->quoted, '\n');
            add_terms(parser, phrase);
            continue;
        }
        if (skip_quotation_mark(&parser->rest)) {
            continue;
        }
        enum err err = take_filter(parser);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == ERR_NOT_FOUND) {
            add_terms(parser, take_word(&parser->rest));
        }
    }
    return OK;
}

enum err search_query_parse(struct query_context *ctx, const struct search_in *in, bool takes_in,
                            struct search_query *out, struct reply *reply)
{
    struct parser parser = {.ctx = ctx, .query = out, .takes_in = takes_in, .rest = in->q};
    struct buf hashes = {0}, content_hashes = {0};
    *out = (struct search_query){.filter = search_filter_none()};
    enum err err = parse(&parser);
    words_hash_wanted(buf_bytes(&parser.words), &hashes);
    hashes.len = MIN(hashes.len, LIMIT_SEARCH_HASHES * sizeof(uint16_t));
    out->quoted = keep(ctx->arena, &parser.quoted);
    out->words = keep(ctx->arena, &parser.words);
    out->hashes = keep(ctx->arena, &hashes);
    search_hash_content(out->filter.has, &content_hashes);
    out->content_hashes = keep(ctx->arena, &content_hashes);
    TRY(err);
    if (out->hashes.len == 0 && out->from.len == 0 && !search_filter_is_set(&out->filter)) {
        return reply_invalid(reply, "?q", "no_words", "The query contains no searchable word");
    }
    return search_filter_set_zone(&out->filter, in->time_zone, reply);
}

/* ---- in one community, conversation or wall ---- */

/* A name comes before all longer ones that begin with it. */
static enum err find_author(struct arena *arena, struct id space, struct search_scope *scope)
{
    struct bytes name = scope->query->from;
    struct named_member first;
    size_t len;
    TRY(space_find_names(scope->rows, arena, space, name, 1, &first, &len));
    if (len > 0 && bytes_eq(fold_name(arena, first.username), name)) {
        scope->author = first.account;
    }
    return OK;
}

/* A block has the words of a tag's id, not the channel's name. One of these words, the version and the partition, is
 * the same for all channels of a community. */
static void hash_tags(struct id space, struct buf *out)
{
    enum { WORD_AT = 14, WORD_BYTES = 4 };
    char text[ID_TEXT_BYTES];
    id_format(space, text);
    words_hash_wanted(bytes_of(text + WORD_AT, WORD_BYTES), out);
}

static bool has_any_word(struct bytes name, struct bytes words)
{
    struct buf folded = {0};
    struct bytes word;
    bool has = false;
    words_fold(name, &folded);
    while (!has && words_next(&words, &word)) {
        has = words_contain(buf_bytes(&folded), bytes_of(word.ptr - 1, word.len + 2));
    }
    buf_free(&folded);
    return has;
}

/* *out: a word of the query is in the name of a channel that the caller may view. Only then are tags looked for,
 * because their hash also leads to every other text with an id. */
static enum err may_name_tag(struct query_context *ctx, struct id space, const struct search_scope *scope, bool *out)
{
    struct walk walk = walk_of(scope->rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct bytes id, value;
    enum err err = OK;
    *out = false;
    while (!*out && (err = walk_next(&walk, &id, &value)) == OK) {
        struct channel channel = {0};
        struct channel_access access;
        err = record_load(scope->rows, NULL, TABLE_CHANNEL, id, channel_fields, &channel);
        if (err == OK && has_any_word(channel.name, scope->query->words)) {
            err = channel_access(scope->rows, channel.id, &ctx->caller, &access);
            *out = err == OK;
        }
        TRY(none_is_ok(err));
    }
    return none_is_ok(err);
}

static enum err find_renamed(struct arena *arena, struct id space, bool with_tags, struct search_scope *scope)
{
    struct named_member renamed[LIMIT_SEARCH_NAMES * LIMIT_SEARCH_NAMES], found[LIMIT_SEARCH_NAMES];
    struct buf hashes = {0};
    for (size_t i = 0; i < scope->query->terms_len; i++) {
        size_t len;
        TRY(space_find_names(scope->rows, arena, space, scope->query->terms[i], ARRAY_LEN(found), found, &len));
        for (size_t j = 0; j < len; j++) {
            if (found[j].renamed) {
                renamed[scope->renamed_len++] = found[j];
            }
        }
    }
    if (scope->renamed_len > 0) {
        struct named_member *kept = arena_alloc(arena, scope->renamed_len * sizeof *kept);
        for (size_t i = 0; i < scope->renamed_len; i++) {
            kept[i] = renamed[i];
            search_hash_mention(kept[i].account, &hashes);
        }
        scope->renamed = kept;
    }
    if (with_tags) {
        hash_tags(space, &hashes);
    }
    scope->other_hashes = keep(arena, &hashes);
    return OK;
}

enum err search_scope_open(struct query_context *ctx, const struct search_query *query, struct id space,
                           struct search_scope *out)
{
    struct buf hashes = {0};
    bool with_tags;
    *out = (struct search_scope){.query = query, .rows = ctx->rows(ctx, id_partition(space)), .author = query->from_me};
    TRY(query->from.len > 0 && id_is_none(out->author) ? find_author(ctx->arena, space, out) : OK);
    TRY(may_name_tag(ctx, space, out, &with_tags));
    TRY(find_renamed(ctx->arena, space, with_tags, out));
    if (!id_is_none(out->author)) {
        search_hash_author(out->author, &hashes);
    } else if (query->from.len > 0) {
        search_hash_author_name(query->from, &hashes);
    }
    buf_add_bytes(&hashes, query->hashes);
    out->hashes = keep(ctx->arena, &hashes);
    return OK;
}

void search_scope_candidates(const struct search_scope *scope, const struct search_block *block,
                             struct search_bits *out)
{
    search_block_find(block, scope->hashes, out);
    for (size_t at = 0; at < scope->other_hashes.len; at += sizeof(uint16_t)) {
        struct search_bits mentioning;
        search_block_find(block, bytes_of(scope->other_hashes.ptr + at, sizeof(uint16_t)), &mentioning);
        for (size_t i = 0; i < ARRAY_LEN(out->b); i++) {
            out->b[i] |= mentioning.b[i];
        }
    }
    if (block->has_content && scope->query->content_hashes.len > 0) {
        struct search_bits having;
        search_block_find(block, scope->query->content_hashes, &having);
        for (size_t i = 0; i < ARRAY_LEN(out->b); i++) {
            out->b[i] &= having.b[i];
        }
    }
}

static bool is_by_author(const struct search_scope *scope, const struct message *message, struct buf *folded)
{
    if (scope->query->from.len == 0) {
        return true;
    }
    if (!id_is_none(scope->author)) {
        return id_eq(message->author_id, scope->author);
    }
    folded->len = 0;
    return search_has_author(message) && text_fold(message->author, folded) &&
           bytes_eq(buf_bytes(folded), scope->query->from);
}

static void fold_new_names(const struct search_scope *scope, const struct message *message, struct buf *folded)
{
    struct bytes rest = message->mentions, item;
    struct mention mention = {0};
    while (scope->renamed_len > 0 && field_objects_next(&rest, &item) &&
           field_unpack(mention_fields, item, &mention) == OK) {
        for (size_t i = 0; i < scope->renamed_len; i++) {
            if (id_eq(scope->renamed[i].account, mention.id)) {
                words_fold(scope->renamed[i].username, folded);
            }
        }
    }
}

bool search_scope_matches(const struct search_scope *scope, const struct message *message, struct buf *folded)
{
    if (!is_by_author(scope, message, folded)) {
        return false;
    }
    folded->len = 0;
    search_fold(message, folded);
    fold_new_names(scope, message, folded);
    bool matches = words_contain(buf_bytes(folded), scope->query->words);
    for (struct bytes phrases = scope->query->quoted; matches && phrases.len > 0;) {
        matches = words_contain_phrase(buf_bytes(folded), bytes_cut(&phrases, '\n'));
    }
    return matches;
}
