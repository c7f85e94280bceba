/* Gives procedures the cluster's command version, once it is agreed. */
#include "actors/services/agreed_version.h"
#include "actors/system/members.h"
#include "node/core/upgrade.h"
#include "node/exec/call.h"

enum { FIRST_VERSION = 1 }; /* of release 0.1.0 */

/* A new cluster stays at version 1 until its leader has heard every member's version, which may be after it is ready.
 */
static bool is_version_agreed(const struct node *node)
{
    if (upgrade_is_unknown(node)) {
        return false;
    }
    if (upgrade_version(node) > FIRST_VERSION) {
        return true;
    }
    struct buf members = {0};
    const bool is_held = upgrade_members(node, &members);
    const bool has_first_release = system_members_lowest(buf_bytes(&members)).version == FIRST_VERSION;
    buf_free(&members);
    return is_held || has_first_release;
}

static void serve_version(struct call *call, void *request)
{
    const struct node *node = call->worker->node;
    unsigned *version = request;
    *version = is_version_agreed(node) ? upgrade_version(node) : 0;
}

static const struct module_service services[] = {{SERVICE_AGREED_VERSION, serve_version, .pure = true}, {0}};

struct module agreed_version_module = {.services = services};
