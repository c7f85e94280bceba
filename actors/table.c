/* Describes the rows of tables that act for an account. */
#include "actors/table.h"

enum err delegation_row_describe(const struct table *table, struct delegation_row *row)
{
    if (table_is_by_account(table)) {
        if (row->key.len < sizeof row->account.b) {
            return ERR_CORRUPT;
        }
        memcpy(row->account.b, row->key.ptr, sizeof row->account.b);
    }
    buf_add_str(&row->path, table->acts->path);
    buf_add_str(&row->label, table->acts->label);
    return table->acts->describe == NULL ? OK : table->acts->describe(row);
}

void delegation_row_close(struct delegation_row *row)
{
    buf_free(&row->path);
    buf_free(&row->label);
}

void delegation_add_id(struct buf *text, const char *before, struct id id)
{
    char digits[ID_TEXT_BYTES];
    id_format(id, digits);
    buf_add_str(text, before);
    buf_add(text, digits, sizeof digits);
}
