/* Checks the users of a file, sends them to a node in batches, and reports the outcomes. */
#include "node/import/user_import.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "actors/auth/auth.h"
#include "actors/imports/user.h"
#include "node/base/clock.h"
#include "node/base/json_out.h"
#include "node/base/map.h"
#include "node/cli/operator.h"
#include "node/codec/json_parse.h"
#include "node/codec/json_tree.h"
#include "node/import/operator_import_report.h"
#include "node/import/user_columns.h"
#include "node/import/user_file.h"
#include "node/outbound/json_members.h"

enum { TRIES_MAX = 60 /* in a row, a second apart */, PROGRESS_USERS = 1000 };

/* An id, a username or an address of an earlier line. A dry run stores nothing, so the node cannot find repetitions. */
struct seen_name {
    struct digest digest;
    size_t line;
};

struct queued_user {
    char *json;
    size_t line;
};

struct user_import {
    struct line *command;
    bool is_dry_run;
    struct user_file file;
    struct user_conversion conversion;
    struct map seen;
    struct arena seen_memory;
    struct queued_user queue[LIMIT_IMPORT_USERS];
    size_t queued;
    size_t batch_max; /* halved after a failure, so that a slow cluster gets requests that it can finish in time */
    size_t counts[USER_REFUSED + 1], total, without_password;
};

/* ---- the report ---- */

static void record_outcome(struct user_import *import, size_t line, enum user_outcome outcome, const char *detail)
{
    import->counts[outcome]++;
    if (detail != NULL) {
        report_line("%s: line %zu: %s", user_outcome_names[outcome], line, detail);
    }
    if (++import->total % PROGRESS_USERS == 0) {
        size_t size = import->file.text.len;
        report_line("progress: %zu users, %zu%% of the file", import->total,
                    (size - import->file.cursor.rest.len) * 100 / size);
    }
}

static void print_notes(const struct user_import *import)
{
    json_t *ignored = import->conversion.ignored;
    struct buf names = {0};
    for (void *at = json_object_iter(ignored); at != NULL; at = json_object_iter_next(ignored, at)) {
        buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", json_object_iter_key(at));
    }
    if (names.len > 0) {
        report_line("skipped: the columns %.*s", (int)names.len, (const char *)names.ptr);
    }
    if (import->without_password > 0) {
        report_line("note: users without a password in the file: %zu", import->without_password);
    }
    buf_free(&names);
}

static void print_counts(const struct user_import *import)
{
    struct buf text = {0};
    if (import->command->json) {
        json_out_open(&text, NULL, '{');
        json_out_bool(&text, "dry_run", import->is_dry_run);
        for (size_t i = 0; i < ARRAY_LEN(import->counts); i++) {
            json_out_int(&text, user_outcome_names[i], (int64_t)import->counts[i]);
        }
        buf_add_char(&text, '}');
    } else {
        buf_add_str(&text, import->is_dry_run ? "dry run: " : "");
        for (size_t i = 0; i < ARRAY_LEN(import->counts); i++) {
            buf_printf(&text, "%s%s %zu", i > 0 ? ", " : "", user_outcome_names[i], import->counts[i]);
        }
    }
    (void)printf("%.*s\n", (int)text.len, (const char *)text.ptr);
    buf_free(&text);
}

/* ---- requests ---- */

static int post_users(struct user_import *import, size_t count, struct buf *response)
{
    struct buf body = {0};
    json_out_open(&body, NULL, '{');
    json_out_bool(&body, "dry_run", import->is_dry_run);
    json_out_open(&body, "users", '[');
    for (size_t i = 0; i < count; i++) {
        json_out_raw(&body, NULL, bytes_str(import->queue[i].json));
    }
    buf_add_lit(&body, "]}");
    int status = operator_ask(import->command, "POST", "/v1/imported-users", buf_bytes(&body), response);
    buf_free(&body);
    return status;
}

static void dequeue(struct user_import *import, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free(import->queue[i].json);
    }
    import->queued -= count;
    memmove(import->queue, import->queue + count, import->queued * sizeof *import->queue);
}

static int record_results(struct user_import *import, const json_t *results, size_t count)
{
    if (json_array_size(results) != count) {
        report_line("belfry: the response has no result for each user; check that --url leads to a node");
        return END_FAILED;
    }
    for (size_t i = 0; i < count; i++) {
        const json_t *result = json_array_get(results, i);
        enum user_outcome outcome = USER_CREATED;
        while (outcome < USER_REFUSED && !member_has(result, "outcome", user_outcome_names[outcome])) {
            outcome++;
        }
        record_outcome(import, import->queue[i].line, outcome, member_string(result, "detail"));
    }
    dequeue(import, count);
    return END_GOOD;
}

static int flush(struct user_import *import)
{
    int end = END_GOOD;
    for (unsigned tries = 1; end == END_GOOD && import->queued > 0; tries++) {
        struct buf body = {0};
        size_t count = MIN(import->queued, import->batch_max);
        int status = post_users(import, count, &body);
        json_t *response = body.len == 0 ? NULL : json_parse(buf_bytes(&body), 0, NULL);
        bool is_transient =
            (status == 429 || status == 503 || status == 504) && !member_has(response, "code", err_code(ERR_UPGRADING));
        if (status == 200) {
            end = record_results(import, json_object_get(response, "results"), count);
            import->batch_max = MIN(import->batch_max + 1, LIMIT_IMPORT_USERS);
            tries = 0;
        } else if (is_transient && tries < TRIES_MAX) {
            if (status != 429) {
                import->batch_max = (import->batch_max + 1) / 2;
            }
            (void)sleep(1);
        } else {
            end = operator_answer(import->command, status, &body,
                                  "this node runs an older release, or does not serve the admin API at this address");
            end = MAX(end, END_FAILED);
        }
        json_decref(response);
        buf_free(&body);
    }
    return end;
}

