#include "actors/shared/mail_text.h"

#include <idn2.h>
#include <stdio.h>

#include "node/base/text.h"
#include "node/base/when.h"

enum {
    PLAIN_SUBJECT = 60, /* characters that need no second line */
    WORD_BYTES = 39,    /* of an encoded word; with "Subject:" its line has up to 76 characters (RFC 2047 section 2) */
    LINE_BYTES = 57,    /* 76 characters of base64 (RFC 2045 section 6.8) */
    PLAIN_LINE = 900    /* of a text that is not encoded; RFC 5322 section 2.1.1 allows 998 */
};

/* RFC 5322 section 3.4.1 without its quoted and obsolete forms, RFC 6531 section 3.3. */
static bool is_part(struct bytes part, const char *signs)
{
    bool dot = true;
    for (size_t i = 0; i < part.len; i++) {
        uint8_t c = part.ptr[i], low = c | 0x20;
        bool good = c >= 0x80 || (low >= 'a' && low <= 'z') || (c >= '0' && c <= '9') || c == '.' ||
                    (c != 0 && strchr(signs, c) != NULL);
        if (!good || (dot && c == '.')) {
            return false;
        }
        dot = c == '.';
    }
    return part.len > 0 && !dot;
}

bool mail_can_reach(struct bytes address)
{
    struct bytes domain = address, local = bytes_cut(&domain, '@');
    return address.len <= 254 && local.len <= 64 && domain.ptr != NULL && is_part(local, "!#$%&'*+-/=?^_`{|}~") &&
           is_part(domain, "-") && text_utf8_prefix(address) == address.len && !text_has_controls(address);
}

bool mail_is_display_name(struct bytes name)
{
    for (size_t i = 0; i < name.len; i++) {
        if (strchr("\"\\<>", name.ptr[i]) != NULL) {
            return false;
        }
    }
    return name.len == 0 || (text_utf8_prefix(name) == name.len && !text_has_controls(name));
}

bool mail_parse_sender(struct bytes text, struct bytes *out_name, struct bytes *out_address)
{
    struct bytes rest = text, name = bytes_trim(bytes_cut(&rest, '<'));
    *out_name = BYTES_NONE;
    *out_address = text;
    if (rest.len > 0 && rest.ptr[rest.len - 1] == '>') {
        bool is_quoted = name.len >= 2 && name.ptr[0] == '"' && name.ptr[name.len - 1] == '"';
        *out_name = is_quoted ? bytes_of(name.ptr + 1, name.len - 2) : name;
        *out_address = bytes_of(rest.ptr, rest.len - 1);
    }
    return mail_is_display_name(*out_name) && mail_can_reach(*out_address);
}

/* A domain that IDNA refuses stays as it is. So does one that it maps to punctuation, as it does full-width forms. */
static void add_domain(struct buf *out, struct bytes address)
{
    struct bytes domain = address;
    struct buf name = {0};
    uint8_t *ascii = NULL;
    bool is_ascii = true;
    (void)bytes_cut(&domain, '@');
    for (size_t i = 0; i < domain.len; i++) {
        is_ascii = is_ascii && domain.ptr[i] < 0x80;
    }
    buf_add_bytes(&name, domain);
    buf_add_char(&name, 0);
    if (!is_ascii && idn2_lookup_u8(name.ptr, &ascii, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL) == IDN2_OK &&
        is_part(bytes_str((const char *)ascii), "-")) {
        domain = bytes_str((const char *)ascii);
    }
    buf_add_bytes(out, domain);
    idn2_free(ascii);
    buf_free(&name);
}

void mail_add_address(struct buf *out, struct bytes address)
{
    struct bytes rest = address;
    buf_add_bytes(out, bytes_cut(&rest, '@'));
    buf_add_char(out, '@');
    add_domain(out, address);
}

void mail_add_unicode_address(struct buf *out, struct bytes address)
{
    struct bytes domain = address;
    struct buf name = {0};
    char *unicode = NULL;
    buf_add_bytes(out, bytes_cut(&domain, '@'));
    buf_add_char(out, '@');
    buf_add_bytes(&name, domain);
    buf_add_char(&name, 0);
    const char *text = (const char *)name.ptr;
    if (strcasestr(text, "xn--") != NULL && idn2_to_unicode_8z8z(text, &unicode, 0) == IDN2_OK) {
        domain = bytes_str(unicode);
    }
    buf_add_bytes(out, domain);
    idn2_free(unicode);
    buf_free(&name);
}

