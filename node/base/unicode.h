/* Unicode text, for code whose rules were made for ASCII. */
#ifndef BELFRY_BASE_UNICODE_H
#define BELFRY_BASE_UNICODE_H

#include "node/base/bytes.h"

/* Whether the text begins with a punctuation mark or a space of any script. */
bool unicode_starts_with_separator(struct bytes text);

/* Writes up to `capacity` ASCII characters that have the text's repetitions and sequences, without a final NUL.
 * ASCII stays as it is. Other characters lose their case and accents; then digits become 0 to 9, and consecutive code
 * points become consecutive letters. So the first four Cyrillic letters give "ghij". It allocates nothing, and so
 * leaves no copy of a password on the heap. */
void unicode_project_to_ascii(struct bytes text, char *out, size_t capacity);

#endif
