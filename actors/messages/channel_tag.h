/* Channel tags: <#ID> in a text. The client writes them, and the text is stored as it is. Each reader gets the current
 * names of the channels that they may view in the message's community. An API key gets none, because its scopes may not
 * cover them. */
#ifndef BELFRY_ACTORS_MESSAGES_CHANNEL_TAG_H
#define BELFRY_ACTORS_MESSAGES_CHANNEL_TAG_H

#include "actors/messages/messages.h"

enum { LIMIT_CHANNEL_TAGS = 20 /* of a text; later ones get no name */ };

struct tagged_channel {
    struct fieldset set;
    struct id id;
    struct bytes name;
};
extern const struct field tagged_channel_fields[];

static inline bool channel_tags_possible(struct bytes text)
{
    return text.len > 0 && memchr(text.ptr, '<', text.len) != NULL && memmem(text.ptr, text.len, "<#", 2) != NULL;
}
/* Takes the next tag, and the text before it, off *rest. Returns false, and changes nothing, if there is none. */
bool channel_tag_next(struct bytes *rest, struct bytes *out_before, struct id *out);
/* Gives the channels that the reader may view, each once: a list of struct tagged_channel in arena memory. Without
 * a reader, it gives all that some member may get. */
enum err channel_tags_list(struct rows *rows, struct arena *arena, const struct caller *reader,
                           const struct message *message, struct bytes *out) MUST_USE;
/* For clients that know no ids: replaces each tag in message->text with "#name", or with "#…" if the reader gets no
 * name. Texts outside communities stay as they are. */
enum err channel_tags_spell(struct rows *rows, struct arena *arena, const struct caller *reader,
                            struct message *message) MUST_USE;

#endif
