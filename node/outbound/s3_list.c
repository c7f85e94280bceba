/* The paged lists of a bucket: its objects (ListObjectsV2) and its unfinished uploads (ListMultipartUploads). */
#include <ctype.h>
#include <stdlib.h>

#include "node/outbound/s3.h"

enum { PAGES_MAX = 10000 };

struct listing {
    struct s3 *s3;
    const char *prefix;
    const struct s3_range *range; /* of objects */
    size_t found;
    void (*each)(void *ctx, const char *key, uint64_t bytes);
    bool (*is_abandoned)(void *ctx, const char *key);
    void *ctx;
    char last[S3_KEY_BYTES]; /* the last key so far */
    struct buf query, next;  /* of this page; of the next one, or empty */
};

static enum err refuse_page(const struct listing *listing)
{
    return s3_refuse(listing->s3, "the storage sent an incomplete list: check --s3-endpoint");
}

/* Keys are requested URL-encoded, since XML cannot hold every character. Some storages ignore that, and some encode
 * without saying so. Returns false if there is no key, or it is too long. */
static bool read_key(struct listing *listing, const struct s3_xml *page, size_t parent, const char *name)
{
    const char *text = s3_xml_text(page, parent, name);
    bool is_encoded = strcmp(s3_xml_text(page, S3_XML_ROOT, "EncodingType"), "url") == 0 ||
                      strncmp(text, listing->prefix, strlen(listing->prefix)) != 0;
    size_t len = 0;
    for (; *text != 0 && len < sizeof listing->last - 1; text++) {
        char c = *text;
        if (is_encoded && c == '+') {
            c = ' ';
        } else if (is_encoded && c == '%' && isxdigit((uint8_t)text[1]) != 0 && isxdigit((uint8_t)text[2]) != 0) {
            const char digits[] = {text[1], text[2], 0};
            long byte = strtol(digits, NULL, 16);
            c = (char)(byte == 0 ? 1 : byte); /* a NUL would cut another's key down to one of ours */
            text += 2;
        }
        listing->last[len++] = c;
    }
    listing->last[len] = 0;
    return len > 0 && *text == 0;
}

/* A page that does not say is the last one, unless it leads on. */
static bool is_truncated(const struct s3_xml *page, const char *marker)
{
    const char *said = s3_xml_text(page, S3_XML_ROOT, "IsTruncated");
    return said[0] == 0 ? marker[0] != 0 : strcasecmp(said, "false") != 0 && strcmp(said, "0") != 0;
}

/* Follows `next`, which read_page sets, until it stays empty. */
static enum err read_pages(struct listing *listing, const char *root,
                           enum err (*read_page)(struct listing *listing, const struct s3_xml *page))
{
    enum err err = OK;
    for (unsigned pages = 0; err == OK && listing->next.len > 0; pages++) {
        listing->query.len = 0;
        buf_add_bytes(&listing->query, buf_bytes(&listing->next));
        listing->next.len = 0;
        struct s3_request request = {.method = "GET", .key = "", .query = buf_bytes(&listing->query)};
        err = s3_send(listing->s3, &request);
        if (err == OK) {
            bool is_page = request.xml.is_whole && s3_xml_root_is(&request.xml, root);
            err = is_page ? read_page(listing, &request.xml) : refuse_page(listing);
        }
        if (err == OK && (pages == PAGES_MAX || bytes_eq(buf_bytes(&listing->next), request.query))) {
            err = refuse_page(listing);
        }
        s3_request_close(&request);
    }
    buf_free(&listing->query);
    buf_free(&listing->next);
    return err == ERR_NOT_FOUND ? ERR_IO : err; /* an empty list is a page, never an error */
}

/* ---- objects ---- */

bool s3_range_contains(const struct s3_range *range, const char *key)
{
    return strncmp(key, range->prefix, strlen(range->prefix)) == 0 &&
           (range->after == NULL || strcmp(key, range->after) > 0) &&
           (range->before == NULL || strcmp(key, range->before) < 0);
}

