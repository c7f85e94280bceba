#include "actors/auth/export.h"

#include "actors/shared/page.h"
#include "node/base/endian.h"
#include "node/base/json_out.h"
#include "node/base/text.h"
#include "node/base/walk.h"

const struct export_part no_exports[] = {{0}};
const struct field export_in_fields[] = {FIELD_INT(1, export_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                         FIELD_CURSOR(2, export_in), FIELDS_END};

/* ---- where a page ends, and the next one begins ---- */

struct place {
    size_t kind; /* in the list of kinds */
    unsigned part, partition;
    bool begun;        /* there, too: */
    struct bytes last; /* the last row that was looked at; what follows the account in its key */
};
enum { PLACE_BYTES = 1 + 1 + 2 + 1 /* and the last row */ };

static bool has_parts(const struct kind *kind)
{
    return kind->exports != NULL && kind->exports[0].name != NULL;
}

/* The next partition, then the next part, then the next kind. False: that was all. */
static bool go_on(struct place *place, unsigned partitions)
{
    place->begun = false;
    place->last = BYTES_NONE;
    if (++place->partition <= partitions) {
        return true;
    }
    place->partition = 1;
    if (kinds[place->kind]->exports[++place->part].name != NULL) {
        return true;
    }
    place->part = 0;
    do {
        place->kind++;
    } while (kinds[place->kind] != NULL && !has_parts(kinds[place->kind]));
    return kinds[place->kind] != NULL;
}

/* The place after a row as a sort key. */
static struct bytes place_key(const struct place *place, struct arena *arena)
{
    uint8_t *key = arena_alloc(arena, PLACE_BYTES + place->last.len);
    key[0] = (uint8_t)place->kind;
    key[1] = (uint8_t)place->part;
    put_be(key + 2, 2, place->partition);
    key[4] = place->begun ? 1 : 0;
    if (place->last.len > 0) {
        memcpy(key + PLACE_BYTES, place->last.ptr, place->last.len);
    }
    return bytes_of(key, PLACE_BYTES + place->last.len);
}

/* A cursor is that key with the kind's id, which is the same in every release. */
static void add_cursor(struct bytes key, struct buf *out)
{
    struct buf raw = {0};
    buf_add_bytes(&raw, key);
    for (size_t i = 0; kinds[i] != NULL; i++) {
        if (i == key.ptr[0]) {
            raw.ptr[0] = kinds[i]->id;
        }
    }
    text_base64url_add(out, buf_bytes(&raw));
    buf_free(&raw);
}

static enum err read_cursor(const struct query_context *ctx, struct bytes cursor, struct place *out)
{
    uint8_t *raw = arena_alloc(ctx->arena, PLACE_BYTES + LIMIT_KEY_BYTES);
    size_t len;
    if (!text_base64url_decode(cursor, raw, PLACE_BYTES + LIMIT_KEY_BYTES - sizeof(struct id) - 1, &len) ||
        len < PLACE_BYTES) {
        return ERR_INVALID_CURSOR;
    }
    *out = (struct place){.partition = (unsigned)get_be(raw + 2, 2),
                          .begun = raw[4] != 0,
                          .last = bytes_of(raw + PLACE_BYTES, len - PLACE_BYTES)};
    while (kinds[out->kind] != NULL && kinds[out->kind]->id != raw[0]) {
        out->kind++;
    }
    if (kinds[out->kind] == NULL || !has_parts(kinds[out->kind]) || out->partition < 1 ||
        out->partition > ctx->partitions) {
        return ERR_INVALID_CURSOR;
    }
    while (out->part < raw[1] && kinds[out->kind]->exports[out->part].name != NULL) {
        out->part++;
    }
    return kinds[out->kind]->exports[out->part].name != NULL ? OK : ERR_INVALID_CURSOR;
}

/* ---- a page ---- */

struct pack {
    struct query_context *ctx;
    struct place at;
    unsigned things, rows; /* that the page still takes, and that it still looks at */
    struct buf *out;
    const struct reply *reply;
    struct part_merge merge;
};

static bool is_full(const struct pack *pack)
{
    return pack->things == 0 || pack->rows == 0 || pack->out->len >= LIMIT_PAGE_BYTES;
}

static enum err add_row(struct pack *pack, const struct export_part *part, struct rows *rows, struct bytes rest,
                        struct bytes value)
{
    struct bytes thing = value;
    enum err err = part->thing == NULL ? OK : part->thing(pack->ctx, rows, rest, value, &thing);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    pack->things--;
    buf_add_lit(pack->out, ",{"); /* `end` turns the first comma into a bracket */
    json_out_str(pack->out, "type", part->name);
    json_out_key(pack->out, "data");
    TRY(field_json_from_pack(pack->out, part->fields, thing));
    buf_add_char(pack->out, '}');
    merge_note(&pack->merge, place_key(&pack->at, pack->ctx->arena), pack->reply);
    return OK;
}

/* The rows of one part in one partition, from the place on. */
static enum err add_rows(struct pack *pack)
{
    const struct export_part *part = &kinds[pack->at.kind]->exports[pack->at.part];
    struct rows *rows = pack->ctx->rows(pack->ctx, pack->at.partition);
    struct walk walk = walk_of(rows, part->table, id_bytes(&pack->ctx->caller.account));
    struct bytes rest, value;
    enum err err = OK;
    if (pack->at.begun) {
        struct buf behind = {0};
        buf_add_bytes(&behind, pack->at.last);
        buf_add_char(&behind, 0);
        walk_begin(&walk, buf_bytes(&behind));
        buf_free(&behind);
    }
    while (!is_full(pack) && (err = walk_next(&walk, &rest, &value)) == OK) {
        pack->rows--;
        pack->at.begun = true;
        pack->at.last = arena_copy(pack->ctx->arena, rest);
        TRY(add_row(pack, part, rows, pack->at.last, value));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static void end(const struct pack *pack, struct bytes stop, struct reply *reply)
{
    struct buf cursor = {0};
    if (reply->body.len > pack->merge.head_len) {
        reply->body.ptr[pack->merge.head_len] = '[';
    } else {
        buf_add_char(&reply->body, '[');
    }
    buf_add_char(&reply->body, ']');
    if (stop.len > 0) {
        add_cursor(stop, &cursor);
        json_out_text(&reply->body, "next_cursor", buf_bytes(&cursor));
        buf_add_lit(&reply->headers, "Link: </v1/users/me/export?cursor=");
        buf_add_bytes(&reply->headers, buf_bytes(&cursor));
        buf_add_lit(&reply->headers, ">; rel=\"next\"\r\n");
    } else {
        json_out_null(&reply->body, "next_cursor");
    }
    buf_add_char(&reply->body, '}');
    buf_free(&cursor);
}

enum err export_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct export_in *in = raw;
    unsigned limit = in->limit > 0 ? (unsigned)in->limit : LIMIT_PAGE_DEFAULT;
    struct pack pack = {.ctx = ctx,
                        .at = {.partition = 1},
                        .things = limit,
                        .rows = LIMIT_SCAN_ROWS,
                        .out = &reply->body,
                        .reply = reply,
                        .merge = {.is_ascending = true, .continues_when_full = true}};
    TRY(id_is_placed(ctx->caller.account, ctx->partitions) ? OK : ERR_UNAUTHORIZED);
    while (!has_parts(kinds[pack.at.kind])) {
        pack.at.kind++;
    }
    TRY(in->cursor.len > 0 ? read_cursor(ctx, in->cursor, &pack.at) : OK);
    reply->type = "application/json";
    json_out_open(&reply->body, NULL, '{');
    json_out_key(&reply->body, "items");
    pack.merge.head_len = reply->body.len;
    TRY(merge_open_all(&pack.merge, ctx, BYTES_NONE));
    do {
        TRY(merge_reads(&pack.merge, pack.at.partition) ? add_rows(&pack) : OK);
    } while (!is_full(&pack) && go_on(&pack.at, ctx->partitions));
    struct bytes stop = is_full(&pack) ? place_key(&pack.at, ctx->arena) : BYTES_NONE;
    TRY(merge_finish(&pack.merge, limit, LIMIT_PAGE_BYTES, reply, &stop));
    end(&pack, stop, reply);
    return OK;
}