static bool is_plain(struct bytes text, size_t longest)
{
    size_t line = 0;
    for (size_t i = 0; i < text.len; i++) {
        line = text.ptr[i] == '\n' ? 0 : line + 1;
        if (line > longest || text.ptr[i] >= 0x7f || (text.ptr[i] < ' ' && text.ptr[i] != '\n')) {
            return false;
        }
    }
    return true;
}

/* Encoded words end between characters (RFC 2047 section 5), and each has a line of its own. */
static void add_encoded_words(struct buf *out, struct bytes rest)
{
    while (rest.len > 0) {
        size_t len = rest.len < WORD_BYTES ? rest.len : text_utf8_prefix(bytes_of(rest.ptr, WORD_BYTES));
        len = len > 0 ? len : 1; /* no UTF-8, so there are no characters to keep whole */
        buf_add_lit(out, " =?UTF-8?B?");
        text_base64_add(out, bytes_of(rest.ptr, len));
        rest = bytes_of(rest.ptr + len, rest.len - len);
        buf_add_str(out, rest.len > 0 ? "?=\r\n" : "?=");
    }
}

static bool needs_encoding(struct bytes text, size_t len_max)
{
    bool looks_encoded = text.len > 0 && memmem(text.ptr, text.len, "=?", 2) != NULL; /* RFC 2047 section 7 */
    return looks_encoded || !is_plain(text, len_max);
}

static void add_from(struct buf *out, struct bytes name, struct bytes address)
{
    buf_add_lit(out, "From:");
    if (needs_encoding(name, PLAIN_LINE)) {
        add_encoded_words(out, name);
        buf_add_lit(out, "\r\n");
    } else if (name.len > 0) {
        buf_printf(out, " \"%.*s\"", (int)name.len, (const char *)name.ptr);
    }
    buf_add_str(out, name.len > 0 ? " <" : " ");
    mail_add_address(out, address);
    buf_add_str(out, name.len > 0 ? ">" : "");
}

static void add_subject(struct buf *out, struct bytes subject)
{
    struct buf clean = {0};
    for (size_t i = 0; i < subject.len; i++) {
        buf_add_char(&clean, subject.ptr[i] < ' ' || subject.ptr[i] == 0x7f ? ' ' : (char)subject.ptr[i]);
    }
    struct bytes rest = buf_bytes(&clean);
    buf_add_lit(out, "Subject:");
    if (!needs_encoding(rest, PLAIN_SUBJECT)) {
        buf_add_char(out, ' ');
        buf_add_bytes(out, rest);
        rest.len = 0;
    }
    add_encoded_words(out, rest);
    buf_add_lit(out, "\r\n");
    buf_free(&clean);
}

/* "Wed, 23 Dec 2026 19:44:14 +0000" */
static void add_date(struct buf *out, int64_t wall_ms)
{
    char date[WHEN_HTTP_BYTES];
    when_format_http(wall_ms, date);
    buf_add_lit(out, "Date: ");
    buf_add(out, date, sizeof date - (sizeof "GMT" - 1));
    buf_add_lit(out, "+0000\r\n");
}

static void add_body(struct buf *out, struct bytes body)
{
    struct buf text = {0};
    bool plain = is_plain(body, PLAIN_LINE);
    for (size_t i = 0; i < body.len; i++) {
        if (body.ptr[i] == '\n') {
            buf_add_char(&text, '\r');
        }
        buf_add_char(&text, (char)body.ptr[i]);
    }
    buf_add_str(out, plain ? "Content-Transfer-Encoding: 7bit\r\n\r\n" : "Content-Transfer-Encoding: base64\r\n\r\n");
    if (plain) {
        buf_add_bytes(out, buf_bytes(&text));
    }
    for (size_t at = 0; at < text.len && !plain; at += LINE_BYTES) {
        text_base64_add(out, bytes_of(text.ptr + at, text.len - at < LINE_BYTES ? text.len - at : LINE_BYTES));
        buf_add_lit(out, "\r\n");
    }
    buf_free(&text);
}

void mail_text_write(struct buf *out, const struct mail_text *mail)
{
    char id[ID_TEXT_BYTES];
    id_format(mail->id, id);
    add_from(out, mail->from_name, mail->from);
    buf_add_lit(out, "\r\nTo: ");
    mail_add_address(out, mail->to);
    buf_add_lit(out, "\r\n");
    add_subject(out, mail->subject);
    add_date(out, mail->wall_ms);
    buf_printf(out, "Message-ID: <%.*s@", ID_TEXT_BYTES, id);
    add_domain(out, mail->from);
    buf_add_lit(out, ">\r\n");
    /* RFC 3834: nobody's absence is to be answered to us. */
    buf_add_lit(out,
                "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n");
    add_body(out, mail->body);
}
