/* Finds the signatures of GPS metadata in a part of a file, and overwrites the positions. */
#include "actors/files/gps.h"

#include <zlib.h>

#include "node/base/endian.h"

/* Part of a signature at the end of a part makes the client send those bytes again. That must not happen by chance, so
 * it takes at least EVIDENCE bytes. With fewer, the next part finds the signature by its remainder. */
enum { EVIDENCE = 4, BEFORE = -1, BEHIND = -2 };

struct scan {
    uint8_t *ptr;
    int64_t len, offset;
    bool is_cut;          /* the present candidate goes on behind the part */
    int64_t entries_read; /* of Exif directories */
};

/* A byte, BEFORE or BEHIND. */
static int peek(struct scan *scan, int64_t at)
{
    scan->is_cut = scan->is_cut || at >= scan->len;
    return at < 0 ? BEFORE : at >= scan->len ? BEHIND : scan->ptr[at];
}

static bool has(struct scan *scan, int64_t at, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        int byte = peek(scan, at + (int64_t)i);
        if (byte != BEFORE && byte != (uint8_t)text[i]) {
            return false;
        }
    }
    return true;
}
#define HAS(scan, at, text) has(scan, at, text, sizeof(text) - 1)

static void fill(struct scan *scan, int64_t from, int64_t to, uint8_t byte)
{
    scan->is_cut = scan->is_cut || to > scan->len;
    from = from < 0 ? 0 : from;
    to = to > scan->len ? scan->len : to;
    if (from < to) {
        memset(scan->ptr + from, byte, (size_t)(to - from));
    }
}

/* Bytes before the part count as 0. Returns BEHIND if the number does not end in it. */
static int64_t number(struct scan *scan, int64_t at, int len, bool is_little)
{
    int64_t value = 0;
    for (int i = 0; i < len; i++) {
        int byte = peek(scan, at + (is_little ? len - 1 - i : i));
        if (byte == BEHIND) {
            return BEHIND;
        }
        value = value << 8 | (byte < 0 ? 0 : byte);
    }
    return value;
}

/* ---- Exif and TIFF ---- */

enum { ENTRY_BYTES = 12, ENTRIES_MAX = 512, GPS_ENTRIES_MAX = 40, VALUE_BYTES_MAX = 1024 };
enum { TAG_GPS_DIRECTORY = 0x8825, TAG_GPS_LAST = 0x1f, COORDINATE_BYTES = 24 };

struct tiff {
    struct scan *scan;
    int64_t base; /* where its offsets count from */
    bool is_little;
};

static int64_t read_tiff(const struct tiff *tiff, int64_t at, int len)
{
    return number(tiff->scan, at, len, tiff->is_little);
}

static void erase_value(const struct tiff *tiff, int64_t entry)
{
    static const uint8_t type_bytes[] = {0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8};
    int64_t type = read_tiff(tiff, entry + 2, 2);
    int64_t offset = read_tiff(tiff, entry + 8, 4);
    int64_t len = type >= 0 && type < (int64_t)sizeof type_bytes ? type_bytes[type] * read_tiff(tiff, entry + 4, 4) : 0;
    if (len > 4 && len <= VALUE_BYTES_MAX && offset > 0) { /* a shorter one is in the entry */
        fill(tiff->scan, tiff->base + offset, tiff->base + offset + len, 0);
    }
}

/* Leaves an empty directory. */
static void erase_directory(const struct tiff *tiff, int64_t at)
{
    int64_t entries = read_tiff(tiff, at, 2), end = at + 2 + entries * ENTRY_BYTES;
    bool is_gps = entries <= GPS_ENTRIES_MAX;
    for (int64_t entry = at + 2; is_gps && entry < end; entry += ENTRY_BYTES) {
        is_gps = read_tiff(tiff, entry, 2) <= TAG_GPS_LAST;
    }
    for (int64_t entry = at + 2; is_gps && entry < end; entry += ENTRY_BYTES) {
        erase_value(tiff, entry);
    }
    if (is_gps) {
        fill(tiff->scan, at, end, 0);
    }
}

