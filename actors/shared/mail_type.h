/* The emails that belfry sends. Their numbers are stored. */
#ifndef BELFRY_ACTORS_SHARED_MAIL_TYPE_H
#define BELFRY_ACTORS_SHARED_MAIL_TYPE_H

enum mail_type {
    MAIL_PASSWORD, /* a link for a new password */
    MAIL_ADDRESS,  /* a link that shows that the address is the account's */
    MAIL_REMINDER, /* a reminder rings */
    MAIL_CODE,     /* digits that show that somebody reads the account's mails */
    /* Since MAIL_NOTICES_SINCE. */
    MAIL_UNVERIFIED, /* in place of MAIL_PASSWORD, to an address that is not verified */
    MAIL_ADDRESS_CHANGED,
    MAIL_PASSWORD_CHANGED,
    MAIL_FACTOR_ENABLED,
    MAIL_FACTOR_DISABLED,
    MAIL_RECOVERY_CHANGED
};
enum { MAIL_TYPES = MAIL_RECOVERY_CHANGED + 1 };

#endif
