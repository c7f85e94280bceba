/* The rules of twin_rule.h. */
#include "node/membership/twin_rule.h"

bool twin_has_own_writes(const struct link_hello *one, const struct link_hello *other)
{
    if (one->writes_len == 0) {
        return false;
    }
    const struct link_writes *last = &one->writes[0];
    for (unsigned i = 0; i < other->writes_len; i++) {
        if (other->writes[i].run == last->run) {
            return last->count > other->writes[i].count;
        }
    }
    /* An old image: the other one has written in so many runs since that it no longer lists that run. */
    return other->writes_len < LINK_RUNS || last->count >= other->writes[LINK_RUNS - 1].count;
}

bool twin_yields(const struct link_hello *self, const struct link_hello *other, struct twin_meeting meeting)
{
    if (self->members != 1 || other->members == 0 || other->gave_way) {
        return false;
    }
    bool has_writes = twin_has_own_writes(self, other);
    if (other->members > 1) {
        return other->has_leader && (meeting.dialed || !has_writes);
    }
    if (has_writes != twin_has_own_writes(other, self)) {
        return !has_writes;
    }
    return self->uptime_ms - other->uptime_ms < (self->run < other->run ? meeting.contested_ms : 0);
}

bool twin_believes(struct twin_refusal refusal)
{
    if (refusal.is_alone) {
        return refusal.is_named;
    }
    return refusal.is_from_member && (refusal.is_for_lost_log || !refusal.is_established);
}
