/* The kind's table, and what a thing is. */
#include "actors/auth/details.h"
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/imports/inner.h"
#include "actors/imports/user_procedure.h"
#include "actors/messages/limits.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/record.h"
#include "actors/spaces/limits.h"

const char *const product_names[] = {"minitwit", "remindme", "tasks", "chat", "beep", NULL};
const char *const thing_names[] = {"account", "follow", "post",    "reminder", "space",        "role",    "member",
                                   "holder",  "folder", "channel", "friend",   "conversation", "message", NULL};

#define OLD_ID(tag, member, flags) FIELD_STRING(tag, thing, member, 1, LIMIT_IMPORT_ID_BYTES, FIELD_IN_BYTES | (flags))
#define TEXT(tag, member, most) FIELD_STRING(tag, thing, member, 0, most, FIELD_IN_BYTES | FIELD_TEXT)
const struct field thing_fields[] = {
    FIELD_ENUM(1, thing, type, thing_names, FIELD_REQUIRED),
    OLD_ID(2, id, FIELD_REQUIRED),
    FIELD_BOOL(3, thing, gone, 0),
    OLD_ID(4, owner, 0),
    OLD_ID(5, other, 0),
    OLD_ID(6, place, 0),
    OLD_ID(7, parent, 0),
    FIELD_STRINGS(8, thing, members, 0),
    FIELD_TIME(9, thing, created_at, 0),
    FIELD_TIME(10, thing, updated_at, 0),
    FIELD_TIME(11, thing, due_at, 0),
    FIELD_STRING(12, thing, username, 0, LIMIT_EMAIL_BYTES, FIELD_IN_BYTES),
    FIELD_STRING(13, thing, email, 0, LIMIT_EMAIL_BYTES, FIELD_IN_BYTES),
    FIELD_STRING(14, thing, password_hash, 0, LIMIT_IMPORT_HASH_BYTES, FIELD_IN_BYTES | FIELD_TEXT | FIELD_SECRET),
    FIELD_STRING(15, thing, first_name, 0, LIMIT_NAME_CHARS, 0),
    FIELD_STRING(16, thing, last_name, 0, LIMIT_NAME_CHARS, 0),
    FIELD_BOOL(17, thing, disabled, 0),
    FIELD_BOOL(18, thing, verified, 0),
    FIELD_BOOL(19, thing, second_factor, 0),
    FIELD_STRING(20, thing, title, 0, LIMIT_TITLE_CHARS, 0),
    TEXT(21, content, LIMIT_CONTENT_BYTES),
    FIELD_STRING(22, thing, name, 0, LIMIT_SPACE_NAME_CHARS, 0),
    TEXT(23, description, LIMIT_SPACE_TEXT_BYTES),
    TEXT(24, text, LIMIT_MESSAGE_BYTES),
    FIELD_ENUM(25, thing, status, reminder_statuses, 0),
    FIELD_BOOL(26, thing, public, 0),
    FIELD_BOOL(27, thing, hidden, 0),
    FIELD_BOOL(28, thing, pinned, 0),
    FIELD_BOOL(29, thing, voice, 0),
    FIELD_INT(30, thing, position, 0, LIMIT_SPACE_POSITION, 0),
    {.name = "permissions", .tag = 31, .type = TYPE_INT, .offset = offsetof(struct thing, rights), .max = INT32_MAX},
    FIELDS_NAMED("ImportedThing")};

static const struct table tables[] = {
    {TABLE_ORIGIN, "imported_things", true, .bound = "administrators import them",
     .stays = "a repeated import must not bring back what was deleted"},
    {TABLE_OLD_ID, "old_ids", false, .follows = TABLE_ORIGIN, .stays = "as its origin does"},
    {TABLE_IMPORTED_USER, "imported_users", false, .bound = "administrators import them",
     .stays = "a repeated import must not bring back a deleted account"},
    {0}};

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
static const struct op ops[] = {
    {IMPORTS_BRING_RECORDS, OP_PROCEDURE, 0, ROLE_ADMIN, 200, "import_records", METHOD_POST,
     "/v1/cluster/products/{product}/records", "Import records from another product's database",
     IN(bring_fields, bring_in), .out = import_out_fields, .state_size = sizeof(struct bring_state),
     .steps = bring_steps, .completion = COMPLETION_PARTIAL, .scope = NEEDS_SESSION},
    {IMPORTS_LIST_RECORDS, OP_QUERY, OP_ALL_PARTITIONS | OP_PAGE, ROLE_ADMIN, 200, "list_imported_records", METHOD_GET,
     "/v1/cluster/products/{product}/records", "List imported records and their belfry ids",
     IN(origins_in_fields, origins_in), .out = origin_out_fields, .query = origins_query, .scope = NEEDS_SESSION},
    {IMPORTS_TAKE, OP_COMMAND, .name = "take", IN(take_fields, take_in), .out = import_out_fields,
     .reduce = imports_take, .has_follow_ups = true},
    {IMPORTS_USERS, OP_PROCEDURE, 0, ROLE_ADMIN, 200, "import_users", METHOD_POST, "/v1/imported-users",
     "Import an application's users with their password hashes", IN(user_import_in_fields, user_import_in),
     .out = user_import_out_fields, .state_size = sizeof(struct user_import_state), .steps = user_import_steps,
     .completion = COMPLETION_PARTIAL, .scope = NEEDS_SESSION, .since = USER_IMPORT_SINCE},
    {IMPORTS_GET_USER, OP_QUERY, OP_TAGGED, ROLE_ADMIN, 200, "get_imported_user", METHOD_GET,
     "/v1/imported-users/{external_id}", "Get an imported account by the application's id",
     IN(imported_user_id_fields, imported_user), .out = account_details_fields, .address = imported_user_address,
     .query = imported_user_query, .scope = NEEDS_ACCOUNTS_READ, .since = USER_IMPORT_SINCE},
    {IMPORTS_RESERVE_NAMES, OP_COMMAND, .name = "reserve_user_names", IN(user_names_fields, user_batch),
     .reduce = user_names_reserve, .completion = COMPLETION_BY_ALARM, .since = USER_IMPORT_SINCE},
    {IMPORTS_STORE_USERS, OP_COMMAND, .name = "store_users", IN(user_writes_fields, user_batch),
     .reduce = user_writes_store, .has_follow_ups = true, .since = USER_IMPORT_SINCE},
    {IMPORTS_CLOSE_NAMES, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "close_user_names",
     IN(user_names_fields, user_batch), .reduce = user_names_close, .completion = COMPLETION_BY_ALARM,
     .since = USER_IMPORT_SINCE},
    {0}};

const struct kind imports_kind = {
    .id = KIND_IMPORTS, .name = "imports", .tables = tables, .ops = ops, .repeatable = true /* by origins */};
