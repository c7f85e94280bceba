#include "actors/moves/item.h"

#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/files/limits.h"
#include "actors/messages/limits.h"
#include "actors/moves/limits.h"
#include "actors/spaces/seal.h"

static const char *const channel_types[] = {"text", "voice", "folder", NULL};
static const char *const pictures[] = {"icon", "banner", NULL};

#define MS(tag, s, member, flags) FIELD_INT(tag, s, member, 0, (1LL << 48) - 1, flags) /* as in an id */
#define NAME(tag, s, member, flags) FIELD_STRING(tag, s, member, 1, LIMIT_SPACE_NAME_CHARS, flags)
#define TEXT(tag, s, member, most) FIELD_STRING(tag, s, member, 0, most, FIELD_REQUIRED | FIELD_IN_BYTES | FIELD_TEXT)
#define PERSON(tag, s, member, flags) FIELD_OBJECT(tag, s, member, moved_person_fields, flags)
#define RIGHTS(tag, s, member) FIELD_INT(tag, s, member, 0, RIGHTS_ALL, FIELD_REQUIRED)

const struct field moved_person_fields[] = {
    FIELD_ID(1, moved_person, id, FIELD_REQUIRED),
    FIELD_STRING(2, moved_person, username, 1, LIMIT_USERNAME_CHARS, FIELD_REQUIRED), FIELDS_END};

const struct field moved_space_fields[] = {FIELD_INT(1, moved_space, format, MOVE_FORMAT, MOVE_FORMAT, FIELD_REQUIRED),
                                           FIELD_ID(2, moved_space, id, FIELD_REQUIRED),
                                           NAME(3, moved_space, name, FIELD_REQUIRED),
                                           TEXT(4, moved_space, description, LIMIT_SPACE_TEXT_BYTES),
                                           FIELD_BOOL(5, moved_space, public, FIELD_REQUIRED),
                                           PERSON(6, moved_space, owner, FIELD_REQUIRED),
                                           FIELD_TIME(7, moved_space, created_at, FIELD_REQUIRED),
                                           MS(8, moved_space, clock_ms, FIELD_REQUIRED),
                                           FIELD_REACTIONS(9, moved_space),
                                           FIELDS_END};

const struct field moved_role_fields[] = {FIELD_ID(1, moved_role, id, FIELD_REQUIRED),
                                          NAME(2, moved_role, name, FIELD_REQUIRED),
                                          FIELD_STRING(3, moved_role, colour, 7, 7, 0),
                                          RIGHTS(4, moved_role, rights),
                                          FIELD_INT(5, moved_role, position, 0, LIMIT_SPACE_POSITION, FIELD_REQUIRED),
                                          MS(6, moved_role, from_ms, FIELD_REQUIRED),
                                          FIELDS_END};

const struct field moved_override_fields[] = {
    FIELD_ID(1, moved_override, role, FIELD_REQUIRED),
    RIGHTS(2, moved_override, allow),
    RIGHTS(3, moved_override, deny),
    MS(4, moved_override, from_ms, FIELD_REQUIRED),
    MS(5, moved_override, again_ms, FIELD_REQUIRED),
    {FIELD_AT(TYPE_OBJECT, 6, moved_override, member, 0), .sub = moved_person_fields, .since = 3},
    FIELDS_END};

const struct field moved_channel_fields[] = {
    FIELD_ID(1, moved_channel, id, FIELD_REQUIRED),
    FIELD_ID(2, moved_channel, parent, 0),
    FIELD_ENUM(3, moved_channel, type, channel_types, FIELD_REQUIRED),
    NAME(4, moved_channel, name, FIELD_REQUIRED),
    TEXT(5, moved_channel, topic, LIMIT_SPACE_TEXT_BYTES),
    FIELD_OBJECTS(6, moved_channel, overrides, moved_override_fields, struct moved_override, 0, LIMIT_CHANNEL_OVERRIDES,
                  FIELD_REQUIRED),
    FIELD_INT(7, moved_channel, position, 0, LIMIT_SPACE_POSITION, FIELD_REQUIRED),
    FIELD_TIME(8, moved_channel, created_at, FIELD_REQUIRED),
    FIELD_TIME(9, moved_channel, updated_at, FIELD_REQUIRED),
    MS(10, moved_channel, from_ms, FIELD_REQUIRED),
    FIELDS_END};

const struct field moved_viewer_fields[] = {FIELD_ID(1, moved_viewer, role, FIELD_REQUIRED),
                                            MS(2, moved_viewer, from_ms, FIELD_REQUIRED), FIELDS_END};

const struct field moved_level_fields[] = {FIELD_OBJECTS(1, moved_level, overrides, moved_override_fields,
                                                         struct moved_override, 0, LIMIT_CHANNEL_OVERRIDES,
                                                         FIELD_REQUIRED),
                                           MS(2, moved_level, from_ms, FIELD_REQUIRED), FIELDS_END};

const struct field moved_seal_fields[] = {
    FIELD_ID(1, moved_seal, channel, FIELD_REQUIRED),
    MS(2, moved_seal, sealed_ms, FIELD_REQUIRED),
    MS(3, moved_seal, from_ms, FIELD_REQUIRED),
    FIELD_OBJECTS(4, moved_seal, viewers, moved_viewer_fields, struct moved_viewer, 0, LIMIT_SPACE_ROLES + 1,
                  FIELD_REQUIRED),
    FIELD_OBJECTS(5, moved_seal, path, moved_level_fields, struct moved_level, 0, 2, FIELD_REQUIRED),
    FIELDS_END};

