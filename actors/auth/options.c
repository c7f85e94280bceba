/* Tells clients whether this node sends email, and whether it is private. */
#include "actors/auth/options.h"

#include "actors/services/posts.h"

struct auth_options {
    struct fieldset set;
    bool email_delivery, private;
};

const struct field auth_options_fields[] = {FIELD_BOOL(1, auth_options, email_delivery, FIELD_REQUIRED),
                                            FIELD_BOOL(2, auth_options, private, FIELD_REQUIRED),
                                            FIELDS_NAMED("AuthOptions")};

static enum err answer(struct procedure *p)
{
    struct auth_options out = {0};
    FIELD_SET(auth_options_fields, &out, struct auth_options, email_delivery, procedure_mail_sender(p) != NULL);
    FIELD_SET(auth_options_fields, &out, struct auth_options, private, p->is_private);
    reply_struct(p->reply, auth_options_fields, &out);
    return OK;
}

const struct step auth_options_steps[] = {{"answer", answer, false}, {0}};
