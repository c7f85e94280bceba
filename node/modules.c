/* Turns node/modules.def into a table. */
#include "node/modules.h"

#define MODULE(name) extern struct module name##_module;
#include "node/modules.def"
#undef MODULE

struct module *const node_modules[] = {
#define MODULE(name) &name##_module,
#include "node/modules.def"
    NULL};
_Static_assert(ARRAY_LEN(node_modules) <= NODE_MODULES_MAX, "raise NODE_MODULES_MAX");
