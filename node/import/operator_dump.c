#include "node/import/operator_dump.h"

#include <stdio.h>

#include "node/base/text_file.h"
#include "node/import/import_text.h"
#include "node/import/operator_import_pg_dump.h"
#include "node/import/operator_import_values.h"

static size_t count_of(struct bytes text, char c)
{
    size_t count = 0;
    for (size_t i = 0; i < text.len; i++) {
        count += text.ptr[i] == (uint8_t)c;
    }
    return count;
}

/* Files that were joined may each have a byte order mark. */
static struct bytes skip_space(struct bytes text)
{
    for (text = text_file_skip_bom(text); text.len > 0 && text.ptr[0] != 0 && strchr(" \t\r\n", text.ptr[0]) != NULL;) {
        text = text_file_skip_bom(bytes_of(text.ptr + 1, text.len - 1));
    }
    return text;
}

/* ---- JSON ---- */

/* With dumpdata --natural-primary a row has no key. */
static bool add_row(json_t *tables, json_t *row)
{
    const json_t *model = json_object_get(row, "model");
    json_t *fields = json_object_get(row, "fields"), *key = json_object_get(row, "pk");
    struct bytes app = BYTES_NONE, name = BYTES_NONE;
    if (json_is_string(model) && json_is_object(fields)) {
        name = value_text(model);
        app = memchr(name.ptr, '.', name.len) != NULL ? bytes_cut(&name, '.') : BYTES_NONE;
        row = fields;
        CHECK(key == NULL || json_object_set(row, "id", key) == 0);
    }
    if (json_is_object(row)) {
        dump_add_row(dump_table(tables, BYTES_NONE, app, name), row);
    }
    return json_is_object(row);
}

/* libjansson's own text quotes the file, which has password hashes. */
static const char *json_problem(const json_error_t *error)
{
    if (json_error_code(error) == json_error_duplicate_key) {
        return "a row has the same column twice";
    }
    if (json_error_code(error) == json_error_numeric_overflow) {
        return "a number is too large";
    }
    return strncmp(error->text, "invalid Unicode", strlen("invalid Unicode")) == 0
               ? "a \\u escape is half of a character (a lone surrogate)"
               : "invalid or truncated JSON";
}

/* import_text_check has refused NUL bytes, so json_loadb is strict here (node/codec/json_parse.h). */
static bool read_json(struct bytes whole, json_t *tables, char *why)
{
    for (struct bytes text = skip_space(whole); text.len > 0;) {
        json_error_t error;
        json_t *value = json_loadb((const char *)text.ptr, text.len,
                                   JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, &error);
        bool good = json_is_array(value) || add_row(tables, value);
        for (size_t i = 0; good && i < json_array_size(value); i++) {
            good = add_row(tables, json_array_get(value, i));
        }
        if (!good) {
            size_t before = count_of(bytes_of(whole.ptr, whole.len - text.len), '\n');
            if (value == NULL) {
                (void)snprintf(why, DUMP_WHY_BYTES, "line %zu: %s at column %d", before + (size_t)error.line,
                               json_problem(&error), error.column);
            } else {
                (void)snprintf(why, DUMP_WHY_BYTES, "line %zu: a row is not an object", before + 1);
            }
        }
        json_decref(value);
        if (!good) {
            return false;
        }
        text = skip_space(bytes_of(text.ptr + error.position, text.len - (size_t)error.position));
    }
    return true;
}

/* ---- which form a file has ---- */

/* Returns what a file is that begins so and cannot be read. NULL: it is none of these. */
static const char *other_form(struct bytes begin)
{
    static const char *const forms[][2] = {
        {"PGDMP", "pg_dump's custom format, which pg_restore -f - FILE turns into plain text"},
        {"toc.dat", "pg_dump's tar format, which pg_restore -f - FILE turns into plain text"},
        {"-- MariaDB dump", "a dump of MariaDB"},
        {"-- MySQL dump", "a dump of MySQL"},
        {"-- phpMyAdmin", "a dump of MySQL or MariaDB"},
        {"/*M!", "a dump of MariaDB"},
        {"/*!", "a dump of MySQL or MariaDB"},
        {"SQLite format 3", "an SQLite database"},
        {"PRAGMA foreign_keys", "the output of sqlite3's .dump"},
        {"BEGIN TRANSACTION", "the output of sqlite3's .dump"},
        {"\x6D\xE2\x99\x81", "an archive of mongodump"},
        {"<?xml", "XML"},
        {"- model:", "YAML"},
        {"\x1F\x8B", "compressed with gzip"},
        {"\x28\xB5\x2F\xFD", "compressed with zstd"},
        {"\3757zXZ", "compressed with xz"},
        {"BZh", "compressed with bzip2"},
        {"PK\3\4", "a zip archive"}};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        if (bytes_start_with(begin, bytes_str(forms[i][0]))) {
            return forms[i][1];
        }
    }
    return begin.len == 0 ? "empty" : NULL;
}

json_t *dump_read(struct bytes text, bool is_converted, char why[DUMP_WHY_BYTES])
{
    json_t *tables = json_object();
    struct bytes begin = skip_space(text);
    const char *form = other_form(begin);
    bool good = false;
    if (text.len > INT32_MAX) { /* jansson counts in int */
        (void)snprintf(why, DUMP_WHY_BYTES, "it is larger than 2 GiB");
    } else if (form == NULL && bytes_start_with(begin, BYTES_LIT("--"))) {
        bool has_mark = text_file_skip_bom(text).len < text.len; /* an editor has saved it as UTF-8 */
        good = pg_dump_read(text, is_converted || has_mark, tables, why);
    } else if (bytes_start_with(begin, BYTES_LIT("[")) || bytes_start_with(begin, BYTES_LIT("{"))) {
        good = import_text_check(text, why, DUMP_WHY_BYTES) && read_json(text, tables, why);
    } else if (form != NULL || import_text_check(text, why, DUMP_WHY_BYTES)) {
        (void)snprintf(why, DUMP_WHY_BYTES, "it is neither JSON nor the plain text of pg_dump%s%s",
                       form == NULL ? "" : ": it is ", form == NULL ? "" : form);
    }
    if (!good) {
        json_decref(tables);
    }
    return good ? tables : NULL;
}
