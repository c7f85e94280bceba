/* Sends the users of a file to a node in batches, and reports the outcomes. */
#include "node/import/user_import.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "actors/imports/user.h"
#include "node/base/clock.h"
#include "node/base/json_out.h"
#include "node/base/limits.h"
#include "node/cli/operator.h"
#include "node/codec/json_parse.h"
#include "node/import/operator_import_report.h"
#include "node/import/user_check.h"
#include "node/import/user_columns.h"
#include "node/import/user_file.h"
#include "node/outbound/json_members.h"

enum { TRIES_MAX = 60 /* in a row, a second apart */, PROGRESS_USERS = 1000 };

struct queued_user {
    json_t *user;
    struct buf faults; /* a C string: why values are omitted, or why the line only disables */
    size_t line;
};

struct user_import {
    struct line *command;
    bool is_dry_run;
    struct user_file file;
    struct user_conversion conversion;
    struct user_checker checker;
    struct queued_user queue[LIMIT_IMPORT_USERS];
    size_t queued;
    size_t batch_max; /* halved after a failure, so that a slow cluster gets requests that it can finish in time */
    size_t counts[USER_REFUSED + 1], total, without_password, with_omissions, need_administrator, lack_reset_link;
};

static bool is_true(const json_t *object, const char *member)
{
    return json_is_true(json_object_get(object, member));
}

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
    if (import->lack_reset_link > 0) {
        report_line(
            "note: users with a password who get no reset link, because their address is unverified or missing: %zu",
            import->lack_reset_link);
    }
    if (import->with_omissions > 0) {
        report_line("note: users with omitted values: %zu", import->with_omissions);
    }
    if (import->need_administrator > 0) {
        report_line("note: users who need an administrator's password link: %zu", import->need_administrator);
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

/* A request takes each id once, and a line that disables may repeat one. */
static size_t batch_len(const struct user_import *import)
{
    size_t max = MIN(import->queued, import->batch_max);
    for (size_t len = 1; len < max; len++) {
        const json_t *user = import->queue[len].user;
        for (size_t i = 0; i < len && is_true(user, "only_disables"); i++) {
            if (bytes_eq(member_text(user, "external_id"), member_text(import->queue[i].user, "external_id"))) {
                return len;
            }
        }
    }
    return max;
}

/* Lowers *count to the number of users that fit a request's body. */
static int post_users(struct user_import *import, size_t *count, struct buf *response)
{
    struct buf body = {0};
    json_out_open(&body, NULL, '{');
    json_out_bool(&body, "dry_run", import->is_dry_run);
    if (import->checker.omits_invalid) {
        json_out_bool(&body, "omit_taken", true);
    }
    json_out_open(&body, "users", '[');
    for (size_t i = 0; i < *count; i++) {
        char *json = json_dumps(import->queue[i].user, JSON_COMPACT | JSON_SORT_KEYS);
        CHECK(json != NULL);
        if (i > 0 && body.len + strlen(json) + strlen(",]}") > LIMIT_BODY_BYTES) {
            *count = i;
        } else {
            json_out_raw(&body, NULL, bytes_str(json));
        }
        free(json);
    }
    buf_add_lit(&body, "]}");
    int status = operator_ask(import->command, "POST", "/v1/imported-users", buf_bytes(&body), response);
    buf_free(&body);
    return status;
}

static void dequeue(struct user_import *import, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        json_decref(import->queue[i].user);
        buf_free(&import->queue[i].faults);
    }
    import->queued -= count;
    memmove(import->queue, import->queue + count, import->queued * sizeof *import->queue);
}

static void record_result(struct user_import *import, const struct queued_user *queued, const json_t *result)
{
    const char *faults = (const char *)queued->faults.ptr, *detail = member_string_or_empty(result, "detail");
    struct buf text = {0};
    enum user_outcome outcome = USER_CREATED;
    while (outcome < USER_REFUSED && !member_has(result, "outcome", user_outcome_names[outcome])) {
        outcome++;
    }
    buf_printf(&text, "%s%s%s%c", faults, faults[0] != 0 && detail[0] != 0 ? ". " : "", detail, 0);
    bool is_imported = outcome != USER_REFUSED && outcome != USER_DELETED && !is_true(queued->user, "only_disables");
    bool omits = is_imported && (faults[0] != 0 || is_true(result, "omits_username") || is_true(result, "omits_email"));
    if (omits) {
        import->with_omissions++;
        report_line("omitted: line %zu: %s", queued->line, (const char *)text.ptr);
    }
    if (is_true(result, "needs_administrator")) {
        import->need_administrator++;
        report_line("note: line %zu: The user %s needs an administrator's password link", queued->line,
                    report_quote(json_object_get(queued->user, "external_id")).text);
    }
    if (is_true(result, "lacks_reset_link")) {
        import->lack_reset_link++;
    }
    bool has_detail = detail[0] != 0 && (!omits || outcome == USER_CONFLICT);
    record_outcome(import, queued->line, outcome, has_detail ? (const char *)text.ptr : NULL);
    buf_free(&text);
}

