#include "actors/scripts/scripts.h"

#include "actors/scripts/inner.h"
#include "actors/shared/page.h"
#include "node/base/walk.h"

#define EVENT FIELD_ENUM(1, script_in, event, script_events, FIELD_QUERY | FIELD_REQUIRED)
#define SOURCE(flags) FIELD_STRING(2, script_in, source, 1, LIMIT_SCRIPT_BYTES, (flags) | FIELD_IN_BYTES | FIELD_TEXT)
#define GROUPS                                                   \
    {                                                            \
        FIELD_AT(TYPE_BOOL, 5, script_in, groups, 0), .since = 3 \
    }
const struct field script_in_fields[] = {EVENT, FIELDS_END};
const struct field script_put_fields[] = {EVENT, SOURCE(FIELD_REQUIRED), FIELD_BOOL(3, script_in, enabled, 0), GROUPS,
                                          FIELDS_NAMED("NewScript")};
const struct field script_change_fields[] = {
    EVENT, SOURCE(0), FIELD_BOOL(3, script_in, enabled, 0), FIELD_BOOL(4, script_in, deleted, 0), GROUPS, FIELDS_END};

struct list_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
};
static const struct field list_fields[] = {FIELD_INT(1, list_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                           FIELD_CURSOR(2, list_in), FIELDS_END};

static enum err get_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct script_in *in = raw;
    struct id account = ctx->caller.account;
    struct script_key key = script_key(account, (enum script_event)in->event);
    struct bytes packed;
    TRY(rows_get(ctx->rows(ctx, id_partition(account)), TABLE_SCRIPT, bytes_of(key.b, sizeof key.b), &packed));
    reply_record(reply, script_fields, packed, TABLE_SCRIPT, bytes_of(key.b, sizeof key.b));
    return OK;
}

