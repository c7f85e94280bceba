/* The probes of messages (actors/hint.h). */
#ifndef BELFRY_ACTORS_MESSAGES_PROBES_H
#define BELFRY_ACTORS_MESSAGES_PROBES_H

#include "actors/hint.h"

enum err probe_roles(const struct probe *probe, const struct hint *hint);
enum err probe_conversation(const struct probe *probe, const struct hint *hint);
enum err probe_script(const struct probe *probe, const struct hint *hint);
enum err probe_wall(const struct probe *probe, const struct hint *hint);
enum err probe_news(const struct probe *probe, const struct hint *hint);
enum err probe_activity(const struct probe *probe, const struct hint *hint);
enum err probe_log_end(const struct probe *probe, const struct hint *hint);

#endif
