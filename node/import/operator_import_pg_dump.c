/* Parses pg_dump's COPY statements and their rows: see "File Formats" in PostgreSQL's manual of COPY. */
#include "node/import/operator_import_pg_dump.h"

#include <ctype.h>
#include <stdio.h>

#include "node/base/text.h"
#include "node/base/text_decoder.h"
#include "node/base/text_file.h"
#include "node/import/import_text.h"
#include "node/import/operator_import_report.h"
#include "node/import/operator_import_values.h"

enum { ENCODING_BYTES = 32 };

struct reader {
    json_t *tables;
    struct bytes database; /* of pg_dumpall's last \connect */
    json_t *table;         /* of the COPY whose rows follow; NULL: there is none */
    json_t *columns;       /* their names */
    size_t inserts;
    bool is_complete, awaits_cluster_end;
    bool is_utf8;                 /* the whole file, whatever it declares */
    struct text_decoder *decoder; /* from the current database's encoding; NULL for UTF-8 */
    struct buf converted, value;
};

/* Removes the prefix, in any letter case, if the text has it. */
static bool take(struct bytes *text, const char *prefix)
{
    size_t len = strlen(prefix);
    if (text->len < len || !bytes_is_nocase(bytes_of(text->ptr, len), prefix)) {
        return false;
    }
    *text = bytes_of(text->ptr + len, text->len - len);
    return true;
}

/* ---- encodings ---- */

/* Only PostgreSQL's server encodings are converted: in the others a backslash can be half of a character. */
static void set_encoding(struct reader *r, struct bytes name)
{
    static const char *const prefixes[][2] = {
        {"LATIN", "LATIN"}, {"WIN", "CP"}, {"ISO_8859_", "ISO-8859-"}, {"KOI8", "KOI8-"}, {"EUC_", "EUC-"}};
    text_decoder_close(r->decoder);
    r->decoder = NULL;
    for (size_t i = 0; i < ARRAY_LEN(prefixes) && name.len < ENCODING_BYTES && !r->is_utf8; i++) {
        struct bytes rest = name;
        char iconv_name[2 * ENCODING_BYTES];
        if (take(&rest, prefixes[i][0])) {
            (void)snprintf(iconv_name, sizeof iconv_name, "%s%.*s", prefixes[i][1], (int)rest.len,
                           (const char *)rest.ptr);
            r->decoder = text_decoder_open(iconv_name);
        }
    }
}

/* Returns false if the line does not fit the encoding. pg_dumpall declares one for each database. */
static bool convert_line(struct reader *r, struct bytes *line)
{
    if (r->decoder != NULL) {
        r->converted.len = 0;
        if (text_decode(r->decoder, *line, &r->converted) < line->len) {
            return false;
        }
        *line = buf_bytes(&r->converted);
    }
    return text_utf8_prefix(*line) == line->len;
}

/* ---- rows ---- */

/* Takes up to `most` digits of this base. Returns -1 if there is none. */
static int take_digits(struct bytes *text, int base, int most)
{
    static const char digits[] = "0123456789abcdef";
    int value = -1;
    for (; most > 0 && text->len > 0; most--) {
        const char *digit = memchr(digits, tolower(text->ptr[0]), (size_t)base);
        if (digit == NULL) {
            break;
        }
        value = (value < 0 ? 0 : value * base) + (int)(digit - digits);
        *text = bytes_of(text->ptr + 1, text->len - 1);
    }
    return value;
}

/* Takes what follows a backslash, and returns the byte that it stands for. */
static int take_escape(struct bytes *text)
{
    static const char letters[] = "bfnrtv", meant[] = "\b\f\n\r\t\v";
    int value = take_digits(text, 8, 3);
    if (value >= 0) {
        return value;
    }
    int first = text->ptr[0];
    const char *letter = memchr(letters, first, sizeof letters - 1);
    *text = bytes_of(text->ptr + 1, text->len - 1);
    value = first == 'x' ? take_digits(text, 16, 2) : -1;
    if (value >= 0) {
        return value;
    }
    return letter != NULL ? meant[letter - letters] : first;
}

static json_t *read_value(struct bytes text, struct buf *scratch)
{
    if (bytes_is(text, "\\N")) {
        return json_null();
    }
    scratch->len = 0;
    while (text.len > 0) {
        int byte = text.ptr[0];
        text = bytes_of(text.ptr + 1, text.len - 1);
        buf_add_char(scratch, (char)(byte == '\\' && text.len > 0 ? take_escape(&text) : byte));
    }
    return value_of_text(buf_bytes(scratch));
}

/* Returns false if the line has too many or too few values. A table without columns has empty lines. */
static bool read_row(struct reader *r, struct bytes line)
{
    size_t tabs = 0, columns = json_array_size(r->columns);
    for (size_t at = 0; at < line.len; at++) {
        tabs += line.ptr[at] == '\t';
    }
    if (columns == 0 ? line.len > 0 : tabs + 1 != columns) {
        return false;
    }
    json_t *row = json_object();
    for (size_t i = 0; i < columns; i++) {
        json_t *value = read_value(bytes_cut(&line, '\t'), &r->value);
        CHECK(json_object_set_new_nocheck(row, json_string_value(json_array_get(r->columns, i)), value) == 0);
    }
    dump_add_row(r->table, row);
    json_decref(row);
    return true;
}

