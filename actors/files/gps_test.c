/* GPS positions are erased from each kind of metadata, wherever the file is cut into parts; all else stays. */
#include "actors/files/gps.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/base/endian.h"
#include "tests/support/test.h"

#define PADDING "................................"
#define ZEROS_8 "\0\0\0\0\0\0\0\0"
#define EXIF_HEAD "MM\0*\0\0\0\x08\0\x02\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\x88\x25\0\x04\0\0\0\x01\0\0\0\x26\0\0\0\0"
#define EXIF EXIF_HEAD "\0\x01\0\x02\0\x05\0\0\0\x03\0\0\0\x38\0\0\0\0degrees minutes seconds."
#define EXIF_ERASED EXIF_HEAD ZEROS_8 ZEROS_8 "\0\0" ZEROS_8 ZEROS_8 ZEROS_8
#define COORDINATES "\2\0\5\0\3\0\0\0\x44\0\0\0\3\0\2\0\2\0\0\0E\0\0\0\4\0\5\0\3\0\0\0\x5c\0\0\0"
#define CASE(format, before, after)                                                                            \
    {                                                                                                          \
        format, sizeof(PADDING before PADDING) - 1, PADDING before PADDING, sizeof(PADDING after PADDING) - 1, \
            PADDING after PADDING                                                                              \
    }

struct erase_case {
    enum gps_format format;
    size_t len;
    const char *before;
    size_t after_len;
    const char *after;
};

static const struct erase_case cases[] = {
    CASE(GPS_MEDIA, EXIF, EXIF_ERASED),
    CASE(GPS_MEDIA, "exif:GPSLatitude='48,51N' a='b'", "exif:GPSLatitude='      ' a='b'"),
    CASE(GPS_MEDIA, "<exif:GPSLongitude>2,21E</exif:GPSLongitude>\n", "<exif:GPSLongitude>     </exif:GPSLongitude>\n"),
    CASE(GPS_MEDIA,
         "MM\0*\0\0\0\x08\0\1\0\2\0\5\0\0\0\3\0\0\0\x16"
         "degrees minutes seconds.",
         "MM\0*\0\0\0\x08\0\0\0\0\0\0" ZEROS_8 ZEROS_8 ZEROS_8 ZEROS_8),
    CASE(GPS_MEDIA, "titude='48.85' b='c'", "titude='     ' b='c'"),
    CASE(GPS_MEDIA, "<dwc:decimalLongitude>2.35</dwc:decimalLongitude>",
         "<dwc:decimalLongitude>    </dwc:decimalLongitude>"),
    CASE(GPS_MEDIA, "+48.8584+002.2945+035.000/", "                          "),
    CASE(GPS_MEDIA, "+48.8584+2.2945/", "                "),
    CASE(GPS_MEDIA, "-1.2921+36.8219+1795.0/", "                       "),
    CASE(GPS_MEDIA, "+5.6037-0.1870", "              "),
    CASE(GPS_MEDIA, "+5.6-0.1/", "         "),
    CASE(GPS_MEDIA, "-33.85-151.2", "            "),
    CASE(GPS_MEDIA, "+48.8584 and 1+2.5-3.5", "+48.8584 and 1+2.5-3.5"),
    CASE(GPS_MEDIA, "loci\0\0\0\0\x15\xc7Home\0\0longlatialti", "free\0\0\0\0\x15\xc7\0\0" ZEROS_8 ZEROS_8),
    CASE(GPS_TIFF, COORDINATES "degrees minutes seconds.degrees minutes seconds.",
         COORDINATES ZEROS_8 ZEROS_8 ZEROS_8 ZEROS_8 ZEROS_8 ZEROS_8),
    CASE(GPS_PNG,
         "\0\0\0\x50"
         "eXIf" EXIF "\xc0\x4a\x5d\xac",
         "\0\0\0\x50"
         "eXIf" EXIF_ERASED "\x3b\xed\x1a\x1b"),
    CASE(GPS_PNG, "\0\0\0\x18zTXtXML:com.adobe.xmp\0\0blob.\x05\x5c\xee\xcf",
         "\0\0\0\x18"
         "blNk" ZEROS_8 ZEROS_8 ZEROS_8 "\xd9\x9a\x4e\xac"),
    CASE(GPS_PNG, "\0\0\0\x0btEXtTitle\0towerCRC3", "\0\0\0\x0btEXtTitle\0towerCRC3"),
    CASE(GPS_OTHER, EXIF "+48.8584+002.2945/", EXIF "+48.8584+002.2945/")};

