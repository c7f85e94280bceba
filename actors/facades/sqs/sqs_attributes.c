/* A queue's attributes and tags: their checks, and the topic's settings that hold them. */
#include "actors/facades/sqs/inner.h"
#include "actors/queue/interface/operations.h"
#include "node/base/text.h"
#include "node/codec/field_map.h"

enum attribute {
    DELAY,
    MAX_SIZE,
    RETENTION,
    WAIT,
    VISIBILITY, /* numbers */
    KEY_REUSE,  /* has no effect without a KMS key, and is not kept */
    FIFO,
    CONTENT_DEDUP,
    DEDUP_SCOPE,
    THROUGHPUT,
    MANAGED_SSE, /* choices */
    REDRIVE,
    REDRIVE_ALLOW,
    POLICY,
    KMS_KEY, /* only the empty value */
    ARN,
    CREATED,
    MODIFIED,
    VISIBLE,
    NOT_VISIBLE,
    DELAYED, /* read-only */
    ATTRIBUTES
};
_Static_assert((int)ATTRIBUTES == (int)SQS_ATTRIBUTES, "the header has the number");

#define SETTING(member) .of_topic = offsetof(struct topic, member), .of_put = offsetof(struct put_in, member)
static const struct {
    const char *name;
    int64_t min, max, unit;
    const char *choices[2];
    size_t of_topic, of_put; /* the int64_t or bool that holds it; 0: none */
    const char *tag;         /* or the tag that holds it */
    bool is_for_fifo;
} attributes[ATTRIBUTES] = {
    [DELAY] = {"DelaySeconds", 0, 900, 1000, SETTING(delay_ms)},
    [MAX_SIZE] = {"MaximumMessageSize", 1024, LIMIT_QUEUE_MESSAGE_BYTES, 1, SETTING(max_message_bytes)},
    [RETENTION] = {"MessageRetentionPeriod", 60, 1209600, 1000, SETTING(retention_ms)},
    [WAIT] = {"ReceiveMessageWaitTimeSeconds", 0, 20, 1000, SETTING(wait_ms)},
    [VISIBILITY] = {"VisibilityTimeout", 0, 43200, 1000, SETTING(visibility_ms)},
    [KEY_REUSE] = {"KmsDataKeyReusePeriodSeconds", 60, 86400, 1},
    [FIFO] = {"FifoQueue", .choices = {"false", "true"}},
    [CONTENT_DEDUP] = {"ContentBasedDeduplication", .choices = {"false", "true"}, SETTING(dedup_by_body),
                       .is_for_fifo = true},
    [DEDUP_SCOPE] = {"DeduplicationScope", .choices = {"queue", "messageGroup"}, SETTING(dedup_per_key),
                     .is_for_fifo = true},
    [THROUGHPUT] = {"FifoThroughputLimit", .choices = {"perQueue", "perMessageGroupId"},
                    .tag = SQS_RESERVED_TAG "FifoThroughputLimit", .is_for_fifo = true},
    [MANAGED_SSE] = {"SqsManagedSseEnabled", .choices = {"false", "true"}},
    [REDRIVE] = {"RedrivePolicy"},
    [REDRIVE_ALLOW] = {"RedriveAllowPolicy", .tag = SQS_RESERVED_TAG "RedriveAllowPolicy"},
    [POLICY] = {"Policy"},
    [KMS_KEY] = {"KmsMasterKeyId"},
    [ARN] = {"QueueArn"},
    [CREATED] = {"CreatedTimestamp"},
    [MODIFIED] = {"LastModifiedTimestamp"},
    [VISIBLE] = {"ApproximateNumberOfMessages"},
    [NOT_VISIBLE] = {"ApproximateNumberOfMessagesNotVisible"},
    [DELAYED] = {"ApproximateNumberOfMessagesDelayed"}};
enum { RECEIVES_DEFAULT = 10, RECEIVES_MAX = 1000, SOURCES_MAX = 10, POLICY_BYTES_MAX = 4096, TAG_VALUE_CHARS = 256 };