/* Real directories do not overlap, so all their entries fit in the part. A crafted file could otherwise make the scan
 * read ENTRIES_MAX entries for every ten of its bytes. */
static bool may_read_entry(struct scan *scan)
{
    enum { SPARE = 8 * ENTRIES_MAX }; /* for bytes that look like a header by chance */
    return scan->entries_read++ < SPARE + scan->len / ENTRY_BYTES;
}

static void erase_exif(struct scan *scan, int64_t at)
{
    struct tiff tiff = {scan, at, HAS(scan, at, "II*\0")};
    if (!tiff.is_little && !HAS(scan, at, "MM\0*")) {
        return;
    }
    int64_t first = read_tiff(&tiff, at + 4, 4);
    if (first <= 0 || (first > GPS_REPEAT_BYTES && at + first >= scan->len)) {
        return; /* no header, or one that a repeat would not help */
    }
    int64_t entries = read_tiff(&tiff, at + first, 2);
    for (int64_t i = 0; i < entries && entries <= ENTRIES_MAX && may_read_entry(scan); i++) {
        int64_t entry = at + first + 2 + i * ENTRY_BYTES;
        int64_t offset = read_tiff(&tiff, entry + 8, 4);
        if (offset == BEHIND) {
            return;
        }
        if (read_tiff(&tiff, entry, 2) == TAG_GPS_DIRECTORY && read_tiff(&tiff, entry + 4, 4) == 1 && offset > 0) {
            erase_directory(&tiff, at + offset);
            return;
        }
    }
}

static void erase_coordinate_values(struct scan *scan, int64_t at, int64_t entry_bytes, int64_t value, bool is_little)
{
    for (int64_t i = 0; i <= 2; i += 2) {
        int64_t offset = number(scan, at + i * entry_bytes + value, 4, is_little);
        if (offset > 0) {
            fill(scan, offset - scan->offset, offset - scan->offset + COORDINATE_BYTES, 0);
        }
    }
}

/* A TIFF file's directories may lie in a later part than its header. There the entries for the latitude and for the
 * longitude's direction are the signature, and offsets count from the start of the file. */
static void erase_coordinates(struct scan *scan, int64_t at)
{
    enum { BIG_ENTRY_BYTES = 20 }; /* BigTIFF's counts and offsets have eight bytes */
    if (HAS(scan, at, "\2\0\5\0\3\0\0\0")) {
        if (HAS(scan, at + ENTRY_BYTES, "\3\0\2\0\2\0\0\0")) {
            erase_coordinate_values(scan, at, ENTRY_BYTES, 8, true);
        } else if (HAS(scan, at + BIG_ENTRY_BYTES, "\3\0\2\0\2\0\0\0\0\0\0\0")) {
            erase_coordinate_values(scan, at, BIG_ENTRY_BYTES, 12, true);
        }
    } else if (HAS(scan, at, "\0\2\0\5\0\0\0\3") && HAS(scan, at + ENTRY_BYTES, "\0\3\0\2\0\0\0\2")) {
        erase_coordinate_values(scan, at, ENTRY_BYTES, 8, false);
    } else if (HAS(scan, at, "\0\2\0\5\0\0\0\0\0\0\0\3") &&
               HAS(scan, at + BIG_ENTRY_BYTES, "\0\3\0\2\0\0\0\0\0\0\0\2")) {
        erase_coordinate_values(scan, at, BIG_ENTRY_BYTES, 16, false);
    }
}

/* ---- text ---- */

enum { TEXT_BYTES_MAX = 128 };

static bool is_digit(int byte)
{
    return byte >= '0' && byte <= '9';
}

static bool is_letter(int byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
}

