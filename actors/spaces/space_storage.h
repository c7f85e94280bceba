/* A community's owner pays for what its managers store: its description, channels, roles, invitations, bans, webhooks
 * and audit log. Memberships are not among these, or strangers could use up the owner's quota by joining. */
#ifndef BELFRY_ACTORS_SPACES_SPACE_STORAGE_H
#define BELFRY_ACTORS_SPACES_SPACE_STORAGE_H

#include "actors/table.h"

/* For table.payer. The first is for a table whose keys begin with the community's id. */
enum err space_measure_child(struct row_usage *row);
enum err space_measure_channel(struct row_usage *row);
enum err space_measure_webhook(struct row_usage *row);

/* The first step of a procedure whose command has op.growth, and whose input names a community or a channel. */
enum err space_charge_owner(struct procedure *p);

#endif
