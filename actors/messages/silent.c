/* Looks for a member's first word in a direct conversation. */
#include "actors/messages/silent.h"

#include "actors/messages/messages.h"
#include "actors/spaces/record.h"

enum { NEWEST_MESSAGES = 200 };

/* Members from before command version 2 may have written without their row saying so. */
static enum err find_message_of(struct rows *rows, struct id channel, struct id account)
{
    struct id_pair before = id_pair(channel, id_previous((struct id){{0}}));
    for (int i = 0; i < NEWEST_MESSAGES; i++) {
        struct message message = {0};
        struct bytes key, value;
        TRY(rows_seek_lt(rows, TABLE_MESSAGE, id_pair_bytes(&before), &key, &value));
        TRY(bytes_start_with(key, id_bytes(&channel)) ? OK : ERR_NOT_FOUND);
        TRY(field_unpack(message_fields, value, &message));
        if (id_eq(message.author_id, account) && !message.automatic) {
            return OK;
        }
        before = id_pair(channel, message.id);
    }
    return ERR_NOT_FOUND;
}

enum err direct_member_is_silent(struct rows *rows, struct id space, struct id account, bool *out)
{
    struct id_pair key = id_pair(space, account);
    struct member member = {0};
    TRY(record_load(rows, NULL, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member));
    *out = member.direct && !member.wrote;
    enum err err = *out && id_is_none(member.joined_id) ? find_message_of(rows, space, account) : ERR_NOT_FOUND;
    *out = *out && err != OK;
    return err == ERR_NOT_FOUND ? OK : err;
}
