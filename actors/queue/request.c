/* Looks into the inputs of the operations that publish and acknowledge. */
#include "actors/queue/request.h"

#include "actors/queue/client.h"
#include "node/codec/field_any.h"

static unsigned version_of_bodies(const struct field *fields, size_t offset, struct bytes items)
{
    return items.len > 0 && field_any_has_json(&fields[field_index(fields, offset)], items) ? 2 : 1;
}

unsigned queue_version_needed(const struct field *fields, const void *in)
{
    if (fields == publish_in_fields) {
        const struct publish_in *publish = in;
        return version_of_bodies(fields, offsetof(struct publish_in, messages), publish->messages);
    }
    if (fields == ack_in_fields) {
        const struct settle_in *settle = in;
        return version_of_bodies(fields, offsetof(struct settle_in, acks), settle->acks);
    }
    return 1;
}

bool publish_takes_key(const struct op *op)
{
    return op->in == publish_in_fields || op->in == raw_in_fields;
}

struct publish_key *publish_key_of(const struct op *op, void *in)
{
    return op->in == raw_in_fields ? &((struct raw_in *)in)->idempotency : &((struct publish_in *)in)->idempotency;
}
