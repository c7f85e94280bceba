/* Tells clients whether this node sends email, whether it is private, and who can sign up or create topics. */
#include "actors/auth/options.h"

#include "actors/auth/sign_in_code.h"
#include "actors/services/account_rules.h"
#include "actors/services/posts.h"
#include "actors/shared/quota.h"

struct auth_options {
    struct fieldset set;
    bool email_delivery, requires_verified_email, private;
    int signup;
    bool email_sign_in, restricts_topics;
};

static const char *const signup_modes[] = {
    [SIGNUP_OPEN] = "open", [SIGNUP_INVITE] = "invite", [SIGNUP_CLOSED] = "closed", NULL};

const struct field auth_options_fields[] = {FIELD_BOOL(1, auth_options, email_delivery, FIELD_REQUIRED),
                                            FIELD_BOOL(2, auth_options, private, FIELD_REQUIRED),
                                            FIELD_ENUM(3, auth_options, signup, signup_modes, FIELD_REQUIRED),
                                            FIELD_BOOL(8, auth_options, requires_verified_email, 0),
                                            FIELD_BOOL(10, auth_options, email_sign_in, 0),
                                            FIELD_BOOL(11, auth_options, restricts_topics, 0),
                                            FIELDS_NAMED("AuthOptions")};

static enum err answer(struct procedure *p)
{
    struct auth_options out = {0};
    FIELD_SET(auth_options_fields, &out, struct auth_options, email_delivery, procedure_mail_sender(p) != NULL);
    FIELD_SET(auth_options_fields, &out, struct auth_options, private, p->is_private);
    FIELD_SET(auth_options_fields, &out, struct auth_options, signup, (int)p->signup);
    if (procedure_account_rules(p).requires_verified_email) {
        FIELD_SET(auth_options_fields, &out, struct auth_options, requires_verified_email, true);
    }
    if (sign_in_codes_are_offered(p)) {
        FIELD_SET(auth_options_fields, &out, struct auth_options, email_sign_in, true);
    }
    if (p->quotas != NULL && p->quotas->topic_creators != TOPIC_CREATORS_ALL) {
        FIELD_SET(auth_options_fields, &out, struct auth_options, restricts_topics, true);
    }
    reply_struct(p->reply, auth_options_fields, &out);
    return OK;
}

const struct step auth_options_steps[] = {{"answer", answer, false}, {0}};
