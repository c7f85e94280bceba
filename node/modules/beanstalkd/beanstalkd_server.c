#include "node/modules/beanstalkd/beanstalkd_server.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "actors/facades/beanstalkd/beanstalkd.h"
#include "actors/facades/limits.h"
#include "node/base/map.h"
#include "node/exec/call.h"

/* A tube that some connection uses or watches. */
struct tube_entry {
    uint64_t hash;
    struct tube_name name;
    struct tube_users users;
};

struct beanstalkd_server {
    struct tube_host host;
    struct node *node;
    pthread_mutex_t mutex;
    struct map map; /* has struct tube_entry */
    atomic_uint_fast64_t commands[TUBE_VERBS];
    atomic_uint_fast64_t connections, producers, workers, waiting, watched, total_connections, returning;
};

struct beanstalkd_worker {
    struct node_worker *worker;
    struct beanstalkd_server *tubes;
    struct list conns;
};

struct tube_conn {
    struct list link;
    struct beanstalkd_worker *of;
    struct conn *conn; /* NULL: the connection is closed */
    struct tube_session session;
    struct tube_command command; /* the present command; its parts point to the connection's bytes */
    struct tube_in in;
    struct arena arena;
    struct ticket ticket;
    struct call call;
    bool calling, left, returning;
    bool produces, works; /* it has sent a put; it has sent a reserve */
    bool waits;
};

/* ---- the tubes that connections use, watch and wait for ---- */

static bool is_tube(const void *item, const void *key)
{
    return bytes_eq(tube_text(&((const struct tube_entry *)item)->name), *(const struct bytes *)key);
}

static uint64_t *member_of(struct tube_users *users, size_t member)
{
    return (uint64_t *)(void *)((char *)users + member);
}

/* member: the offset of the count in struct tube_users. */
static void count(struct beanstalkd_server *tubes, struct bytes name, size_t member, int by)
{
    uint64_t hash = map_hash(name);
    (void)pthread_mutex_lock(&tubes->mutex);
    struct tube_entry *entry = map_find(&tubes->map, hash, &name);
    if (entry == NULL) {
        entry = mem_zalloc(sizeof *entry);
        entry->hash = hash;
        entry->name.len = (uint8_t)name.len;
        memcpy(entry->name.text, name.ptr, name.len);
        map_add(&tubes->map, hash, entry);
    }
    *member_of(&entry->users, member) += (uint64_t)by;
    if (entry->users.using + entry->users.watching == 0) {
        map_remove(&tubes->map, hash, entry);
        free(entry);
    }
    (void)pthread_mutex_unlock(&tubes->mutex);
}

static void count_watched(struct beanstalkd_server *tubes, const struct tube_session *session, size_t member, int by)
{
    for (size_t i = 0; i < session->watched_len; i++) {
        count(tubes, tube_text(&session->watched[i]), member, by);
    }
}

#define COUNT(name, member, by) count(tubes, name, offsetof(struct tube_users, member), by)
#define COUNT_WATCHED(session, member, by) count_watched(tubes, session, offsetof(struct tube_users, member), by)

static struct beanstalkd_server *tubes_of(const struct tube_host *host)
{
    return container_of(host, struct beanstalkd_server, host);
}

static bool host_users(const struct tube_host *host, struct bytes name, struct tube_users *out)
{
    struct beanstalkd_server *tubes = tubes_of(host);
    (void)pthread_mutex_lock(&tubes->mutex);
    const struct tube_entry *entry = map_find(&tubes->map, map_hash(name), &name);
    if (entry != NULL) {
        *out = entry->users;
    }
    (void)pthread_mutex_unlock(&tubes->mutex);
    return entry != NULL || bytes_is(name, "default"); /* the tube "default" always exists */
}

