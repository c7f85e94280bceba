/* belfry topics import. It reads the file twice: to check it, and then to send it. Whatever exists already stays. */
#include "actors/queue/export/exported.h"
#include "actors/queue/interface/operations.h"
#include "actors/schedules/record.h"
#include "node/base/json_out.h"
#include "node/base/text.h"
#include "node/cli/export_file.h"
#include "node/cli/operator_json.h"
#include "node/cli/topic_file.h"
#include "node/codec/field_any.h"
#include "node/codec/json_member.h"

enum { LINE_BYTES = 8 << 20, BATCH_BYTES = 512 << 10 };

struct topic_line {
    struct fieldset set;
    int64_t belfry_topic, export_id;
    struct bytes topic, group, schedule, settings, not_carried;
    struct exported_message message;
    bool end;
};
static const struct field line_fields[] = {FIELD_INT(1, topic_line, belfry_topic, 1, INT64_MAX, 0),
                                           FIELD_INT(2, topic_line, export_id, 1, INT64_MAX, 0),
                                           FIELD_STRING(3, topic_line, topic, 1, LIMIT_TOPIC_BYTES, 0),
                                           FIELD_STRING(4, topic_line, group, 1, LIMIT_TOPIC_BYTES, 0),
                                           FIELD_STRING(5, topic_line, schedule, 1, LIMIT_TOPIC_BYTES, 0),
                                           FIELD_ANY(6, topic_line, settings, LIMIT_BODY_BYTES, FIELD_TEXT),
                                           FIELD_OBJECT(7, topic_line, message, imported_message_fields, 0),
                                           FIELD_STRING(8, topic_line, not_carried, 1, 1024, 0),
                                           FIELD_BOOL(9, topic_line, end, 0),
                                           FIELDS_END};
#define HAS(member) FIELD_HAS(line_fields, line, struct topic_line, member)

struct importer {
    struct topic_requests requests;
    struct export_reader reader;
    struct arena arena; /* of one line */
    struct buf topic, owner, body;
    /* From the first reading. */
    int64_t export_id, sequence, messages;
    json_t *groups; /* its keys are their names */
    bool has_ended;
    /* The messages that are not sent yet. */
    struct buf batch;
    int64_t batch_len, batch_partition;
    long long unsent_line;
    uint64_t imported;
};

static void print_note(const char *before, struct bytes text)
{
    (void)fputs(before, stderr);
    operator_write_json_text(stderr, text);
    (void)fputc('\n', stderr);
}

/* ---- checking ---- */

static int refuse_line(const struct importer *importer, const char *reason)
{
    return export_fail("%s, line %lld: %s", importer->reader.name, importer->reader.number, reason);
}

static int refuse_fields(struct importer *importer, const struct field_errors *errors)
{
    if (errors->len == 0) {
        const struct bytes text = bytes_of(importer->reader.text, importer->reader.len);
        return refuse_line(importer, text_utf8_prefix(text) < text.len
                                         ? "it is not UTF-8"
                                         : "it is not one whole JSON object, as belfry topics export writes them");
    }
    (void)refuse_line(importer, "this is not what belfry topics export writes");
    importer->body.len = 0;
    json_out_str(&importer->body, NULL, errors->rows[0].pointer);
    buf_printf(&importer->body, ": %s", errors->rows[0].detail);
    print_note("  ", buf_bytes(&importer->body));
    return END_FAILED;
}

static enum err check_fields(struct importer *importer, const struct topic_line *line, struct field_errors *errors)
{
    struct arena *arena = &importer->arena;
    if (HAS(topic)) {
        return field_decode_json(put_in_fields, NULL, line->settings, arena, &(struct put_in){0}, errors);
    }
    if (HAS(group)) {
        return field_decode_json(put_group_in_fields, NULL, line->settings, arena, &(struct put_group_in){0}, errors);
    }
    if (HAS(schedule)) {
        return field_decode_json(schedule_put_fields, NULL, line->settings, arena, &(struct topic_schedule){0}, errors);
    }
    return HAS(message) ? field_check_required(imported_message_fields, &line->message, arena, errors) : OK;
}

