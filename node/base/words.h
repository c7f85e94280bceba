/* The words of a text, as search compares them: without case, accents and punctuation. `École!` and `ecole` are the
 * same word. Scripts that put no spaces between words (Chinese, Japanese, Thai, …) have no words that a program could
 * find, so of these any sequence of characters can be searched for. The same is true of emoji. */
#ifndef BELFRY_BASE_WORDS_H
#define BELFRY_BASE_WORDS_H

#include "node/base/bytes.h"

/* Appends the words with a space before and behind each: " ecole 上海 ". A text without words gives " ". */
void words_fold(struct bytes text, struct buf *out);
/* Takes the next word off folded text, without its spaces. Returns false if there is none. */
bool words_next(struct bytes *rest, struct bytes *out) MUST_USE;
/* Both are folded: whether each of these words begins a word of the text. One of fewer than three
 * characters must be the whole word. */
bool words_contain(struct bytes text, struct bytes words) MUST_USE;
/* Both are folded: whether the text has these whole words, one right after the other. */
bool words_contain_phrase(struct bytes text, struct bytes phrase) MUST_USE;

/* Appends hashes (uint16_t each, some perhaps twice) of folded text: of some prefixes of each word, or of each
 * character and of each pair of characters where there are no spaces. */
void words_hash(struct bytes folded, struct buf *out);
/* Appends some of these hashes: a text that has the words has all of them. */
void words_hash_wanted(struct bytes folded, struct buf *out);
/* Appends one such hash of any bytes. */
void words_hash_key(struct bytes key, struct buf *out);

/* ---- text that is not folded; another version of utf8proc may answer differently, so not for reducers ---- */

enum char_class {
    CHAR_SPACE,  /* also a control character, and the end of the text */
    CHAR_SIGN,   /* punctuation, a symbol, an emoji */
    CHAR_WORD,   /* a letter, a digit, or _ */
    CHAR_JOINED, /* a letter of a script without spaces between words */
    CHAR_MARK    /* belongs to the character before it */
};
/* Of the first character, which has *out_len bytes. */
enum char_class words_class(struct bytes text, size_t *out_len);
/* Whether the first character is in one of Unicode's categories of punctuation. */
bool words_is_punctuation(struct bytes text) MUST_USE;
/* How many bytes of the text match the prefix, ignoring case; 0: it does not begin so. */
size_t words_skip_ignoring_case(struct bytes text, struct bytes prefix);

/* Stored hashes are good only if they were made by the same version. It rises when the rules in words.c change, and
 * with utf8proc, because each version of Unicode has new characters. */
uint32_t words_version(void);

#endif
