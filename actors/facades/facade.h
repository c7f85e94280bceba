/* A facade is the API of another product, for that product's unmodified clients, over the same accounts and reminders
 * as /v1. It translates paths, bodies and tokens, and does nothing else. It is a table of routes. Each route is an
 * operation like those of kinds (a query or a procedure, carried out by the same code) that reads a form and answers
 * raw bytes.
 *
 * A listener carries one facade or none: `--listen ADDR:PORT,facade=NAME`. See facades.md. */
#ifndef BELFRY_ACTORS_FACADES_FACADE_H
#define BELFRY_ACTORS_FACADES_FACADE_H

#include "actors/kind.h"
#include "node/codec/formats/form.h"

enum { FACADE_PARAMS = 4, FACADE_COOKIES = 3, FACADE_HEADERS = 5 };

struct facade_route {
    struct op op;    /* path NULL ends the table. in and in_size stay empty: every route gets a struct facade_in */
    int variant;     /* the facade's own: handlers that two paths share */
    const void *own; /* further facts for them */
    bool optional;   /* a token is taken if there is a good one, and not asked for */
    bool page;       /* for people: where the facade has pages of its own, too (struct facade, web) */
};

/* Rows of a table of routes; the dots are further members of struct op. */
#define FACADE_ROUTE(method_, path_, name_, variant_, ...)                                                \
    {                                                                                                     \
        .op = {.method = (method_), .path = (path_), .name = (name_), __VA_ARGS__}, .variant = (variant_) \
    }
#define FACADE_PROCEDURE(method_, path_, role_, name_, steps_, state_, variant_)                            \
    FACADE_ROUTE(method_, path_, name_, variant_, .type = OP_PROCEDURE, .role = (role_), .steps = (steps_), \
                 .state_size = (state_))
/* A procedure that needs no token. */
#define FACADE_OPEN(method_, path_, scope_, name_, steps_, state_, variant_)                                  \
    FACADE_ROUTE(method_, path_, name_, variant_, .type = OP_PROCEDURE, .scope = (scope_), .steps = (steps_), \
                 .state_size = (state_))
/* Signing up and in: what is sent is secret. does_: OP_CREATES_ACCOUNT or OP_STARTS_SESSION. */
#define FACADE_ENTRY(path_, name_, steps_, state_, does_)                                                      \
    FACADE_ROUTE(METHOD_POST, path_, name_, 0, .type = OP_PROCEDURE, .flags = OP_SECRET | OP_HASHES | (does_), \
                 .steps = (steps_), .state_size = sizeof(state_), .scope = OPEN_WITH_SECRET)
/* Of all partitions, for who is signed in. */
#define FACADE_LIST(path_, name_, query_, variant_)                                                                   \
    FACADE_ROUTE(METHOD_GET, path_, name_, variant_, .type = OP_QUERY, .flags = OP_ALL_PARTITIONS, .role = ROLE_USER, \
                 .query = (query_))

/* A request as it was sent, for a facade that decodes it itself (struct facade, route_of). */
struct facade_request {
    struct bytes path, query, body;
    struct bytes headers[FACADE_HEADERS]; /* struct facade, headers */
    struct bytes id;                      /* X-Request-Id */
    bool secure;                          /* it came over TLS */
    /* Once its signature is checked (struct facade, signing_service). */
    struct bytes region;
    struct digest body_digest;
    bool has_scopes; /* the key has some, which the route must check */
};

/* The input of a route's query or procedure. */
struct facade_in {
    const struct facade_route *route;
    const struct facade_request *request; /* NULL unless the facade has route_of */
    struct form form;                     /* of the body; empty without one */
    struct bytes params[FACADE_PARAMS];   /* of the path, decoded */
    struct form query;
    struct bytes cookies[FACADE_COOKIES]; /* struct facade, cookies: as they were sent */
    enum err refused;                     /* struct facade, late: why the body cannot be read */
    bool admitted;                        /* the client knows the gate's password */
    bool ordinary;                        /* administrators have no rights here (--admin-listen) */
    bool browser;                         /* sent for a page: a browser says from where */
    bool secure;                          /* and that page came over TLS */
    bool over;                            /* a browser wants a stream again that is over for good */
};

