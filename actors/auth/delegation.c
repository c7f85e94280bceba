/* Decides whether something may act for an account. */
#include "actors/auth/delegation.h"

enum err account_find_enabled(struct rows *rows, struct id id, struct account *out)
{
    TRY(account_find(rows, id, out));
    return out->disabled ? ERR_NOT_FOUND : OK;
}

void delegation_read(struct procedure *p, struct id account)
{
    if (id_is_placed(account, p->partitions)) {
        procedure_read(p, id_partition(account));
    }
}

enum err delegation_caller(struct procedure *p, struct id account, struct caller *out)
{
    if (id_is_none(account)) {
        *out = (struct caller){.role = ROLE_ADMIN};
        return OK;
    }
    if (!id_is_placed(account, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    return delegation_find_caller(procedure_rows(p, id_partition(account)), account, out);
}

enum err delegation_find_caller(struct rows *rows, struct id account, struct caller *out)
{
    struct account row;
    TRY(account_find_enabled(rows, account, &row));
    *out = (struct caller){.account = account, .role = row.role != 0 ? ROLE_ADMIN : ROLE_USER};
    return OK;
}

const struct table *table_of_delegation(enum delegation_type type)
{
    for (struct table_cursor at = {0};;) {
        const struct table *table = table_next(&at);
        CHECK(table != NULL);
        if (table->acts != NULL && table->acts->type == type) {
            return table;
        }
    }
}