/* `from` is the end of a property's name. */
static void erase_xmp_value(struct scan *scan, int64_t from)
{
    bool is_attribute = HAS(scan, from, "=\"") || HAS(scan, from, "='");
    if (!is_attribute && peek(scan, from) != '>') {
        return;
    }
    int end = is_attribute ? peek(scan, from + 1) : '<';
    from += is_attribute ? 2 : 1;
    int64_t to = from;
    while (to - from < TEXT_BYTES_MAX && peek(scan, to) >= ' ' && peek(scan, to) != end) {
        to++;
    }
    if (peek(scan, to) == end) {
        fill(scan, from, to, ' ');
    }
}

/* exif:GPSLatitude="48,51N" or <exif:GPSLatitude>48,51N</…, in any namespace. */
static void erase_xmp(struct scan *scan, int64_t at)
{
    if (!HAS(scan, at, ":GPS") && !HAS(scan, at, ":Gps")) {
        return;
    }
    int64_t name = at + 4, from = name;
    while (from - name < TEXT_BYTES_MAX && is_letter(peek(scan, from))) {
        from++;
    }
    if (from - name >= EVIDENCE) {
        erase_xmp_value(scan, from);
    }
}

/* Other properties that end in latitude, longitude or altitude, such as drone-dji:Latitude and dwc:decimalLongitude. */
static void erase_xmp_coordinate(struct scan *scan, int64_t at)
{
    if (HAS(scan, at, "titude") || HAS(scan, at, "gitude")) {
        erase_xmp_value(scan, at + (int64_t)strlen("titude"));
    }
}

/* Moves behind a number like +48.85. */
static bool skip_signed(struct scan *scan, int64_t *at)
{
    int64_t to = *at + 1;
    int sign = peek(scan, *at);
    if (sign != '+' && sign != '-' && sign != BEFORE) {
        return false;
    }
    while (to - *at < TEXT_BYTES_MAX && (to < 0 || is_digit(peek(scan, to)))) {
        to++;
    }
    if (*at <= -(int64_t)strlen("+2.") && peek(scan, to) != '.') {
        to = -1; /* the point may end the earlier part */
    }
    if (to - *at <= 1 || !HAS(scan, to, ".") || !is_digit(peek(scan, to + 1))) {
        return false;
    }
    do {
        to++;
    } while (to - *at < TEXT_BYTES_MAX && is_digit(peek(scan, to)));
    *at = to;
    return true;
}

/* +48.8584+002.2945+035.000/, also without leading zeros. Short numbers count only with the slash. */
static void erase_iso6709(struct scan *scan, int64_t at)
{
    int64_t to = at;
    bool has_latitude = skip_signed(scan, &to);
    if (!has_latitude || !skip_signed(scan, &to)) {
        return;
    }
    bool is_long = to - at >= (int64_t)strlen("+48.8+002.2");
    (void)skip_signed(scan, &to); /* the altitude */
    if (is_long || peek(scan, to) == '/') {
        fill(scan, at, to + (peek(scan, to) == '/'), ' ');
    }
}

/* Version and flags, a language, a place's name, a role, and then longitude, latitude and altitude. */
static void erase_loci(struct scan *scan, int64_t at)
{
    enum { NAME = 10, NUMBERS_BYTES = 14 };
    if (!HAS(scan, at, "loci\0\0\0\0")) {
        return;
    }
    int64_t to = at + NAME;
    while (to - at < VALUE_BYTES_MAX && peek(scan, to) > 0) {
        to++;
    }
    fill(scan, at + NAME, to + NUMBERS_BYTES, 0);
    for (int64_t i = 0; i < 4; i++) {
        fill(scan, at + i, at + i + 1, (uint8_t) "free"[i]);
    }
}

