#include "node/membership/waiting_room.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/http/http2.h"
#include "node/http/problem.h"
#include "node/http/server.h"
#include "node/net/handover.h"
#include "node/net/listen.h"

/* Most starts are over sooner, so a restart causes no error. After this a client had better ask another node. */
enum { HOLD_MS = 5000 };

struct progress {
    pthread_mutex_t mutex; /* protects all but bytes_read */
    bool awaits_cluster;
    struct buf text;
    uint64_t bytes_max; /* 0: the step counts nothing */
    atomic_uint_fast64_t bytes_read;
};

/* One server for each address, because the handover gives all connections of a server the same service. */
struct entrance {
    struct server server;
    unsigned port;
};

struct waiting_room {
    struct worker worker;
    struct http_handler handler;
    struct id node;
    struct progress progress;
    unsigned entrances_len;
    struct entrance entrances[]; /* as config_listen_get numbers them, then the node's socket */
};

/* ---- progress ---- */

static void set_progress(struct progress *progress, bool awaits_cluster, struct bytes text, uint64_t bytes_max)
{
    CHECK(pthread_mutex_lock(&progress->mutex) == 0);
    progress->awaits_cluster = awaits_cluster;
    progress->text.len = 0;
    buf_add_bytes(&progress->text, text);
    progress->bytes_max = bytes_max;
    atomic_store(&progress->bytes_read, 0);
    CHECK(pthread_mutex_unlock(&progress->mutex) == 0);
}

void waiting_room_step(struct waiting_room *room, const char *step)
{
    set_progress(&room->progress, false, bytes_str(step), 0);
}

atomic_uint_fast64_t *waiting_room_reading_step(struct waiting_room *room, const char *step, uint64_t bytes_max)
{
    set_progress(&room->progress, false, bytes_str(step), bytes_max);
    return &room->progress.bytes_read;
}

void waiting_room_await_cluster(struct waiting_room *room, struct bytes text)
{
    set_progress(&room->progress, true, text, 0);
}

/* Appends the present step. Returns whether the node waits for a cluster. */
static bool write_progress(struct progress *progress, struct buf *out)
{
    const double mib = 1 << 20;
    CHECK(pthread_mutex_lock(&progress->mutex) == 0);
    bool awaits_cluster = progress->awaits_cluster;
    buf_add_bytes(out, buf_bytes(&progress->text));
    if (progress->bytes_max > 0) {
        buf_printf(out, ": %.1f of at most %.1f MiB read", (double)atomic_load(&progress->bytes_read) / mib,
                   (double)progress->bytes_max / mib);
    }
    CHECK(pthread_mutex_unlock(&progress->mutex) == 0);
    return awaits_cluster;
}

/* ---- responses ---- */

static void answer(struct waiting_room *room, struct http_conn *conn, struct http_reply *reply, enum err err,
                   const char *detail)
{
    struct buf body = {0};
    char id[ID_TEXT_BYTES + 1] = "";
    id_format(id_make(clock_wall_ms(room->worker.clock), 0, random_u64(&room->worker.random)), id);
    if (err != OK) {
        problem_write(&body, err, detail, id, NULL);
        reply->status = err_status(err);
        reply->type = BYTES_LIT("application/problem+json");
        reply->body = buf_bytes(&body);
    }
    struct buf headers = {0};
    buf_printf(&headers, "Cache-Control: no-store\r\nX-Request-Id: %s\r\n", id);
    id_format(room->node, id);
    buf_printf(&headers, "X-Belfry-Node: %s\r\n", id);
    buf_add_str(&headers, reply->status == 503 ? "Retry-After: 1\r\n" : "");
    reply->headers = buf_bytes(&headers);
    http_reply(conn, reply);
    buf_free(&headers);
    buf_free(&body);
}

static void answer_text(struct waiting_room *room, struct http_conn *conn, int status, struct bytes text)
{
    struct http_reply reply = {.status = status, .type = BYTES_LIT("text/plain; charset=utf-8"), .body = text};
    answer(room, conn, &reply, OK, NULL);
}

static void answer_readyz(struct waiting_room *room, struct http_conn *conn)
{
    struct buf step = {0}, text = {0};
    bool awaits_cluster = write_progress(&room->progress, &step);
    buf_printf(&text, "[-] %s: %.*s\n", awaits_cluster ? "cluster" : "start", (int)step.len, (const char *)step.ptr);
    answer_text(room, conn, 503, buf_bytes(&text));
    buf_free(&text);
    buf_free(&step);
}

static void answer_unavailable(struct waiting_room *room, struct http_conn *conn)
{
    struct buf step = {0}, detail = {0};
    bool awaits_cluster = write_progress(&room->progress, &step);
    buf_add_str(&detail, awaits_cluster ? "" : "The node is starting: ");
    buf_add_bytes(&detail, buf_bytes(&step));
    buf_add_char(&detail, 0);
    answer(room, conn, &(struct http_reply){0}, awaits_cluster ? ERR_NO_QUORUM : ERR_OVERLOADED,
           (const char *)detail.ptr);
    buf_free(&detail);
    buf_free(&step);
}

/* ---- requests ---- */

/* A request that waits for the handover. */
struct held_request {
    struct timer timer;
    struct waiting_room *room;
    struct http_conn *conn;
};

static void on_hold_expired(struct timer *timer)
{
    struct held_request held = *container_of(timer, struct held_request, timer);
    free(container_of(timer, struct held_request, timer));
    http_conn_set_data(held.conn, NULL);
    answer_unavailable(held.room, held.conn);
}