/* What a client hears, in the facade's own words. */
struct facade_hears {
    struct fieldset set;
    struct bytes what;
};
extern const struct field facade_hears_fields[];
/* The last id that a browser gets on a stream of somebody who did not sign in. It names it when it opens the stream
 * anew, and stops at the answer 204: a browser has few connections, and pages that are gone would keep them. */
#define FACADE_STREAM_OVER "over"
/* The name of a stream, from the request that opens it, and from those that say what it gives (procedure_hear). */
struct id facade_stream_name(const struct facade_in *in);

enum { SERVICE_HEAR = SERVICE_ID('h', 'e', 'a', 'r') };
struct hear_request {
    struct id stream; /* none: an event for all streams */
    struct bytes what, data;
};
/* The stream that a client has opened under this name, at whatever node, gives what the text names (struct facade,
 * hears), as the caller may see it. */
static inline void procedure_hear(struct procedure *p, struct id stream, struct bytes what)
{
    procedure_ask(p, SERVICE_HEAR, &(struct hear_request){.stream = stream, .what = what});
}
/* All streams that give what the text names send this JSON once. */
static inline void procedure_tell(struct procedure *p, struct bytes what, struct bytes data)
{
    procedure_ask(p, SERVICE_HEAR, &(struct hear_request){.what = what, .data = data});
}

/* A route may answer 101 to a request for a WebSocket, which the facade's module then serves (node/core/module.h). That
 * of voice calls needs a token of this name in the query (node/modules/voice/call_socket.h). */
#define FACADE_CALL_TOKEN "call"

/* Why a request gets no answer from its route: it met no route, or failed. */
struct facade_failure {
    enum err err;
    enum method method;
    const char *pointer, *detail; /* ERR_INVALID_FIELDS: which field, and why; ERR_INVALID_JSON: what the parser said */
    const char *code;             /* of the failed reply, or one of those below; NULL: none */
    const struct facade_request *request; /* as in struct facade_in */
};
/* Why a signature is refused, in the words of AWS. An unknown key is ERR_UNAUTHORIZED without a code. */
#define SIGNATURE_MISSING "MissingAuthenticationToken"
#define SIGNATURE_MALFORMED "IncompleteSignature"
#define SIGNATURE_WRONG "SignatureDoesNotMatch"

/* A request's body that is not empty. */
struct facade_body {
    struct bytes type, bytes; /* type: the header Content-Type */
    struct arena *arena;
    const char **why; /* out, for JSON that cannot be read */
};
/* Reads JSON or a URL-encoded form. Another type is ERR_UNSUPPORTED_MEDIA_TYPE for the first, and no body for the
 * second. */
enum err facade_read_strictly(const struct facade_body *body, struct form *out) MUST_USE;
enum err facade_read_leniently(const struct facade_body *body, struct form *out) MUST_USE;

/* An account's rate limit applies to each of these separately. A route that stores what its caller sends has the
 * usual one. */
enum facade_allowance { ALLOWANCE_USUAL, ALLOWANCE_READS, ALLOWANCE_RECEIVES, ALLOWANCE_SETTLES };

