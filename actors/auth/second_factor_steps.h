/* The procedures by which somebody gets a second factor, and loses it again. */
#ifndef BELFRY_ACTORS_AUTH_SECOND_FACTOR_STEPS_H
#define BELFRY_ACTORS_AUTH_SECOND_FACTOR_STEPS_H

#include "actors/auth/inner.h"

/* What they keep. */
struct factor_state {
    struct change_state shared; /* first: the steps of inner.h work on it */
    struct factor_change change;
    struct bytes secret, codes; /* the text for the app; TYPE_STRINGS */
};
extern const struct step begin_factor_steps[], confirm_factor_steps[], new_codes_steps[], disable_factor_steps[],
    remove_factor_steps[];

#endif
