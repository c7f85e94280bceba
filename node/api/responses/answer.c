#include "node/api/responses/answer.h"

#include "node/base/json_out.h"
#include "node/base/text.h"

enum err answer_list(struct buf *body, const struct reply *reply)
{
    struct bytes rest = buf_bytes(&reply->body);
    buf_add_lit(body, "{\"items\":[");
    while (rest.len > 0) {
        uint32_t len;
        CHECK(rest.len >= sizeof len);
        memcpy(&len, rest.ptr, sizeof len);
        json_out_key(body, NULL);
        TRY(field_json_from_pack(body, reply->fields, bytes_of(rest.ptr + sizeof len, len)));
        rest = bytes_of(rest.ptr + sizeof len + len, rest.len - sizeof len - len);
    }
    buf_add_char(body, ']');
    if (reply->cursor.len == 0) {
        json_out_null(body, "next_cursor");
    } else {
        json_out_text(body, "next_cursor", buf_bytes(&reply->cursor));
    }
    if (reply->position.len > 0) {
        json_out_text(body, "position", buf_bytes(&reply->position));
    }
    buf_add_char(body, '}');
    return OK;
}

void answer_link(struct buf *headers, const struct http_request *http, struct bytes cursor)
{
    struct bytes query = http->query;
    buf_add_lit(headers, "Link: <");
    buf_add_bytes(headers, http->path);
    buf_add_char(headers, '?');
    while (query.len > 0) {
        const uint8_t *amp = memchr(query.ptr, '&', query.len);
        size_t len = amp == NULL ? query.len : (size_t)(amp - query.ptr);
        if (len > 0 && !bytes_start_with(query, BYTES_LIT("cursor="))) {
            buf_add(headers, query.ptr, len);
            buf_add_char(headers, '&');
        }
        query = bytes_of(query.ptr + len + (amp != NULL), query.len - len - (amp != NULL));
    }
    buf_add_lit(headers, "cursor=");
    text_percent_encode(headers, cursor);
    buf_add_lit(headers, ">; rel=\"next\"\r\n");
}

void answer_location(struct buf *headers, const struct http_request *http, struct id id)
{
    char text[ID_TEXT_BYTES];
    id_format(id, text);
    buf_add_lit(headers, "Location: ");
    buf_add_bytes(headers, http->path);
    buf_add_char(headers, '/');
    buf_add(headers, text, sizeof text);
    buf_add_lit(headers, "\r\n");
}

void answer_allow(struct buf *out, unsigned allowed)
{
    static const enum method methods[] = {METHOD_GET,   METHOD_HEAD,   METHOD_POST,   METHOD_PUT,
                                          METHOD_PATCH, METHOD_DELETE, METHOD_OPTIONS};
    allowed |= 1U << METHOD_OPTIONS;
    allowed |= (allowed & 1U << METHOD_GET) != 0 ? 1U << METHOD_HEAD : 0;
    bool first = true;
    buf_add_lit(out, "Allow: ");
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        if ((allowed & 1U << methods[i]) != 0) {
            buf_printf(out, "%s%s", first ? "" : ", ", http_method_name(methods[i]));
            first = false;
        }
    }
    buf_add_lit(out, "\r\n");
}

void answer_refusal(struct buf *headers, enum err err, bool token, enum method method)
{
    if (err_status(err) == 401) {
        bool bad = err == ERR_UNAUTHORIZED && token;
        buf_printf(headers, "WWW-Authenticate: Bearer realm=\"belfry\"%s\r\n", bad ? ", error=\"invalid_token\"" : "");
    } else if (err == ERR_UNSUPPORTED_CODING) {
        buf_add_lit(headers, "Accept-Encoding: identity\r\n");
    } else if (err == ERR_UNSUPPORTED_MEDIA_TYPE) {
        buf_add_str(headers, method == METHOD_PATCH ? "Accept-Patch: application/merge-patch+json, application/json\r\n"
                                                    : "Accept: application/json\r\n");
    }
}

bool answer_takes_id(struct bytes id)
{
    for (size_t i = 0; i < id.len; i++) {
        if (id.ptr[i] <= ' ' || id.ptr[i] >= 0x7f || id.ptr[i] == '"' || id.ptr[i] == '\\') {
            return false;
        }
    }
    return id.len > 0 && id.len <= REQUEST_ID_MAX;
}
