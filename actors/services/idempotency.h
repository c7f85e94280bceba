/* Shows a procedure its request's Idempotency-Key (node/exec/services/idempotency_service.c). A key is kept in the
 * partition of the main command, so a procedure that may choose among partitions must choose the same one for each
 * retry. */
#ifndef BELFRY_ACTORS_SERVICES_IDEMPOTENCY_H
#define BELFRY_ACTORS_SERVICES_IDEMPOTENCY_H

#include "actors/procedure.h"

enum { SERVICE_IDEMPOTENCY = SERVICE_ID('i', 'd', 'e', 'm') };
struct idempotency_request {
    uint8_t table;
    struct bytes row; /* the key of the row that keeps the response; empty: the request has no Idempotency-Key */
};

/* The row's key is a digest, and lives as long as the procedure. Nothing waits. */
static inline struct idempotency_request procedure_idempotency(struct procedure *p)
{
    struct idempotency_request request = {0};
    procedure_ask(p, SERVICE_IDEMPOTENCY, &request);
    return request;
}

#endif
