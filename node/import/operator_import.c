/* belfry import: reads a product's dump, and sends its things to the cluster, one type after the other. */
#include "node/import/operator_import.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "actors/imports/deleted.h"
#include "actors/imports/limits.h"
#include "node/base/last_words.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/cli/operator.h"
#include "node/cli/operator_table.h"
#include "node/import/import_text.h"
#include "node/import/operator_dump.h"
#include "node/import/operator_import_accounts.h"
#include "node/import/operator_import_report.h"
#include "node/import/operator_import_select.h"
#include "node/import/operator_import_values.h"
#include "node/import/operator_rows.h"
#include "node/outbound/json_members.h"

enum { TRIES = 30 /* of a request, a second apart */, BODY_BYTES = LIMIT_BODY_BYTES - 64 };

struct import {
    struct line *line;
    char path[64];
    struct conversion file;
    json_t *ids[THING_TYPES];    /* of its things, as the keys of an object */
    json_t *gone[THING_TYPES];   /* things that came earlier and are not among them */
    json_t *counts[THING_TYPES]; /* by outcome */
    json_t *failed[THING_TYPES]; /* ids of those that were refused in this run, as keys */
    bool refused;
    /* The next request. */
    struct buf body;
    json_t *batch;
};

/* ---- the account of it ---- */

static void count(struct import *import, int type, const char *outcome, size_t more)
{
    json_int_t before = json_integer_value(json_object_get(import->counts[type], outcome));
    CHECK(json_object_set_new(import->counts[type], outcome, json_integer(before + (json_int_t)more)) == 0);
}

static void tell(struct import *import, int type, const json_t *thing, const char *outcome, const char *note)
{
    count(import, type, outcome, 1);
    import->refused = import->refused || strcmp(outcome, "refused") == 0;
    if (note[0] != 0) {
        report_record(outcome, thing, note);
    }
}

static void settle(struct import *import, int type, const json_t *thing, const char *outcome, const char *note)
{
    if (strcmp(outcome, "refused") == 0) {
        CHECK(json_object_set_new_nocheck(import->failed[type], member_string_or_empty(thing, "id"), json_true()) == 0);
    }
    bool deleted = strcmp(note, IMPORT_NOTE_STAYS_DELETED) == 0;
    tell(import, type, thing, deleted ? "deleted" : outcome, deleted ? "" : note);
}

static const char *column_of(const struct import *import, int type, const char *member)
{
    const char *column = member_string_or_empty(import->file.columns[type], member);
    return column[0] == 0 ? member : column;
}

static void print_counts(const struct import *import)
{
    static const struct column columns[] = {{"TYPE", "thing"},
                                            {"NEW", "new"},
                                            {"CHANGED", "changed"},
                                            {"UNCHANGED", "same"},
                                            {"REFUSED", "refused"},
                                            {"REMOVED", "removed"},
                                            {"NOT IN FILE", "left"},
                                            {"DELETED HERE", "deleted"},
                                            {0}};
    json_t *items = json_array();
    for (int type = 0; type < THING_TYPES; type++) {
        if (json_array_size(import->file.things[type]) + json_array_size(import->gone[type]) > 0) {
            CHECK(json_array_append(items, import->counts[type]) == 0);
        }
    }
    if (import->line->json) {
        (void)fputs("{\"items\":", stdout);
        (void)json_dumpf(items, stdout, JSON_COMPACT);
        (void)puts("}");
    } else {
        listing_print(&(struct listing){.columns = columns}, items);
    }
    json_decref(items);
}

/* ---- requests: each may be sent again ---- */

static int ask(struct import *import, const char *method, const char *path, struct bytes body, json_t **out)
{
    struct buf answer = {0};
    int status = operator_insist(import->line, TRIES, method, path, body, &answer);
    *out = status == 200 ? json_loadb((const char *)answer.ptr, answer.len, 0, NULL) : NULL;
    if (status != 200) {
        return operator_answer(import->line, status, &answer, "this node does not serve the admin API at this address");
    }
    buf_free(&answer);
    return *out == NULL ? END_FAILED : END_GOOD;
}

