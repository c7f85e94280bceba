/* Checks the name of a topic or group. */
#include "actors/shared/topic_name.h"

#include <string.h>

bool topic_name_is_good(struct bytes name)
{
    static const char others[] = "-+/;.$_()";
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.ptr[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!letter && (c == 0 || strchr(others, c) == NULL)) {
            return false;
        }
    }
    bool dots = bytes_is(name, ".") || bytes_is(name, "..");
    return name.len > 0 && name.len <= LIMIT_TOPIC_BYTES && name.ptr[0] != '-' && !dots;
}
