/* Counts a connection's buffers against the memory budget, and makes its large messages wait for memory. */
#include "node/base/limits.h"
#include "node/net/conn_inner.h"

enum { CONN_BYTES = 3 << 10, TLS_BYTES = 20 << 10 }; /* of an idle connection */
enum { UNCLAIMED_BYTES_MAX = 2 * MEMORY_SMALL_BYTES };

struct admission *conn_admission(const struct conn *conn)
{
    return &conn->server->admission;
}

void conn_memory_begin(struct conn *conn)
{
    conn->fixed_bytes = CONN_BYTES + (conn->tls != NULL ? TLS_BYTES : 0);
    memory_count(MEMORY_CONNECTIONS, 0, conn->fixed_bytes);
}

void conn_memory_end(struct conn *conn)
{
    admission_end(&conn->body);
    memory_claim_release(&conn->output);
    memory_count(MEMORY_BUFFERS, conn->held, 0);
    memory_count(MEMORY_CONNECTIONS, conn->fixed_bytes, 0);
}

static size_t beyond(size_t bytes, const struct memory_claim *claim)
{
    return bytes > claim->bytes ? bytes - claim->bytes : 0;
}

/* The unused end of a large buffer takes no memory. */
static size_t unclaimed_bytes(const struct conn *conn)
{
    size_t input = conn->in.cap, output = conn->out.cap + conn->sending.cap + conn->wire.cap;
    size_t own = conn->protocol->held != NULL ? conn->protocol->held(conn->self) : 0;
    if (conn->output.is_held) {
        output = beyond(conn_pending(conn), &conn->output);
    }
    input = conn->body.input.is_held ? beyond(conn->in.len + own, &conn->body.input) : input + own;
    return input + output + conn->more.cap;
}

/* Closing is the last resort, for what neither back-pressure nor a refusal can bound: events that a client does not
 * take, and calls that wait on a WebSocket. */
void conn_memory_update(struct conn *conn)
{
    if (conn->output.is_held && conn_pending(conn) == 0 && !conn->keeps_output_claim) {
        memory_claim_release(&conn->output);
    }
    size_t before = conn->held;
    conn->held = unclaimed_bytes(conn);
    memory_count(MEMORY_BUFFERS, before, conn->held);
    if (conn->held > (conn->writing ? MEMORY_SMALL_BYTES : UNCLAIMED_BYTES_MAX) && conn->held > before &&
        !conn->local && memory_is_full(MEMORY_BUFFERS)) {
        atomic_fetch_add_explicit(&conn->server->stats.refused, 1, memory_order_relaxed);
        conn_close(conn);
    }
}

void conn_claim_output(struct conn *conn, uint64_t owner, size_t bytes)
{
    if (conn->closing) {
        return;
    }
    size_t earlier = conn->output.is_held ? conn->output.bytes : 0;
    memory_claim_release(&conn->output);
    conn->output =
        memory_claim_of(MEMORY_RESPONSES, owner, bytes + (earlier < conn_pending(conn) ? earlier : conn_pending(conn)));
    memory_claim_take(&conn->output);
}

void conn_keep_output_claim(struct conn *conn)
{
    conn->keeps_output_claim = true;
}

static void on_body_resumed(struct ticket *ticket, enum err err)
{
    struct conn *conn = container_of(ticket, struct conn, body);
    conn->is_body_refused = err != OK;
    conn->rest_ms = 0; /* the client's time begins now */
    conn_process(conn);
}

bool conn_has_claimed_body(const struct conn *conn)
{
    return conn->body.state != TICKET_NONE || conn->is_body_refused;
}

void conn_claim_body(struct conn *conn, uint64_t owner, size_t bytes)
{
    const struct admission_work work = {.lane = QUEUE_OF_UPLOADS, .owner = owner, .body_bytes = bytes};
    conn->body.resume = on_body_resumed;
    enum admission_result result = admission_enter(conn_admission(conn), &conn->body, &work);
    conn->is_body_refused = result == ADMISSION_REFUSED;
    if (result == ADMISSION_WAITS) {
        conn_stop_reading(conn);
    }
}

enum admission_result conn_body_admission(const struct conn *conn)
{
    if (conn->is_body_refused) {
        return ADMISSION_REFUSED;
    }
    if (conn->body.input.is_held || conn->local) {
        return ADMISSION_GRANTED;
    }
    if (conn->in.len - conn->at > LIMIT_BODY_BYTES_MIN && memory_is_short(MEMORY_BUFFERS)) {
        queue_count_refusal(QUEUE_OF_UPLOADS);
        return ADMISSION_REFUSED;
    }
    return conn->body.state == TICKET_WAITING ? ADMISSION_WAITS : ADMISSION_GRANTED;
}
