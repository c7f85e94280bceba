/* Writes SQS's responses and errors, as JSON or as the XML of the query format. */
#ifndef BELFRY_ACTORS_FACADES_SQS_RESPONSE_H
#define BELFRY_ACTORS_FACADES_SQS_RESPONSE_H

#include "actors/facades/facade.h"
#include "node/base/json_out.h"
#include "node/base/json_text.h"

/* The places of struct facade_request.headers. */
enum sqs_header { SQS_TARGET, SQS_HOST, SQS_INVOCATION_ID, SQS_FORWARDED_PROTO, SQS_TRACE_ID };
static inline bool sqs_is_query(const struct facade_request *request)
{
    return request->headers[SQS_TARGET].ptr == NULL;
}

/* ---- errors ---- */

enum sqs_error {
    SQS_OK,
    SQS_ACCESS_DENIED,
    SQS_BATCH_IDS_NOT_DISTINCT,
    SQS_BATCH_TOO_LONG,
    SQS_EMPTY_BATCH,
    SQS_INTERNAL_FAILURE,
    SQS_INVALID_ACTION,
    SQS_INVALID_ADDRESS,
    SQS_INVALID_ATTRIBUTE_NAME,
    SQS_INVALID_ATTRIBUTE_VALUE,
    SQS_INVALID_BATCH_ID,
    SQS_INVALID_CONTENTS,
    SQS_INVALID_KEY,
    SQS_INVALID_PARAMETER,
    SQS_INVALID_RECEIPT,
    SQS_MALFORMED_JSON,
    SQS_MALFORMED_QUERY,
    SQS_MISSING_ACTION,
    SQS_MISSING_PARAMETER,
    SQS_NO_SUCH_QUEUE,
    SQS_NO_SUCH_RESOURCE,
    SQS_OVER_LIMIT,
    SQS_QUEUE_EXISTS,
    SQS_SIGNATURE_MALFORMED,
    SQS_SIGNATURE_MISSING,
    SQS_SIGNATURE_WRONG,
    SQS_THROTTLED,
    SQS_TOO_MANY_ENTRIES,
    SQS_UNAVAILABLE,
    SQS_UNSUPPORTED,
    SQS_ERRORS
};
/* Why an entry of a batch fails. All zero: it does not. */
struct sqs_fault {
    enum sqs_error error;
    const char *message;
};
/* The code that clients of the query format see, and all in a batch's results. */
const char *sqs_error_code(enum sqs_error error);
/* Makes the request fail with this error; the step returns the result. */
enum err sqs_refuse(struct procedure *p, enum sqs_error error, const char *format, ...) PRINTF_LIKE(3, 4) MUST_USE;
/* For struct facade. It also translates the errors of the queue and the node. */
void sqs_fail(const struct facade_failure *why, struct reply *reply);

/* ---- responses. Each call writes only what its format has. They are inline, because most names are literals ---- */

struct sqs_writer {
    struct buf *out;
    bool is_xml;
};
struct sqs_writer sqs_response_begin(struct reply *reply, const struct facade_in *in);
void sqs_response_end(struct reply *reply, const struct facade_in *in);
/* The text must have only characters that XML allows. */
void sqs_xml_text(struct buf *out, struct bytes text);

static inline void sqs_xml_tag(struct buf *out, const char *opening, const char *name)
{
    buf_add_str(out, opening);
    buf_add_str(out, name);
    buf_add_char(out, '>');
}

/* Text that needs no escaping. */
static inline void sqs_word(struct sqs_writer w, const char *name, struct bytes word)
{
    if (w.is_xml) {
        sqs_xml_tag(w.out, "<", name);
        buf_add_bytes(w.out, word);
        sqs_xml_tag(w.out, "</", name);
    } else {
        json_out_key(w.out, name);
        buf_add_char(w.out, '"');
        buf_add_bytes(w.out, word);
        buf_add_char(w.out, '"');
    }
}

static inline void sqs_text(struct sqs_writer w, const char *name, struct bytes text)
{
    if (w.is_xml) {
        sqs_xml_tag(w.out, "<", name);
        sqs_xml_text(w.out, text);
        sqs_xml_tag(w.out, "</", name);
    } else {
        json_out_key(w.out, name);
        json_text_add(w.out, text);
    }
}

/* A number, true or false. */
void sqs_literal(struct sqs_writer w, const char *name, const char *format, ...) PRINTF_LIKE(3, 4);

/* JSON has a member for a whole list ('[') or map ('{'). XML has an element for each item. */
static inline void sqs_open(struct sqs_writer w, const char *json_name, char bracket)
{
    if (!w.is_xml) {
        json_out_open(w.out, json_name, bracket);
    }
}

static inline void sqs_close(struct sqs_writer w, char bracket)
{
    if (!w.is_xml) {
        buf_add_char(w.out, bracket);
    }
}

static inline void sqs_item_begin(struct sqs_writer w, const char *xml_name)
{
    if (w.is_xml) {
        sqs_xml_tag(w.out, "<", xml_name);
    } else {
        json_out_open(w.out, NULL, '{');
    }
}

static inline void sqs_item_end(struct sqs_writer w, const char *xml_name)
{
    if (w.is_xml) {
        sqs_xml_tag(w.out, "</", xml_name);
    } else {
        buf_add_char(w.out, '}');
    }
}

/* An entry of a map of texts. */
void sqs_pair(struct sqs_writer w, const char *xml_name, const char *xml_key, struct bytes key, struct bytes value);
/* An entry of a map of records, whose members come between these two. */
void sqs_record_begin(struct sqs_writer w, const char *xml_name, struct bytes key);
void sqs_record_end(struct sqs_writer w, const char *xml_name);

#endif
