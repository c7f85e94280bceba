/* The requests that change and list the settings of single tenants. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_TENANT_PROCEDURE_H

#include "actors/queue/procedures/client.h"
#include "actors/queue/tenants/tenant_change.h"

/* The state of each is a struct client. The list takes a struct tenants_in, the others a struct tenant_settings. */
extern const struct field delete_tenant_settings_fields[];
extern const struct step put_tenant_settings_steps[], delete_tenant_settings_steps[], list_tenant_settings_steps[];

/* For a group's pause or resume that names a tenant: these send its command, and end the procedure with the result.
 * A duration of 0 lasts until the resume. */
enum err tenant_pause(struct procedure *p, struct bytes tenant, int64_t duration_ms) MUST_USE;
enum err tenant_resume(struct procedure *p, struct bytes tenant) MUST_USE;

#endif
