/* A facade asks for an operation of a kind as a client of /v1 would: it names the parameters and the members of the
 * body, they are checked as those of a request, and the operation is carried out for the caller with all its rules.
 *
 *     struct ask *ask = ask_begin(p, &spaces_kind, CHANNEL_CREATE);
 *     ask_param(ask, "id", server);
 *     json_out_text(&ask->body, "name", name);
 *     return ask_send(ask);
 *
 * In the next step p->answer has the reply, unless the operation failed; a step that catches finds the reason in
 * p->err. */
#ifndef BELFRY_ACTORS_FACADES_ASK_H
#define BELFRY_ACTORS_FACADES_ASK_H

#include "actors/kind.h"
#include "node/base/json_out.h"

struct ask {
    struct procedure *p;
    const struct kind *kind;
    const struct op *op;
    struct buf body; /* an open JSON object */
    void *in;        /* the operation's input */
    enum err err;
};

/* Arena memory but for the body: ask_send or ask_take must follow. */
struct ask *ask_begin(struct procedure *p, const struct kind *kind, uint8_t op);
/* A parameter of the path or of the query string. What cannot be one makes the operation ERR_NOT_FOUND. */
void ask_param(struct ask *ask, const char *name, struct bytes text);
/* A member of the body, if the form has one with this name. */
void ask_member(struct ask *ask, const char *name, struct bytes text);
/* A step's last call. */
enum err ask_send(struct ask *ask) MUST_USE;
/* Checks the input, and carries out nothing. */
enum err ask_take(struct ask *ask) MUST_USE;

#endif
