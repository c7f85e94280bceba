/* The table of settings, for the files that implement config.h. */
#ifndef BELFRY_CORE_CONFIG_INNER_H
#define BELFRY_CORE_CONFIG_INNER_H

#include "node/base/bytes.h"

struct config;

enum flag_type { FLAG_TEXT, FLAG_NUMBER, FLAG_LIST, FLAG_SWITCH };

struct flag {
    const char *name;
    enum flag_type type;
    size_t offset, cap; /* of its member; for a text the size in bytes */
    int64_t min, max, number;
    const char *text; /* the default of a text */
    const char *help;
    /* Whether a text is good; if not, *why says what is. NULL: any text is good. */
    bool (*check)(const char *value, struct buf *why);
    /* Set for a deprecated name. Its row has the same member and comes first, so in the environment the new one wins.
     */
    const char *successor;
};

/* ---- config.c ---- */

extern const struct flag config_flags[];
extern const size_t config_flags_len;
void *config_flag_member(struct config *config, const struct flag *flag);
const struct flag *config_flag_find(struct bytes name);
/* Text that is only shown to users. */
bool config_flag_is_label(const struct flag *flag);
bool config_flag_is_live(const struct flag *flag);

/* ---- config_conflicts.c ---- */

/* Checks settings that are good alone but not together. */
void config_check_together(const struct config *config, struct buf *refused);

#endif