/* ---- lines ---- */

static bool is_seen_name(const void *item, const void *digest)
{
    return memcmp(&((const struct seen_name *)item)->digest, digest, sizeof(struct digest)) == 0;
}

/* Returns a fault if an earlier line has one of the user's names. Otherwise remembers them. */
static const char *check_unique(struct user_import *import, const struct imported_user *user, struct arena *arena)
{
    static const char *const nouns[] = {"id", "username", "email address"};
    const struct bytes keys[] = {user->external_id, name_key(NAME_USERNAME, user->username, arena),
                                 name_key(NAME_EMAIL, user->email, arena)};
    size_t count = ARRAY_LEN(keys) - (user->email.len == 0);
    struct seen_name *names = arena_alloc(&import->seen_memory, count * sizeof *names);
    for (size_t i = 0; i < count; i++) {
        names[i] = (struct seen_name){digest_of(bytes_str(nouns[i]), keys[i]), import->file.line};
        const struct seen_name *seen =
            map_find(&import->seen, map_hash(digest_bytes(&names[i].digest)), &names[i].digest);
        if (seen != NULL) {
            (void)snprintf(import->conversion.fault, USER_FAULT_BYTES, "Line %zu has the same %s", seen->line,
                           nouns[i]);
            return import->conversion.fault;
        }
    }
    for (size_t i = 0; i < count; i++) {
        map_add(&import->seen, map_hash(digest_bytes(&names[i].digest)), &names[i]);
    }
    return NULL;
}

/* A request nests the user two levels deeper. Returns a fault, or NULL. */
static const char *check_depth(const char *json, struct arena *arena)
{
    struct json_tree tree = {0};
    struct buf nested = {0};
    const char *detail = NULL;
    buf_printf(&nested, "[[%s]]", json);
    bool is_valid = json_tree_parse(&tree, buf_bytes(&nested), arena, &detail);
    json_tree_close(&tree);
    buf_free(&nested);
    return is_valid ? NULL : detail;
}

/* Checks as the node would, which refuses a whole request for one value that is too long. Returns a fault, or NULL. */
static const char *check_user(struct user_import *import, const char *json, struct arena *arena)
{
    struct imported_user user = {0};
    struct field_errors errors = {0};
    enum err err = field_decode_json(imported_user_fields, NULL, bytes_str(json), arena, &user, &errors);
    if (errors.len > 0) {
        (void)snprintf(import->conversion.fault, USER_FAULT_BYTES, "%s: %s", errors.rows[0].pointer + 1,
                       errors.rows[0].detail);
        return import->conversion.fault;
    }
    if (err != OK) {
        return errors.json_detail != NULL ? errors.json_detail : err_title(err);
    }
    if (user.external_id.len == 0) {
        return "The user has no id";
    }
    const char *fault = imported_user_normalize(&user, arena);
    if (fault == NULL && user.claims.len > 0) {
        fault = check_depth(json, arena);
    }
    return fault != NULL ? fault : check_unique(import, &user, arena);
}

static void enqueue(struct user_import *import, json_t *record)
{
    struct user_conversion *conversion = &import->conversion;
    struct arena arena = {0};
    const char *fault = conversion->fault;
    char *json = NULL;
    if (user_columns_convert(record, conversion)) {
        json = json_dumps(conversion->user, JSON_COMPACT | JSON_SORT_KEYS);
        CHECK(json != NULL);
        fault = check_user(import, json, &arena);
    }
    if (fault != NULL) {
        record_outcome(import, import->file.line, USER_REFUSED, fault);
        free(json);
    } else {
        import->queue[import->queued++] = (struct queued_user){json, import->file.line};
        if (conversion->has_second_factor) {
            report_line("note: line %zu: The password is left out, because the second factor cannot be imported",
                        import->file.line);
        } else if (member_text(conversion->user, "password_hash").len == 0) {
            import->without_password++;
        }
    }
    json_decref(conversion->user);
    arena_close(&arena);
}

static int import_file(struct user_import *import)
{
    int end = END_GOOD;
    for (json_t *record; end == END_GOOD && user_file_next(&import->file, &record); json_decref(record)) {
        if (record == NULL) {
            record_outcome(import, import->file.line, USER_REFUSED, import->file.fault);
        } else {
            enqueue(import, record);
        }
        if (import->queued == LIMIT_IMPORT_USERS) {
            end = flush(import);
        }
    }
    if (end == END_GOOD) {
        end = flush(import);
    }
    print_notes(import);
    print_counts(import);
    if (end != END_GOOD) {
        report_line("belfry: the import stopped at line %zu; run the same command to resume it", import->queue[0].line);
        return end;
    }
    return import->counts[USER_REFUSED] + import->counts[USER_CONFLICT] > 0 ? END_FAILED : END_GOOD;
}

int operator_import_users(struct line *line)
{
    struct user_import import = {.command = line,
                                 .is_dry_run = line->options[OPTION_DRY_RUN] != NULL,
                                 .conversion = {.wall_ms = clock_wall_ms(clock_system()), .ignored = json_object()},
                                 .batch_max = LIMIT_IMPORT_USERS};
    int end = END_FAILED;
    map_init(&import.seen, is_seen_name);
    if (user_file_open(&import.file, line->words[0], line->options[OPTION_ENCODING])) {
        end = import_file(&import);
    } else {
        report_line("belfry: %.200s: %s; nothing was done", line->words[0], import.file.fault);
    }
    dequeue(&import, import.queued);
    user_file_close(&import.file);
    json_decref(import.conversion.ignored);
    map_close(&import.seen);
    arena_close(&import.seen_memory);
    return end;
}
