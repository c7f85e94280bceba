/* Pages that the node serves itself, beside the operations of the kinds. */
#ifndef BELFRY_PAGE_H
#define BELFRY_PAGE_H

#include "actors/op_scope.h"
#include "node/codec/field.h"
#include "node/core/node.h"
#include "node/http/http.h"

struct claims;

/* A page that takes longer than a moment. Its function sets `give_up` and `work`, and returns 0; later, on the same
 * worker, the work calls `done` once, unless it was given up because the client has gone. The body is borrowed. */
struct page_wait {
    void (*done)(struct page_wait *wait, struct bytes body);
    void (*give_up)(void *work);
    void *work;
    int status; /* of the response; 0: 200 */
    bool ignores_preconditions;
};

/* For page_out.kept_s: nothing else will ever be at this address. */
enum { PAGE_KEPT_SHORTLY = 60, PAGE_KEPT_FOR_EVER = 365 * 24 * 3600 };

/* The function fills in type and body, and returns the HTTP status. */
struct page_out {
    struct node_worker *worker; /* it answers the request */
    struct page_wait *wait;
    struct arena *arena;         /* of the request */
    struct field_errors *errors; /* for ERR_INVALID_FIELDS */
    bool is_local;               /* the request came over the node's Unix socket */
    bool is_anonymous;
    const struct claims *claims; /* of the caller's token or API key; zeroed without one */
    const char *type;
    struct buf *headers; /* for further header lines */
    struct buf body;
    enum err err;       /* not OK: the client gets a problem document instead */
    unsigned kept_s;    /* everybody gets the same page, and caches may keep it for so long; 0: it is never kept */
    uint64_t tag;       /* for the ETag; 0: none */
    const char *action; /* what the page did, for an audit line; NULL: nothing */
    struct bytes about; /* the object of the action */
    /* Status 101: answers with these header lines, and the connection goes on with another protocol. */
    void (*upgrade)(struct node_worker *worker, struct http_conn *conn, const struct http_request *request,
                    struct bytes headers);
};
typedef int (*page_fn)(struct node *node, const struct http_request *request, struct page_out *out);

struct page_route {
    const char *path; /* NULL ends the table */
    enum method method;
    enum role role;
    page_fn answer;
    const char *summary;
    const char *media; /* of a further form of the answer, beside `out`; NULL: none */
    /* For the description, as in struct op. name NULL: the page is for people, and not part of the API. */
    const char *name;
    const struct field *in, *out;
    uint16_t success, also; /* further statuses; 0: 200, and none */
    /* Whether the page has all that it wants to show. If not, it is asked again (first is false then) for two seconds,
     * and then answered with what there is. NULL: it always has. */
    bool (*ready)(struct node_worker *worker, bool first);
    bool operators; /* with --admin-listen the page is only there, as are all of ROLE_ADMIN */
    enum op_scope scope;
};

/* Sets the body: this struct as JSON. */
void page_answer(struct page_out *out, const struct field *fields, const void *value);
/* The same for a packed struct. Frees it. */
void page_answer_packed(struct page_out *out, const struct field *fields, struct buf *packed);

#endif