static int flush(struct import *import, int type)
{
    json_t *answer = NULL;
    if (json_array_size(import->batch) == 0) {
        return END_GOOD;
    }
    buf_add_lit(&import->body, "]}");
    int end = ask(import, "POST", import->path, buf_bytes(&import->body), &answer);
    const json_t *results = json_object_get(answer, "results");
    for (size_t i = 0; i < json_array_size(results); i++) {
        const json_t *result = json_array_get(results, i);
        settle(import, type, json_array_get(import->batch, i), member_string_or_empty(result, "outcome"),
               member_string_or_empty(result, "note"));
    }
    json_decref(answer);
    import->body.len = 0;
    (void)json_array_clear(import->batch);
    return end;
}

/* Only the escapes in pg_dump's rows, such as \351, get this far with another encoding. */
static void explain_encoding(const struct import *import, int type, json_t *thing, char *why, size_t why_cap)
{
    for (void *at = json_object_iter(thing); at != NULL; at = json_object_iter_next(thing, at)) {
        struct bytes text = value_text(json_object_iter_value(at));
        if (text_utf8_prefix(text) < text.len) {
            (void)snprintf(why, why_cap, "column %s is not UTF-8 at its byte %zu; use pg_dump --encoding=UTF8",
                           column_of(import, type, json_object_iter_key(at)), text_utf8_prefix(text) + 1);
            return;
        }
    }
}

static void explain_member(const struct import *import, int type, const json_t *thing, const char *name,
                           const char *detail, char *why, size_t why_cap)
{
    const json_t *value = json_object_get(thing, name);
    (void)snprintf(why, why_cap, "column %s is %s: %s", column_of(import, type, name),
                   strcmp(name, "password_hash") == 0 ? "not shown" : report_quote(value).text, detail);
}

/* As the node would, which refuses a whole request for one such thing. */
static bool is_good(struct import *import, int type, json_t *thing, const char *json)
{
    struct arena arena = {0};
    struct thing decoded = {0};
    struct field_errors errors = {0};
    char why[DUMP_WHY_BYTES] = "Its text is not UTF-8";
    enum err err = json == NULL ? ERR_INVALID_JSON
                                : field_decode_json(thing_fields, NULL, bytes_str(json), &arena, &decoded, &errors);
    err = err == OK ? field_check_required(thing_fields, &decoded, &arena, &errors) : err;
    if (errors.len > 0) {
        explain_member(import, type, thing, errors.rows[0].pointer + 1, errors.rows[0].detail, why, sizeof why);
    } else if (json == NULL) {
        explain_encoding(import, type, thing, why, sizeof why);
    } else if (err != OK || strlen(json) > BODY_BYTES) {
        (void)snprintf(why, sizeof why, "It is too large");
        err = ERR_TOO_LARGE;
    }
    if (err != OK) {
        settle(import, type, thing, "refused", why);
    }
    arena_close(&arena);
    return err == OK;
}

static bool has_failed(const struct import *import, int type, const json_t *id)
{
    return json_is_string(id) && json_object_get(import->failed[type], json_string_value(id)) != NULL;
}

/* The node would find what came under the refused id in an earlier run, and that may be other people's. NULL: the thing
 * needs nothing that was refused. */
static const char *why_withheld(const struct import *import, int type, const json_t *thing)
{
    const json_t *place = json_object_get(thing, "place"), *other = json_object_get(thing, "other");
    const json_t *members = json_object_get(thing, "members");
    bool account = has_failed(import, THING_ACCOUNT, json_object_get(thing, "owner")) ||
                   (type != THING_HOLDER && has_failed(import, THING_ACCOUNT, other));
    for (size_t i = 0; i < json_array_size(members); i++) {
        account = account || has_failed(import, THING_ACCOUNT, json_array_get(members, i));
    }
    if (account) {
        return "An account that it needs was refused";
    }
    if (type == THING_MESSAGE) {
        bool failed = has_failed(import, THING_CONVERSATION, place) || has_failed(import, THING_CHANNEL, place);
        return failed ? "Its channel or conversation was refused" : NULL;
    }
    if (type == THING_HOLDER && has_failed(import, THING_ROLE, other)) {
        return "Its role was refused";
    }
    if (type == THING_CHANNEL && has_failed(import, THING_FOLDER, json_object_get(thing, "parent"))) {
        return "Its folder was refused";
    }
    return has_failed(import, THING_SPACE, place) ? "Its community was refused" : NULL;
}

