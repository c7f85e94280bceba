/* Detects the format of a file of users, and reads its records. */
#include "node/import/user_file.h"

#include <stdio.h>

#include "node/base/text_file.h"
#include "node/base/wipe.h"
#include "node/codec/json_parse.h"
#include "node/import/import_text.h"
#include "node/import/operator_import_report.h"
#include "node/import/operator_import_values.h"
#include "node/import/user_columns.h"

enum { TITLE_LINES_MAX = 20 };

PRINTF_LIKE(2, 3) static bool fail(struct user_file *file, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(file->fault, sizeof file->fault, format, args);
    va_end(args);
    return false;
}

static bool read_text(struct user_file *file, const char *path, const char *encoding)
{
    if (!import_text_read(path, &file->text, file->fault, sizeof file->fault)) {
        return false;
    }
    if (bytes_start_with(buf_bytes(&file->text), BYTES_LIT("PK\3\4"))) {
        return fail(file, "it is a workbook or a ZIP archive; save it as CSV");
    }
    return import_text_convert(&file->text, encoding, file->fault, sizeof file->fault) &&
           import_text_check(buf_bytes(&file->text), file->fault, sizeof file->fault);
}

static struct bytes take_line(struct csv *cursor)
{
    cursor->line++;
    return bytes_trim(text_file_skip_bom(bytes_cut(&cursor->rest, '\n')));
}

/* ---- CSV ---- */

/* Takes the next line if one of the delimiters splits it into the names of the needed columns. */
static bool take_header(struct user_file *file)
{
    for (const char *delimiter = ",;\t|"; *delimiter != 0; delimiter++) {
        struct csv trial = {file->cursor.rest, *delimiter, file->cursor.line};
        const char *fault;
        json_t *names = csv_next(&trial, &fault);
        if (user_columns_suffice(names)) {
            file->header = names;
            file->cursor = trial;
            return true;
        }
        json_decref(names);
    }
    return false;
}

static bool check_header(struct user_file *file)
{
    json_t *seen = json_object();
    bool is_unique = true;
    for (size_t i = 0; is_unique && i < json_array_size(file->header); i++) {
        const char *name = json_string_value(json_array_get(file->header, i));
        if (name[0] != 0 && json_object_get(seen, name) != NULL) {
            is_unique = fail(file, "two columns are named %s", name);
        }
        CHECK(json_object_set_new(seen, name, json_true()) == 0);
    }
    json_decref(seen);
    return is_unique;
}

static bool find_header(struct user_file *file)
{
    for (unsigned skipped = 0; skipped <= TITLE_LINES_MAX && file->cursor.rest.len > 0; skipped++) {
        size_t line = file->cursor.line;
        if (take_header(file)) {
            if (skipped > 0) {
                report_line("skipped: the lines above the header, which is line %zu", line);
            }
            return check_header(file);
        }
        (void)take_line(&file->cursor);
    }
    return fail(file, "it has no header line with the columns id, and username or email");
}

/* The number of cells up to the last one that is not blank. */
static size_t filled_width(const json_t *cells)
{
    size_t width = json_array_size(cells);
    while (width > 0 && bytes_trim(value_text(json_array_get(cells, width - 1))).len == 0) {
        width--;
    }
    return width;
}

/* Returns NULL without a fault for an empty row or a repeated header. A short line is a fault: the file may be
 * truncated, and the missing cell may be the one that disables the user. */
static json_t *take_csv_record(struct user_file *file)
{
    const char *fault;
    json_t *cells = csv_next(&file->cursor, &fault), *record = NULL;
    size_t width = filled_width(file->header), filled = filled_width(cells);
    if (cells == NULL) {
        (void)fail(file, "%s", fault);
    } else if (filled > width || (filled > 0 && json_array_size(cells) < width)) {
        (void)fail(file, "The line has %zu cells, but the header has %zu", json_array_size(cells), width);
    } else if (filled > 0 && !json_equal(cells, file->header)) {
        record = json_object();
        for (size_t i = 0; i < width; i++) {
            const char *name = json_string_value(json_array_get(file->header, i));
            json_t *cell = json_array_get(cells, i);
            bool is_null = bytes_is(bytes_trim(value_text(cell)), "\\N"); /* as PostgreSQL and MySQL write it */
            CHECK(json_object_set_new(record, name, is_null ? json_string("") : json_incref(cell)) == 0);
        }
    }
    json_decref(cells);
    return record;
}

/* ---- JSON lines ---- */

/* Returns NULL without a fault for an empty line. */
static json_t *take_json_record(struct user_file *file)
{
    json_error_t error;
    struct bytes line = take_line(&file->cursor);
    if (line.len == 0) {
        return NULL;
    }
    json_t *record = json_parse(line, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    if (record == NULL) {
        const char *quotation = strstr(error.text, " near "); /* it may show a part of a hash */
        int len = quotation == NULL ? (int)strlen(error.text) : (int)(quotation - error.text);
        (void)fail(file, "The line is not valid JSON at column %d: %.*s", error.column, len, error.text);
    } else if (!json_is_object(record)) {
        (void)fail(file, "The line is not a JSON object");
        json_decref(record);
        return NULL;
    }
    json_t *fields = json_object_get(record, "fields"); /* as Django's dumpdata nests them */
    if (json_is_object(fields) && json_object_get(record, "model") != NULL) {
        (void)json_object_set(fields, "pk", json_object_get(record, "pk"));
        json_incref(fields);
        json_decref(record);
        return fields;
    }
    return record;
}

/* ---- either ---- */

bool user_file_open(struct user_file *file, const char *path, const char *encoding)
{
    if (!read_text(file, path, encoding)) {
        return false;
    }
    file->cursor = (struct csv){.rest = text_file_skip_bom(buf_bytes(&file->text)), .line = 1};
    struct bytes first = BYTES_NONE;
    for (struct csv ahead = file->cursor; first.len == 0 && ahead.rest.len > 0;) {
        first = take_line(&ahead);
    }
    if (first.len == 0) {
        return fail(file, "it is empty");
    }
    if (first.ptr[0] == '[' || bytes_is(first, "{")) {
        return fail(file, "it is JSON, but not one user on each line; convert an array with jq -c '.[]', and "
                          "Keycloak's export with jq -c '.users[]'");
    }
    return first.ptr[0] == '{' || find_header(file);
}

bool user_file_next(struct user_file *file, json_t **out)
{
    file->fault[0] = 0;
    while (file->cursor.rest.len > 0) {
        file->cursor.rest = text_file_skip_bom(file->cursor.rest); /* of joined files */
        file->line = file->cursor.line;
        *out = file->header != NULL ? take_csv_record(file) : take_json_record(file);
        if (*out != NULL || file->fault[0] != 0) {
            return true;
        }
    }
    return false;
}

void user_file_close(struct user_file *file)
{
    json_decref(file->header);
    buf_wipe(&file->text);
}
