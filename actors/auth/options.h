/* GET /v1/auth/options: what a client needs to know of the node before it offers something. */
#ifndef BELFRY_ACTORS_AUTH_OPTIONS_H
#define BELFRY_ACTORS_AUTH_OPTIONS_H

#include "actors/procedure.h"

enum options_op { AUTH_OPTIONS = 175 };

extern const struct field auth_options_fields[];
extern const struct step auth_options_steps[];

#endif