/* JPEG XL compresses Exif and XMP with Brotli, so their boxes become free space. A box begins with its size. */
static void erase_compressed_box(struct scan *scan, int64_t at)
{
    enum { TYPE = 4, TYPES_BYTES = 8 };
    if (at < 0 || scan->len - at < TYPE + TYPES_BYTES ||
        (!HAS(scan, at + TYPE, "brobExif") && !HAS(scan, at + TYPE, "brobxml "))) {
        return;
    }
    fill(scan, at + TYPE + TYPES_BYTES, at + number(scan, at, 4, false), 0);
    memcpy(scan->ptr + at + TYPE, "free\0\0\0", TYPES_BYTES);
}

/* ---- PNG ---- */

/* Whether a text chunk's keyword names a position. ImageMagick copies each property of Exif and XMP into a chunk of its
 * own, such as exif:GPSLatitude. */
static bool names_position(struct scan *scan, int64_t at)
{
    enum { KEYWORD_BYTES_MAX = 79 };
    static const char *const parts[] = {"gps", "latitude", "longitude", "longtitude", "location", "coordinates"};
    char keyword[KEYWORD_BYTES_MAX + 1] = "";
    for (int i = 0; i < KEYWORD_BYTES_MAX && peek(scan, at + i) > 0; i++) {
        keyword[i] = (char)(peek(scan, at + i) | 0x20);
    }
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        if (strstr(keyword, parts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static uint32_t checksum(const struct scan *scan, int64_t from, int64_t to, const char *type)
{
    return (uint32_t)crc32(crc32(0, (const uint8_t *)type, 4), scan->ptr + from, (unsigned)(to - from));
}

/* A chunk is its length, type, data and checksum. Text may be compressed, so a chunk with XMP, a copy of Exif or a
 * position becomes an empty private one. Returns where to search on. */
static int64_t erase_chunk(struct scan *scan, int64_t at)
{
    static const char *const types[] = {"eXIf", "iTXt", "tEXt", "zTXt"};
    const char *type = NULL;
    int64_t data = at + 8, end = data + number(scan, at, 4, false);
    for (size_t i = 0; i < ARRAY_LEN(types) && type == NULL; i++) {
        type = has(scan, at + 4, types[i], 4) ? types[i] : NULL;
    }
    if (type == NULL || end < data) {
        scan->is_cut = scan->is_cut && HAS(scan, at, "\0\0") && (at + 4 >= scan->len || is_letter(peek(scan, at + 4)));
        return at + 1;
    }
    bool is_exif = type == types[0];
    bool is_metadata = is_exif || HAS(scan, data, "XML:com.adobe.xmp") || HAS(scan, data, "Raw profile type") ||
                       names_position(scan, data);
    if (!is_metadata || peek(scan, end + 3) < 0) {
        return at + 1;
    }
    struct scan chunk = {.ptr = scan->ptr + data, .len = end - data};
    if (is_exif) {
        erase_exif(&chunk, HAS(&chunk, 0, "Exif\0\0") ? 6 : 0);
    } else {
        type = "blNk";
        memcpy(scan->ptr + at + 4, type, 4);
        fill(&chunk, 0, chunk.len, 0);
    }
    if (!is_exif || HAS(&chunk, 0, "II") || HAS(&chunk, 0, "MM") || HAS(&chunk, 0, "Exif")) {
        put_be(scan->ptr + end, 4, checksum(scan, data, end, type));
        return end;
    }
    return at + 1;
}

/* ---- the search ---- */

#define SIGNATURE(format, at, text)        \
    {                                      \
        format, at, sizeof(text) - 1, text \
    }
static const struct {
    enum gps_format format;
    uint8_t at, len;
    const char *text;
} signatures[] = {SIGNATURE(GPS_PNG, 0, "\x89PNG\r\n\x1a\n"),
                  SIGNATURE(GPS_TIFF, 0, "II*\0"),
                  SIGNATURE(GPS_TIFF, 0, "MM\0*"),
                  SIGNATURE(GPS_TIFF, 0, "II+\0"),
                  SIGNATURE(GPS_TIFF, 0, "MM\0+"),
                  SIGNATURE(GPS_TIFF, 0, "8BPS\0"),
                  SIGNATURE(GPS_MEDIA, 4, "ftyp"),
                  SIGNATURE(GPS_MEDIA, 4, "JXL \r\n\x87\n"),
                  SIGNATURE(GPS_MEDIA, 4, "jP  \r\n\x87\n"),
                  SIGNATURE(GPS_MEDIA, 0, "GIF89a"),
                  SIGNATURE(GPS_MEDIA, 0, "\x1a\x45\xdf\xa3"),
                  SIGNATURE(GPS_MEDIA, 0, "FLV\1"),
                  SIGNATURE(GPS_MEDIA, 0, "ID3\3"),
                  SIGNATURE(GPS_MEDIA, 0, "ID3\4")};

enum gps_format gps_format_of(struct bytes head)
{
    enum { HEAD_BYTES = 12 };
    if (head.len < HEAD_BYTES) {
        return GPS_OTHER;
    }
    for (size_t i = 0; i < ARRAY_LEN(signatures); i++) {
        if (memcmp(head.ptr + signatures[i].at, signatures[i].text, signatures[i].len) == 0) {
            return signatures[i].format;
        }
    }
    bool is_webp = memcmp(head.ptr, "RIFF", 4) == 0 && memcmp(head.ptr + 8, "WEBP", 4) == 0;
    /* Older QuickTime files have no ftyp. The first byte of the box's size tells them from text. */
    bool is_quicktime =
        head.ptr[0] < '\t' && (memcmp(head.ptr + 4, "moov", 4) == 0 || memcmp(head.ptr + 4, "mdat", 4) == 0 ||
                               memcmp(head.ptr + 4, "wide", 4) == 0);
    return is_webp || is_quicktime ? GPS_MEDIA : GPS_OTHER;
}

static void erase_in_media(struct scan *scan, int64_t at, bool is_tiff)
{
    int first = peek(scan, at);
    bool is_unknown = first == BEFORE;
    if (is_unknown || first == 'I' || first == 'M') {
        erase_exif(scan, at);
    }
    if (is_unknown || first == ':') {
        erase_xmp(scan, at);
    }
    if (is_unknown || first == 't' || first == 'g') {
        erase_xmp_coordinate(scan, at);
    }
    if (!is_tiff && first == 0) {
        erase_compressed_box(scan, at);
    }
    if (is_tiff && (is_unknown || first == 0 || first == 2)) {
        erase_coordinates(scan, at);
    }
    if (!is_tiff && (is_unknown || first == '+' || first == '-')) {
        erase_iso6709(scan, at);
    }
    if (!is_tiff && (is_unknown || first == 'l')) {
        erase_loci(scan, at);
    }
}

size_t gps_erase(enum gps_format format, struct gps_part part)
{
    static const bool begins[256] = {['I'] = true, ['M'] = true, [':'] = true, [0] = true,   [2] = true,
                                     ['+'] = true, ['-'] = true, ['l'] = true, ['t'] = true, ['g'] = true};
    struct scan scan = {.ptr = part.ptr, .len = (int64_t)part.len, .offset = (int64_t)part.offset};
    int64_t evidence = format == GPS_PNG ? EVIDENCE - 1 : EVIDENCE; /* a chunk's length cannot be guessed */
    int64_t at = part.offset > 0 ? 1 - evidence : 0;
    while (format != GPS_OTHER && at < scan.len) {
        int64_t next = at + 1;
        scan.is_cut = false;
        if (format == GPS_PNG && (at < 0 || part.ptr[at] == 0)) {
            next = erase_chunk(&scan, at);
        } else if (format != GPS_PNG && (at < 0 || begins[part.ptr[at]])) {
            erase_in_media(&scan, at, format == GPS_TIFF);
        }
        if (scan.is_cut && !part.is_last && at > 0 && scan.len - at >= evidence && scan.len - at <= GPS_REPEAT_BYTES) {
            return (size_t)at;
        }
        at = next;
    }
    return part.len;
}
