/* Parses a search's query, and compares messages with it. */
#include "actors/messages/search_query.h"

#include <sys/param.h>

#include "node/base/text.h"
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

/* from:bob, from:@bob or from:"Ada Lovelace". Without a name it is the word "from". */
static bool take_author(struct query_context *ctx, struct bytes *rest, struct search_query *out)
{
    struct bytes after = *rest;
    if (out->from.len > 0 || !skip(&after, BYTES_LIT("from:"))) {
        return false;
    }
    (void)skip(&after, BYTES_LIT("@"));
    char end = skip(&after, BYTES_LIT("\"")) ? '"' : ' ';
    out->from = fold_name(ctx->arena, bytes_cut(&after, end));
    if (out->from.len == 0) {
        return false;
    }
    if (bytes_is(out->from, "me")) { /* a username that nobody can have */
        out->from_me = ctx->caller.account;
    }
    *rest = after;
    return true;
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

/* Folds the words between pairs of quotation marks. A mark without a partner is punctuation. */
static struct bytes fold_quoted(struct arena *arena, struct bytes text)
{
    struct buf quoted = {0};
    const uint8_t *opened = NULL;
    while (text.len > 0) {
        const uint8_t *at = text.ptr;
        if (!skip_quotation_mark(&text)) {
            text = bytes_of(text.ptr + 1, text.len - 1);
        } else if (opened == NULL) {
            opened = text.ptr;
        } else {
            words_fold(bytes_of(opened, (size_t)(at - opened)), &quoted);
            opened = NULL;
        }
    }
    return keep(arena, &quoted);
}

enum err search_query_parse(struct query_context *ctx, struct bytes q, struct search_query *out, struct reply *reply)
{
    struct buf words = {0}, hashes = {0}, without_author = {0};
    *out = (struct search_query){0};
    while (q.len > 0) {
        if (take_author(ctx, &q, out)) {
            continue;
        }
        struct bytes term = bytes_cut(&q, ' ');
        buf_add_bytes(&without_author, term);
        buf_add_char(&without_author, ' ');
        (void)skip(&term, BYTES_LIT("@"));
        words_fold(term, &words);
        if (term.len > 0 && out->terms_len < ARRAY_LEN(out->terms)) {
            out->terms[out->terms_len++] = term;
        }
    }
    words_hash_wanted(buf_bytes(&words), &hashes);
    hashes.len = MIN(hashes.len, LIMIT_SEARCH_HASHES * sizeof(uint16_t));
    out->quoted = fold_quoted(ctx->arena, keep(ctx->arena, &without_author));
    out->words = keep(ctx->arena, &words);
    out->hashes = keep(ctx->arena, &hashes);
    if (out->hashes.len == 0 && out->from.len == 0) {
        return reply_invalid(reply, "?q", "no_words", "The query contains no searchable word");
    }
    return OK;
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

static enum err find_renamed(struct arena *arena, struct id space, struct search_scope *scope)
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
    scope->renamed_hashes = keep(arena, &hashes);
    return OK;
}

enum err search_scope_open(struct query_context *ctx, const struct search_query *query, struct id space,
                           struct search_scope *out)
{
    struct buf hashes = {0};
    *out = (struct search_scope){.query = query, .rows = ctx->rows(ctx, id_partition(space)), .author = query->from_me};
    TRY(query->from.len > 0 && id_is_none(out->author) ? find_author(ctx->arena, space, out) : OK);
    TRY(find_renamed(ctx->arena, space, out));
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
    for (size_t at = 0; at < scope->renamed_hashes.len; at += sizeof(uint16_t)) {
        struct search_bits mentioning;
        search_block_find(block, bytes_of(scope->renamed_hashes.ptr + at, sizeof(uint16_t)), &mentioning);
        for (size_t i = 0; i < ARRAY_LEN(out->b); i++) {
            out->b[i] |= mentioning.b[i];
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
    return words_contain(buf_bytes(folded), scope->query->words) &&
           words_contain_whole(buf_bytes(folded), scope->query->quoted);
}
