/* Decodes SQS's JSON format and its query format, by the same tables. */
#include "actors/facades/sqs/sqs_request.h"

#include "node/base/text.h"
#include "node/codec/field.h"
#include "node/codec/json_tree.h"

enum shape { TEXT, NUMBER, LIST, MAP };
struct member {
    struct bytes name, query_name; /* an empty name ends a table */
    enum shape shape;
    size_t offset;
    /* Of a list or map. */
    size_t max, item_size;
    const struct member *item; /* NULL: the items are texts */
};
#define NAME(text)                                \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }
#define SCALAR(shape, name, type, field)                            \
    {                                                               \
        NAME(name), NAME(name), shape, offsetof(struct type, field) \
    }
#define TEXTS(shape, name, query, type, field, max)                                                \
    {                                                                                              \
        NAME(name), NAME(query), shape, offsetof(struct type, field), max, sizeof(struct sqs_pair) \
    }
#define RECORDS(shape, name, query, type, field, item, table)                                                   \
    {                                                                                                           \
        NAME(name), NAME(query), shape, offsetof(struct type, field), SQS_BATCH_MAX, sizeof(struct item), table \
    }

static const struct member attribute_members[] = {
    SCALAR(TEXT, "DataType", sqs_attribute, type),
    SCALAR(TEXT, "StringValue", sqs_attribute, string),
    SCALAR(TEXT, "BinaryValue", sqs_attribute, binary),
    TEXTS(LIST, "StringListValues", "StringListValue", sqs_attribute, strings, 1),
    TEXTS(LIST, "BinaryListValues", "BinaryListValue", sqs_attribute, binaries, 1),
    {.name = {0}}};
_Static_assert(offsetof(struct sqs_request, entry) == 0, "a request has the members of an entry");
#define ENTRY_MEMBERS                                                                                                  \
    SCALAR(TEXT, "MessageBody", sqs_entry, body), SCALAR(TEXT, "ReceiptHandle", sqs_entry, receipt),                   \
        SCALAR(TEXT, "MessageGroupId", sqs_entry, group_id),                                                           \
        SCALAR(TEXT, "MessageDeduplicationId", sqs_entry, dedup_id),                                                   \
        SCALAR(NUMBER, "DelaySeconds", sqs_entry, delay_s),                                                            \
        SCALAR(NUMBER, "VisibilityTimeout", sqs_entry, visibility_s),                                                  \
        RECORDS(MAP, "MessageAttributes", "MessageAttribute", sqs_entry, attributes, sqs_attribute,                    \
                attribute_members),                                                                                    \
        RECORDS(MAP, "MessageSystemAttributes", "MessageSystemAttribute", sqs_entry, system_attributes, sqs_attribute, \
                attribute_members)
static const struct member entry_members[] = {SCALAR(TEXT, "Id", sqs_entry, key), ENTRY_MEMBERS, {.name = {0}}};
static const struct member request_members[] = {
    SCALAR(TEXT, "QueueUrl", sqs_request, queue_url),
    RECORDS(LIST, "Entries", "SendMessageBatchRequestEntry", sqs_request, entries, sqs_entry, entry_members),
    RECORDS(LIST, "Entries", "DeleteMessageBatchRequestEntry", sqs_request, entries, sqs_entry, entry_members),
    RECORDS(LIST, "Entries", "ChangeMessageVisibilityBatchRequestEntry", sqs_request, entries, sqs_entry,
            entry_members),
    ENTRY_MEMBERS,
    SCALAR(NUMBER, "MaxNumberOfMessages", sqs_request, max_messages),
    SCALAR(NUMBER, "WaitTimeSeconds", sqs_request, wait_s),
    TEXTS(LIST, "AttributeNames", "AttributeName", sqs_request, attribute_names, SQS_LIST_MAX),
    TEXTS(LIST, "MessageSystemAttributeNames", "MessageSystemAttributeName", sqs_request, system_attribute_names,
          SQS_LIST_MAX),
    TEXTS(LIST, "MessageAttributeNames", "MessageAttributeName", sqs_request, message_attribute_names, SQS_LIST_MAX),
    SCALAR(TEXT, "QueueName", sqs_request, queue_name),
    SCALAR(TEXT, "QueueOwnerAWSAccountId", sqs_request, queue_owner),
    SCALAR(TEXT, "QueueNamePrefix", sqs_request, prefix),
    SCALAR(TEXT, "NextToken", sqs_request, next_token),
    SCALAR(NUMBER, "MaxResults", sqs_request, max_results),
    TEXTS(MAP, "Attributes", "Attribute", sqs_request, attributes, SQS_LIST_MAX),
    TEXTS(MAP, "Tags", "Tags", sqs_request, tags, SQS_LIST_MAX),
    TEXTS(MAP, "tags", "Tag", sqs_request, tags, SQS_LIST_MAX),
    TEXTS(LIST, "TagKeys", "TagKey", sqs_request, tag_keys, SQS_LIST_MAX),
    SCALAR(TEXT, "ReceiveRequestAttemptId", sqs_request, attempt_id),
    SCALAR(TEXT, "TaskHandle", sqs_request, task_handle),
    SCALAR(TEXT, "SourceArn", sqs_request, source_arn),
    SCALAR(TEXT, "DestinationArn", sqs_request, destination_arn),
    SCALAR(NUMBER, "MaxNumberOfMessagesPerSecond", sqs_request, rate),
    {.name = {0}}};

