/* beanstalkd's text protocol (its doc/protocol.txt). A consumer reserves one job at a time, and sends the next reserve
 * with the delete: the server takes no command behind a reserve that waits. */
#include <stdio.h>

#include "bench/queue_load/load.h"

static void open_tube(struct conn *conn)
{
    buf_printf(&conn->out, conn->role == PUBLISHER ? "use %s\r\n" : "watch %s\r\n", conn->queue);
    conn_send(conn);
}

/* A tube is made by whoever names it. */
static void declare(struct conn *conn)
{
    (void)conn;
}

static void publish(struct conn *conn, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct bytes body = load_body(conn->load);
        buf_printf(&conn->out, "put 0 0 60 %zu\r\n", body.len);
        buf_add_bytes(&conn->out, body);
        buf_add_str(&conn->out, "\r\n");
    }
}

static void consume(struct conn *conn)
{
    buf_add_str(&conn->out, "reserve\r\n");
}

static size_t take(struct conn *conn, struct bytes in)
{
    const uint8_t *end = in.len > 0 ? memchr(in.ptr, '\n', in.len) : NULL;
    if (end == NULL) {
        return 0;
    }
    char line[128];
    size_t used = (size_t)(end - in.ptr) + 1, job, len;
    (void)snprintf(line, sizeof line, "%.*s", (int)used, (const char *)in.ptr);
    if (sscanf(line, "RESERVED %zu %zu", &job, &len) == 2) {
        if (in.len < used + len + 2) {
            return 0;
        }
        load_received(conn, bytes_of(in.ptr + used, len));
        buf_printf(&conn->out, "delete %zu\r\nreserve\r\n", job);
        return used + len + 2;
    }
    if (strncmp(line, "INSERTED ", 9) == 0) {
        load_confirmed(conn, 1);
    } else if (strcmp(line, "DELETED\r\n") == 0) {
        load_acked(conn, 1);
    } else if (strncmp(line, "USING ", 6) != 0 && strncmp(line, "WATCHING ", 9) != 0) {
        load_fail("beanstalkd says %s", line);
    }
    return used;
}

const struct protocol protocol_beanstalkd = {"beanstalkd", open_tube, declare, publish, consume, take, NULL};
