/* POST /v1/mails/test: sends one email past the queue, and reports what the SMTP server said. */
#ifndef BELFRY_ACTORS_MAIL_TRIAL_H
#define BELFRY_ACTORS_MAIL_TRIAL_H

#include "actors/kind.h"

struct mail_trial_in {
    struct fieldset set;
    struct bytes to;
};
extern const struct field mail_trial_in_fields[], mail_trial_out_fields[];
/* Their state is a struct mail_post. */
extern const struct step mail_trial_steps[];

#endif