static int send_all(struct import *import, int type, const json_t *things)
{
    int end = END_GOOD;
    for (size_t i = 0; i < json_array_size(things) && end == END_GOOD; i++) {
        json_t *thing = json_array_get(things, i);
        char *json = json_dumps(thing, JSON_COMPACT);
        const char *refusal = member_string_or_empty(thing, "refusal");
        const char *withheld = refusal[0] != 0 ? refusal : why_withheld(import, type, thing);
        if (withheld != NULL) {
            settle(import, type, thing, "refused", withheld);
        } else if (is_good(import, type, thing, json)) {
            bool full =
                json_array_size(import->batch) == LIMIT_IMPORT_THINGS || import->body.len + strlen(json) > BODY_BYTES;
            end = full ? flush(import, type) : END_GOOD;
            buf_add_str(&import->body, import->body.len == 0 ? "{\"records\":[" : ",");
            buf_add_str(&import->body, json);
            CHECK(json_array_append(import->batch, thing) == 0);
        }
        free(json);
    }
    return end == END_GOOD ? flush(import, type) : end;
}

/* ---- what the product has no more ---- */

static int find_name(const char *const *names, const char *name)
{
    int at = 0;
    while (names[at] != NULL && strcmp(names[at], name) != 0) {
        at++;
    }
    return names[at] == NULL ? -1 : at;
}

static int find_gone(struct import *import)
{
    char path[sizeof import->path + 256];
    int end = END_GOOD;
    (void)snprintf(path, sizeof path, "%s", import->path);
    for (bool more = true; more && end == END_GOOD;) {
        json_t *page = NULL;
        end = ask(import, "GET", path, BYTES_NONE, &page);
        const json_t *items = json_object_get(page, "items");
        for (size_t i = 0; i < json_array_size(items); i++) {
            const char *name = member_string_or_empty(json_array_get(items, i), "type"),
                       *id = member_string_or_empty(json_array_get(items, i), "id");
            int type = find_name(thing_names, name);
            if (type >= 0 && json_object_get(import->ids[type], id) == NULL) {
                (void)json_array_append_new(import->gone[type],
                                            json_pack("{sssssb}", "type", name, "id", id, "gone", true));
            }
        }
        more = member_string_or_empty(page, "next_cursor")[0] != 0;
        (void)snprintf(path, sizeof path, "%s?cursor=%s", import->path, member_string_or_empty(page, "next_cursor"));
        json_decref(page);
    }
    return end;
}

/* ---- the command ---- */

/* Of rows with the same id the first one counts. MiniTwit stores a follow again each time, and friends may have a row
 * each. */
static void drop_repeated(struct import *import, int type)
{
    json_t *all = import->file.things[type];
    import->file.things[type] = json_array();
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *thing = json_array_get(all, i);
        const char *id = member_string_or_empty(thing, "id");
        if (id[0] == 0 || json_object_get(import->ids[type], id) == NULL) {
            CHECK(json_object_set_new_nocheck(import->ids[type], id, json_true()) == 0);
            CHECK(json_array_append(import->file.things[type], thing) == 0);
        } else if (type != THING_FOLLOW && type != THING_FRIEND) {
            tell(import, type, thing, "refused", "Another row has this id");
        }
    }
    json_decref(all);
}

static void report_lost_replies(const struct import *import)
{
    const json_t *messages = import->file.things[THING_MESSAGE];
    for (size_t i = 0; i < json_array_size(messages); i++) {
        const char *parent = member_string_or_empty(json_array_get(messages, i), "parent");
        if (parent[0] != 0 && json_object_get(import->ids[THING_MESSAGE], parent) == NULL) {
            report_record("cut", json_array_get(messages, i), "it replies to a message that is not in the file");
        }
    }
}

/* A missing table is more likely a failed export than an empty table, and JSON dumps cannot tell the two apart. */
static int prune(struct import *import, int type)
{
    bool forced = import->line->options[OPTION_PRUNE_MISSING] != NULL;
    bool wanted = (forced || import->line->options[OPTION_PRUNE] != NULL) && type != THING_ACCOUNT;
    size_t gone = json_array_size(import->gone[type]);
    if (wanted && (forced || import->file.has_table[type])) {
        return send_all(import, type, import->gone[type]);
    }
    if (wanted && gone > 0) {
        report_line("not pruned: %zu of type %s, because the file has no table for them; if it is really empty, use "
                    "--prune-missing",
                    gone, thing_names[type]);
    }
    count(import, type, "left", gone);
    return END_GOOD;
}

