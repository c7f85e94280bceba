/* Ranks names by their edit distance from a typed word. */
#include "node/base/typo.h"

#include <ctype.h>
#include <sys/param.h>

enum { NAME_BYTES = 64, EDITS_MAX = 2, PREFIX_MIN = 3 };

static int fold(uint8_t c)
{
    return c == '_' ? '-' : tolower(c);
}

/* Optimal string alignment distance: insertions, deletions, replacements and swaps of neighbours each count 1. */
static size_t edit_distance(struct bytes a, struct bytes b)
{
    size_t rows[3][NAME_BYTES] = {{0}};
    for (size_t j = 0; j <= b.len; j++) {
        rows[0][j] = j;
    }
    for (size_t i = 1; i <= a.len; i++) {
        size_t *row = rows[i % 3];
        const size_t *above = rows[(i + 2) % 3], *two_above = rows[(i + 1) % 3];
        row[0] = i;
        for (size_t j = 1; j <= b.len; j++) {
            int x = fold(a.ptr[i - 1]), y = fold(b.ptr[j - 1]);
            size_t inserted = MIN(above[j], row[j - 1]) + 1, replaced = above[j - 1] + (x != y);
            row[j] = MIN(inserted, replaced);
            if (i > 1 && j > 1 && x == fold(b.ptr[j - 2]) && y == fold(a.ptr[i - 2])) {
                row[j] = MIN(row[j], two_above[j - 2] + 1);
            }
        }
    }
    return rows[a.len % 3][b.len];
}

static bool abbreviates(struct bytes typed, struct bytes name)
{
    return typed.len >= PREFIX_MIN && typed.len < name.len && edit_distance(typed, bytes_of(name.ptr, typed.len)) == 0;
}

bool typo_consider(struct typo *typo, struct bytes name)
{
    if (name.len >= NAME_BYTES || typo->typed.len > name.len + EDITS_MAX) {
        return false;
    }
    size_t distance = edit_distance(typo->typed, name);
    bool is_near = (distance <= EDITS_MAX && 2 * distance < name.len) || abbreviates(typo->typed, name);
    if (!is_near || (typo->nearest.len > 0 && distance >= typo->distance)) {
        return false;
    }
    typo->nearest = name;
    typo->distance = distance;
    return true;
}
