/* What the readers of Slack's and Discord's payloads share. */
#ifndef BELFRY_CODEC_WEBHOOK_MARKUP_H
#define BELFRY_CODEC_WEBHOOK_MARKUP_H

#include <jansson.h>

#include "node/codec/formats/markdown_out.h"

enum { WEBHOOK_DEPTH_MAX = 8 }; /* of nested blocks and components; deeper ones are skipped */

struct webhook_writer {
    struct markdown out;
    struct arena *arena;
    /* The address names the service, so its rules apply in full. Otherwise Markdown and @names, which tools for other
     * Slack-like servers send, keep their meaning, and images are skipped. */
    bool is_exact;
    bool mutes_names;    /* @name notifies nobody */
    bool mutes_mentions; /* nor does <@name>, */
    const json_t *users; /* unless this array has the name */
};

/* A string or number; of an object, its `text`, as in Slack's blocks. */
struct bytes webhook_text(struct webhook_writer *writer, const json_t *value);
static inline struct bytes webhook_member(struct webhook_writer *writer, const json_t *object, const char *name)
{
    return webhook_text(writer, json_object_get(object, name));
}
void webhook_mention(struct webhook_writer *writer, struct bytes user, struct bytes next);
/* Adds a line with a link to an image or video, if the writer is exact. */
void webhook_media(struct webhook_writer *writer, struct bytes label, struct bytes url);

enum slack_format {
    SLACK_PLAIN,   /* only &amp;, &lt; and &gt; have a meaning */
    SLACK_CONTROL, /* and what is written in <…> */
    SLACK_MRKDWN   /* and emphasis, code and quotes */
};
void webhook_slack_text(struct webhook_writer *writer, struct bytes text, enum slack_format format);
/* Returns the text with &amp;, &lt; and &gt; replaced, in arena memory. */
struct bytes webhook_slack_unescape(struct webhook_writer *writer, struct bytes text);
void webhook_discord_text(struct webhook_writer *writer, struct bytes text);

void webhook_slack_payload(struct webhook_writer *writer, const json_t *payload);
void webhook_discord_payload(struct webhook_writer *writer, const json_t *payload);

#endif
