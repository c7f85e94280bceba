/* GET /v1/cluster/topics/{topic}/grants. */
#include "actors/queue/export/grants.h"

#include "actors/queue/procedures/client.h"

const struct field topic_grant_fields[] = {FIELD_STRING(1, topic_grant, username, 0, 0, FIELD_REQUIRED),
                                           FIELD_ID(2, topic_grant, id, FIELD_REQUIRED), FIELDS_NAMED("TopicGrant")};

struct topic_grants {
    struct fieldset set;
    struct bytes publish, consume;
};
const struct field topic_grants_fields[] = {FIELD_OBJECTS(1, topic_grants, publish, topic_grant_fields,
                                                          struct topic_grant, 0, LIMIT_TOPIC_USERS, FIELD_REQUIRED),
                                            FIELD_OBJECTS(2, topic_grants, consume, topic_grant_fields,
                                                          struct topic_grant, 0, LIMIT_TOPIC_USERS, FIELD_REQUIRED),
                                            FIELDS_NAMED("TopicGrants")};

/* Each name but "*" has an id, in the same order. */
static enum err pair_up(struct arena *arena, struct bytes packed_names, struct bytes ids, struct bytes *out)
{
    struct topic_grant grant = {.set.has = field_bit(ARRAY_LEN(topic_grant_fields) - 1) - 1};
    struct buf grants = {0};
    struct bytes *names;
    size_t len;
    TRY(field_strings(packed_names, arena, &names, &len));
    for (size_t i = 0, at = 0; i < len && at + sizeof grant.id <= ids.len; i++) {
        if (!bytes_is(names[i], "*")) {
            grant.username = names[i];
            memcpy(&grant.id, ids.ptr + at, sizeof grant.id);
            at += sizeof grant.id;
            field_objects_add(&grants, topic_grant_fields, &grant);
        }
    }
    *out = arena_copy(arena, buf_bytes(&grants));
    buf_free(&grants);
    return OK;
}

static enum err respond(struct procedure *p)
{
    const struct topic *topic = &((const struct client *)p->state)->handle.topic;
    struct topic_grants grants = {.set.has = field_bit(ARRAY_LEN(topic_grants_fields) - 1) - 1};
    TRY(client_found(p));
    TRY(pair_up(p->arena, topic->publish, topic->publish_ids, &grants.publish));
    TRY(pair_up(p->arena, topic->consume, topic->consume_ids, &grants.consume));
    reply_struct(p->reply, topic_grants_fields, &grants);
    return OK;
}

const struct step topic_grants_steps[] = {{"find", client_find_fresh, false}, {"respond", respond, false}, {0}};
