#include "actors/files/jpeg.h"

#include "node/base/endian.h"

enum marker {
    MARKER_FILL = 0xff,
    MARKER_RST0 = 0xd0,
    MARKER_RST7 = 0xd7,
    MARKER_SOI = 0xd8,
    MARKER_EOI = 0xd9,
    MARKER_SOS = 0xda,
    MARKER_APP0 = 0xe0,
    MARKER_APP1 = 0xe1,
    MARKER_APP2 = 0xe2,
    MARKER_APP14 = 0xee,
    MARKER_APP15 = 0xef,
    MARKER_COM = 0xfe
};
enum { HEAD_BYTES = 4 }; /* of a segment: 0xff, the marker, and two bytes of length, which counts itself */

/* ---- Exif: a TIFF file in a segment ---- */

struct tiff {
    struct bytes bytes;
    bool little;
};

/* 0 behind the end. */
static uint32_t number(const struct tiff *tiff, size_t at, unsigned len)
{
    uint32_t value = 0;
    if (at > tiff->bytes.len || tiff->bytes.len - at < len) {
        return 0;
    }
    for (unsigned i = 0; i < len; i++) {
        value = value << 8 | tiff->bytes.ptr[at + (tiff->little ? len - 1 - i : i)];
    }
    return value;
}

/* 1 to 8; 1 is upright. */
static uint8_t orientation(struct bytes exif)
{
    enum { TAG = 0x112, ENTRY_BYTES = 12, VALUE = 8 };
    struct tiff tiff = {exif, exif.len > 0 && exif.ptr[0] == 'I'};
    size_t at = number(&tiff, 4, 4);
    uint32_t entries = number(&tiff, at, 2);
    for (uint32_t i = 0; i < entries; i++) {
        size_t entry = at + 2 + (size_t)i * ENTRY_BYTES;
        if (number(&tiff, entry, 2) == TAG) {
            uint32_t value = number(&tiff, entry + VALUE, 2);
            return value >= 1 && value <= 8 ? (uint8_t)value : 1;
        }
    }
    return 1;
}

/* A segment that says nothing else. */
static void add_orientation(struct buf *out, uint8_t value)
{
    static const char before[] = "\xff\xe1\0\x22"
                                 "Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0";
    static const char behind[6] = {0};
    buf_add(out, before, sizeof before - 1);
    buf_add_char(out, (char)value);
    buf_add(out, behind, sizeof behind);
}

/* ---- segments ---- */

static bool begins(struct bytes data, const char *name, size_t len)
{
    return data.len >= len && memcmp(data.ptr, name, len) == 0;
}
#define BEGINS(data, name) begins(data, name, sizeof(name) - 1)

/* JFIF's segment may end with a thumbnail. */
static void add_jfif(struct buf *out, struct bytes data)
{
    enum { BARE_BYTES = 14, THUMBNAIL = 12 };
    static const char head[] = "\xff\xe0\0\x10";
    if (data.len >= BARE_BYTES) {
        buf_add(out, head, sizeof head - 1);
        buf_add(out, data.ptr, THUMBNAIL);
        buf_add(out, "\0", 2);
    }
}

static void take_segment(uint8_t marker, struct bytes segment, struct buf *out)
{
    struct bytes data = bytes_of(segment.ptr + HEAD_BYTES, segment.len - HEAD_BYTES);
    if (marker == MARKER_APP0 && BEGINS(data, "JFIF\0")) {
        add_jfif(out, data);
    } else if (marker == MARKER_APP1 && BEGINS(data, "Exif\0\0")) {
        uint8_t value = orientation(bytes_of(data.ptr + 6, data.len - 6));
        if (value != 1) {
            add_orientation(out, value);
        }
    } else if ((marker < MARKER_APP0 || marker > MARKER_APP15) && marker != MARKER_COM) {
        buf_add_bytes(out, segment);
    } else if ((marker == MARKER_APP2 && BEGINS(data, "ICC_PROFILE\0")) ||
               (marker == MARKER_APP14 && BEGINS(data, "Adobe"))) { /* without them the colours are others */
        buf_add_bytes(out, segment);
    }
}