static bool has_unknown_group(const struct importer *importer, struct bytes jobs)
{
    for (struct bytes packed; field_objects_next(&jobs, &packed);) {
        struct exported_job job = {0};
        CHECK(field_unpack(exported_job_fields, packed, &job) == OK);
        if (json_object_getn(importer->groups, (const char *)job.group.ptr, job.group.len) == NULL) {
            return true;
        }
    }
    return false;
}

static int check_line(struct importer *importer, const struct topic_line *line)
{
    struct field_errors errors = {0};
    if (importer->has_ended) {
        return refuse_line(importer, "there is text after the end of the export");
    }
    if ((importer->export_id == 0) != HAS(topic) || HAS(topic) != (HAS(belfry_topic) && HAS(export_id))) {
        return refuse_line(importer, "the first line, and no other, must have belfry_topic, export_id and topic");
    }
    const int with_settings = HAS(topic) + HAS(group) + HAS(schedule);
    if (with_settings + HAS(message) + HAS(not_carried) + line->end != 1 ||
        (with_settings == 1) != bytes_start_with(line->settings, BYTES_LIT("{"))) {
        return refuse_line(importer, "a line has one message, or the settings of one topic, group or schedule");
    }
    if (check_fields(importer, line, &errors) != OK) {
        return refuse_fields(importer, &errors);
    }
    if (HAS(message) ? line->message.sequence <= importer->sequence : HAS(group) && importer->messages > 0) {
        return refuse_line(importer, "the line is repeated or out of order");
    }
    if (has_unknown_group(importer, line->message.jobs)) {
        return refuse_line(importer, "a job names a group that the file does not have");
    }
    if (HAS(group)) {
        CHECK(json_object_setn_new(importer->groups, (const char *)line->group.ptr, line->group.len, json_true()) == 0);
    } else if (HAS(topic)) {
        importer->export_id = line->export_id;
        buf_add_bytes(&importer->topic, line->topic);
    } else if (HAS(message)) {
        importer->sequence = line->message.sequence;
        importer->messages++;
    }
    importer->has_ended = line->end;
    return END_GOOD;
}

static int read_lines(struct importer *importer, int (*visit)(struct importer *, const struct topic_line *))
{
    struct export_reader *reader = &importer->reader;
    int end = END_GOOD;
    reader->number = 0;
    if (fseek(reader->in, 0, SEEK_SET) != 0) {
        return export_fail("%s is read twice, so it cannot be a pipe", reader->name);
    }
    while (end == END_GOOD && export_reader_next(reader)) {
        struct topic_line line = {0};
        struct field_errors errors = {0};
        enum err err =
            field_decode_json(line_fields, NULL, bytes_of(reader->text, reader->len), &importer->arena, &line, &errors);
        (void)field_any_take_json(&line.settings);
        if (line.belfry_topic > TOPIC_FILE_FORMAT) {
            end = refuse_line(importer, "a newer release wrote this file: import it with that one");
        } else {
            end = err == OK ? visit(importer, &line) : refuse_fields(importer, &errors);
        }
        arena_close(&importer->arena);
        importer->arena = (struct arena){0};
    }
    if (end == END_GOOD && (ferror(reader->in) != 0 || !importer->has_ended)) {
        return refuse_line(importer, "the file is incomplete: an export ends with {\"end\":true}");
    }
    return end;
}

/* ---- settings ---- */

static int send_request(struct importer *importer, const char *method, const char *path, struct bytes name,
                        struct bytes body)
{
    return topic_request(&importer->requests, method, path, name, body) ? END_GOOD
                                                                        : topic_request_failure(&importer->requests);
}

/* *out is {} if there is no such resource, and lasts as long as the line. */
static int get_existing(struct importer *importer, const char *path, struct bytes name, struct bytes *out)
{
    *out = BYTES_LIT("{}");
    if (topic_request(&importer->requests, "GET", path, name, BYTES_NONE)) {
        *out = arena_copy(&importer->arena, buf_bytes(&importer->requests.response));
        return END_GOOD;
    }
    return importer->requests.status == 404 ? END_GOOD : topic_request_failure(&importer->requests);
}