static bool needs_more(const struct listing *listing)
{
    const struct s3_range *range = listing->range;
    return (range->enough == 0 || listing->found < range->enough) &&
           (range->before == NULL || strcmp(listing->last, range->before) < 0);
}

static void ask_for_objects(struct listing *listing, const char *token)
{
    if (token[0] != 0) {
        s3_query_add(&listing->next, "continuation-token", token);
    }
    s3_query_add(&listing->next, "encoding-type", "url");
    s3_query_add(&listing->next, "list-type", "2");
    if (listing->range->enough > 0) {
        buf_printf(&listing->next, "&max-keys=%u", listing->range->enough);
    }
    s3_query_add(&listing->next, "prefix", listing->prefix);
    if (token[0] == 0 && listing->last[0] != 0) {
        s3_query_add(&listing->next, "start-after", listing->last);
    }
}

/* Keys with characters that belfry does not use are somebody else's. A page may be empty and still lead on. */
static enum err read_objects(struct listing *listing, const struct s3_xml *page)
{
    const char *token = s3_xml_text(page, S3_XML_ROOT, "NextContinuationToken");
    for (size_t item = 0; (item = s3_xml_next(page, S3_XML_ROOT, item, "Contents")) != 0;) {
        const char *size = s3_xml_text(page, item, "Size");
        if (!read_key(listing, page, item, "Key") || isdigit((uint8_t)size[0]) == 0) {
            return refuse_page(listing);
        }
        if (s3_is_key(listing->last) && s3_range_contains(listing->range, listing->last)) {
            listing->found++;
            listing->each(listing->ctx, listing->last, strtoull(size, NULL, 10));
        }
    }
    if (is_truncated(page, token) && needs_more(listing)) {
        ask_for_objects(listing, token);
    }
    return OK;
}

enum err s3_list(struct s3 *s3, const struct s3_range *range, void (*each)(void *ctx, const char *key, uint64_t bytes),
                 void *ctx)
{
    struct listing listing = {.s3 = s3, .prefix = range->prefix, .range = range, .each = each, .ctx = ctx};
    (void)snprintf(listing.last, sizeof listing.last, "%s", range->after != NULL ? range->after : "");
    ask_for_objects(&listing, "");
    return read_pages(&listing, "ListBucketResult", read_objects);
}

/* ---- unfinished uploads ---- */

static void ask_for_uploads(struct listing *listing, const char *id_marker)
{
    s3_query_add(&listing->next, "encoding-type", "url");
    if (listing->last[0] != 0) {
        s3_query_add(&listing->next, "key-marker", listing->last);
    }
    s3_query_add(&listing->next, "prefix", listing->prefix);
    if (id_marker[0] != 0) {
        s3_query_add(&listing->next, "upload-id-marker", id_marker);
    }
    s3_query_add(&listing->next, "uploads", "");
}

static enum err abort_uploads(struct listing *listing, const struct s3_xml *page)
{
    for (size_t item = 0; (item = s3_xml_next(page, S3_XML_ROOT, item, "Upload")) != 0;) {
        const char *id = s3_xml_text(page, item, "UploadId");
        if (!read_key(listing, page, item, "Key") || id[0] == 0) {
            return refuse_page(listing);
        }
        if (s3_is_key(listing->last) && listing->is_abandoned(listing->ctx, listing->last)) {
            TRY(s3_upload_abort(listing->s3, listing->last, id, false));
        }
    }
    if (is_truncated(page, "")) {
        if (!read_key(listing, page, S3_XML_ROOT, "NextKeyMarker")) {
            return refuse_page(listing);
        }
        ask_for_uploads(listing, s3_xml_text(page, S3_XML_ROOT, "NextUploadIdMarker"));
    }
    return OK;
}

enum err s3_upload_clean(struct s3 *s3, const char *prefix, bool (*is_abandoned)(void *ctx, const char *key), void *ctx)
{
    struct listing listing = {.s3 = s3, .prefix = prefix, .is_abandoned = is_abandoned, .ctx = ctx};
    ask_for_uploads(&listing, "");
    return read_pages(&listing, "ListMultipartUploadsResult", abort_uploads);
}