static void hold(struct waiting_room *room, struct http_conn *conn)
{
    CHECK(pthread_mutex_lock(&room->progress.mutex) == 0);
    bool awaits_cluster = room->progress.awaits_cluster;
    CHECK(pthread_mutex_unlock(&room->progress.mutex) == 0);
    if (awaits_cluster) {
        answer_unavailable(room, conn);
        return;
    }
    struct held_request *held = mem_alloc(sizeof *held);
    *held = (struct held_request){.timer.fire = on_hold_expired, .room = room, .conn = conn};
    http_conn_set_data(conn, held);
    worker_timer(&room->worker, &held->timer, HOLD_MS);
}

static void on_request(void *ctx, struct http_conn *conn, struct http_request *request)
{
    if (bytes_is(request->path, "/livez")) {
        answer_text(ctx, conn, 200, BYTES_LIT("ok\n"));
    } else if (bytes_is(request->path, "/readyz")) {
        answer_readyz(ctx, conn);
    } else {
        hold(ctx, conn);
    }
}

static void on_bad(void *ctx, struct http_conn *conn, struct http_request *request, enum err err)
{
    (void)request;
    if (err == ERR_TOO_LARGE) { /* some operations take larger bodies, and only the router knows which */
        hold(ctx, conn);
    } else {
        answer(ctx, conn, &(struct http_reply){.close = true}, err, err_detail(err));
    }
}

static void on_gone(void *ctx, struct http_conn *conn)
{
    struct waiting_room *room = ctx;
    struct held_request *held = http_conn_data(conn);
    if (held != NULL) {
        timers_clear(&room->worker.timers, &held->timer);
        free(held);
    }
}

/* ---- begin and end ---- */

static enum err init_servers(struct waiting_room *room, const struct config *config, char *why, size_t why_cap)
{
    struct ssl_ctx_st *tls;
    struct buf unused = {0};
    if (!config_load_tls(config, &tls, why, why_cap)) {
        return ERR_BAD_REQUEST;
    }
    for (unsigned i = 0; i < room->entrances_len; i++) {
        struct server *server = &room->entrances[i].server;
        server_init(server, &room->worker, (unsigned)config->max_connections);
        server_use_tls(server, tls);
        CHECK(networks_parse(config->trusted_proxies, &server->proxies, &unused));
    }
    tls_unload(tls);
    return OK;
}

static enum err listen_all(struct waiting_room *room, const struct config *config, char *why, size_t why_cap)
{
    char path[PATH_MAX];
    struct service service = http_service(&room->handler, NULL);
    for (unsigned i = 0; i < config_listens(config); i++) {
        struct entrance *entrance = &room->entrances[i];
        struct config_listen listen;
        config_listen_get(config, i, &listen);
        service.tls = listen.tls;
        bool open = (listen.facade == NULL || listen.host[0] != 0) && config_listen_first(config, i) == i;
        enum err err = open ? server_listen(&entrance->server, listen.address, &service, &entrance->port) : OK;
        if (err != OK) {
            (void)snprintf(why, why_cap, "cannot listen on %.200s: %s", listen.address, listen_why(err));
            return err;
        }
    }
    (void)snprintf(path, sizeof path, "%s/belfry.sock", config->data);
    (void)snprintf(why, why_cap, "cannot listen on %.200s", path);
    service.tls = false;
    return server_listen_local(&room->entrances[room->entrances_len - 1].server, path, &service);
}

enum err waiting_room_open(const struct config *config, struct log *log, struct id node, struct waiting_room **out,
                           char *why, size_t why_cap)
{
    unsigned entrances_len = config_listens(config) + 1;
    struct waiting_room *room = mem_zalloc(sizeof *room + entrances_len * sizeof *room->entrances);
    *out = room;
    room->entrances_len = entrances_len;
    room->node = node;
    room->handler = (struct http_handler){.request = on_request, .bad = on_bad, .gone = on_gone, .ctx = room};
    room->handler.http2 = config->no_http2 ? NULL : &http2_protocol;
    CHECK(pthread_mutex_init(&room->progress.mutex, NULL) == 0);
    waiting_room_step(room, "opening the data directory");
    worker_init(&room->worker, 0, clock_system(), log);
    TRY(init_servers(room, config, why, why_cap));
    TRY(listen_all(room, config, why, why_cap));
    worker_start(&room->worker);
    return OK;
}

unsigned waiting_room_port(const struct waiting_room *room, unsigned listen)
{
    return room->entrances[listen].port;
}

struct handover {
    struct worker_message message;
    struct server *to;
    const struct service *services;
    enum err err;
};

static void run_handover(struct worker *worker, struct worker_message *message)
{
    struct waiting_room *room = container_of(worker, struct waiting_room, worker);
    struct handover *handover = container_of(message, struct handover, message);
    for (unsigned i = 0; i < room->entrances_len; i++) {
        if (handover->err == OK) {
            handover->err = server_hand_over(&room->entrances[i].server, handover->to, &handover->services[i]);
        }
        server_close(&room->entrances[i].server);
    }
    worker_stop(worker);
}

enum err waiting_room_hand_over(struct waiting_room *room, struct server *to, const struct service *services)
{
    struct handover handover = {.message.run = run_handover, .to = to, .services = services};
    worker_post(&room->worker, &handover.message);
    worker_join(&room->worker);
    worker_close(&room->worker);
    (void)pthread_mutex_destroy(&room->progress.mutex);
    buf_free(&room->progress.text);
    free(room);
    return handover.err;
}
