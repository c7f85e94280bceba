/* Copies a query's input, for a run that may outlive its request. */
#ifndef BELFRY_QUERY_INPUT_H
#define BELFRY_QUERY_INPUT_H

#include "actors/kind.h"

void *query_input_copy(const struct op *op, const void *in, struct arena *arena);

#endif