static int bring(struct import *import, enum product product)
{
    for (int type = 0; type < THING_TYPES; type++) {
        drop_repeated(import, type);
    }
    import_repair_accounts(product, import->file.things[THING_ACCOUNT]);
    report_lost_replies(import);
    int end = find_gone(import);
    if (end != END_GOOD) {
        return end;
    }
    for (int type = THING_TYPES - 1; type >= 0 && end == END_GOOD; type--) {
        end = type == THING_FOLDER ? END_GOOD : prune(import, type);
    }
    for (int type = 0; type < THING_TYPES && end == END_GOOD; type++) {
        end = send_all(import, type, import->file.things[type]);
    }
    end = end == END_GOOD ? prune(import, THING_FOLDER) : end; /* when the channels that stay have left them */
    print_counts(import);
    if (end != END_GOOD) {
        (void)fputs("belfry: the import is incomplete; run the same command to resume it\n", stderr);
    }
    return end == END_GOOD && import->refused ? END_FAILED : end;
}

static void exit_without_memory(void)
{
    (void)fputs("belfry: there is not enough memory to hold the file's rows; run the same command with more memory, "
                "or on another machine with --url\n",
                stderr);
    _exit(END_FAILED);
}

/* Returns the product's tables, or NULL after saying why there are none. */
static json_t *read_tables(enum product product, const char *path, const char *encoding)
{
    static const char *const dump_commands[] = {
        [PRODUCT_MINITWIT] = ("sqlite3 -json minitwit.db 'begin; select * from user; select * from follower; "
                              "select * from message', or pg_dump DATABASE"),
        [PRODUCT_REMINDME] = "python -X utf8 manage.py dumpdata",
        [PRODUCT_TASKS] = "for c in users tasks; do mongoexport -d DATABASE -c $c; done",
        [PRODUCT_CHAT] = "pg_dump DATABASE",
        [PRODUCT_BEEP] = "pg_dump DATABASE"};
    struct buf text = {0};
    char why[DUMP_WHY_BYTES];
    bool is_read =
        import_text_read(path, &text, why, sizeof why) && import_text_convert(&text, encoding, why, sizeof why);
    json_t *tables = is_read ? dump_read(buf_bytes(&text), encoding != NULL, why) : NULL;
    buf_free(&text);
    json_t *selected = tables == NULL ? NULL : import_select_tables(product, tables, why);
    json_decref(tables);
    if (selected == NULL) {
        report_line("belfry: %.200s: %s; nothing was done", path, why);
    }
    if (selected == NULL && is_read) {
        report_line("A dump of %s is made with: %s", product_names[product], dump_commands[product]);
    }
    return selected;
}

int operator_import(struct line *line)
{
    int product = find_name(product_names, line->words[0]);
    if (product < 0) {
        (void)fputs("belfry: PRODUCT is minitwit, remindme, tasks, chat or beep\n"
                    "for your own users, write the options last: belfry import users FILE [OPTION]...\n",
                    stderr);
        return END_USAGE;
    }
    mem_on_exhaustion(exit_without_memory);
    json_t *tables = read_tables((enum product)product, line->words[1], line->options[OPTION_ENCODING]);
    if (tables == NULL) {
        return END_FAILED;
    }
    struct import import = {.line = line, .batch = json_array()};
    (void)snprintf(import.path, sizeof import.path, "/v1/cluster/products/%s/records", product_names[product]);
    dump_convert((enum product)product, tables, &import.file);
    json_decref(tables);
    for (int type = 0; type < THING_TYPES; type++) {
        import.ids[type] = json_object();
        import.failed[type] = json_object();
        import.gone[type] = json_array();
        import.counts[type] = json_pack("{sssisisisisisisi}", "thing", thing_names[type], "new", 0, "changed", 0,
                                        "same", 0, "refused", 0, "removed", 0, "left", 0, "deleted", 0);
    }
    int end = bring(&import, (enum product)product);
    for (int type = 0; type < THING_TYPES; type++) {
        json_decref(import.file.things[type]);
        json_decref(import.file.columns[type]);
        json_decref(import.ids[type]);
        json_decref(import.failed[type]);
        json_decref(import.gone[type]);
        json_decref(import.counts[type]);
    }
    json_decref(import.batch);
    buf_free(&import.body);
    return end;
}
