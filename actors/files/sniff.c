/* The types that browsers show by themselves, as the WHATWG's "MIME Sniffing" finds them. Only they are shown in place;
 * all other files are saved. */
#include "actors/files/inner.h"
#include "node/base/endian.h"

struct sign {
    const char *type;
    uint8_t at, len; /* where the text stands */
    const char *text;
    const char *then; /* more text, four bytes behind that one; NULL: none */
};
#define SIGN(type, at, text, then)             \
    {                                          \
        type, at, sizeof(text) - 1, text, then \
    }
/* The first one that fits counts. */
static const struct sign signs[] = {SIGN("image/png", 0, "\x89PNG\r\n\x1a\n", NULL),
                                    SIGN("image/jpeg", 0, "\xff\xd8\xff", NULL),
                                    SIGN("image/gif", 0, "GIF87a", NULL),
                                    SIGN("image/gif", 0, "GIF89a", NULL),
                                    SIGN("image/webp", 0, "RIFF", "WEBP"),
                                    SIGN("audio/wav", 0, "RIFF", "WAVE"),
                                    SIGN("image/avif", 4, "ftypavif", NULL),
                                    SIGN("image/avif", 4, "ftypavis", NULL),
                                    SIGN("audio/mp4", 4, "ftypM4A ", NULL),
                                    SIGN("video/quicktime", 4, "ftypqt  ", NULL),
                                    SIGN("video/mp4", 4, "ftypisom", NULL),
                                    SIGN("video/mp4", 4, "ftypiso2", NULL),
                                    SIGN("video/mp4", 4, "ftypiso5", NULL),
                                    SIGN("video/mp4", 4, "ftypiso6", NULL),
                                    SIGN("video/mp4", 4, "ftypmp41", NULL),
                                    SIGN("video/mp4", 4, "ftypmp42", NULL),
                                    SIGN("video/mp4", 4, "ftypavc1", NULL),
                                    SIGN("video/mp4", 4, "ftypM4V ", NULL),
                                    SIGN("video/mp4", 4, "ftyp3gp", NULL),
                                    SIGN("video/webm", 0, "\x1a\x45\xdf\xa3", NULL),
                                    SIGN("audio/ogg", 0, "OggS\0", NULL),
                                    SIGN("audio/flac", 0, "fLaC", NULL),
                                    SIGN("audio/mpeg", 0, "ID3", NULL),
                                    SIGN("audio/mpeg", 0, "\xff\xfb", NULL)};
enum { BEHIND = 4, THEN_BYTES = 4 };

static bool fits(const struct sign *sign, struct bytes head)
{
    size_t end = (size_t)sign->at + sign->len;
    if (head.len < end || memcmp(head.ptr + sign->at, sign->text, sign->len) != 0) {
        return false;
    }
    return sign->then == NULL ||
           (head.len >= end + BEHIND + THEN_BYTES && memcmp(head.ptr + end + BEHIND, sign->then, THEN_BYTES) == 0);
}

/* Whether an ISO media file's first box names this brand, as its major brand or as a compatible one. */
static bool has_brand(struct bytes head, const char *brand)
{
    enum { TYPE = 4, MAJOR_BRAND = 8, MINOR_VERSION = 12, BRAND_BYTES = 4, BOX_BYTES_MAX = 256 };
    if (head.len < MAJOR_BRAND || memcmp(head.ptr + TYPE, "ftyp", strlen("ftyp")) != 0) {
        return false;
    }
    size_t size = get_be(head.ptr, sizeof(uint32_t));
    for (size_t at = MAJOR_BRAND; at + BRAND_BYTES <= head.len && at < size && at < BOX_BYTES_MAX; at += BRAND_BYTES) {
        if (at != MINOR_VERSION && memcmp(head.ptr + at, brand, strlen(brand)) == 0) {
            return true;
        }
    }
    return false;
}

/* HEIF images and Canon's raw photos may name MP4's brands too, but are not videos. */
static const char *compatible_type(struct bytes head)
{
    bool is_image = has_brand(head, "mif1") || has_brand(head, "msf1") || has_brand(head, "crx ");
    for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
        if (bytes_start_with(bytes_str(signs[i].text), BYTES_LIT("ftyp")) &&
            has_brand(head, signs[i].text + strlen("ftyp"))) {
            return is_image && strcmp(signs[i].type, "image/avif") != 0 ? NULL : signs[i].type;
        }
    }
    return NULL;
}

const char *file_sniff(struct bytes head)
{
    for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
        if (fits(&signs[i], head)) {
            return signs[i].type;
        }
    }
    return compatible_type(head);
}

const char *file_type(struct bytes text)
{
    for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
        if (bytes_is(text, signs[i].type)) {
            return signs[i].type;
        }
    }
    return NULL;
}