struct decoder {
    struct arena *arena;
    struct bytes source;
    const char **why;
};

static enum sqs_decoded wrong_type(const struct decoder *d, const struct member *member)
{
    *d->why = (const char *)member->name.ptr;
    return SQS_WRONG_TYPE;
}

static struct sqs_pair *item_at(const struct sqs_list *list, const struct member *member, size_t index)
{
    return (struct sqs_pair *)(void *)((uint8_t *)list->items + index * member->item_size);
}

/* The item with this number, which is added in its place if it is new. NULL: the list is full. */
static struct sqs_pair *item_for(const struct decoder *d, const struct member *member, struct sqs_list *list,
                                 uint64_t number)
{
    size_t at = list->len;
    while (at > 0 && item_at(list, member, at - 1)->number > number) {
        at--;
    }
    if (at > 0 && item_at(list, member, at - 1)->number == number) {
        return item_at(list, member, at - 1);
    }
    if (list->len == member->max) {
        list->overflows = true;
        return NULL;
    }
    if (list->items == NULL) {
        list->items = arena_alloc(d->arena, member->max * member->item_size);
    }
    struct sqs_pair *item = item_at(list, member, at);
    memmove(item_at(list, member, at + 1), item, (list->len++ - at) * member->item_size);
    memset(item, 0, member->item_size);
    item->number = number;
    return item;
}

static bool parse_number(struct bytes text, struct sqs_number *out)
{
    uint64_t value;
    bool is_negative = bytes_start_with(text, BYTES_LIT("-"));
    if (!text_parse_u64(is_negative ? bytes_of(text.ptr + 1, text.len - 1) : text, &value) || value > INT64_MAX) {
        return false;
    }
    *out = (struct sqs_number){true, is_negative ? -(int64_t)value : (int64_t)value};
    return true;
}

/* ---- JSON ---- */

/* Only a string with escapes is copied. */
static bool json_text(const struct decoder *d, const struct json_node *node, struct bytes *out)
{
    if (node->type != JSON_NODE_STRING) {
        return false;
    }
    bool is_in_source = (uintptr_t)node->text - (uintptr_t)d->source.ptr < d->source.len;
    *out = is_in_source ? json_node_text(node) : arena_copy(d->arena, json_node_text(node));
    return true;
}

static enum sqs_decoded json_record(const struct decoder *d, const struct member *members,
                                    const struct json_node *object, void *out);

static enum sqs_decoded json_items(const struct decoder *d, const struct member *member, const struct json_node *all,
                                   struct sqs_list *list)
{
    const bool is_map = member->shape == MAP;
    if (all->type != (is_map ? JSON_NODE_OBJECT : JSON_NODE_ARRAY)) {
        return wrong_type(d, member);
    }
    for (const struct json_node *at = all + 1, *end = json_node_after(all); at < end; at = json_node_after(at)) {
        struct sqs_pair *item = item_for(d, member, list, list->len);
        if (item == NULL) {
            break;
        }
        bool fits = !is_map || json_text(d, at++, &item->key);
        if (member->item != NULL && at->type == JSON_NODE_OBJECT) {
            enum sqs_decoded result = json_record(d, member->item, at, item);
            if (result != SQS_DECODED) {
                return result;
            }
        } else if (!fits || member->item != NULL || !json_text(d, at, is_map ? &item->value : &item->key)) {
            return wrong_type(d, member);
        }
    }
    return SQS_DECODED;
}

static enum sqs_decoded json_value(const struct decoder *d, const struct member *member, const struct json_node *value,
                                   void *to)
{
    if (member->shape == TEXT) {
        return json_text(d, value, to) ? SQS_DECODED : wrong_type(d, member);
    }
    if (member->shape != NUMBER) {
        return json_items(d, member, value, to);
    }
    if (value->type == JSON_NODE_INT) {
        *(struct sqs_number *)to = (struct sqs_number){true, value->number};
        return SQS_DECODED;
    }
    /* Clients in untyped languages pass on numbers from their configuration as strings. */
    return value->type == JSON_NODE_STRING && parse_number(json_node_text(value), to) ? SQS_DECODED
                                                                                      : wrong_type(d, member);
}

