/* Looks into the inputs of the operations that publish, receive and acknowledge. */
#include "actors/queue/procedures/request.h"

#include "actors/features.h"
#include "actors/queue/interface/group_start.h"
#include "actors/queue/interface/operations.h"
#include "actors/shared/ordered_key.h"
#include "actors/window.h"

/* Earlier versions begin each new group at the oldest message, so that start needs no upgrade. */
static unsigned version_of_start(int start)
{
    return start == GROUP_START_END ? NEEDS_VERSION(GROUP_START_SINCE) : 1;
}

unsigned receive_values_since(const void *in)
{
    return version_of_start(((const struct receive_in *)in)->start);
}

unsigned subscribe_values_since(const void *in)
{
    return version_of_start(((const struct subscribe_in *)in)->start);
}

void publish_key_init(struct publish_key *out, const struct idempotency_key *key)
{
    struct bytes digest = key->key;
    out->time = ordered_key_take_time(&digest);
    out->use = PUBLISH_KEY_OF_REQUEST;
    memcpy(out->key.b, key->key.ptr, sizeof out->key.b);
    out->compare = COMPARE_BODY;
    out->body = key->body;
}

void publish_take_key(void *in, const struct idempotency_key *key)
{
    struct publish_key *out = &((struct publish_in *)in)->idempotency;
    publish_key_init(out, key);
    out->compare = COMPARE_MESSAGES;
}

void publish_raw_take_key(void *in, const struct idempotency_key *key)
{
    struct publish_key *out = &((struct raw_in *)in)->idempotency;
    publish_key_init(out, key);
    out->compare = COMPARE_MESSAGES;
    out->raw = in;
}