struct facade {
    const char *name;
    const char *cookie;                  /* where clients keep the token; NULL: in `Authorization: Bearer` */
    const char *header;                  /* where they send it instead; NULL: nowhere */
    const char *cookie_again;            /* where it is, too, if that cookie is gone; NULL: nowhere */
    bool accepts_bearer;                 /* without those cookies, `Authorization: Bearer` counts */
    const char *cookies[FACADE_COOKIES]; /* that its routes read themselves */
    /* Who all its clients say they are (Basic authentication), and the password that everybody knows: it is taken from
     * this machine alone, and not at all when --minitwit-key-file names another one. NULL: there is no gate. */
    const char *gate_user, *gate_password;
    bool late;               /* a body that cannot be read is no failure yet: the route refuses it */
    size_t body_max;         /* longer ones are ERR_TOO_LARGE */
    bool web;                /* its listeners serve the product's web client, too (--web-root) */
    unsigned partitions_max; /* as many fit into its ids; 0: any number */
    bool slash_free;         /* /x/ is /x; else GET /x is sent to /x/ if that is a route */
    bool plain;              /* its clients speak another protocol than HTTP (beanstalkd.h): it has no routes */
    /* Its clients cannot show why a password is refused, or have fixed weak ones. So --password-policy standard does
     * not judge passwords here. */
    bool takes_weak_passwords;
    /* Its clients sign requests for this service with an API key (AWS Signature Version 4). NULL: they send tokens. */
    const char *signing_service;
    /* For a protocol that names the action in a header or a parameter: the path of the POST route that serves this GET
     * or POST. Such routes get the request as it was sent, with these headers, and no form. NULL: paths are routes. */
    const char *(*route_of)(const struct facade_request *request);
    const char *headers[FACADE_HEADERS];
    const struct facade_route *routes;
    enum facade_allowance (*allowance_of)(const struct op *op);              /* optional */
    enum err (*read_body)(const struct facade_body *body, struct form *out); /* NULL: facade_read_leniently */
    /* The clients open streams, and say later what they want to hear there (procedure_hear). This gives the stream
     * operation for what a text names; its input is a struct facade_hears. NULL: they hear of it by procedure_tell
     * alone.
     */
    const struct op *(*hears)(struct bytes what);
    const struct op *const *streams; /* its stream operations that are not routes, NULL-terminated; NULL: none */
    /* Fills status, type, body and headers in the product's shape. The status is err_status(why->err) already. */
    void (*fail)(const struct facade_failure *why, struct reply *reply);
};

extern const struct facade *const facades[]; /* NULL-terminated */
const struct facade *facade_find(struct bytes name);
extern const struct facade tasks_facade, remindme_facade, beanstalkd_facade, minitwit_facade, minitwit_api_facade,
    beep_facade, chat_facade, sqs_facade;

static inline const struct facade_route *facade_route_of(const struct op *op)
{
    return (const struct facade_route *)(const void *)((const char *)op - offsetof(struct facade_route, op));
}

/* The raw answer: JSON, or another type. */
struct buf *facade_json(struct reply *reply, int status);
void facade_text(struct reply *reply, int status, const char *type, const char *text);

/* One line of text: control characters become spaces. Arena memory. */
struct bytes facade_line(struct bytes text, struct arena *arena);
/* At most so many bytes of it, whole characters. */
struct bytes facade_cut(struct bytes text, size_t most);

/* Takes the first record off the body of a list's answer. ERR_NOT_FOUND: there is none. */
enum err facade_next(struct bytes *records, const struct field *fields, void *out) MUST_USE;

/* Ids of records that the caller may see, newest first; arena memory. Products have no pages: lists end at the limit.
 */
enum { FACADE_LIST = 1000, FACADE_NESTED = 100 /* in an item of a list */ };
struct facade_ids {
    struct query_context *ctx;
    struct id *list;
    size_t len;
};
enum facade_from { FACADE_OWN = 1, FACADE_PUBLIC = 2, FACADE_ASSIGNED = 4 };
/* Reminders by whose they are (bits of enum facade_from; own and assigned: of `who`). budget: struct page. */
enum err facade_reminders(struct query_context *ctx, unsigned from, struct id who, unsigned limit, unsigned *budget,
                          struct facade_ids *out) MUST_USE;
enum err facade_accounts(struct query_context *ctx, unsigned limit, unsigned *budget, struct facade_ids *out) MUST_USE;

#endif
