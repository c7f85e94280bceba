/* Finds channel tags in a text, and names them for one reader. */
#include "actors/messages/channel_tag.h"

#include "actors/spaces/record.h"
#include "actors/system/api_key_scopes.h"

enum { TAG_BYTES = 3 + ID_TEXT_BYTES };

const struct field tagged_channel_fields[] = {FIELD_ID(1, tagged_channel, id, FIELD_REQUIRED),
                                              FIELD_STRING(2, tagged_channel, name, 0, 0, FIELD_REQUIRED),
                                              FIELDS_NAMED("TaggedChannel")};

bool channel_tag_next(struct bytes *rest, struct bytes *out_before, struct id *out)
{
    for (size_t at = 0; at + TAG_BYTES <= rest->len; at++) {
        const uint8_t *tag = rest->ptr + at;
        if (tag[0] == '<' && tag[1] == '#' && tag[TAG_BYTES - 1] == '>' &&
            id_parse(bytes_of(tag + 2, ID_TEXT_BYTES), out)) {
            *out_before = bytes_of(rest->ptr, at);
            *rest = bytes_of(tag + TAG_BYTES, rest->len - at - TAG_BYTES);
            return true;
        }
    }
    return false;
}

struct tags {
    struct id space;                                /* none: the message is in no community */
    struct tagged_channel list[LIMIT_CHANNEL_TAGS]; /* without a name if the reader gets none */
    size_t len;
};

static const struct tagged_channel *find_tag(const struct tags *tags, struct id id)
{
    for (size_t i = 0; i < tags->len; i++) {
        if (id_eq(tags->list[i].id, id)) {
            return &tags->list[i];
        }
    }
    return NULL;
}

/* Errors: ERR_NOT_FOUND, the reader gets no name. */
static enum err name_tag(struct rows *rows, const struct caller *reader, struct id space, struct tagged_channel *tag)
{
    struct channel channel = {0};
    struct channel_access access;
    if ((reader != NULL && caller_has_key(reader)) || id_partition(tag->id) != id_partition(space)) {
        return ERR_NOT_FOUND;
    }
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&tag->id), channel_fields, &channel));
    if (!id_eq(channel.space, space) || channel.type == CHANNEL_FOLDER) {
        return ERR_NOT_FOUND;
    }
    TRY(reader != NULL ? channel_access(rows, tag->id, reader, &access) : OK);
    FIELD_SET(tagged_channel_fields, tag, struct tagged_channel, name, channel.name);
    return OK;
}

static enum err load_tags(struct rows *rows, const struct caller *reader, const struct message *message,
                          struct tags *out)
{
    struct bytes rest = message->text, before;
    struct id id;
    *out = (struct tags){.len = 0};
    TRY(channel_tags_possible(rest) ? space_of_channel(rows, message->channel, &out->space) : OK);
    while (!id_is_none(out->space) && out->len < LIMIT_CHANNEL_TAGS && channel_tag_next(&rest, &before, &id)) {
        if (find_tag(out, id) != NULL) {
            continue;
        }
        struct tagged_channel *tag = &out->list[out->len++];
        FIELD_SET(tagged_channel_fields, tag, struct tagged_channel, id, id);
        enum err err = name_tag(rows, reader, out->space, tag);
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}

enum err channel_tags_list(struct rows *rows, struct arena *arena, const struct caller *reader,
                           const struct message *message, struct bytes *out)
{
    struct tags tags;
    struct buf list = {0};
    TRY(load_tags(rows, reader, message, &tags));
    for (size_t i = 0; i < tags.len; i++) {
        if (tags.list[i].name.len > 0) {
            field_objects_add(&list, tagged_channel_fields, &tags.list[i]);
        }
    }
    *out = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    return OK;
}

enum err channel_tags_spell(struct rows *rows, struct arena *arena, const struct caller *reader,
                            struct message *message)
{
    struct bytes rest = message->text, before;
    struct tags tags;
    struct buf text = {0};
    struct id id;
    TRY(load_tags(rows, reader, message, &tags));
    if (tags.len == 0) {
        return OK;
    }
    while (channel_tag_next(&rest, &before, &id)) {
        const struct tagged_channel *tag = find_tag(&tags, id);
        buf_add_bytes(&text, before);
        buf_add_char(&text, '#');
        buf_add_bytes(&text, tag != NULL && tag->name.len > 0 ? tag->name : BYTES_LIT("…"));
    }
    buf_add_bytes(&text, rest);
    message->text = arena_copy(arena, buf_bytes(&text));
    buf_free(&text);
    return OK;
}