/* Finds an account by its id, since its name may have passed to another user; or by the name that the operator has put
 * in its place. *out is {} if there is none. */
static int find_account(struct importer *importer, struct bytes account, struct bytes *out)
{
    struct bytes page;
    struct id id;
    if (!id_parse(account, &id)) {
        return get_existing(importer, "/v1/users/[]", account, out);
    }
    int end = get_existing(importer, "/v1/users?q=[]", account, &page);
    for (struct bytes items = json_member(page, "items"); json_next_object(&items, out);) {
        if (bytes_eq(topic_json_word(*out, "id"), account)) {
            return end;
        }
    }
    *out = BYTES_LIT("{}");
    return end;
}

/* Another user may have taken the topic's name, and must not get its messages. */
static int check_owner(struct importer *importer, struct bytes settings, struct bytes existing)
{
    const struct bytes wanted = topic_json_word(settings, "owner"), present = topic_json_word(existing, "owner");
    struct bytes account = BYTES_LIT("{}");
    int end =
        wanted.len + present.len > 0 ? find_account(importer, wanted.len > 0 ? wanted : present, &account) : END_GOOD;
    if (end != END_GOOD) {
        return end;
    }
    if (wanted.len > 0 && bytes_is(account, "{}")) {
        return refuse_line(importer, "this cluster does not have the topic's owner: set \"owner\" to a username");
    }
    const bool is_same = wanted.len > 0 ? bytes_eq(topic_json_word(account, "id"), present)
                                        : bytes_is(topic_json_word(account, "role"), "admin");
    if (present.len > 0 && !is_same) {
        return export_fail("the topic exists, and has another owner: transfer it, or import under another name");
    }
    buf_add_bytes(&importer->owner, json_member(account, "username"));
    return END_GOOD;
}

/* Returns the settings that the resource does not have yet, and reports those that differ. */
static struct bytes missing_settings(struct importer *importer, const struct field *fields, struct bytes name,
                                     struct bytes settings, struct bytes existing)
{
    struct buf *body = &importer->body;
    body->len = 0;
    buf_add_char(body, '{');
    for (const struct field *field = fields; field->name != NULL; field++) {
        const struct bytes wanted = json_member(settings, field->name), present = json_member(existing, field->name);
        const bool is_owner = strcmp(field->name, "owner") == 0;
        /* A limit or a new owner could erase what an existing topic has. */
        const bool may_add = present.len == 0 && (fields != put_in_fields || bytes_is(existing, "{}"));
        if (wanted.len > 0 && may_add) {
            json_out_raw(body, field->name, is_owner && importer->owner.len > 0 ? buf_bytes(&importer->owner) : wanted);
        } else if (wanted.len > 0 && !bytes_eq(wanted, present) && !(is_owner && present.len > 0)) {
            (void)fprintf(stderr, "not carried: %.*s exists, and keeps its own %s", (int)name.len,
                          (const char *)name.ptr, field->name);
            print_note(" instead of ", wanted);
        }
    }
    buf_add_char(body, '}');
    return buf_bytes(body);
}

/* The PUT also completes a topic or a group that an interruption has left in only some partitions. */
static int put_topic(struct importer *importer, struct bytes settings)
{
    const char *path = "/v1/topics/{}";
    struct bytes existing;
    int end = get_existing(importer, path, BYTES_NONE, &existing);
    if (end == END_GOOD) {
        end = check_owner(importer, settings, existing);
    }
    if (end != END_GOOD) {
        return end;
    }
    if (!bytes_is(existing, "{}") &&
        !bytes_eq(json_member(existing, "partitions"), json_member(settings, "partitions"))) {
        return export_fail("the topic exists with another number of partitions: import under another name");
    }
    return send_request(importer, "PUT", path, BYTES_NONE,
                        missing_settings(importer, put_in_fields, importer->requests.topic, settings, existing));
}

