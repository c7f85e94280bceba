/* The envelopes of SQS's responses, and its table of errors. */
#include "actors/facades/sqs/sqs_response.h"

#include <stdio.h>

#define XML_HEAD "<?xml version=\"1.0\"?>"
#define XML_NAMESPACE " xmlns=\"http://queue.amazonaws.com/doc/2012-11-05/\">"
#define LEGACY "AWS.SimpleQueueService."

/* ---- responses ---- */

void sqs_xml_text(struct buf *out, struct bytes text)
{
    static const char *const escapes[256] = {['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['\r'] = "&#xD;"};
    size_t from = 0;
    for (size_t at = 0; at < text.len; at++) {
        if (UNLIKELY(escapes[text.ptr[at]] != NULL)) {
            buf_add(out, text.ptr + from, at - from);
            buf_add_str(out, escapes[text.ptr[at]]);
            from = at + 1;
        }
    }
    if (from < text.len) {
        buf_add(out, text.ptr + from, text.len - from);
    }
}

void sqs_literal(struct sqs_writer w, const char *name, const char *format, ...)
{
    char text[24];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (w.is_xml) {
        sqs_word(w, name, bytes_str(text));
    } else {
        json_out_raw(w.out, name, bytes_str(text));
    }
}

static void json_map_key(struct buf *out, struct bytes key)
{
    json_out_text(out, NULL, key);
    buf_add_char(out, ':');
}

void sqs_pair(struct sqs_writer w, const char *xml_name, const char *xml_key, struct bytes key, struct bytes value)
{
    if (w.is_xml) {
        sqs_item_begin(w, xml_name);
        sqs_text(w, xml_key, key);
        sqs_text(w, "Value", value);
        sqs_item_end(w, xml_name);
    } else {
        json_map_key(w.out, key);
        json_text_add(w.out, value);
    }
}

void sqs_record_begin(struct sqs_writer w, const char *xml_name, struct bytes key)
{
    if (w.is_xml) {
        sqs_item_begin(w, xml_name);
        sqs_text(w, "Name", key);
    } else {
        json_map_key(w.out, key);
    }
    sqs_item_begin(w, "Value");
}

void sqs_record_end(struct sqs_writer w, const char *xml_name)
{
    sqs_item_end(w, "Value");
    if (w.is_xml) {
        sqs_item_end(w, xml_name);
    }
}

static struct sqs_writer begin(struct reply *reply, const struct facade_request *request)
{
    const struct sqs_writer w = {&reply->body, sqs_is_query(request)};
    reply->type = w.is_xml ? "text/xml" : "application/x-amz-json-1.0";
    buf_add_lit(&reply->headers, "x-amzn-RequestId: ");
    buf_add_bytes(&reply->headers, request->id);
    buf_add_lit(&reply->headers, "\r\n");
    buf_add_bytes(w.out, w.is_xml ? BYTES_LIT(XML_HEAD) : BYTES_LIT("{"));
    return w;
}

static void add_action_tag(struct buf *out, const char *opening, const struct facade_in *in, const char *rest)
{
    buf_add_str(out, opening);
    buf_add_str(out, in->route->op.name);
    buf_add_str(out, rest);
}

struct sqs_writer sqs_response_begin(struct reply *reply, const struct facade_in *in)
{
    const struct sqs_writer w = begin(reply, in->request);
    reply->status = 200;
    if (w.is_xml) {
        add_action_tag(w.out, "<", in, "Response" XML_NAMESPACE);
        add_action_tag(w.out, "<", in, "Result>");
    }
    return w;
}

void sqs_response_end(struct reply *reply, const struct facade_in *in)
{
    const struct sqs_writer w = {&reply->body, sqs_is_query(in->request)};
    sqs_close(w, '}');
    if (w.is_xml) {
        add_action_tag(w.out, "</", in, "Result><ResponseMetadata>");
        sqs_text(w, "RequestId", in->request->id);
        add_action_tag(w.out, "</ResponseMetadata></", in, "Response>");
    }
}

/* ---- errors ---- */

static const struct {
    const char *type, *code; /* in JSON, and in the query format; code NULL: the same */
    uint16_t status;         /* 0: that of the cause */
} errors[SQS_ERRORS] = {
    [SQS_ACCESS_DENIED] = {"AccessDeniedException", "AccessDenied", 403},
    [SQS_BATCH_IDS_NOT_DISTINCT] = {"BatchEntryIdsNotDistinct", LEGACY "BatchEntryIdsNotDistinct", 400},
    [SQS_BATCH_TOO_LONG] = {"BatchRequestTooLong", LEGACY "BatchRequestTooLong", 400},
    [SQS_EMPTY_BATCH] = {"EmptyBatchRequest", LEGACY "EmptyBatchRequest", 400},
    [SQS_INTERNAL_FAILURE] = {"InternalFailure", NULL, 0},
    [SQS_INVALID_ACTION] = {"InvalidAction", NULL, 400},
    [SQS_INVALID_ADDRESS] = {"InvalidAddress", NULL, 404},
    [SQS_INVALID_ATTRIBUTE_NAME] = {"InvalidAttributeName", NULL, 400},
    [SQS_INVALID_ATTRIBUTE_VALUE] = {"InvalidAttributeValue", NULL, 400},
    [SQS_INVALID_BATCH_ID] = {"InvalidBatchEntryId", LEGACY "InvalidBatchEntryId", 400},
    [SQS_INVALID_CONTENTS] = {"InvalidMessageContents", NULL, 400},
    [SQS_INVALID_KEY] = {"UnrecognizedClientException", "InvalidClientTokenId", 403},
    [SQS_INVALID_PARAMETER] = {"InvalidParameterValueException", "InvalidParameterValue", 400},
    [SQS_INVALID_RECEIPT] = {"ReceiptHandleIsInvalid", NULL, 404},
    [SQS_MALFORMED_JSON] = {"SerializationException", NULL, 400},
    [SQS_MALFORMED_QUERY] = {"MalformedQueryString", NULL, 404},
    [SQS_MISSING_ACTION] = {"MissingAction", NULL, 400},
    [SQS_MISSING_PARAMETER] = {"MissingRequiredParameterException", "MissingParameter", 400},
    [SQS_NO_SUCH_QUEUE] = {"QueueDoesNotExist", LEGACY "NonExistentQueue", 400},
    [SQS_NO_SUCH_RESOURCE] = {"ResourceNotFoundException", NULL, 404},
    [SQS_OVER_LIMIT] = {"OverLimit", NULL, 403},
    [SQS_QUEUE_EXISTS] = {"QueueNameExists", "QueueAlreadyExists", 400},
    [SQS_SIGNATURE_MALFORMED] = {"IncompleteSignatureException", SIGNATURE_MALFORMED, 400},
    [SQS_SIGNATURE_MISSING] = {"MissingAuthenticationTokenException", SIGNATURE_MISSING, 403},
    [SQS_SIGNATURE_WRONG] = {"InvalidSignatureException", SIGNATURE_WRONG, 403},
    [SQS_THROTTLED] = {"RequestThrottled", NULL, 403},
    [SQS_TOO_MANY_ENTRIES] = {"TooManyEntriesInBatchRequest", LEGACY "TooManyEntriesInBatchRequest", 400},
    [SQS_UNAVAILABLE] = {"ServiceUnavailable", NULL, 0},
    [SQS_UNSUPPORTED] = {"UnsupportedOperation", LEGACY "UnsupportedOperation", 400}};

const char *sqs_error_code(enum sqs_error error)
{
    return errors[error].code != NULL ? errors[error].code : errors[error].type;
}

enum err sqs_refuse(struct procedure *p, enum sqs_error error, const char *format, ...)
{
    enum { DETAIL_BYTES = 400 };
    char *detail = arena_alloc(p->arena, DETAIL_BYTES);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(detail, DETAIL_BYTES, format, args);
    va_end(args);
    p->reply->code = sqs_error_code(error);
    p->reply->detail = detail;
    return ERR_BAD_REQUEST;
}

static struct sqs_fault fault_of(const struct facade_failure *why)
{
    const enum err err = why->err;
    if (why->code != NULL && (err == ERR_BAD_REQUEST || err == ERR_INVALID_CREDENTIALS)) {
        for (enum sqs_error error = SQS_OK + 1; error < SQS_ERRORS; error++) {
            if (strcmp(why->code, sqs_error_code(error)) == 0) {
                return (struct sqs_fault){error, why->detail};
            }
        }
    }
    bool has_detail = why->code != NULL && (err == ERR_INVALID_FIELDS || strcmp(why->code, err_code(err)) == 0);
    const char *detail = has_detail ? why->detail : err_detail(err);
    switch (err) {
    case ERR_UNAUTHORIZED:
        return (struct sqs_fault){SQS_INVALID_KEY,
                                  "The access key id is unknown, or its API key is expired or revoked"};
    case ERR_NOT_FOUND: return (struct sqs_fault){SQS_NO_SUCH_QUEUE, "The specified queue does not exist."};
    case ERR_TOO_LARGE:
        return (struct sqs_fault){SQS_INVALID_PARAMETER,
                                  has_detail ? detail : "The request is too large: at most 3 MiB as it is encoded"};
    case ERR_EMAIL_UNVERIFIED:
    case ERR_FORBIDDEN: return (struct sqs_fault){SQS_ACCESS_DENIED, detail};
    case ERR_RATE_LIMITED: return (struct sqs_fault){SQS_THROTTLED, detail};
    case ERR_LIMIT_REACHED:
    case ERR_TOPIC_FULL: return (struct sqs_fault){SQS_OVER_LIMIT, detail};
    default: break;
    }
    int status = err_status(err);
    return (struct sqs_fault){status < 500    ? SQS_INVALID_PARAMETER
                              : status == 500 ? SQS_INTERNAL_FAILURE
                                              : SQS_UNAVAILABLE,
                              detail};
}

void sqs_fail(const struct facade_failure *why, struct reply *reply)
{
    const struct sqs_fault fault = fault_of(why);
    const struct sqs_writer w = begin(reply, why->request);
    struct buf message = {0};
    for (const char *c = fault.message; *c != 0; c++) { /* it may quote the client, or end within a character */
        buf_add_char(&message, (char)(*c >= ' ' && *c <= '~' ? *c : '?'));
    }
    if (errors[fault.error].status != 0 && why->err != ERR_METHOD_NOT_ALLOWED && why->err != ERR_REQUEST_TIMEOUT) {
        reply->status = errors[fault.error].status;
    }
    const char *side = reply->status < 500 ? "Sender" : "Receiver";
    if (w.is_xml) {
        buf_printf(w.out, "<ErrorResponse" XML_NAMESPACE "<Error><Type>%s</Type><Code>%s</Code>", side,
                   sqs_error_code(fault.error));
        sqs_text(w, "Message", buf_bytes(&message));
        buf_add_lit(w.out, "<Detail/></Error>");
        sqs_text(w, "RequestId", why->request->id);
        buf_add_lit(w.out, "</ErrorResponse>");
    } else {
        buf_printf(&reply->headers, "x-amzn-query-error: %s;%s\r\n", sqs_error_code(fault.error), side);
        json_out_format(w.out, "__type", "com.amazonaws.sqs#%s", errors[fault.error].type);
        sqs_text(w, "message", buf_bytes(&message));
        sqs_close(w, '}');
    }
    buf_free(&message);
}