static int record_results(struct user_import *import, const json_t *results, size_t count)
{
    if (json_array_size(results) != count) {
        report_line("belfry: the response has no result for each user; check that --url leads to a node");
        return END_FAILED;
    }
    for (size_t i = 0; i < count; i++) {
        record_result(import, &import->queue[i], json_array_get(results, i));
    }
    dequeue(import, count);
    return END_GOOD;
}

static int flush(struct user_import *import)
{
    int end = END_GOOD;
    for (unsigned tries = 1; end == END_GOOD && import->queued > 0; tries++) {
        struct buf body = {0};
        size_t count = batch_len(import);
        int status = post_users(import, &count, &body);
        json_t *response = body.len == 0 ? NULL : json_parse(buf_bytes(&body), 0, NULL);
        bool is_transient = status == 429 || status == 503 || status == 504;
        if (status == 200) {
            end = record_results(import, json_object_get(response, "results"), count);
            import->batch_max = MIN(import->batch_max + 1 + import->batch_max / 100, LIMIT_IMPORT_USERS);
            tries = 0;
        } else if ((status == 413 || status == 422) && count > LIMIT_IMPORT_STEP_USERS) {
            import->batch_max = LIMIT_IMPORT_STEP_USERS; /* a proxy, or a node that is not upgraded yet, takes less */
        } else if (is_transient && tries < TRIES_MAX) {
            if (status != 429) {
                import->batch_max = (import->batch_max + 1) / 2;
            }
            (void)sleep(1);
        } else {
            end = operator_answer(import->command, status, &body,
                                  "this node does not serve the admin API at this address");
            end = MAX(end, END_FAILED);
        }
        json_decref(response);
        buf_free(&body);
    }
    return end;
}

/* ---- lines ---- */

static void note_password(struct user_import *import, json_t *user)
{
    if (is_true(user, "has_second_factor") && member_text(user, "totp_secret").len == 0) {
        report_line("note: line %zu: The password is left out, because the second factor cannot be imported",
                    import->file.line);
        CHECK(json_object_set_new(user, "password_hash", json_string("")) == 0);
    } else if (member_text(user, "password_hash").len == 0) {
        import->without_password++;
    }
}

/* A refused line that disables its user is sent all the same, with nothing else. */
static void enqueue(struct user_import *import, json_t *record)
{
    struct user_conversion *conversion = &import->conversion;
    struct queued_user queued = {.line = import->file.line};
    conversion->is_csv = import->checker.is_csv = import->file.header != NULL;
    bool is_converted = user_columns_convert(record, conversion);
    json_t *ban = user_check_ban(conversion->user);
    if (is_converted) {
        note_password(import, conversion->user);
    } else {
        buf_add_str(&queued.faults, conversion->fault);
    }
    bool is_accepted = is_converted && user_check(&import->checker, conversion->user, queued.line, &queued.faults);
    queued.user = json_incref(is_accepted ? conversion->user : ban);
    buf_add_char(&queued.faults, 0);
    if (queued.user == NULL) {
        record_outcome(import, queued.line, USER_REFUSED, (const char *)queued.faults.ptr);
        buf_free(&queued.faults);
    } else {
        import->queue[import->queued++] = queued;
    }
    json_decref(ban);
    json_decref(conversion->user);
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
    return import->counts[USER_REFUSED] + import->counts[USER_CONFLICT] + import->with_omissions > 0 ? END_FAILED
                                                                                                     : END_GOOD;
}

int operator_import_users(struct line *line)
{
    struct user_import import = {.command = line,
                                 .is_dry_run = line->options[OPTION_DRY_RUN] != NULL,
                                 .conversion = {.wall_ms = clock_wall_ms(clock_system()), .ignored = json_object()},
                                 .batch_max = LIMIT_IMPORT_USERS};
    int end = END_FAILED;
    user_checker_init(&import.checker, line->options[OPTION_OMIT_INVALID] != NULL);
    if (user_file_open(&import.file, line->words[0], line->options[OPTION_ENCODING])) {
        end = import_file(&import);
    } else {
        report_line("belfry: %.200s: %s; nothing was done", line->words[0], import.file.fault);
    }
    dequeue(&import, import.queued);
    user_file_close(&import.file);
    json_decref(import.conversion.ignored);
    user_checker_close(&import.checker);
    return end;
}
