/* Looks a client's position up in the partition's message log. */
#include "actors/messages/lost_position.h"

#include "actors/restored.h"

bool position_is_lost(struct rows *rows, struct id position)
{
    struct bytes prefix = bytes_of(position.b, POSITION_BYTES), key, value;
    struct id dropped, next;
    if (id_ms(position) == 0 || rows_seek_ge(rows, TABLE_MESSAGE_LOG, prefix, &key, &value) != OK ||
        key.len != sizeof next.b || bytes_start_with(key, prefix)) {
        return false;
    }
    memcpy(next.b, key.ptr, sizeof next.b);
    return id_is_restored(next) && message_log_dropped(rows, &dropped) == OK &&
           !bytes_start_with(id_bytes(&dropped), prefix);
}