/* Each part is a copy of its own, so that a sanitizer sees any access outside it. */
static bool upload(enum gps_format format, struct bytes file, size_t first_len, size_t part_len, struct buf *out)
{
    struct gps_pending pending = {0};
    for (size_t done = 1; done > 0 && out->len < file.len;) {
        size_t len = MIN(out->len == 0 ? first_len : part_len, file.len - out->len);
        uint8_t *part = mem_copy(file.ptr + out->len, len);
        done = gps_erase(format, (struct gps_part){part, len, out->len, file.len, false}, &pending);
        assert_true(done == 0 || len - done <= GPS_REPEAT_BYTES);
        buf_add(out, part, done);
        free(part);
    }
    return out->len == file.len;
}

static void test_positions_are_erased_wherever_the_file_is_cut(void **state)
{
    enum { SIGNATURE_BYTES = 3 }; /* so many may be in the earlier part, and stay */
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct erase_case *one = &cases[i];
        assert_int_equal(one->len, one->after_len);
        for (size_t cut = 1; cut < one->len; cut++) {
            struct buf out = {0};
            assert_true(upload(one->format, bytes_of(one->before, one->len), cut, one->len, &out));
            size_t kept = cut > sizeof PADDING - 1 && cut <= sizeof PADDING - 1 + SIGNATURE_BYTES ? cut : 0;
            if (memcmp(out.ptr + kept, one->after + kept, one->len - kept) != 0) {
                fail_msg("case %zu, cut at %zu", i, cut);
            }
            buf_free(&out);
        }
    }
}

static void test_a_part_that_is_all_exif_loses_every_position(void **state)
{
    enum { COPIES = 10000 };
    struct buf part = {0}, erased = {0};
    (void)state;
    for (int i = 0; i < COPIES; i++) {
        buf_add_lit(&part, EXIF);
        buf_add_lit(&erased, EXIF_ERASED);
    }
    struct gps_pending pending = {0};
    assert_int_equal(gps_erase(GPS_MEDIA, (struct gps_part){part.ptr, part.len, 0, part.len, false}, &pending),
                     erased.len);
    assert_memory_equal(part.ptr, erased.ptr, erased.len);
    buf_free(&part);
    buf_free(&erased);
}

/* ---- blocks that are larger than a part ---- */

enum { PART = 128 << 10, START = 100, GAP = PART + 5000, FILE_BYTES = 4 * PART };
#define SECRET "degrees minutes seconds."

static uint8_t *new_file(void)
{
    return memset(mem_zalloc(FILE_BYTES), '.', FILE_BYTES);
}

#define PUT(to, text) memcpy(to, text, sizeof(text) - 1)

/* Cuts the file at each byte around `at`. Returns how many of these uploads were refused; the others must be clean. */
static int count_refusals(enum gps_format format, const uint8_t *file, size_t at)
{
    struct buf whole = {0};
    int refusals = 0;
    assert_true(upload(format, bytes_of(file, FILE_BYTES), FILE_BYTES, 0, &whole));
    assert_non_null(memmem(file, FILE_BYTES, SECRET, strlen(SECRET)));
    assert_null(memmem(whole.ptr, whole.len, SECRET, strlen(SECRET)));
    for (size_t cut = at - 2; cut < at + 26; cut++) {
        struct buf out = {0};
        bool is_taken = upload(format, bytes_of(file, FILE_BYTES), cut, PART, &out);
        if (is_taken && memcmp(out.ptr, whole.ptr, FILE_BYTES) != 0) {
            fail_msg("cut at %zu", cut);
        }
        refusals += !is_taken;
        buf_free(&out);
    }
    buf_free(&whole);
    return refusals;
}

/* The offsets count from the header, which is at START. */
static uint8_t *new_exif(size_t first, size_t gps, size_t value)
{
    uint8_t *file = new_file(), *base = file + START;
    PUT(base, "MM\0*");
    put_be(base + 4, 4, first);
    PUT(base + first, "\0\1\x88\x25\0\4\0\0\0\1");
    put_be(base + first + 10, 4, gps);
    PUT(base + gps, "\0\1\0\2\0\5\0\0\0\3");
    put_be(base + gps + 10, 4, value);
    PUT(base + value, SECRET);
    return file;
}