/* Reads one segment, or what should not be there. Returns 0 if it is not whole. */
static size_t read_segment(enum jpeg_place *place, struct bytes from, struct buf *out)
{
    if (from.ptr[0] != MARKER_FILL) {
        return 1;
    }
    if (from.len < 2) {
        return 0;
    }
    uint8_t marker = from.ptr[1];
    if (marker == MARKER_FILL || marker == 0) {
        return 1;
    }
    if (marker == MARKER_EOI || marker == MARKER_SOI || (marker >= MARKER_RST0 && marker <= MARKER_RST7)) {
        buf_add(out, from.ptr, 2);
        *place = marker == MARKER_EOI ? JPEG_END : *place;
        return 2;
    }
    size_t len = from.len < HEAD_BYTES ? 0 : 2 + (size_t)get_be(from.ptr + 2, 2);
    if (len == 0 || from.len < len) {
        return 0;
    }
    if (len < HEAD_BYTES) {
        return 2; /* no segment is so short */
    }
    take_segment(marker, bytes_of(from.ptr, len), out);
    *place = marker == MARKER_SOS ? JPEG_SCAN : *place;
    return len;
}

/* ---- the picture's data ---- */

/* Reads up to the next segment. 0xff is followed by 0 in the data, or by a marker that belongs to them. */
static size_t read_scan(enum jpeg_place *place, struct bytes from, struct buf *out)
{
    size_t at = 0;
    while (at < from.len) {
        const uint8_t *found = memchr(from.ptr + at, MARKER_FILL, from.len - at);
        at = found == NULL ? from.len : (size_t)(found - from.ptr);
        if (at + 1 >= from.len) {
            break;
        }
        uint8_t marker = from.ptr[at + 1];
        if (marker == MARKER_FILL) { /* says nothing */
            buf_add(out, from.ptr, at);
            return at + 1;
        }
        if (marker != 0 && (marker < MARKER_RST0 || marker > MARKER_RST7)) {
            *place = JPEG_SEGMENTS;
            break;
        }
        at += 2;
    }
    buf_add(out, from.ptr, at);
    return at;
}

/* Stops behind the picture. */
static size_t clean_picture(enum jpeg_place *place, struct bytes from, struct buf *out)
{
    size_t at = 0;
    while (at < from.len && *place != JPEG_END) {
        struct bytes rest = bytes_of(from.ptr + at, from.len - at);
        enum jpeg_place before = *place;
        size_t len = before == JPEG_SCAN ? read_scan(place, rest, out) : read_segment(place, rest, out);
        if (len == 0 && *place == before) {
            return at;
        }
        at += len;
    }
    return at;
}

size_t jpeg_clean(enum jpeg_place *place, struct bytes from, struct buf *out)
{
    size_t at = clean_picture(place, from, out);
    return *place == JPEG_END ? from.len : at;
}

size_t jpeg_clean_motion(enum jpeg_place *place, struct bytes from, struct buf *out)
{
    size_t at = 0;
    do {
        *place = *place == JPEG_END ? JPEG_SEGMENTS : *place;
        at += clean_picture(place, bytes_of(from.ptr + at, from.len - at), out);
    } while (*place == JPEG_END && at < from.len);
    return at;
}

bool jpeg_is_motion(struct bytes head)
{
    enum jpeg_place place = JPEG_SEGMENTS;
    struct buf unused = {0};
    size_t at = clean_picture(&place, head, &unused);
    buf_free(&unused);
    return place == JPEG_END && BEGINS(bytes_of(head.ptr + at, head.len - at), "\xff\xd8\xff") &&
           memmem(head.ptr, at, "MPF\0MM", 6) == NULL && memmem(head.ptr, at, "MPF\0II", 6) == NULL;
}
