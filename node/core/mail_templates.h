/* The files of --mail-templates. */
#ifndef BELFRY_CORE_MAIL_TEMPLATES_H
#define BELFRY_CORE_MAIL_TEMPLATES_H

#include "actors/shared/mail_template.h"

struct mail_templates {
    struct buf texts[MAIL_TYPES]; /* empty: the built-in text */
    bool is_off[MAIL_TYPES];      /* a notice whose file is blank */
};

/* Reads and checks all templates of a directory; "" has none. After a failure `why` names the file and line, and *out
 * needs no closing. */
bool mail_templates_load(const char *directory, struct mail_templates *out, struct buf *why) MUST_USE;
/* Returns true, and replaces *warning, if a file such as verify-email.tmpl stands in for a template that is missing. */
bool mail_templates_find_misnamed(const char *directory, const struct mail_templates *loaded, struct buf *warning);
/* Returns true, and replaces *warning, if some emails have no file. */
bool mail_templates_find_missing(const struct mail_templates *loaded, struct buf *warning);
void mail_templates_close(struct mail_templates *templates);

#endif
