/* The bounds of files. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_FILES_LIMITS_H
#define BELFRY_ACTORS_FILES_LIMITS_H

#include "node/base/limits.h"

#define LIMIT_UPLOAD_BYTES LIMIT_BODY_BYTES_MAX  /* the body of one request: 413 */
#define LIMIT_UPLOAD_BYTES_MIN (128 * 1024)      /* the same, if more is to follow: 422 */
#define LIMIT_THUMBNAIL_BYTES 65536              /* 413 */
#define LIMIT_THUMBNAIL_SHARE 4                  /* times as large is its image, whose quota bounds both: 422 */
#define LIMIT_LINK_S 600                         /* a signed link: 401 after that */
#define LIMIT_FILE_NAME_BYTES 255                /* 422 */
#define LIMIT_MESSAGE_FILES 10                   /* files of a message: 422 */
#define LIMIT_FILE_LOOSE_MS (24LL * 3600 * 1000) /* a file that no message shows by then is erased */
#define LIMIT_FILE_ERASE_STEP 100                /* such files that one command erases */
#define LIMIT_FILE_LOG_MS (10LL * 60 * 1000)     /* a node that hears later of a file waits for its next round */
#define LIMIT_FILE_LOG_STEP 4                    /* older rows of the log, erased with each new one */

#endif