/* ATTRIBUTES: there is none of that name. */
static enum attribute attribute_named(struct bytes name)
{
    enum attribute which = 0;
    while (which < ATTRIBUTES && !bytes_is(name, attributes[which].name)) {
        which++;
    }
    return which;
}

static enum err refuse_name(struct procedure *p, struct bytes name)
{
    return sqs_refuse(p, SQS_INVALID_ATTRIBUTE_NAME, "Unknown Attribute %.*s.", SQS_QUOTE(name));
}

static enum err refuse_value(struct procedure *p, enum attribute which, const char *reason)
{
    return sqs_refuse(p, SQS_INVALID_ATTRIBUTE_VALUE, "Invalid value for the parameter %s. Reason: %s.",
                      attributes[which].name, reason);
}

static struct bytes number_text(struct procedure *p, int64_t value)
{
    return sqs_format(p, "%lld", (long long)value);
}

static struct bytes tag_value(const struct topic *topic, const char *wanted)
{
    struct field_map map = field_map_of(topic->tags);
    struct bytes key, value;
    while (field_map_next(&map, &key, &value)) {
        if (bytes_is(key, wanted)) {
            return value;
        }
    }
    return BYTES_NONE;
}

/* ---- policies ---- */

static bool read_policy(struct procedure *p, struct bytes text, struct form *out)
{
    const char *why;
    return text.len <= POLICY_BYTES_MAX && form_decode_json(text, p->arena, out, &why) == OK;
}

static struct bytes redrive_text(struct procedure *p, struct bytes target, int64_t max_receives)
{
    if (target.len == 0 || max_receives == 0) {
        return BYTES_LIT("");
    }
    const struct bytes arn = sqs_arn(p, target);
    return sqs_format(p, "{\"deadLetterTargetArn\":\"%.*s\",\"maxReceiveCount\":%lld}", (int)arn.len,
                      (const char *)arn.ptr, (long long)max_receives);
}

static enum err parse_redrive(struct procedure *p, struct bytes text, struct sqs_settings *out)
{
    struct form form = {0};
    out->has_redrive_policy = true;
    if (text.len > 0) {
        bool is_read = read_policy(p, text, &form);
        out->dead_letter_queue = is_read ? sqs_arn_name(form_text(&form, "deadLetterTargetArn")) : BYTES_NONE;
        out->max_receives = RECEIVES_DEFAULT;
        if (out->dead_letter_queue.len == 0 ||
            (form_find(&form, "maxReceiveCount") != NULL && !form_int(&form, "maxReceiveCount", &out->max_receives)) ||
            out->max_receives < 1 || out->max_receives > RECEIVES_MAX) {
            return sqs_refuse(p, SQS_INVALID_PARAMETER,
                              "The value for parameter RedrivePolicy is invalid. Reason: It must be a JSON object with "
                              "a queue's ARN as deadLetterTargetArn, and a maxReceiveCount from 1 to 1000.");
        }
    }
    out->values[REDRIVE] = redrive_text(p, out->dead_letter_queue, out->max_receives);
    return OK;
}

static bool is_source_member(const struct form_member *member)
{
    return bytes_start_with(member->name, BYTES_LIT("sourceQueueArns."));
}

static enum err parse_allow(struct procedure *p, struct bytes text, struct bytes *out)
{
    struct form form = {0};
    struct buf policy = {0};
    size_t sources = 0;
    if (text.len == 0) {
        *out = BYTES_LIT("");
        return OK;
    }
    bool is_good = read_policy(p, text, &form);
    const struct bytes permission = is_good ? form_text(&form, "redrivePermission") : BYTES_NONE;
    const bool is_by_queue = bytes_is(permission, "byQueue");
    json_out_open(&policy, NULL, '{');
    json_out_text(&policy, "redrivePermission", permission);
    for (size_t i = 0; is_good && i < form.len; i++) {
        if (is_source_member(&form.members[i])) {
            if (sources++ == 0) {
                json_out_open(&policy, "sourceQueueArns", '[');
            }
            json_out_text(&policy, NULL, form.members[i].text);
            is_good = sqs_arn_name(form.members[i].text).len > 0 && message_text_is_portable(form.members[i].text);
        }
    }
    buf_add_str(&policy, sources > 0 ? "]}" : "}");
    *out = arena_copy(p->arena, buf_bytes(&policy));
    buf_free(&policy);
    is_good = is_good && sources <= SOURCES_MAX && is_by_queue == (sources > 0) &&
              (is_by_queue || bytes_is(permission, "allowAll") || bytes_is(permission, "denyAll"));
    return is_good
               ? OK
               : refuse_value(p, REDRIVE_ALLOW,
                              "redrivePermission must be allowAll, denyAll, or byQueue with 1 to 10 sourceQueueArns");
}

