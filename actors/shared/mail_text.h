/* A mail as text (RFC 5322, MIME): seven bits and short lines, so that any server takes it. */
#ifndef BELFRY_ACTORS_MAIL_TEXT_H
#define BELFRY_ACTORS_MAIL_TEXT_H

#include "node/base/id.h"

struct mail_text {
    struct id id;           /* the same text has the same one, and so its Message-ID */
    struct bytes from, to;  /* addresses that mail_can_reach */
    struct bytes from_name; /* one that mail_is_display_name; may be empty */
    struct bytes subject;   /* any text, in UTF-8 */
    struct bytes body;      /* any text, in UTF-8; lines end with \n */
    int64_t wall_ms;
};
void mail_text_write(struct buf *out, const struct mail_text *mail);

/* Whether it is an address in the usual form, LOCAL@DOMAIN without quotes and comments. It cannot add anything to a
 * header or to a command. Letters of all scripts are allowed (RFC 6531). */
bool mail_can_reach(struct bytes address);
/* Appends such an address with its domain in ASCII (IDNA), so that only its local part can need SMTPUTF8. */
void mail_add_address(struct buf *out, struct bytes address);
/* Appends it with the ASCII labels of an international domain (xn--) in Unicode. */
void mail_add_unicode_address(struct buf *out, struct bytes address);
/* Whether the text can stand before an address, in quotes and without escapes. */
bool mail_is_display_name(struct bytes name);
/* Splits ADDRESS, NAME <ADDRESS> or "NAME" <ADDRESS>. The results borrow from the text. */
bool mail_parse_sender(struct bytes text, struct bytes *out_name, struct bytes *out_address) MUST_USE;

#endif