static size_t host_tubes(const struct tube_host *host, struct arena *arena, struct bytes **out)
{
    struct beanstalkd_server *tubes = tubes_of(host);
    size_t at = 0, len = 0;
    (void)pthread_mutex_lock(&tubes->mutex);
    size_t most = tubes->map.len < LIMIT_TUBES_LISTED ? tubes->map.len : LIMIT_TUBES_LISTED;
    *out = arena_alloc(arena, (most + 1) * sizeof **out);
    const struct tube_entry *entry;
    while (len < most && (entry = map_next(&tubes->map, &at)) != NULL) {
        (*out)[len++] = arena_copy(arena, tube_text(&entry->name));
    }
    (void)pthread_mutex_unlock(&tubes->mutex);
    return len;
}

static double cpu_s(struct timeval time)
{
    return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

static void host_totals(const struct tube_host *host, struct tube_totals *out)
{
    struct beanstalkd_server *tubes = tubes_of(host);
    struct rusage usage;
    CHECK(getrusage(RUSAGE_SELF, &usage) == 0);
    for (size_t i = 0; i < TUBE_VERBS; i++) {
        out->commands[i] = atomic_load_explicit(&tubes->commands[i], memory_order_relaxed);
    }
    out->connections = atomic_load_explicit(&tubes->connections, memory_order_relaxed);
    out->producers = atomic_load_explicit(&tubes->producers, memory_order_relaxed);
    out->workers = atomic_load_explicit(&tubes->workers, memory_order_relaxed);
    out->waiting = atomic_load_explicit(&tubes->waiting, memory_order_relaxed);
    out->total_connections = atomic_load_explicit(&tubes->total_connections, memory_order_relaxed);
    out->uptime_s = (clock_boot_ms(tubes->node->clock) - tubes->node->boot_ms) / 1000;
    out->pid = (int)getpid();
    out->draining = atomic_load_explicit(&tubes->node->draining, memory_order_relaxed);
    out->user_s = cpu_s(usage.ru_utime);
    out->system_s = cpu_s(usage.ru_stime);
    out->name = tubes->node->name;
}

static void host_waits(const struct tube_host *host, struct tube_session *session, bool waits)
{
    struct beanstalkd_server *tubes = tubes_of(host);
    struct tube_conn *conn = container_of(session, struct tube_conn, session);
    if (conn->waits != waits) {
        conn->waits = waits;
        COUNT_WATCHED(session, waiting, waits ? 1 : -1);
        atomic_fetch_add_explicit(&tubes->waiting, (uint64_t)(waits ? 1 : -1), memory_order_relaxed);
    }
}

static void *beanstalkd_server_new(struct node *node)
{
    struct beanstalkd_server *tubes = mem_zalloc(sizeof *tubes);
    tubes->host = (struct tube_host){host_users, host_tubes, host_totals, host_waits};
    tubes->node = node;
    CHECK(pthread_mutex_init(&tubes->mutex, NULL) == 0);
    map_init(&tubes->map, is_tube);
    return tubes;
}

static void beanstalkd_server_free(void *state)
{
    struct beanstalkd_server *tubes = state;
    CHECK(tubes->map.len == 0);
    map_close(&tubes->map);
    (void)pthread_mutex_destroy(&tubes->mutex);
    free(tubes);
}

static bool beanstalkd_server_is_busy(struct node *node)
{
    const struct beanstalkd_server *tubes = module_state(node, &beanstalkd_module);
    return atomic_load(&tubes->returning) > 0;
}

/* ---- the end of a connection ---- */

static void conn_free(struct tube_conn *conn)
{
    struct beanstalkd_server *tubes = conn->of->tubes;
    atomic_fetch_sub(&tubes->returning, 1);
    list_remove(&conn->link);
    tube_session_close(&conn->session);
    arena_close(&conn->arena);
    free(conn);
}

static void start_call(struct tube_conn *conn, const struct op *op);

/* Gives back the connection's jobs. */
static void give_back(struct tube_conn *conn)
{
    if (conn->session.held_len == 0 || conn->returning) {
        conn_free(conn);
        return;
    }
    conn->returning = true;
    start_call(conn, &tube_return_op);
}

static void on_closed(void *self)
{
    struct tube_conn *conn = self;
    struct beanstalkd_server *tubes = conn->of->tubes;
    conn->conn = NULL;
    if (conn->calling && conn->ticket.state == TICKET_WAITING) { /* for a slow partition; it has sent no command */
        call_abandon(&conn->call);
        conn->calling = false;
    }
    admission_end(&conn->ticket);
    host_waits(&tubes->host, &conn->session, false);
    COUNT(tube_text(&conn->session.used), using, -1);
    COUNT_WATCHED(&conn->session, watching, -1);
    atomic_fetch_sub(&tubes->watched, conn->session.watched_len);
    atomic_fetch_sub_explicit(&tubes->connections, 1, memory_order_relaxed);
    atomic_fetch_sub_explicit(&tubes->producers, conn->produces, memory_order_relaxed);
    atomic_fetch_sub_explicit(&tubes->workers, conn->works, memory_order_relaxed);
    atomic_fetch_add(&tubes->returning, 1);
    if (conn->calling) {
        call_finish_early(&conn->call); /* jobs that it still gets are given back afterwards */
    } else {
        give_back(conn);
    }
}

/* ---- commands ---- */

/* The protocol has no accounts. */
static uint64_t owner_of(const struct tube_conn *conn)
{
    return admission_owner(conn_address(conn->conn), sizeof(struct net_address));
}

/* last: the connection ends after this answer. */
static void answer(struct tube_conn *conn, struct bytes text, bool last)
{
    if (text.len > MEMORY_SMALL_BYTES) {
        conn_claim_output(conn->conn, owner_of(conn), text.len);
    }
    buf_add_bytes(conn_out(conn->conn), text);
    if (last || conn_is_stopping(conn->conn)) {
        conn_end(conn->conn, CONN_CLOSE, LIMIT_SEND_MS);
    } else {
        conn_release(conn->conn);
    }
}

static void call_done(struct call *call)
{
    struct tube_conn *conn = container_of(call, struct tube_conn, call);
    struct reply reply = call->reply; /* the next command may begin before this one's memory is freed */
    bool failed = call->err != OK;
    const char *why = failed ? tube_failure(conn->command.verb, call->err) : NULL;
    conn->calling = false;
    call->reply = (struct reply){0};
    admission_end(&conn->ticket);
    arena_reset(&conn->arena);
    if (arena_held(&conn->arena) > MEMORY_SMALL_BYTES) {
        arena_close(&conn->arena);
    }
    host_waits(&conn->of->tubes->host, &conn->session, false);
    if (conn->conn == NULL) {
        give_back(conn);
    } else {
        answer(conn, failed ? bytes_str(why) : buf_bytes(&reply.body), false);
    }
    reply_close(&reply);
}

static void start_call(struct tube_conn *conn, const struct op *op)
{
    struct tube_command command = {0}; /* giving back is not a command, and the bytes of the last command are gone */
    if (!conn->returning) {
        command = conn->command;
    }
    /* The connection's bytes may be freed while the call goes on, and even its first step may run again later. */
    command.body = arena_copy(&conn->arena, command.body);
    command.tube = arena_copy(&conn->arena, command.tube);
    conn->in = (struct tube_in){.command = command, .session = &conn->session, .host = &conn->of->tubes->host};
    conn->call = (struct call){.worker = conn->of->worker,
                               .op = op,
                               .caller = tube_caller(),
                               .arena = &conn->arena,
                               .in = &conn->in,
                               .ticket = conn->ticket.state == TICKET_NONE ? NULL : &conn->ticket,
                               .left = conn->left || conn->conn == NULL,
                               .is_for_client = true,
                               .done = call_done};
    conn->calling = true;
    call_start(&conn->call);
}

static void note_command(struct tube_conn *conn)
{
    struct beanstalkd_server *tubes = conn->of->tubes;
    enum tube_verb verb = conn->command.verb;
    bool produces = verb == TUBE_PUT, works = verb == TUBE_RESERVE || verb == TUBE_RESERVE_TIMED;
    atomic_fetch_add_explicit(&tubes->commands[verb], 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&tubes->producers, produces && !conn->produces, memory_order_relaxed);
    atomic_fetch_add_explicit(&tubes->workers, works && !conn->works, memory_order_relaxed);
    conn->produces = conn->produces || produces;
    conn->works = conn->works || works;
}

/* Carries out commands that change only the connection. They may change which tubes it uses and watches. */
static bool do_local(struct tube_conn *conn, struct buf *out)
{
    struct beanstalkd_server *tubes = conn->of->tubes;
    struct tube_name used = conn->session.used;
    size_t watched = conn->session.watched_len;
    if (conn->command.verb == TUBE_WATCH && atomic_load(&tubes->watched) >= LIMIT_TUBES_WATCHED) {
        buf_add_lit(out, "OUT_OF_MEMORY\r\n");
        return true;
    }
    if (!tube_local(&conn->session, &conn->command, out)) {
        return false;
    }
    if (conn->command.verb == TUBE_USE) {
        COUNT(tube_text(&conn->session.used), using, 1);
        COUNT(tube_text(&used), using, -1);
    } else if (conn->session.watched_len != watched) {
        int by = conn->session.watched_len > watched ? 1 : -1;
        COUNT(conn->command.tube, watching, by);
        atomic_fetch_add(&tubes->watched, (uint64_t)by);
    }
    return true;
}

static void on_admitted(struct ticket *ticket, enum err err)
{
    struct tube_conn *conn = container_of(ticket, struct tube_conn, ticket);
    if (err == OK) {
        start_call(conn, tube_op(conn->command.verb));
    } else {
        answer(conn, bytes_str(tube_failure(conn->command.verb, err)), false);
    }
}

/* Only a put adds work. The commands of consumers do not queue behind puts. */
static void await_admission(struct tube_conn *conn)
{
    enum tube_verb verb = conn->command.verb;
    const struct admission_work work = {.lane = verb == TUBE_PUT ? QUEUE_OF_WRITES : QUEUE_OF_ACKS,
                                        .owner = owner_of(conn),
                                        .body_bytes = conn->command.body.len,
                                        .now_ns = conn_held_ns(conn->conn)};
    conn->ticket.resume = on_admitted;
    enum admission_result result = admission_enter(conn_admission(conn->conn), &conn->ticket, &work);
    if (result != ADMISSION_WAITS) {
        on_admitted(&conn->ticket, result == ADMISSION_GRANTED ? OK : ERR_OVERLOADED);
    }
}

static void carry_out(struct tube_conn *conn)
{
    struct buf out = {0};
    note_command(conn);
    if (conn->command.verb == TUBE_QUIT) {
        answer(conn, BYTES_NONE, true);
    } else if (do_local(conn, &out)) {
        answer(conn, buf_bytes(&out), false);
    } else {
        await_admission(conn);
    }
    buf_free(&out);
}

/* ---- input from the connection ---- */

/* Every page can make a browser send a POST to any port. The lines of its body would be commands, so the connection is
 * closed at the header that stands before them. */
static bool is_browser(struct bytes line)
{
    return bytes_start_with(line, BYTES_LIT("Host:"));
}

/* A large job is read only when it has its memory. A refused one is skipped, so the connection goes on. */
static int64_t await_rest(struct tube_conn *conn, struct bytes data)
{
    struct tube_session *session = &conn->session;
    if (session->awaited > MEMORY_SMALL_BYTES && !conn_has_claimed_body(conn->conn)) {
        conn_claim_body(conn->conn, owner_of(conn), session->awaited);
    }
    if (session->awaited == 0 || conn_body_admission(conn->conn) != ADMISSION_REFUSED) {
        return LIMIT_BODY_MS;
    }
    session->skip = session->awaited - data.len;
    session->refusal = tube_failure(TUBE_PUT, ERR_OVERLOADED);
    conn_skip(conn->conn, data.len);
    return 0;
}

static int64_t on_input(void *self, struct bytes data)
{
    struct tube_conn *conn = self;
    size_t used = 0;
    enum tube_parse parsed = tube_parse(&conn->session, data, &conn->command, &used);
    if (parsed == TUBE_MORE) {
        return await_rest(conn, data);
    }
    if (parsed == TUBE_SKIP) {
        conn_skip(conn->conn, used);
        return 0;
    }
    if (parsed == TUBE_REFUSED && is_browser(data)) {
        conn_close(conn->conn);
        return 0;
    }
    conn_hold(conn->conn, used);
    if (parsed == TUBE_REFUSED) {
        answer(conn, bytes_str(conn->session.refusal), false);
    } else {
        carry_out(conn);
    }
    return 0;
}

/* The client has closed its side. A command that waits ends early; commands that the client has sent are still carried
 * out. */
static bool on_left(void *self)
{
    struct tube_conn *conn = self;
    conn->left = true;
    if (conn->calling) {
        call_finish_early(&conn->call);
    }
    return false;
}

/* Closes the connection even if a command has begun to come, because a node that stops does not wait for the rest. */
static void on_stop(void *self, struct bytes data)
{
    const struct tube_conn *conn = self;
    (void)data;
    conn_close(conn->conn);
}

static void *on_open(struct conn *base, const struct service *service)
{
    struct beanstalkd_worker *of = service->ctx;
    struct beanstalkd_server *tubes = of->tubes;
    struct tube_conn *conn = mem_zalloc(sizeof *conn);
    conn->of = of;
    conn->conn = base;
    tube_session_init(&conn->session);
    list_add_tail(&of->conns, &conn->link);
    COUNT(tube_text(&conn->session.used), using, 1);
    COUNT_WATCHED(&conn->session, watching, 1);
    atomic_fetch_add(&tubes->watched, conn->session.watched_len);
    atomic_fetch_add_explicit(&tubes->connections, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&tubes->total_connections, 1, memory_order_relaxed);
    return conn;
}

static const struct protocol beanstalkd_protocol = {
    .open = on_open, .input = on_input, .left = on_left, .stop = on_stop, .closed = on_closed};

static struct service beanstalkd_service(struct node_worker *worker)
{
    return (struct service){&beanstalkd_protocol, module_worker_state(worker, &beanstalkd_module), NULL};
}

/* ---- for a worker ---- */

static void *beanstalkd_worker_new(struct node_worker *worker)
{
    struct beanstalkd_worker *of = mem_zalloc(sizeof *of);
    of->worker = worker;
    of->tubes = module_state(worker->node, &beanstalkd_module);
    list_init(&of->conns);
    return of;
}

static void beanstalkd_worker_stop(struct node_worker *worker)
{
    struct beanstalkd_worker *of = module_worker_state(worker, &beanstalkd_module);
    for (struct list *link = of->conns.next, *next; link != &of->conns; link = next) {
        struct tube_conn *conn = container_of(link, struct tube_conn, link);
        next = link->next;
        CHECK(conn->conn == NULL && conn->calling);
        call_abandon(&conn->call);
        conn_free(conn);
    }
}

static void beanstalkd_worker_free(void *state)
{
    struct beanstalkd_worker *of = state;
    CHECK(list_empty(&of->conns));
    free(of);
}

struct module beanstalkd_module = {.create = beanstalkd_server_new,
                                   .destroy = beanstalkd_server_free,
                                   .worker_create = beanstalkd_worker_new,
                                   .worker_destroy = beanstalkd_worker_free,
                                   .is_busy = beanstalkd_server_is_busy,
                                   .worker_stop = beanstalkd_worker_stop,
                                   .facade = &beanstalkd_facade,
                                   .facade_service = beanstalkd_service};
