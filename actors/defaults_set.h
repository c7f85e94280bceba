/* The values of --defaults. Each set includes the earlier ones, so compare with >=. A released set never changes. */
#ifndef BELFRY_ACTORS_DEFAULTS_SET_H
#define BELFRY_ACTORS_DEFAULTS_SET_H

enum defaults_set { DEFAULTS_NONE, DEFAULTS_0_6, DEFAULTS_0_7, DEFAULTS_0_8, DEFAULTS_SETS };

#endif
