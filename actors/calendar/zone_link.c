/* Reads the lines "Z NAME ..." and "L TARGET NAME" of tzdata.zi, the tz database's source in compact form. */
#include "actors/calendar/zone_link.h"

#include <stdio.h>

enum { LINE_BYTES = 256 };

bool zone_link_target(struct bytes name, char out[LIMIT_ZONE_BYTES + 1])
{
    char line[LINE_BYTES];
    bool found = false;
    FILE *file = fopen(ZONE_DIRECTORY "tzdata.zi", "re");
    if (file == NULL) {
        return false;
    }
    while (!found && fgets(line, sizeof line, file) != NULL) {
        if (line[0] != 'L' || line[1] != ' ') {
            continue;
        }
        struct bytes link = bytes_of(line + 2, strcspn(line + 2, "\n")), target = bytes_cut(&link, ' ');
        found = bytes_eq(link, name) && target.len > 0 && target.len <= LIMIT_ZONE_BYTES;
        if (found) {
            memcpy(out, target.ptr, target.len);
            out[target.len] = 0;
        }
    }
    (void)fclose(file);
    return found;
}

bool zone_spelling(struct bytes name, char out[LIMIT_ZONE_BYTES + 1])
{
    char line[LINE_BYTES];
    bool found = false;
    FILE *file = name.len > 0 && name.len <= LIMIT_ZONE_BYTES ? fopen(ZONE_DIRECTORY "tzdata.zi", "re") : NULL;
    if (file == NULL) {
        return false;
    }
    while (!found && fgets(line, sizeof line, file) != NULL) {
        if ((line[0] != 'Z' && line[0] != 'L') || line[1] != ' ') {
            continue;
        }
        struct bytes rest = bytes_of(line + 2, strcspn(line + 2, "\n")), first = bytes_cut(&rest, ' ');
        struct bytes known = line[0] == 'Z' ? first : rest;
        if (known.len == name.len) {
            memcpy(out, known.ptr, known.len);
            out[known.len] = 0;
            found = bytes_is_nocase(name, out);
        }
    }
    (void)fclose(file);
    return found;
}
