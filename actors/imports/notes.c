/* The notes of an import's results: the text that the command stores, and the text that the client reads.
 *
 * A command's response is kept in a row, and replicas of every release must store the same bytes. So the reducer writes
 * the frozen texts of release 0.1.0, and the procedure translates them. Never edit the `stored` column. */
#include "actors/imports/inner.h"

static const struct note {
    enum err err;        /* OK: the record was imported, with this remark */
    const char *pointer; /* ERR_INVALID_FIELDS: the field that a reducer refused */
    bool follow;         /* only for THING_FOLLOW */
    const char *stored;
    const char *shown; /* NULL: the error's title */
} notes[] = {
    {.stored = NOTE_STAYS_DISABLED, .shown = "The account is disabled in belfry and stays disabled"},
    {.stored = NOTE_KEEPS_PASSWORD, .shown = "The password was used or changed in belfry and is kept"},
    {.stored = NOTE_STAYS_DISABLED ". " NOTE_KEEPS_PASSWORD,
     .shown = "The account is disabled in belfry and stays disabled. "
              "The password was used or changed in belfry and is kept"},
    {ERR_NOT_FOUND, .stored = "It was deleted here, or something that it needs", .shown = NOTE_DELETED},
    {ERR_UNAUTHORIZED, .stored = "It was deleted here, or something that it needs", .shown = NOTE_DELETED},
    {ERR_LIMIT_REACHED, .stored = "There are as many of these as there may be",
     .shown = "The account or community already has the maximum number of records of this type"},
    {ERR_BAD_REQUEST, .stored = "The request is malformed"},
    {ERR_INVALID_CREDENTIALS, .stored = "Login or password is wrong"},
    {ERR_FORBIDDEN, .stored = "Not allowed"},
    {ERR_CONFLICT, .stored = "The request conflicts with the present state"},
    {ERR_USERNAME_TAKEN, .stored = "The username is taken"},
    {ERR_EMAIL_TAKEN, .stored = "The email address is taken"},
    {ERR_STALE_REQUEST, .stored = "The request is older than the retry window"},
    {ERR_PRECONDITION_FAILED, .stored = "If-Match or If-None-Match does not hold"},
    {ERR_TOO_LARGE, .stored = "The body is too large"},
    {ERR_ACCOUNT_DISABLED, .stored = "An administrator has disabled this account"},
    {ERR_INVALID_LINK, .stored = "The link was used, is too old, or is not right"},
    {ERR_INVALID_INVITATION, .stored = "The invitation was used, is too old, or is not right"},
    {ERR_SPACE_FULL, .stored = "The community has as much of this as its quota allows"},
    {ERR_INVALID_FIELDS, "/completed", .stored = "completed must be true exactly when status is done",
     .shown = "completed must be true exactly when status is done"},
    {ERR_INVALID_FIELDS, "/colour", .stored = "As in #1e90ff", .shown = "Use a hex colour such as #1e90ff"},
    {ERR_INVALID_FIELDS, "/permissions", .stored = "Not everybody can be an administrator",
     .shown = "The default role cannot have the administrator permission"},
    {ERR_INVALID_FIELDS, "/position", .stored = "The role of everybody is below all others",
     .shown = "The default role is always the lowest and cannot be moved"},
    {ERR_INVALID_FIELDS, "/parent", .stored = "A folder of this space, and for a channel that is no folder",
     .shown = "The parent must be a folder of this community, and folders cannot be nested"},
    {ERR_INVALID_FIELDS, "/username", .follow = true, .stored = "Nobody follows himself",
     .shown = "A user cannot follow themselves"},
    {ERR_INVALID_FIELDS, "/username", .stored = "This needs somebody else", .shown = "The two users must be different"},
    {ERR_INVALID_FIELDS, .stored = "Some fields are not valid"},
};

struct bytes import_note_stored(enum err err, const char *pointer, enum thing_type type)
{
    for (const struct note *note = notes; note < notes + ARRAY_LEN(notes); note++) {
        bool same_field = note->pointer == NULL || (pointer != NULL && strcmp(note->pointer, pointer) == 0);
        if (note->err == err && same_field && (!note->follow || type == THING_FOLLOW)) {
            return bytes_str(note->stored);
        }
    }
    return bytes_str(err_code(err)); /* no reducer of 0.1.0 gives this error; codes never change */
}

struct bytes import_note_shown(struct bytes stored)
{
    for (const struct note *note = notes; note < notes + ARRAY_LEN(notes); note++) {
        if (bytes_is(stored, note->stored)) {
            return bytes_str(note->shown != NULL ? note->shown : err_title(note->err));
        }
    }
    return stored;
}
