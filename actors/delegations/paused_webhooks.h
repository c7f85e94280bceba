/* The operator's list of the incoming webhooks that may not post. */
#ifndef BELFRY_ACTORS_DELEGATIONS_PAUSED_WEBHOOKS_H
#define BELFRY_ACTORS_DELEGATIONS_PAUSED_WEBHOOKS_H

#include "actors/kind.h"

struct paused_webhooks_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field paused_webhooks_in_fields[], paused_webhook_fields[];
extern const struct step paused_webhooks_steps[];

#endif