/* ---- statements ---- */

/* Takes an identifier and the blanks around it, and returns it without its quotes. */
static struct bytes take_name(struct bytes *text)
{
    struct bytes rest = bytes_trim(*text);
    bool quoted = false;
    size_t len = 0;
    for (; len < rest.len && (quoted || strchr(" \t.,()", rest.ptr[len]) == NULL); len++) {
        quoted = quoted != (rest.ptr[len] == '"');
    }
    *text = bytes_trim(bytes_of(rest.ptr + len, rest.len - len));
    return len >= 2 && rest.ptr[0] == '"' ? bytes_of(rest.ptr + 1, len - 2) : bytes_of(rest.ptr, len);
}

/* `rest` follows the word COPY. A COPY to or from a file, as in the body of a function, has no rows here. */
static void begin_copy(struct reader *r, struct bytes rest)
{
    struct bytes schema = BYTES_NONE, name = take_name(&rest);
    if (take(&rest, ".")) {
        schema = name;
        name = take_name(&rest);
    }
    (void)json_array_clear(r->columns);
    for (bool more = take(&rest, "("); more; more = take(&rest, ",")) {
        CHECK(json_array_append_new(r->columns, value_of_text(take_name(&rest))) == 0);
    }
    (void)take(&rest, ")");
    if (bytes_is_nocase(take_name(&rest), "FROM") && take(&rest, "stdin")) {
        r->table = dump_table(r->tables, r->database, schema, name);
        r->is_complete = false;
    }
}

/* pg_dumpall writes `\connect NAME`, or for an unusual name `\connect -reuse-previous=on "dbname='NAME'"`. */
static struct bytes database_of(struct bytes rest)
{
    return take(&rest, "-reuse-previous=on \"dbname='") ? bytes_cut(&rest, '\'') : take_name(&rest);
}

static void read_statement(struct reader *r, struct bytes line)
{
    if (take(&line, "COPY ")) {
        begin_copy(r, line);
    } else if (take(&line, "INSERT INTO ")) {
        r->inserts++;
    } else if (take(&line, "\\connect ")) {
        r->database = database_of(line);
    } else if (take(&line, "SET client_encoding = '")) {
        set_encoding(r, bytes_cut(&line, '\''));
    } else if (take(&line, "-- PostgreSQL database dump")) {
        r->is_complete = take(&line, " complete");
    } else if (take(&line, "-- PostgreSQL database cluster dump")) {
        r->awaits_cluster_end = !take(&line, " complete");
    }
}

static bool read_lines(struct reader *r, struct bytes text, char *why)
{
    struct bytes line;
    for (size_t number = 1; text_file_next_line(&text, &line); number++) {
        if (r->table == NULL) {
            read_statement(r, line);
        } else if (bytes_is(line, "\\.")) {
            r->table = NULL;
        } else if (bytes_is(bytes_trim(line), "\\.")) {
            (void)snprintf(why, DUMP_WHY_BYTES, "line %zu: white space was added to the lines, which changes values",
                           number);
            return false;
        } else if (!convert_line(r, &line)) {
            (void)snprintf(why, DUMP_WHY_BYTES, "it is not %s: line %zu. " IMPORT_TEXT_ADVICE,
                           r->decoder == NULL ? "UTF-8" : "in its client_encoding", number);
            return false;
        } else if (!read_row(r, line)) {
            (void)snprintf(why, DUMP_WHY_BYTES, "line %zu: the number of values differs from the number of columns",
                           number);
            return false;
        }
    }
    return true;
}

/* Returns what is wrong with a dump that was read to its end, or NULL. */
static const char *find_problem(const struct reader *r)
{
    if (!r->is_complete || r->awaits_cluster_end) {
        return "it is truncated: pg_dump's final line is missing";
    }
    if (json_object_size(r->tables) > 0) {
        return NULL;
    }
    return r->inserts > 0 ? "its rows are INSERT statements: dump it without --inserts, --column-inserts and "
                            "--rows-per-insert"
                          : "it has no rows (COPY statements): dump it without --schema-only";
}

bool pg_dump_read(struct bytes text, bool is_utf8, json_t *tables, char why[DUMP_WHY_BYTES])
{
    struct reader r = {.tables = tables, .columns = json_array(), .is_utf8 = is_utf8};
    bool good = text_file_check(text, TEXT_FILE_ANY_BYTES, IMPORT_TEXT_ADVICE, why, DUMP_WHY_BYTES) &&
                read_lines(&r, text, why);
    if (good && find_problem(&r) != NULL) {
        (void)snprintf(why, DUMP_WHY_BYTES, "%s", find_problem(&r));
        good = false;
    }
    if (good && r.inserts > 0) {
        report_line("skipped: %zu INSERT statement%s; only COPY is read", r.inserts, r.inserts == 1 ? "" : "s");
    }
    text_decoder_close(r.decoder);
    json_decref(r.columns);
    buf_free(&r.converted);
    buf_free(&r.value);
    return good;
}
