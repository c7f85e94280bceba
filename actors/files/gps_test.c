/* GPS positions are erased from each kind of metadata, wherever the file is cut into parts; all else stays. */
#include "actors/files/gps.h"

#include <stdlib.h>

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
         "eXIf" EXIF "CRC1",
         "\0\0\0\x50"
         "eXIf" EXIF_ERASED "\x3b\xed\x1a\x1b"),
    CASE(GPS_PNG, "\0\0\0\x18zTXtXML:com.adobe.xmp\0\0blob.CRC2",
         "\0\0\0\x18"
         "blNk" ZEROS_8 ZEROS_8 ZEROS_8 "\xd9\x9a\x4e\xac"),
    CASE(GPS_PNG, "\0\0\0\x0btEXtTitle\0towerCRC3", "\0\0\0\x0btEXtTitle\0towerCRC3"),
    CASE(GPS_OTHER, EXIF "+48.8584+002.2945/", EXIF "+48.8584+002.2945/")};

/* Each part is a copy of its own, so that a sanitizer sees any access outside it. */
static size_t add_part(const struct erase_case *one, size_t from, size_t to, struct buf *out)
{
    uint8_t *part = mem_copy(one->before + from, to - from);
    size_t done = gps_erase(one->format, (struct gps_part){part, to - from, from, to == one->len});
    buf_add(out, part, done);
    free(part);
    return from + done;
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
            size_t done = add_part(one, 0, cut, &out);
            assert_int_equal(add_part(one, done, one->len, &out), one->len);
            size_t kept = done > sizeof PADDING - 1 && done <= sizeof PADDING - 1 + SIGNATURE_BYTES ? done : 0;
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
    assert_int_equal(gps_erase(GPS_MEDIA, (struct gps_part){part.ptr, part.len, 0, true}), erased.len);
    assert_memory_equal(part.ptr, erased.ptr, erased.len);
    buf_free(&part);
    buf_free(&erased);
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
    assert_int_equal(gps_format_of(BYTES_LIT("\x89PNG\r\n\x1a\n....")), GPS_PNG);
    assert_int_equal(gps_format_of(BYTES_LIT("II*\0")), GPS_OTHER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_positions_are_erased_wherever_the_file_is_cut),
                                       cmocka_unit_test(test_a_part_that_is_all_exif_loses_every_position),
                                       cmocka_unit_test(test_formats_are_known_by_their_first_bytes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
