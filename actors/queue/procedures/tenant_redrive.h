/* Redrives the dead letters of one tenant. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_REDRIVE_H
#define BELFRY_ACTORS_QUEUE_TENANT_REDRIVE_H

#include "actors/queue/procedures/client.h"

/* The rest of a redrive (struct redrive_in) whose topic is found. */
extern const struct step tenant_redrive_steps[];

#endif
