/* Checks at the start that the declarations of credentials are complete. */
#include "actors/auth/credentials.h"

static bool has_route(const struct kind *const list[], const char *name)
{
    for (; *list != NULL; list++) {
        for (const struct op *op = (*list)->ops; op->tag != 0; op++) {
            if (op->path != NULL && strcmp(op->name, name) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Both return NULL if nothing is missing. */
static const char *missing_effect(const struct credential *credential)
{
    const enum credential_effect *effects = credential->effects;
    for (size_t event = 0; event < CREDENTIAL_EVENTS; event++) {
        if (effects[event] == EFFECT_UNDECLARED) {
            return "the effect of each event";
        }
    }
    if (credential->store == STORE_UNDECLARED || (credential->store == STORE_ACCOUNT) != (credential->end != NULL)) {
        return "how it ends";
    }
    return effects[ON_DELETE] == EFFECT_ENDS ? NULL : "that it ends with its account";
}

static const char *missing_part(const struct credential *credential, const struct kind *const list[])
{
    if (credential->name == NULL || credential->label == NULL) {
        return "a name and a label";
    }
    if (credential->created_by == NULL || credential->created_by[0] == NULL) {
        return "the routes that create it";
    }
    for (const char *const *route = credential->created_by; *route != NULL; route++) {
        if (!has_route(list, *route)) {
            return "only routes that exist";
        }
    }
    if (credential->shown_by == NULL ? credential->why_hidden == NULL : !has_route(list, credential->shown_by)) {
        return "the route that shows it, or why none does";
    }
    if (mail_is_notice(credential->notice) == (credential->why_silent != NULL)) {
        return "its notice, or why it has none";
    }
    return missing_effect(credential);
}

static bool returns_secret(const struct op *op)
{
    for (const struct field *field = op->out; field != NULL && field->name != NULL; field++) {
        if ((field->flags & (FIELD_SECRET | FIELD_HIDDEN)) == FIELD_SECRET) {
            return true;
        }
    }
    return false;
}

static bool declares_route(const struct credential *declared, size_t len, const char *name)
{
    for (size_t i = 0; i < len; i++) {
        for (const char *const *route = declared[i].created_by; route != NULL && *route != NULL; route++) {
            if (strcmp(*route, name) == 0) {
                return true;
            }
        }
        if (declared[i].shown_by != NULL && strcmp(declared[i].shown_by, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool declares_table(const struct credential *declared, size_t len, const struct table *table)
{
    for (size_t i = 0; i < len; i++) {
        if (declared[i].store == STORE_DELEGATION && declared[i].delegation == table->acts->type) {
            return true;
        }
    }
    return table->acts->type == DELEGATION_UNLISTED; /* it has `acts` only for the report of a restore */
}

void credentials_check(const struct credential *declared, size_t len, const struct kind *const list[],
                       struct buf *faults)
{
    for (size_t i = 0; i < len; i++) {
        const char *missing = missing_part(&declared[i], list);
        if (missing != NULL) {
            buf_printf(faults, "credential type %zu must declare %s\n", i, missing);
        }
    }
    for (; *list != NULL; list++) {
        for (const struct op *op = (*list)->ops; op->tag != 0; op++) {
            if (op->path != NULL && returns_secret(op) && !declares_route(declared, len, op->name)) {
                buf_printf(faults, "%s returns a secret, but no credential type declares it\n", op->name);
            }
        }
        for (const struct table *table = (*list)->tables; table->id != 0; table++) {
            if (table->acts != NULL && !declares_table(declared, len, table)) {
                buf_printf(faults, "table %s acts for an account, but no credential type declares it\n", table->name);
            }
        }
    }
}