bool sqs_allows_source(struct procedure *p, const struct topic *target, struct bytes source)
{
    const struct bytes policy = tag_value(target, attributes[REDRIVE_ALLOW].tag);
    struct form form = {0};
    if (policy.len == 0) {
        return true;
    }
    if (!read_policy(p, policy, &form)) {
        return false;
    }
    for (size_t i = 0; i < form.len; i++) {
        if (is_source_member(&form.members[i]) && bytes_eq(sqs_arn_name(form.members[i].text), source)) {
            return true;
        }
    }
    return bytes_is(form_text(&form, "redrivePermission"), "allowAll");
}

/* ---- what a request wants ---- */

static enum err parse_value(struct procedure *p, enum attribute which, struct bytes text, struct sqs_settings *out)
{
    uint64_t number;
    if (attributes[which].unit > 0) {
        if (!text_parse_u64(text, &number) || number < (uint64_t)attributes[which].min ||
            number > (uint64_t)attributes[which].max) {
            struct bytes reason = sqs_format(p, "It must be an integer from %lld to %lld",
                                             (long long)attributes[which].min, (long long)attributes[which].max);
            return refuse_value(p, which, (const char *)reason.ptr);
        }
        out->values[which] = which == KEY_REUSE ? BYTES_NONE : number_text(p, (int64_t)number);
        return OK;
    }
    const char *const *choices = attributes[which].choices;
    if (choices[0] != NULL) {
        bool is_second = bytes_is_nocase(text, choices[1]);
        if (!is_second && !bytes_is_nocase(text, choices[0])) {
            return refuse_value(p, which,
                                (const char *)sqs_format(p, "It must be %s or %s", choices[0], choices[1]).ptr);
        }
        out->values[which] = bytes_str(choices[is_second]);
        return which == MANAGED_SSE && is_second
                   ? refuse_value(p, which, "belfry does not encrypt messages: encrypt its disks")
                   : OK;
    }
    if (which == REDRIVE || which == REDRIVE_ALLOW) {
        return which == REDRIVE ? parse_redrive(p, text, out) : parse_allow(p, text, &out->values[which]);
    }
    return text.len == 0
               ? OK
               : refuse_value(
                     p, which,
                     which == POLICY
                         ? "belfry has no IAM policies: share a queue with the publish and consume lists of its topic"
                         : "belfry has no KMS: encrypt its disks");
}

static enum err parse_tags(struct procedure *p, const struct sqs_list *list, bool removes, struct sqs_settings *out)
{
    for (size_t i = 0; i < list->len; i++) {
        struct sqs_pair tag = ((const struct sqs_pair *)list->items)[i];
        if (tag.key.len == 0 || tag.key.len > LIMIT_MAP_KEY_BYTES || text_chars(tag.value) > TAG_VALUE_CHARS ||
            bytes_start_with(tag.key, BYTES_LIT(SQS_RESERVED_TAG)) || !message_text_is_portable(tag.key) ||
            !message_text_is_portable(tag.value)) {
            return sqs_refuse(
                p, SQS_INVALID_PARAMETER,
                "A tag's key has 1 to 128 bytes and does not begin with aws:, and its value has up to 256 characters.");
        }
        tag.value = removes ? BYTES_NONE : tag.value.ptr != NULL ? tag.value : BYTES_LIT("");
        out->tags[out->tags_len++] = tag;
    }
    return OK;
}