static void test_exif_is_erased_far_from_its_header(void **state)
{
    static const struct {
        size_t first, gps, value, cut;
        int refusals;
    } layouts[] = {{8, GAP, GAP + 18, GAP, 0}, /* the GPS directory follows a large maker note */
                   {8, GAP, GAP + 18, GAP + 18, 0},
                   {8, GAP + PART, GAP + PART + 18, PART, 0}, /* a whole part lies in between */
                   {GAP, GAP + 18, GAP + 36, GAP, 0},         /* all directories follow a preview */
                   {GAP + 100, GAP, GAP + 18, GAP + 50, 28},  /* the GPS directory is stored before it is known */
                   {8, GAP + 100, GAP, GAP + 50, 28},         /* so is its value */
                   {8, 26, GAP + PART, PART, 28}};            /* the value is far ahead */
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(layouts); i++) {
        uint8_t *file = new_exif(layouts[i].first, layouts[i].gps, layouts[i].value);
        assert_int_equal(count_refusals(GPS_MEDIA, file, START + layouts[i].cut), layouts[i].refusals);
        free(file);
    }
}

static void test_a_value_beyond_the_file_refuses_nothing(void **state)
{
    struct buf out = {0};
    uint8_t *file = new_exif(8, 26, 44);
    (void)state;
    put_be(file + START + 36, 4, FILE_BYTES);
    assert_true(upload(GPS_MEDIA, bytes_of(file, FILE_BYTES), PART, PART, &out));
    buf_free(&out);
    free(file);
}

/* A refusal needs a cut in the four bytes of the length. */
static void test_a_large_chunk_or_box_is_erased_to_its_end(void **state)
{
    enum { AT = PART, LEN = 2 * GAP, END = AT + 8 + LEN };
    uint8_t *png = new_file(), *jxl = new_file();
    (void)state;
    put_be(png + AT, 4, LEN);
    PUT(png + AT + 4, "iTXtXML:com.adobe.xmp\0");
    PUT(png + END - strlen(SECRET), SECRET);
    assert_int_equal(count_refusals(GPS_PNG, png, AT), 4);
    assert_int_equal(count_refusals(GPS_PNG, png, END), 0);
    put_be(jxl + AT, 4, END - AT);
    PUT(jxl + AT + 4, "brobxml ");
    PUT(jxl + END - strlen(SECRET), SECRET);
    assert_int_equal(count_refusals(GPS_MEDIA, jxl, AT), 4);
    assert_int_equal(count_refusals(GPS_MEDIA, jxl, END - 10), 0);
    free(png);
    free(jxl);
}

static void test_formats_are_known_by_their_first_bytes(void **state)
{
    (void)state;
    assert_int_equal(gps_format_of(BYTES_LIT("\0\0\0\x18"
                                             "ftypheic")),
                     GPS_MEDIA);
    assert_int_equal(gps_format_of(BYTES_LIT("RIFF....WEBP")), GPS_MEDIA);
    assert_int_equal(gps_format_of(BYTES_LIT("RIFF....WAVE")), GPS_OTHER);
    assert_int_equal(gps_format_of(BYTES_LIT(EXIF)), GPS_TIFF);
    assert_int_equal(gps_format_of(BYTES_LIT("FUJIFILMCCD-RAW ")), GPS_TIFF);
    assert_int_equal(gps_format_of(BYTES_LIT("IIU\0\x18\0\0\0....")), GPS_TIFF);
    assert_int_equal(gps_format_of(BYTES_LIT("IIRO\x08\0\0\0....")), GPS_TIFF);
    assert_int_equal(gps_format_of(BYTES_LIT("\x89PNG\r\n\x1a\n....")), GPS_PNG);
    assert_int_equal(gps_format_of(BYTES_LIT("II*\0")), GPS_OTHER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_positions_are_erased_wherever_the_file_is_cut),
                                       cmocka_unit_test(test_a_part_that_is_all_exif_loses_every_position),
                                       cmocka_unit_test(test_exif_is_erased_far_from_its_header),
                                       cmocka_unit_test(test_a_value_beyond_the_file_refuses_nothing),
                                       cmocka_unit_test(test_a_large_chunk_or_box_is_erased_to_its_end),
                                       cmocka_unit_test(test_formats_are_known_by_their_first_bytes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
