/* Splits a query into terms, and looks for them in a reminder. */
#include "actors/reminders/search.h"
#include "actors/reminders/checklist.h"

#include <ctype.h>

#include "node/base/read_budget.h"
#include "node/base/text.h"
#include "node/base/words.h"

static bool has_significant_punctuation(struct bytes term)
{
    for (size_t i = 0; i < term.len; i++) {
        if (term.ptr[i] < 0x80 && ispunct(term.ptr[i]) && term.ptr[i] != '\'' && term.ptr[i] != '-') {
            return true;
        }
    }
    return false;
}

static void add_term(struct reminder_search *search, struct bytes term, struct arena *arena)
{
    struct reminder_term *added = &search->terms[search->len++];
    added->literal = term;
    search->plain.len = 0;
    words_fold(term, &search->plain);
    if (search->plain.len > 2 && !has_significant_punctuation(term)) {
        added->plain = arena_copy(arena, bytes_of(search->plain.ptr + 1, search->plain.len - 2));
    }
}

enum err reminder_search_parse(struct reminder_search *search, struct bytes query, struct arena *arena)
{
    if (!text_fold(query, &search->literal)) {
        return ERR_BAD_REQUEST;
    }
    struct bytes rest = arena_copy(arena, buf_bytes(&search->literal));
    while (rest.len > 0 && search->len < LIMIT_QUERY_TERMS - 1) {
        bool is_phrase = rest.ptr[0] == '"' && memchr(rest.ptr + 1, '"', rest.len - 1) != NULL;
        if (is_phrase) {
            rest = bytes_of(rest.ptr + 1, rest.len - 1);
        }
        struct bytes term = bytes_cut(&rest, is_phrase ? '"' : ' ');
        if (term.len > 0) {
            add_term(search, term, arena);
        }
    }
    if (rest.len > 0) {
        add_term(search, rest, arena);
    }
    return OK;
}

static bool contains(const struct buf *text, struct bytes term)
{
    read_budget_spend(text->len);
    return memmem(text->ptr, text->len, term.ptr, term.len) != NULL;
}

static bool is_ascii(struct bytes text)
{
    return text_chars(text) == text.len;
}

static bool contains_plain(struct reminder_search *search, const struct reminder_term *term)
{
    struct bytes text = buf_bytes(&search->literal);
    if (term->plain.len == 0 || (is_ascii(text) && is_ascii(term->literal))) {
        return false;
    }
    if (search->plain.len == 0) {
        read_budget_spend(text.len * READ_COST_FOLDED_BYTE);
        words_fold(text, &search->plain);
    }
    return contains(&search->plain, term->plain);
}

bool reminder_search_matches(struct reminder_search *search, const struct reminder *r)
{
    if (search->len == 0) {
        return true;
    }
    search->literal.len = search->plain.len = 0;
    bool matches = text_fold(r->title, &search->literal);
    buf_add_char(&search->literal, '\n');
    matches = matches && text_fold(r->content, &search->literal);
    struct reminder_step step;
    for (struct bytes rest = r->steps; matches && checklist_next(&rest, &step);) {
        buf_add_char(&search->literal, '\n');
        matches = text_fold(step.text, &search->literal);
    }
    for (size_t i = 0; matches && i < search->len; i++) {
        matches = contains(&search->literal, search->terms[i].literal) || contains_plain(search, &search->terms[i]);
    }
    return matches;
}

void reminder_search_close(struct reminder_search *search)
{
    buf_free(&search->literal);
    buf_free(&search->plain);
}