enum err sqs_settings_parse(struct procedure *p, bool creates)
{
    struct sqs_state *st = p->state;
    const struct sqs_request *request = st->request;
    const struct step *action = st->in->route->op.steps;
    const bool is_fifo = sqs_is_fifo(st->queue.topic);
    struct sqs_settings *out = st->settings = arena_zalloc(p->arena, sizeof *out);
    if (action != sqs_set_steps) {
        TRY(parse_tags(p, action == sqs_untag_steps ? &request->tag_keys : &request->tags, action == sqs_untag_steps,
                       out));
    }
    for (size_t i = 0; (creates || action == sqs_set_steps) && i < request->attributes.len; i++) {
        const struct sqs_pair *given = (const struct sqs_pair *)request->attributes.items + i;
        enum attribute which = attribute_named(given->key);
        if (which >= ARN || (attributes[which].is_for_fifo && !is_fifo)) {
            return refuse_name(p, given->key);
        }
        TRY(parse_value(p, which, given->value, out));
    }
    if ((creates || out->values[FIFO].ptr != NULL) && bytes_is(out->values[FIFO], "true") != is_fifo) {
        return creates
                   ? sqs_refuse(p, SQS_INVALID_PARAMETER,
                                "The name of a queue ends with .fifo if, and only if, its attribute FifoQueue is true.")
                   : refuse_value(p, FIFO, "Modifying queue type is not supported");
    }
    for (enum attribute which = 0; which < ARN; which++) {
        const struct bytes value = out->values[which];
        if (attributes[which].tag != NULL && value.ptr != NULL) {
            out->tags[out->tags_len++] =
                (struct sqs_pair){0, bytes_str(attributes[which].tag), value.len > 0 ? value : BYTES_NONE};
        }
    }
    return OK;
}

static bool is_changed(const struct sqs_settings *settings, size_t from, struct bytes key)
{
    for (size_t i = from; i < settings->tags_len; i++) {
        if (bytes_eq(settings->tags[i].key, key)) {
            return true;
        }
    }
    return false;
}

static enum err apply_tags(struct procedure *p, const struct sqs_settings *settings, struct bytes tags,
                           struct put_in *put)
{
    static const struct field any = {.max = LIMIT_TOPIC_TAGS};
    struct field_map_draft draft = {0};
    struct field_map old = field_map_of(tags);
    struct bytes key, value;
    enum map_fault fault = MAP_GOOD;
    while (fault == MAP_GOOD && field_map_next(&old, &key, &value)) {
        fault = is_changed(settings, 0, key) ? MAP_GOOD : field_map_add(&draft, &any, key, value);
    }
    for (size_t i = 0; fault == MAP_GOOD && i < settings->tags_len; i++) {
        const struct sqs_pair *tag = &settings->tags[i];
        fault = tag->value.ptr == NULL || is_changed(settings, i + 1, tag->key)
                    ? MAP_GOOD
                    : field_map_add(&draft, &any, tag->key, tag->value);
    }
    FIELD_SET(put_in_fields, put, struct put_in, tags, field_map_end(&draft, p->arena));
    return fault == MAP_GOOD ? OK
                             : sqs_refuse(p, SQS_INVALID_PARAMETER, "The queue's tags are invalid. Reason: %s.",
                                          field_map_fault_detail(fault, &any, p->arena));
}

enum err sqs_settings_apply(struct procedure *p, struct bytes tags, struct put_in *put)
{
    const struct sqs_settings *settings = ((const struct sqs_state *)p->state)->settings;
    for (enum attribute which = 0; which < ARN; which++) {
        const struct bytes value = settings->values[which];
        void *to = (uint8_t *)put + attributes[which].of_put;
        uint64_t number;
        if (value.ptr == NULL || attributes[which].of_put == 0) {
            continue;
        }
        put->set.has |= field_bit(field_index(put_in_fields, attributes[which].of_put));
        if (text_parse_u64(value, &number)) {
            *(int64_t *)to = (int64_t)number * attributes[which].unit;
        } else {
            *(bool *)to = bytes_is(value, attributes[which].choices[1]);
        }
    }
    if (settings->has_redrive_policy) {
        FIELD_SET(put_in_fields, put, struct put_in, max_attempts, settings->max_receives);
    }
    return settings->tags_len > 0 ? apply_tags(p, settings, tags, put) : OK;
}

