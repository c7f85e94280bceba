/* Recognises and compares emoji (Unicode Technical Standard #51). */
#ifndef BELFRY_BASE_EMOJI_H
#define BELFRY_BASE_EMOJI_H

#include "node/base/bytes.h"

/* Whether the text is one emoji: a flag, a keycap, or pictographs with their modifiers, joined by U+200D. Another
 * version of utf8proc may answer differently, so this is not for reducers. */
bool emoji_is_single(struct bytes text);
/* Whether two texts are equal but for the variation selectors U+FE0E and U+FE0F. */
bool emoji_eq(struct bytes a, struct bytes b);

#endif
