/* The kind's operations. */
#include "actors/features.h"
#include "actors/rotation/inner.h"

static const struct table tables[] = {{0}};
static const struct op ops[] = {{.tag = ROTATION_GET,
                                 .type = OP_PROCEDURE,
                                 .flags = OP_WHEN_FULL,
                                 .role = ROLE_ADMIN,
                                 .success = 200,
                                 .name = "get_secret_rotation",
                                 .method = METHOD_GET,
                                 .path = "/v1/cluster/rotation",
                                 .summary = "Check what still needs an old cluster secret",
                                 .out = rotation_report_fields,
                                 .state_size = sizeof(struct rotation_census),
                                 .steps = rotation_report_steps,
                                 .since = ROTATION_SINCE,
                                 .scope = NEEDS_SESSION},
                                {.tag = ROTATION_RESEAL,
                                 .type = OP_PROCEDURE,
                                 .name = "reseal",
                                 .state_size = sizeof(struct rotation_batch),
                                 .steps = rotation_reseal_steps},
                                {.tag = ROTATION_REPLACE,
                                 .type = OP_COMMAND,
                                 .flags = OP_WHEN_FULL,
                                 .name = "replace",
                                 .in = rotation_replace_fields,
                                 .in_size = sizeof(struct rotation_replace),
                                 .out = rotation_replaced_fields,
                                 .reduce = rotation_replace_reduce,
                                 .since = ROTATION_SINCE},
                                {0}};

const struct kind rotation_kind = {.id = KIND_ROTATION, .name = "rotation", .tables = tables, .ops = ops};