/* ---- what a queue has ---- */

/* Empty: it has none. */
static struct bytes value_of(struct procedure *p, enum attribute which, const struct sqs_queue *queue)
{
    const struct topic *topic = queue->topic;
    const void *setting = (const uint8_t *)topic + attributes[which].of_topic;
    const char *const *choices = attributes[which].choices;
    if ((attributes[which].is_for_fifo || which == FIFO) && !sqs_is_fifo(topic->name)) {
        return BYTES_NONE;
    }
    switch (which) {
    case MAX_SIZE: return number_text(p, (int64_t)topic_message_bytes_max(topic));
    case RETENTION:
        return number_text(p, topic_keeps_unfinished(topic, p->known) ? attributes[which].max
                                                                      : topic->retention_ms / attributes[which].unit);
    case FIFO: return BYTES_LIT("true");
    case THROUGHPUT: return bytes_str(choices[bytes_is(tag_value(topic, attributes[which].tag), choices[1])]);
    case MANAGED_SSE: return BYTES_LIT("false");
    case REDRIVE: return redrive_text(p, queue->dead_letter_queue, topic->max_attempts);
    case REDRIVE_ALLOW: return tag_value(topic, attributes[which].tag);
    case ARN: return sqs_arn(p, topic->name);
    case CREATED: return number_text(p, topic->created_at / 1000);
    case MODIFIED: return number_text(p, topic->updated_at / 1000);
    case VISIBLE: return number_text(p, queue->counts.visible);
    case NOT_VISIBLE: return number_text(p, queue->counts.not_visible);
    case DELAYED: return number_text(p, queue->counts.delayed);
    default: break;
    }
    if (attributes[which].of_topic == 0) {
        return BYTES_NONE;
    }
    return choices[0] != NULL ? bytes_str(choices[*(const bool *)setting])
                              : number_text(p, *(const int64_t *)setting / attributes[which].unit);
}

const char *sqs_settings_differ(struct procedure *p, const struct sqs_queue *queue)
{
    const struct sqs_settings *settings = ((const struct sqs_state *)p->state)->settings;
    for (enum attribute which = 0; which < ARN; which++) {
        if (which != FIFO && settings->values[which].ptr != NULL &&
            !bytes_eq(settings->values[which], value_of(p, which, queue))) {
            return attributes[which].name;
        }
    }
    return NULL;
}

static bool is_named(const struct sqs_list *names, enum attribute which)
{
    for (size_t i = 0; i < names->len; i++) {
        const struct bytes name = ((const struct sqs_pair *)names->items)[i].key;
        if (bytes_is(name, "All") || bytes_is(name, attributes[which].name)) {
            return true;
        }
    }
    return false;
}

enum err sqs_attribute_names_check(struct procedure *p, bool *out_wants_counts)
{
    const struct sqs_list *names = &((const struct sqs_state *)p->state)->request->attribute_names;
    *out_wants_counts = is_named(names, VISIBLE) || is_named(names, NOT_VISIBLE) || is_named(names, DELAYED);
    for (size_t i = 0; i < names->len; i++) {
        const struct bytes name = ((const struct sqs_pair *)names->items)[i].key;
        TRY(bytes_is(name, "All") || attribute_named(name) < ATTRIBUTES ? OK : refuse_name(p, name));
    }
    return OK;
}

void sqs_attributes_write(struct procedure *p, struct sqs_writer w, const struct sqs_queue *queue)
{
    const struct sqs_list *names = &((const struct sqs_state *)p->state)->request->attribute_names;
    sqs_open(w, "Attributes", '{');
    for (enum attribute which = 0; which < ATTRIBUTES; which++) {
        const struct bytes value = is_named(names, which) ? value_of(p, which, queue) : BYTES_NONE;
        if (value.len > 0) {
            sqs_pair(w, "Attribute", "Name", bytes_str(attributes[which].name), value);
        }
    }
    sqs_close(w, '}');
}
