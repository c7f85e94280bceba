/* Splits CSV into records and cells. */
#include "node/import/csv.h"

#include "node/import/operator_import_values.h"

static bool take(struct csv *csv, char c)
{
    if (csv->rest.len == 0 || csv->rest.ptr[0] != (uint8_t)c) {
        return false;
    }
    csv->rest = bytes_of(csv->rest.ptr + 1, csv->rest.len - 1);
    csv->line += c == '\n';
    return true;
}

static void copy_byte(struct csv *csv, struct buf *cell)
{
    buf_add(cell, csv->rest.ptr, 1);
    (void)take(csv, (char)csv->rest.ptr[0]);
}

static void skip_spaces(struct csv *csv)
{
    while (take(csv, ' ')) {
    }
}

static bool is_at_cell_end(const struct csv *csv)
{
    return csv->rest.len == 0 || csv->rest.ptr[0] == '\n' || csv->rest.ptr[0] == (uint8_t)csv->delimiter;
}

/* Returns a fault, or NULL. */
static const char *take_cell(struct csv *csv, struct buf *cell)
{
    skip_spaces(csv);
    if (!take(csv, '"')) {
        while (!is_at_cell_end(csv)) {
            copy_byte(csv, cell);
        }
        return NULL;
    }
    while (csv->rest.len > 0) {
        if (!take(csv, '"')) {
            copy_byte(csv, cell);
        } else if (take(csv, '"')) {
            buf_add_char(cell, '"');
        } else {
            skip_spaces(csv);
            return is_at_cell_end(csv) ? NULL
                                       : "A quotation mark is not closed, or is not doubled inside a quoted cell";
        }
    }
    return "A quotation mark is not closed";
}

json_t *csv_next(struct csv *csv, const char **out_fault)
{
    const struct csv start = *csv;
    json_t *cells = json_array();
    struct buf cell = {0};
    do {
        cell.len = 0;
        *out_fault = json_array_size(cells) < CSV_CELLS_MAX ? take_cell(csv, &cell) : "The line has too many cells";
        CHECK(json_array_append_new(cells, value_of_text(buf_bytes(&cell))) == 0);
    } while (*out_fault == NULL && take(csv, csv->delimiter));
    buf_free(&cell);
    if (*out_fault == NULL) {
        (void)take(csv, '\n');
        return cells;
    }
    json_decref(cells);
    *csv = start;
    (void)bytes_cut(&csv->rest, '\n');
    csv->line++;
    return NULL;
}