static enum err list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    struct id account = ctx->caller.account;
    (void)raw;
    reply->fields = script_fields;
    for (int event = 0; script_events[event] != NULL; event++) {
        struct script_key key = script_key(account, (enum script_event)event);
        struct bytes packed;
        enum err err =
            rows_get(ctx->rows(ctx, id_partition(account)), TABLE_SCRIPT, bytes_of(key.b, sizeof key.b), &packed);
        if (err == OK) {
            reply_item(reply, script_fields, packed);
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}

static enum err runs_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_in *in = raw;
    struct id account = ctx->caller.account;
    struct page page;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add(&page, id_partition(account), TABLE_SCRIPT_LOG, id_bytes(&account));
    return page_fill(&page, script_ran_fields, page_want_all, NULL, reply);
}

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
#define PATH "/v1/users/me/scripts/{event}"
#define AUTO_REPLY "/v1/users/me/auto-reply"
static const struct op ops[] = {
    {SCRIPTS_LIST, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_scripts", METHOD_GET, "/v1/users/me/scripts",
     "List your scripts", .out = script_fields, .address = caller_address, .query = list_query,
     .scope = NEEDS_UNSCOPED},
    {SCRIPTS_GET, OP_QUERY, OP_TAGGED, ROLE_USER, 200, "get_script", METHOD_GET, PATH,
     "Get your script for an event type", IN(script_in_fields, script_in), .out = script_fields,
     .address = caller_address, .query = get_query, .scope = NEEDS_UNSCOPED},
    {SCRIPTS_PUT, OP_PROCEDURE, OP_TAGGED, ROLE_USER, 200, "put_script", METHOD_PUT, PATH,
     "Upload a Lua script for an event type", IN(script_put_fields, script_in), .out = script_fields,
     .state_size = sizeof(struct script_put_state), .steps = script_put_steps, .scope = NEEDS_UNSCOPED},
    {SCRIPTS_DELETE, OP_PROCEDURE, OP_TAGGED, ROLE_USER, 204, "delete_script", METHOD_DELETE, PATH,
     "Delete your script for an event type", IN(script_in_fields, script_in),
     .state_size = sizeof(struct script_put_state), .steps = script_delete_steps, .scope = NEEDS_UNSCOPED},
    {SCRIPTS_TRY, OP_PROCEDURE, 0, ROLE_USER, 200, "try_script", METHOD_POST, PATH "/try",
     "Dry-run a script with a test message", IN(script_try_fields, script_try_in), .out = script_tried_fields,
     .state_size = sizeof(struct script_run), .steps = script_try_steps, .scope = NEEDS_UNSCOPED},
    {SCRIPTS_RUNS, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_script_runs", METHOD_GET, "/v1/users/me/script-runs",
     "List your scripts' logs and errors, newest first", IN(list_fields, list_in), .out = script_ran_fields,
     .address = caller_address, .query = runs_query, .scope = NEEDS_UNSCOPED},
    {AUTO_REPLY_GET, OP_QUERY, OP_TAGGED, ROLE_USER, 200, "get_auto_reply", METHOD_GET, AUTO_REPLY,
     "Get your auto-reply to direct messages", .out = auto_reply_fields, .address = caller_address,
     .query = auto_reply_query, .scope = NEEDS_UNSCOPED},
    {AUTO_REPLY_PUT, OP_PROCEDURE, OP_TAGGED, ROLE_USER, 200, "put_auto_reply", METHOD_PUT, AUTO_REPLY,
     "Set an auto-reply to direct messages", IN(auto_reply_in_fields, auto_reply_in), .out = auto_reply_fields,
     .state_size = sizeof(struct auto_reply_in), .steps = auto_reply_put_steps, .scope = NEEDS_UNSCOPED},
    {AUTO_REPLY_DELETE, OP_PROCEDURE, OP_TAGGED, ROLE_USER, 204, "delete_auto_reply", METHOD_DELETE, AUTO_REPLY,
     "Turn off your auto-reply", .state_size = sizeof(struct auto_reply_in), .steps = auto_reply_delete_steps,
     .scope = NEEDS_UNSCOPED},
    {SCRIPTS_RUN, OP_PROCEDURE, .name = "run", .state_size = sizeof(struct script_wait_state),
     .steps = script_wait_steps},

    {SCRIPTS_CHANGE, OP_COMMAND, .name = "change", IN(script_change_fields, script_in), .out = script_fields,
     .reduce = script_change_reduce, .etag = script_tag},
    {AUTO_REPLY_CHANGE, OP_COMMAND, .name = "change_auto_reply", IN(auto_reply_change_fields, auto_reply_in),
     .out = auto_reply_fields, .reduce = auto_reply_reduce, .etag = auto_reply_tag},
    {SCRIPTS_SETTLE, OP_COMMAND, .name = "settle", IN(script_settle_fields, script_settle),
     .reduce = script_settle_reduce},
    {0}};

static const struct errand errands[] = {{"run programs", SCRIPTS_RUN, TABLE_SCRIPT_WAITING}, {0}};
static const struct parcel_type parcels[] = {
    {PARCEL_SCRIPT_RAN, "script_ran", script_ran_take}, {PARCEL_SCRIPT_WAITS, "script_waits", script_waits_take}, {0}};
static const struct export_part exports[] = {{"script", TABLE_SCRIPT, script_fields},
                                             {"script_store", TABLE_SCRIPT_STORE, script_store_fields},
                                             {"script_run", TABLE_SCRIPT_LOG, script_ran_fields},
                                             {"auto_reply", TABLE_AUTO_REPLY, auto_reply_fields},
                                             {0}};

static enum err forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    for (const struct table *table = scripts_tables; table->id != 0; table++) {
        struct walk walk = walk_of(ctx->rows, table->id, id_bytes(&account));
        struct bytes key, value;
        enum err err = OK;
        while (*out_erased < limit && (err = walk_next(&walk, &key, &value)) == OK) {
            TRY(rows_del(ctx->rows, table->id, walk_key(&walk)));
            ++*out_erased;
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}

const struct kind scripts_kind = {.id = KIND_SCRIPTS,
                                  .name = "scripts",
                                  .tables = scripts_tables,
                                  .ops = ops,
                                  .errands = errands,
                                  .parcels = parcels,
                                  .forget = forget,
                                  .exports = exports};