static enum sqs_decoded json_record(const struct decoder *d, const struct member *members,
                                    const struct json_node *object, void *out)
{
    enum sqs_decoded result = SQS_DECODED;
    for (const struct json_node *name = object + 1, *end = json_node_after(object); name < end && result == SQS_DECODED;
         name = json_node_after(name + 1)) {
        const struct member *member = members;
        while (member->name.len > 0 && !bytes_eq(member->name, json_node_text(name))) {
            member++;
        }
        if (member->name.len > 0 && name[1].type != JSON_NODE_NULL) {
            result = json_value(d, member, name + 1, (uint8_t *)out + member->offset);
        }
    }
    return result;
}

enum sqs_decoded sqs_decode_json(struct bytes body, struct arena *arena, struct sqs_request *out, const char **out_why)
{
    const struct decoder d = {arena, body, out_why};
    struct json_tree tree = {0};
    enum sqs_decoded result = SQS_MALFORMED;
    if (body.len == 0) {
        return SQS_DECODED;
    }
    *out_why = "The body must be a JSON object";
    if ((json_tree_scan(&tree, body) || json_tree_parse(&tree, body, arena, out_why)) &&
        json_tree_at(&tree, 0)->type == JSON_NODE_OBJECT) {
        result = json_record(&d, request_members, json_tree_at(&tree, 0), out);
    }
    json_tree_close(&tree);
    return result;
}

/* ---- the query format: a form with names such as MessageAttribute.1.Value.DataType ---- */

static bool form_decode(const struct decoder *d, struct bytes *text)
{
    bool is_plain =
        text->len == 0 || (memchr(text->ptr, '%', text->len) == NULL && memchr(text->ptr, '+', text->len) == NULL);
    if (is_plain ? text_utf8_prefix(*text) == text->len : field_percent_decode(*text, true, d->arena, text)) {
        return true;
    }
    *d->why = "A parameter is not percent-encoded UTF-8";
    return false;
}

static enum sqs_decoded query_record(const struct decoder *d, const struct member *members, struct bytes path,
                                     struct bytes value, void *out);

/* A list with one item may leave out its number. */
static enum sqs_decoded query_item(const struct decoder *d, const struct member *member, struct bytes path,
                                   struct bytes value, struct sqs_list *list)
{
    struct bytes rest = path;
    uint64_t number;
    if (text_parse_u64(bytes_cut(&rest, '.'), &number)) {
        path = rest;
    } else {
        number = 1;
    }
    struct sqs_pair *item = item_for(d, member, list, number);
    if (item == NULL) {
        return SQS_DECODED;
    }
    if (member->shape == MAP) {
        struct bytes part = bytes_cut(&path, '.');
        if (bytes_is(part, "Name") || bytes_is(part, "Key")) {
            item->key = value;
        }
        if (!bytes_is(part, "Value")) {
            return SQS_DECODED;
        }
    }
    if (member->item != NULL) {
        return query_record(d, member->item, path, value, item);
    }
    *(member->shape == MAP ? &item->value : &item->key) = value;
    return SQS_DECODED;
}

static enum sqs_decoded query_record(const struct decoder *d, const struct member *members, struct bytes path,
                                     struct bytes value, void *out)
{
    const struct bytes name = bytes_cut(&path, '.');
    const struct member *member = members;
    while (member->name.len > 0 && !bytes_eq(member->query_name, name)) {
        member++;
    }
    void *to = (uint8_t *)out + member->offset;
    if (member->name.len == 0) {
        return SQS_DECODED;
    }
    if (member->shape == TEXT) {
        *(struct bytes *)to = value;
        return SQS_DECODED;
    }
    if (member->shape == NUMBER) {
        return parse_number(value, to) ? SQS_DECODED : wrong_type(d, member);
    }
    bool is_empty_list = path.ptr == NULL && value.len == 0;
    return is_empty_list ? SQS_DECODED : query_item(d, member, path, value, to);
}

enum sqs_decoded sqs_decode_query(struct bytes form, struct arena *arena, struct sqs_request *out, const char **out_why)
{
    const struct decoder d = {arena, form, out_why};
    enum sqs_decoded result = SQS_DECODED;
    while (form.len > 0 && result == SQS_DECODED) {
        struct bytes value = bytes_cut(&form, '&'), name = bytes_cut(&value, '=');
        if (!form_decode(&d, &name) || !form_decode(&d, &value)) {
            return SQS_MALFORMED;
        }
        result = query_record(&d, request_members, name, value.ptr == NULL ? BYTES_LIT("") : value, out);
    }
    return result;
}

struct bytes sqs_query_action(struct bytes form)
{
    while (form.len > 0) {
        struct bytes value = bytes_cut(&form, '&');
        if (bytes_is(bytes_cut(&value, '='), "Action")) {
            return value;
        }
    }
    return BYTES_NONE;
}
