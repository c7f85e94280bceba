/* The body of an SQS request (fuzz_expand), decoded as JSON and as a form. Whatever decodes has UTF-8 texts and
 * bounded, ordered lists; its message's attributes go through the queue's checks; and as XML its body has no markup. */
#include <stdlib.h>

#include "actors/facades/sqs/sqs_request.h"
#include "actors/facades/sqs/sqs_response.h"
#include "actors/queue/limits.h"
#include "actors/queue/rows/metadata.h"
#include "node/base/text.h"
#include "tests/fuzz/fuzz.h"

static void check_text(struct bytes text)
{
    CHECK(text_utf8_prefix(text) == text.len);
}

static void check_texts(const struct sqs_list *list)
{
    const struct sqs_pair *pairs = list->items;
    CHECK(list->len <= SQS_LIST_MAX);
    for (size_t i = 0; i < list->len; i++) {
        CHECK(i == 0 || pairs[i - 1].number < pairs[i].number);
        check_text(pairs[i].key);
        check_text(pairs[i].value);
    }
}

static void check_attributes(const struct sqs_list *list, struct arena *arena)
{
    struct buf packed = {0};
    struct message_attribute read;
    size_t size = 0, count = 0;
    CHECK(list->len <= SQS_BATCH_MAX);
    for (size_t i = 0; i < list->len; i++) {
        const struct sqs_attribute *given = (const struct sqs_attribute *)list->items + i;
        struct message_attribute one = {0};
        FIELD_SET(message_attribute_fields, &one, struct message_attribute, name, given->key);
        FIELD_SET(message_attribute_fields, &one, struct message_attribute, type, given->type);
        FIELD_SET(message_attribute_fields, &one, struct message_attribute, value,
                  given->string.len > 0 ? given->string : given->binary);
        field_objects_add(&packed, message_attribute_fields, &one);
    }
    if (list->len > 0 && message_attributes_fault(buf_bytes(&packed), arena, &size) == NULL) {
        for (struct bytes rest = buf_bytes(&packed); message_attribute_next(&rest, &read); count++) {
            CHECK(message_text_is_portable(read.name) && message_text_is_portable(read.type));
            CHECK(message_text_is_portable(read.value) && message_attribute_bytes(&read, arena).len < size);
        }
        CHECK(count == list->len);
    }
    buf_free(&packed);
}

static void check_entry(const struct sqs_entry *entry, struct arena *arena)
{
    struct buf xml = {0};
    check_text(entry->key);
    check_text(entry->body);
    check_text(entry->receipt);
    check_attributes(&entry->attributes, arena);
    check_attributes(&entry->system_attributes, arena);
    sqs_xml_text(&xml, entry->body);
    CHECK(xml.len == 0 || (memchr(xml.ptr, '<', xml.len) == NULL && memchr(xml.ptr, '\r', xml.len) == NULL));
    buf_free(&xml);
}

static void check(struct bytes body, bool is_json)
{
    struct arena arena = {0};
    struct sqs_request request = {0};
    const char *why = NULL;
    if ((is_json ? sqs_decode_json : sqs_decode_query)(body, &arena, &request, &why) == SQS_DECODED) {
        check_text(request.queue_url);
        check_texts(&request.attribute_names);
        check_texts(&request.attributes);
        check_texts(&request.tags);
        check_entry(&request.entry, &arena);
        CHECK(request.entries.len <= SQS_BATCH_MAX);
        for (size_t i = 0; i < request.entries.len; i++) {
            check_entry((const struct sqs_entry *)request.entries.items + i, &arena);
        }
    } else {
        CHECK(why != NULL && why[0] != 0);
    }
    arena_close(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf expanded = {0};
    fuzz_expand(bytes_of(data, len), LIMIT_QUEUE_MESSAGE_BYTES + (1 << 16), &expanded);
    const struct bytes body = bytes_of(mem_copy(expanded.ptr, expanded.len), expanded.len); /* nothing behind its end */
    check(body, true);
    check(body, false);
    CHECK(sqs_query_action(body).len <= body.len);
    free((void *)body.ptr);
    buf_free(&expanded);
    return 0;
}
