/* Overwrites GPS positions in photos and videos, in place and without decoding them. JPEG has its own cleaner (jpeg.h).
 *
 * A file arrives in parts, and a container's index may come before or after its metadata. So the metadata is found by
 * its own signatures, not by the container's structure: Exif's GPS directory, XMP's GPS properties, ISO 6709 strings,
 * and 3GPP's location box. Sources: Exif 2.32, XMP part 2, PNG 3rd edition, QuickTime File Format, 3GPP TS 26.244. */
#ifndef BELFRY_ACTORS_FILES_GPS_H
#define BELFRY_ACTORS_FILES_GPS_H

#include "node/base/bytes.h"

enum gps_format {
    GPS_OTHER, /* stays as it is */
    GPS_MEDIA, /* HEIC, AVIF, MP4, QuickTime, 3GP, WebP, JPEG XL, JPEG 2000, GIF, WebM, Matroska, FLV, MP3 */
    GPS_TIFF,  /* also DNG, BigTIFF and PSD. Their raw pixels could look like an ISO 6709 string */
    GPS_PNG
};

enum gps_format gps_format_of(struct bytes head);

struct gps_part {
    uint8_t *ptr;
    size_t len;
    uint64_t offset; /* in the file */
    bool is_last;
};

enum { GPS_REPEAT_BYTES = 64 << 10 };

/* Returns how many bytes are done. The others, at most GPS_REPEAT_BYTES, begin metadata that the part's end cuts: the
 * next part must begin with them, as the client has them. Of the last part, all bytes are done. */
size_t gps_erase(enum gps_format format, struct gps_part part);

#endif
