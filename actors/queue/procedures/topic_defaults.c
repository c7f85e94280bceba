/* Adds the recommended settings to the command that creates a topic. */
#include "actors/queue/procedures/topic_defaults.h"

#include "actors/features.h"
#include "actors/services/defaults.h"

enum { VERSION_WAIT_MS = 50, VERSION_WAITS_MAX = 60, MISSES_MAX = 8 };
enum { RECOMMENDED_SINCE = JOB_PROGRESS_SINCE }; /* of the newest setting in TOPIC_RECOMMENDED */

#define RECOMMEND(name, value, off)                                 \
    if (!FIELD_HAS(topic_fields, &topic, struct topic, name)) {     \
        FIELD_SET(topic_fields, &topic, struct topic, name, value); \
    }

static struct bytes pack_with_defaults(struct arena *arena, struct topic topic)
{
    struct buf packed = {0};
    TOPIC_RECOMMENDED(RECOMMEND)
    field_pack(&packed, topic_fields, &topic);
    const struct bytes copy = arena_copy(arena, buf_bytes(&packed));
    buf_free(&packed);
    return copy;
}

enum err topic_defaults_apply(struct procedure *p, struct topic_defaults *defaults, const struct topic *topic,
                              const struct put_topic **command)
{
    const struct node_defaults node = procedure_defaults(p);
    if (node.version == 0 && defaults->expects_new) {
        TRY(++defaults->waits <= VERSION_WAITS_MAX ? OK : ERR_UPGRADING);
        procedure_wait(p, VERSION_WAIT_MS);
        *command = NULL;
    } else if (node.version >= RECOMMENDED_SINCE) {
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
