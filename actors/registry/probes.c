/* The list of probes. */
#include "actors/registry/probes.h"

#include "actors/events/stream.h"
#include "actors/messages/log_filter.h"
#include "actors/messages/probes.h"
#include "actors/moves/moves.h"
#include "actors/queue/procedures/probes.h"
#include "actors/shared/page.h"
#include "actors/spaces/spaces.h"

static enum err (*const probes[])(const struct probe *probe,
                                  const struct hint *hint) = {[PROBE_PREFIX] = probe_prefix,
                                                              [PROBE_PAGE] = probe_page,
                                                              [PROBE_CHANNEL_ACCESS] = probe_channel_access,
                                                              [PROBE_RIGHTS_NUMBER] = probe_rights_number,
                                                              [PROBE_ROLES] = probe_roles,
                                                              [PROBE_CONVERSATION] = probe_conversation,
                                                              [PROBE_SCRIPT] = probe_script,
                                                              [PROBE_WALL] = probe_wall,
                                                              [PROBE_NEWS] = probe_news,
                                                              [PROBE_LOG_FILTER] = probe_log_filter,
                                                              [PROBE_CHANGE] = probe_change,
                                                              [PROBE_ACTIVITY] = probe_activity,
                                                              [PROBE_LOG_END] = probe_log_end,
                                                              [PROBE_EVENTS] = probe_events,
                                                              [PROBE_GROUP] = probe_group,
                                                              [PROBE_DELIVERY] = probe_delivery,
                                                              [PROBE_GROUP_STATS] = probe_group_stats,
                                                              [PROBE_BROWSE] = probe_browse,
                                                              [PROBE_JOB_NAME] = probe_job_name,
                                                              [PROBE_TENANTS] = probe_tenants,
                                                              [PROBE_SPACE_EXPORT] = probe_space_export};

enum err probe_run(uint8_t id, const struct probe *probe)
{
    struct hint hint;
    if (id < ARRAY_LEN(probes) && probes[id] != NULL && hint_unpack(probe->args, &hint) == OK) {
        return probes[id](probe, &hint);
    }
    return ERR_NOT_FOUND;
}
