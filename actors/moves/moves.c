#include "actors/moves/inner.h"

static const struct table tables[] = {
    {TABLE_MOVE, "moves", true, .bound = "administrators import them", .stays = "a repeated import finds it"},
    {TABLE_MOVE_SERIAL, "move_serial", false, .bound = "one row"},
    {0}};

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
#define BEGIN IN(move_begin_fields, move_in), .out = move_fields
#define ADD IN(move_add_fields, move_in), .out = move_fields
static const struct op ops[] = {
    {MOVES_EXPORT, OP_PROCEDURE, 0, ROLE_ADMIN, 200, "export_space", METHOD_GET, "/v1/cluster/spaces/{id}/export",
     "Export a community, page by page, for import into another cluster", IN(move_export_fields, move_export_in),
     .out = move_page_fields, .steps = move_export_steps, .scope = NEEDS_SESSION},
    {MOVES_FILE, OP_QUERY, OP_TAGGED, ROLE_ADMIN, 200, "export_space_file", METHOD_GET,
     "/v1/cluster/spaces/{id}/files/{file}", "Download a file of a community's export, or a byte range",
     IN(move_file_fields, move_export_in), .media = "*/*", .also = 206, .address = move_address,
     .query = move_file_query, .scope = NEEDS_SESSION},
    {MOVES_BEGIN, OP_PROCEDURE, 0, ROLE_ADMIN, 200, "begin_space_import", METHOD_POST, "/v1/cluster/imports/{id}",
     "Start or resume the import of a community, by its id in the source cluster", BEGIN,
     .state_size = sizeof(struct move_in), .steps = move_begin_steps, .scope = NEEDS_SESSION},
    {MOVES_ADD, OP_PROCEDURE, 0, ROLE_ADMIN, 200, "add_to_space_import", METHOD_POST, "/v1/cluster/imports/{id}/items",
     "Import the next items of a community", ADD, .state_size = sizeof(struct move_in), .steps = move_add_steps,
     .scope = NEEDS_SESSION},

    {MOVES_DO_BEGIN, OP_COMMAND, .name = "do_begin", BEGIN, .reduce = move_begin_reduce},
    {MOVES_DO_ADD, OP_COMMAND, .name = "do_add", ADD, .reduce = move_add_reduce},
    {0}};

const struct kind moves_kind = {
    .id = KIND_MOVES, .name = "moves", .tables = tables, .ops = ops, .repeatable = true /* items have numbers */};