const struct field moved_hold_fields[] = {FIELD_ID(1, moved_hold, role, FIELD_REQUIRED),
                                          FIELD_BOOL(2, moved_hold, restriction, 0), FIELDS_END};

const struct field moved_past_roles_fields[] = {MS(1, moved_past_roles, inherited_ms, FIELD_REQUIRED),
                                                FIELD_OBJECTS(2, moved_past_roles, roles, moved_hold_fields,
                                                              struct moved_hold, 0, 2LL * LIMIT_ROLES_OF_MEMBER,
                                                              FIELD_REQUIRED),
                                                FIELDS_END};

const struct field moved_member_fields[] = {
    PERSON(1, moved_member, who, FIELD_REQUIRED),
    NAME(2, moved_member, nickname, 0),
    FIELD_OBJECTS(3, moved_member, roles, moved_hold_fields, struct moved_hold, 0, LIMIT_ROLES_OF_MEMBER,
                  FIELD_REQUIRED),
    FIELD_TIME(4, moved_member, joined_at, 0),
    MS(5, moved_member, joined_ms, 0),
    {FIELD_AT(TYPE_OBJECTS, 6, moved_member, past_roles, 0), .sub = moved_past_roles_fields,
     .sub_size = sizeof(struct moved_past_roles), .max = LIMIT_CHANNEL_SEALS, .since = MOVED_SEALS_SINCE},
    FIELDS_END};

const struct field moved_ban_fields[] = {
    PERSON(1, moved_ban, who, FIELD_REQUIRED),
    FIELD_STRING(2, moved_ban, reason, 0, LIMIT_SPACE_DETAIL_CHARS, FIELD_REQUIRED),
    FIELD_TIME(3, moved_ban, created_at, FIELD_REQUIRED), FIELDS_END};

const struct field moved_file_fields[] = {
    FIELD_ID(1, moved_file, id, FIELD_REQUIRED),
    FIELD_ID(2, moved_file, channel, FIELD_REQUIRED),
    FIELD_STRING(3, moved_file, name, 1, LIMIT_FILE_NAME_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES),
    NAME(4, moved_file, type, FIELD_REQUIRED),
    FIELD_INT(5, moved_file, size, 0, LIMIT_MOVE_FILE_BYTES, FIELD_REQUIRED),
    FIELD_TIME(6, moved_file, created_at, FIELD_REQUIRED),
    FIELDS_END};

const struct field moved_mention_fields[] = {FIELD_ID(1, moved_mention, id, FIELD_REQUIRED),
                                             FIELD_STRING(2, moved_mention, username, 1, LIMIT_USERNAME_CHARS, 0),
                                             NAME(3, moved_mention, role, 0), FIELDS_END};

const struct field moved_message_fields[] = {
    FIELD_ID(1, moved_message, id, FIELD_REQUIRED),
    FIELD_ID(2, moved_message, channel, FIELD_REQUIRED),
    FIELD_ID(3, moved_message, reply_to, 0),
    PERSON(4, moved_message, who, 0),
    PERSON(5, moved_message, answered, 0),
    FIELD_STRING(6, moved_message, author, 0, LIMIT_USERNAME_CHARS, 0),
    FIELD_ID(7, moved_message, webhook, 0),
    TEXT(8, moved_message, text, LIMIT_MESSAGE_BYTES),
    FIELD_OBJECTS(9, moved_message, mentions, moved_mention_fields, struct moved_mention, 0, LIMIT_MENTIONS, 0),
    FIELD_TIME(10, moved_message, created_at, FIELD_REQUIRED),
    FIELD_TIME(11, moved_message, edited_at, 0),
    FIELD_BOOL(12, moved_message, pinned, 0),
    FIELD_BOOL(13, moved_message, hidden, 0),
    FIELD_BOOL(14, moved_message, automatic, 0),
    FIELDS_END};

const struct field moved_reaction_fields[] = {
    PERSON(1, moved_reaction, who, FIELD_REQUIRED),
    FIELD_STRING(2, moved_reaction, emoji, 1, LIMIT_EMOJI_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES), FIELDS_END};

const struct field move_item_fields[] = {
    FIELD_OBJECT(1, move_item, space, moved_space_fields, 0),
    FIELD_OBJECT(2, move_item, role, moved_role_fields, 0),
    FIELD_OBJECT(3, move_item, channel, moved_channel_fields, 0),
    FIELD_OBJECT(4, move_item, leaver, moved_member_fields, 0),
    FIELD_OBJECT(5, move_item, ban, moved_ban_fields, 0),
    FIELD_OBJECT(6, move_item, member, moved_member_fields, 0),
    FIELD_OBJECT(7, move_item, file, moved_file_fields, 0),
    FIELD_ENUM(8, move_item, picture, pictures, 0),
    FIELD_OBJECT(9, move_item, message, moved_message_fields, 0),
    FIELD_OBJECT(10, move_item, reaction, moved_reaction_fields, 0),
    FIELD_BOOL(11, move_item, end, 0),
    {FIELD_AT(TYPE_OBJECT, 12, move_item, seal, 0), .sub = moved_seal_fields, .since = MOVED_SEALS_SINCE},
    FIELDS_END};

bool move_is_whole(const struct field *fields, const void *in)
{
    for (size_t i = 0; fields[i].name != NULL; i++) {
        bool has = (((const struct fieldset *)in)->has & field_bit(i)) != 0;
        if (has ? fields[i].type == TYPE_OBJECT && !move_is_whole(fields[i].sub, (const char *)in + fields[i].offset)
                : (fields[i].flags & FIELD_REQUIRED) != 0) {
            return false;
        }
    }
    return true;
}
