/* The accounts that may use a topic. A topic shows only their names, and the name of a deleted account can pass to
 * another user, even before the topic has dropped it. So an export needs the ids that the topic stores. */
#ifndef BELFRY_ACTORS_QUEUE_GRANTS_H
#define BELFRY_ACTORS_QUEUE_GRANTS_H

#include "actors/procedure.h"

struct topic_grant {
    struct fieldset set;
    struct bytes username;
    struct id id;
};
extern const struct field topic_grant_fields[], topic_grants_fields[];
extern const struct step topic_grants_steps[];

#endif
