/* The help of `belfry serve`. */
#ifndef BELFRY_CORE_CONFIG_HELP_H
#define BELFRY_CORE_CONFIG_HELP_H

#include "node/base/bytes.h"

/* --help: the settings of a first cluster, on one screen. */
void config_help_common(struct buf *out);
/* --help-all: every setting, in groups. */
void config_help_all(struct buf *out);

#endif
