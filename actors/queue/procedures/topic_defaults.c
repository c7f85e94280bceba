/* Adds the defaults to the command that creates a topic, while an upgrade is held. */
#include "actors/queue/procedures/topic_defaults.h"

#include "actors/features.h"
#include "actors/queue/reducers/new_topic.h"
#include "actors/window.h"

enum { MISSES_MAX = 8 };

static struct bytes pack_with_defaults(struct arena *arena, struct topic topic)
{
    struct buf packed = {0};
    new_topic_add_defaults(&topic);
    field_pack(&packed, topic_fields, &topic);
    const struct bytes copy = arena_copy(arena, buf_bytes(&packed));
    buf_free(&packed);
    return copy;
}

const struct put_topic *topic_defaults_apply(struct procedure *p, struct topic_defaults *defaults,
                                             const struct topic *topic, const struct put_topic *put)
{
    if (put->how != PUT_ANY || CLUSTER_KNOWS(p->known, TOPIC_DEFAULTS_SINCE)) {
        return put;
    }
    defaults->is_guessing = true;
    defaults->command = *put;
    defaults->command.how = defaults->expects_new ? PUT_MAKE : PUT_CHANGE;
    if (defaults->expects_new) {
        defaults->command.topic = pack_with_defaults(p->arena, *topic);
    }
    return &defaults->command;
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
