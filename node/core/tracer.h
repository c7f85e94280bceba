/* Tells an OpenTelemetry collector (--otlp-url) what parts of a request took how long. It gets a request that its
 * caller wants to see (traceparent, node/base/trace.h), and one in --trace-one-in of the others. Spans gather in
 * memory, and are sent together once a second. A batch that fails is retried (node/codec/formats/otlp_response.h) while
 * the next one gathers. They hold up nothing: what does not fit, or what the collector refuses, is lost and counted.
 * Any thread, except where a comment names one. */
#ifndef BELFRY_TRACER_H
#define BELFRY_TRACER_H

#include "node/base/trace.h"
#include "node/core/module.h"
#include "node/http/http.h"

/* The trace of a request that came with this traceparent; empty: without one. On a worker. */
struct trace tracer_begin(struct node_worker *worker, struct bytes traceparent);
/* The same for an HTTP request. *out_state gets its tracestate, in arena memory, or stays as it is. */
struct trace tracer_begin_request(struct node_worker *worker, const struct http_request *http, struct arena *arena,
                                  struct bytes *out_state);
/* Whether such a trace came from a valid traceparent. Only then does the tracestate beside it count. */
bool tracer_continues(const struct trace *trace);

/* One thing that is known of a span. name NULL ends the list. */
struct span_fact {
    const char *name;
    struct bytes text; /* ptr NULL: it is a number */
    int64_t number;
};
/* As OpenTelemetry numbers them. */
enum span_kind { SPAN_INTERNAL = 1, SPAN_SERVER = 2, SPAN_CLIENT = 3 };
struct span {
    const struct trace *trace;
    struct bytes state; /* a valid tracestate, or empty */
    enum span_kind kind;
    const char *name, *more; /* the name is both, with a space between; more may be NULL */
    int64_t began_ns;        /* boot clock; it ends now */
    bool failed;
    const struct span_fact *facts;
};
/* Logs the span, and exports it if there is a collector. Call this only if the trace is sampled. */
void tracer_add(struct node *node, const struct span *span);

extern struct module tracer_module;

/* NULL without --otlp-url. */
static inline struct tracer *tracer_of(const struct node *node)
{
    return module_state(node, &tracer_module);
}

#endif
