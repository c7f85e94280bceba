/* Takes out of a JPEG picture what tells of its maker: place, device, time, comments, thumbnails, and other pictures
 * behind it. The picture itself stays as it is, with its colour profile and its orientation. Nothing is decoded.
 * Source: ITU T.81 annex B, JFIF 1.02, Exif 2.3. */
#ifndef BELFRY_ACTORS_FILES_JPEG_H
#define BELFRY_ACTORS_FILES_JPEG_H

#include "node/base/bytes.h"

/* Where in the picture the next byte stands. 0 at first. */
enum jpeg_place {
    JPEG_SEGMENTS, /* at the start of a segment */
    JPEG_SCAN,     /* in the picture's data */
    JPEG_END
};

/* Appends what stays of these bytes, and returns how many of them were read. The others, JPEG_SEGMENT_BYTES at most,
 * begin something that is not whole: call it again with them and what follows. If nothing follows, they are damaged. */
enum { JPEG_SEGMENT_BYTES = 2 + 65535 };
size_t jpeg_clean(enum jpeg_place *place, struct bytes from, struct buf *out);

/* Whether a second picture follows the first, and no Multi-Picture index says that it belongs to a photo. */
bool jpeg_is_motion(struct bytes head);
/* As jpeg_clean, for each frame of a Motion JPEG video. */
size_t jpeg_clean_motion(enum jpeg_place *place, struct bytes from, struct buf *out);

#endif
