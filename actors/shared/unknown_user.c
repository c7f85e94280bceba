/* Names the user that a request lists in vain. */
#include "actors/shared/unknown_user.h"

#include <sys/param.h>

enum { SHOWN_BYTES_MAX = 128 };

enum err refuse_unknown_user(struct procedure *p, const char *pointer, struct bytes name)
{
    size_t len = MIN(name.len, SHOWN_BYTES_MAX);
    while (len > 0 && len < name.len && (name.ptr[len] & 0xc0) == 0x80) { /* inside a UTF-8 character */
        len--;
    }
    (void)reply_limit(p->reply, p->arena, ERR_INVALID_FIELDS, "One of these users does not exist: '%.*s%s'", (int)len,
                      len > 0 ? (const char *)name.ptr : "", len < name.len ? "..." : "");
    return reply_invalid(p->reply, pointer, "no_such_user", p->reply->detail);
}
