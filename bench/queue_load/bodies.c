/* Generates random texts and JSON objects. */
#include "bench/queue_load/bodies.h"

#include <stdlib.h>

enum { POOL_BYTES = 4 << 20, SKU_CHARS = 8 };

static void add_text(struct buf *out, size_t len)
{
    static const char alphabet[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    for (size_t i = 0; i < len; i++) {
        buf_add_char(out, alphabet[(size_t)random() % (sizeof alphabet - 1)]);
    }
}

/* All items have the same length, and end with a comma. */
static void add_item(struct buf *out, const char *space)
{
    buf_printf(out, "%s{\"sku\":%s\"", space, space);
    add_text(out, SKU_CHARS);
    buf_printf(out, "\",%s\"price\":%s%ld.%02ld,%s\"quantity\":%s%ld},", space, space, 10 + random() % 90,
               random() % 100, space, space, 1 + random() % 9);
}

static void init_objects(struct bodies *bodies, const char *space, size_t size)
{
    static const char head[] = "{\"items\":[", middle[] = "],\"note\":\"", tail[] = "\"}";
    add_item(&bodies->pool, space);
    bodies->unit = bodies->pool.len;
    while (bodies->pool.len < POOL_BYTES + size) {
        add_item(&bodies->pool, space);
    }
    const size_t free_len = size - strlen(head) - strlen(middle) - strlen(tail);
    bodies->slice_at = strlen(head);
    bodies->slice_len = free_len - free_len % bodies->unit - strlen(",");
    buf_add_str(&bodies->body, head);
    buf_add(&bodies->body, bodies->pool.ptr, bodies->slice_len);
    buf_add_str(&bodies->body, middle);
    add_text(&bodies->body, free_len - bodies->slice_len);
    buf_add_str(&bodies->body, tail);
}

void bodies_init(struct bodies *bodies, enum bodies_form form, size_t size)
{
    *bodies = (struct bodies){.unit = 1, .slice_len = size};
    if (form == BODY_TEXT) {
        add_text(&bodies->pool, POOL_BYTES + size);
        add_text(&bodies->body, size);
    } else {
        init_objects(bodies, form == BODY_SPACED ? " " : "", size);
    }
}

void bodies_next(struct bodies *bodies)
{
    const size_t from = (size_t)random() % (POOL_BYTES / bodies->unit) * bodies->unit;
    memcpy(bodies->body.ptr + bodies->slice_at, bodies->pool.ptr + from, bodies->slice_len);
}

void bodies_close(struct bodies *bodies)
{
    buf_free(&bodies->pool);
    buf_free(&bodies->body);
}