/* A worker that kept polling has created its group again, without settings. */
static int put_group(struct importer *importer, struct bytes name, struct bytes settings)
{
    const char *path = "/v1/topics/{}/groups/[]";
    struct bytes existing;
    int end = get_existing(importer, path, name, &existing);
    if (end != END_GOOD) {
        return end;
    }
    return send_request(importer, "PUT", path, name,
                        missing_settings(importer, put_group_in_fields, name, settings, existing));
}

static int put_schedule(struct importer *importer, struct bytes name, struct bytes settings)
{
    const char *path = "/v1/topics/{}/schedules/[]";
    struct bytes existing;
    int end = get_existing(importer, path, name, &existing);
    if (!bytes_is(existing, "{}")) {
        print_note("not carried: a schedule that exists already: ", name);
    } else if (end == END_GOOD) {
        end = send_request(importer, "PUT", path, name, settings);
    }
    return end;
}

/* ---- messages ---- */

static int send_batch(struct importer *importer)
{
    uint64_t imported;
    buf_add_lit(&importer->batch, "]}");
    int end = send_request(importer, "POST", "/v1/cluster/topics/{}/import", BYTES_NONE, buf_bytes(&importer->batch));
    if (end == END_GOOD &&
        text_parse_u64(json_member(buf_bytes(&importer->requests.response), "imported"), &imported)) {
        importer->imported += imported;
    }
    importer->batch.len = 0;
    importer->batch_len = 0;
    return end;
}

/* Writes the JSON again, since a tool that has escaped the line may have made it too large for a request. */
static void add_to_batch(struct importer *importer, const struct exported_message *message)
{
    if (importer->batch_len++ == 0) {
        buf_printf(&importer->batch, "{\"export_id\":%lld,\"messages\":[", (long long)importer->export_id);
        importer->batch_partition = message->partition;
    }
    importer->body.len = 0;
    field_pack(&importer->body, imported_message_fields, message);
    json_out_key(&importer->batch, NULL);
    CHECK(field_json_from_pack(&importer->batch, imported_message_fields, buf_bytes(&importer->body)) == OK);
}

static int send_line(struct importer *importer, const struct topic_line *line)
{
    const bool fits = HAS(message) && line->message.partition == importer->batch_partition &&
                      importer->batch_len < LIMIT_PAGE && importer->batch.len + importer->reader.len < BATCH_BYTES;
    int end = importer->batch_len > 0 && !fits ? send_batch(importer) : END_GOOD;
    if (end != END_GOOD) {
        return end;
    }
    if (importer->batch_len == 0) {
        importer->unsent_line = importer->reader.number;
    }
    if (HAS(topic)) {
        end = put_topic(importer, line->settings);
    } else if (HAS(group)) {
        end = put_group(importer, line->group, line->settings);
    } else if (HAS(schedule)) {
        end = put_schedule(importer, line->schedule, line->settings);
    } else if (HAS(message)) {
        add_to_batch(importer, &line->message);
    } else if (HAS(not_carried)) {
        print_note("not carried: ", line->not_carried);
    }
    return end;
}

int operator_topic_import(struct line *line)
{
    struct importer importer = {.requests.line = line, .groups = json_object()};
    int end = export_reader_open(&importer.reader, line->words[0], "topics", LINE_BYTES);
    if (end == END_GOOD) {
        end = read_lines(&importer, check_line);
    }
    if (end == END_GOOD) {
        importer.requests.topic = line->words_len > 1 ? bytes_str(line->words[1]) : buf_bytes(&importer.topic);
        end = read_lines(&importer, send_line);
    }
    if (end == END_GOOD) {
        (void)printf(line->json ? "{\"imported\":%lld,\"already_imported\":%lld}\n"
                                : "imported messages: %lld, already imported: %lld\n",
                     (long long)importer.imported, (long long)importer.messages - (long long)importer.imported);
    } else if (importer.unsent_line > 0) {
        (void)export_fail("the import stopped at the request for line %lld; repeating it stores nothing twice",
                          importer.unsent_line);
    }
    export_reader_close(&importer.reader);
    buf_free(&importer.requests.response);
    json_decref(importer.groups);
    buf_free(&importer.topic);
    buf_free(&importer.owner);
    buf_free(&importer.body);
    buf_free(&importer.batch);
    return end;
}
