/* Adds the defaults to the command that creates a topic, while an upgrade is held. */
#include "actors/queue/procedures/topic_defaults.h"

#include "actors/features.h"
#include "actors/queue/reducers/new_topic.h"
#include "actors/services/agreed_version.h"

enum { VERSION_WAIT_MS = 50, VERSION_WAITS_MAX = 60, MISSES_MAX = 8 };
enum { NAMED_DEFAULTS_SINCE = JOB_PROGRESS_SINCE }; /* of the newest setting in NEW_TOPIC_DEFAULTS */

static struct bytes pack_with_defaults(struct arena *arena, struct topic topic)
{
    struct buf packed = {0};
    new_topic_add_defaults(&topic);
    field_pack(&packed, topic_fields, &topic);
    const struct bytes copy = arena_copy(arena, buf_bytes(&packed));
    buf_free(&packed);
    return copy;
}

enum err topic_defaults_apply(struct procedure *p, struct topic_defaults *defaults, const struct topic *topic,
                              const struct put_topic **command)
{
    const unsigned version = procedure_agreed_version(p);
    if (version == 0 && defaults->expects_new) {
        TRY(++defaults->waits <= VERSION_WAITS_MAX ? OK : ERR_UPGRADING);
        procedure_wait(p, VERSION_WAIT_MS);
        *command = NULL;
    } else if (version >= NAMED_DEFAULTS_SINCE && version < TOPIC_DEFAULTS_SINCE) {
        defaults->is_guessing = true;
        defaults->command = **command;
        defaults->command.how = defaults->expects_new ? PUT_MAKE : PUT_CHANGE;
        if (defaults->expects_new) {
            defaults->command.topic = pack_with_defaults(p->arena, *topic);
        }
        *command = &defaults->command;
    }
    return OK;
}

enum err topic_defaults_check(const struct procedure *p, struct topic_defaults *defaults, bool *out_missed)
{
    const bool is_wrong = defaults->expects_new ? p->err == OK && p->answer.status != 201 : p->err == ERR_NOT_FOUND;
    *out_missed = defaults->is_guessing && is_wrong;
    defaults->is_guessing = false;
    if (*out_missed) {
        defaults->expects_new = !defaults->expects_new;
        defaults->misses++;
    }
    return defaults->misses <= MISSES_MAX ? OK : ERR_OVERLOADED;
}
