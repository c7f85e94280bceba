/* Tells a file's type from its first bytes. */
#ifndef BELFRY_ACTORS_FILES_SNIFF_H
#define BELFRY_ACTORS_FILES_SNIFF_H

#include "node/base/bytes.h"

/* The type of an image, a sound or a video that browsers show, as static text. NULL: it is none of these. Not SVG,
 * because that can hold scripts. */
const char *file_sniff(struct bytes head);

#endif
