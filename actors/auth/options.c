/* Tells clients whether this node sends email, whether it is private, and who can sign up. */
#include "actors/auth/options.h"

#include "actors/services/posts.h"

struct auth_options {
    struct fieldset set;
    bool email_delivery, private;
    int signup;
};

static const char *const signup_modes[] = {
    [SIGNUP_OPEN] = "open", [SIGNUP_INVITE] = "invite", [SIGNUP_CLOSED] = "closed", NULL};

const struct field auth_options_fields[] = {
    FIELD_BOOL(1, auth_options, email_delivery, FIELD_REQUIRED), FIELD_BOOL(2, auth_options, private, FIELD_REQUIRED),
    FIELD_ENUM(3, auth_options, signup, signup_modes, FIELD_REQUIRED), FIELDS_NAMED("AuthOptions")};

static enum err answer(struct procedure *p)
{
    struct auth_options out = {0};
    FIELD_SET(auth_options_fields, &out, struct auth_options, email_delivery, procedure_mail_sender(p) != NULL);
    FIELD_SET(auth_options_fields, &out, struct auth_options, private, p->is_private);
    FIELD_SET(auth_options_fields, &out, struct auth_options, signup, (int)p->signup);
    reply_struct(p->reply, auth_options_fields, &out);
    return OK;
}

const struct step auth_options_steps[] = {{"answer", answer, false}, {0}};
