/* What a message may have besides its headers: typed attributes, and what a topic with keep_metadata records. It is
 * stored behind the map of headers, so a message without it has the same bytes as ever. Since command version 3. */
#ifndef BELFRY_ACTORS_QUEUE_METADATA_H
#define BELFRY_ACTORS_QUEUE_METADATA_H

#include "actors/queue/rows/topic.h"

/* As in Amazon SQS. The type is String, Number or Binary, and optionally a dot and a label. */
struct message_attribute {
    struct fieldset set;
    struct bytes name, type, value; /* a binary value is base64 */
};
extern const struct field message_attribute_fields[];
static inline bool message_attribute_is_binary(const struct message_attribute *attribute)
{
    return bytes_start_with(attribute->type, BYTES_LIT("Binary"));
}
/* Takes the first one off a packed list. Returns false at the end. */
bool message_attribute_next(struct bytes *rest, struct message_attribute *out) MUST_USE;
/* The bytes that the value stands for. ptr is NULL if a binary one is not base64. */
struct bytes message_attribute_bytes(const struct message_attribute *attribute, struct arena *arena);
/* Checks a packed list, and adds the size of its names, types and decoded values to *size. Returns NULL, or a sentence
 * that says what is wrong. */
const char *message_attributes_fault(struct bytes attributes, struct arena *arena, size_t *size) MUST_USE;
/* Whether UTF-8 has only characters that XML 1.0 allows. */
bool message_text_is_portable(struct bytes text);

struct message_metadata {
    struct fieldset set;
    struct bytes attributes;
    struct id sender;
    int64_t earlier_attempts; /* with origin_topic: in all topics in which it has died */
    struct bytes dedup_id;
    /* In a dead-letter topic: where it died last, and its message_uid from before it died first. */
    struct bytes origin_topic;
    struct id origin_uid;
    struct bytes tenant;
    struct bytes origin_group, only_group, claimed_via; /* move_back.h */
    struct bytes origin_slip;                           /* its destinations when it died */
    bool resumes_slip;                                  /* on its way back: it gets them again */
    bool has_died_again;                                /* origin_slip was waiting when it died last */
    int64_t max_attempts;                               /* 0: the topic's */
    int64_t max_delay_ms;                               /* debounce.h */
    struct id producer; /* with result_retention_ms: the API key that published it, or else the account */
};
extern const struct field message_metadata_fields[];
#define METADATA_SET(ptr, member, value) FIELD_SET(message_metadata_fields, ptr, struct message_metadata, member, value)

/* Borrows from the message. It is empty if there is no such header. */
struct bytes message_header(const struct queue_message *message, const char *wanted);
/* Borrows from the message. All is zero if it has none, or none that can be read: reducers take any bytes as headers.
 */
void message_metadata_read(const struct queue_message *message, struct message_metadata *out);
/* The message's own limit, or else the topic's; 0: none. Every rule about a last attempt uses this. */
int64_t message_max_attempts(const struct topic *topic, const struct queue_message *message);
/* The map of `headers`, followed by this metadata in place of any other. Arena memory, or `headers` itself. */
struct bytes message_headers_with(struct bytes headers, const struct message_metadata *metadata, struct arena *arena);

/* A UUID for the message with this id. Unlike the id, it repeats neither in other topics nor in a later one of the
 * same name. */
struct id message_uid(const struct topic *topic, unsigned partition, uint64_t id);

#endif
