/* Reads the bodies that clients of other products send, as leniently as those products do. The result is the members of
 * a JSON object or of a form (application/x-www-form-urlencoded), as texts with a type. The caller checks what each
 * member must be. */
#ifndef BELFRY_CODEC_FORM_H
#define BELFRY_CODEC_FORM_H

#include "node/base/arena.h"
#include "node/base/err.h"

enum form_type {
    FORM_NULL,
    FORM_BOOL,
    FORM_NUMBER,
    FORM_TEXT,
    FORM_OTHER, /* an object or an array */
    FORM_FILE   /* of form_decode_multipart: the text is the file's bytes */
};

struct form_member {
    struct bytes name;
    struct bytes text; /* valid UTF-8; the digits of a number, true or false for a bool, nothing for NULL and OTHER */
    enum form_type type;
    struct bytes file_name; /* FORM_FILE: as the client calls it */
};

/* All memory belongs to the arena. */
struct form {
    struct form_member *members;
    size_t len;
};

enum {
    FORM_MEMBERS = 1000,  /* further members are skipped */
    FORM_NAME_BYTES = 64, /* a member with a longer name ("outer.inner" counts) is skipped, with all it holds */
};

/* The members of an inner object follow it as "outer.inner"; objects inside that one are skipped. The texts and whole
 * numbers of an array follow it as "outer.0", "outer.1" and so on. *out_why is the parser's message. Errors:
 * ERR_INVALID_JSON. */
enum err form_decode_json(struct bytes body, struct arena *arena, struct form *out, const char **out_why) MUST_USE;
/* Takes any text: a % without digits stays as it is, and bytes that are not UTF-8 become U+FFFD. */
void form_decode_urlencoded(struct bytes body, struct arena *arena, struct form *out);

/* Whether the type is multipart/form-data, with a boundary that the body has. Some clients give raw bytes that type. */
bool form_is_multipart(struct bytes content_type, struct bytes body) MUST_USE;
/* A form with files (multipart/form-data, RFC 7578), as browsers send it; content_type has the boundary. Files borrow
 * their bytes from the body. Errors: ERR_BAD_REQUEST. */
enum err form_decode_multipart(struct bytes content_type, struct bytes body, struct arena *arena,
                               struct form *out) MUST_USE;

/* The last member with that name, or NULL. */
const struct form_member *form_find(const struct form *form, const char *name);
/* The member's text if it is a text, a number or a bool; otherwise an empty text. */
struct bytes form_text(const struct form *form, const char *name);
/* A whole number of that name, as a number or a text; false: there is none. */
bool form_int(const struct form *form, const char *name, int64_t *out) MUST_USE;
/* The file of that name that is not empty, or NULL. */
const struct form_member *form_file(const struct form *form, const char *name);

/* Percent-decodes text as in a form. If `plus` is true, a plus becomes a space. The result is arena memory. */
struct bytes form_percent_decode(struct bytes text, bool plus, struct arena *arena);

/* Whether a Content-Type header names this type, whatever its parameters. */
bool form_is_media_type(struct bytes header, const char *type);

#endif
