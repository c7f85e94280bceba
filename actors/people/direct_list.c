/* Lists the caller's direct conversations, by creation or by last message. The last message depends on the
 * reader, so the index has only an upper bound of it (actors/spaces/direct_index.h). */
#include "actors/messages/messages.h"
#include "actors/people/inner.h"
#include "actors/people/limits.h"
#include "actors/spaces/direct_index.h"
#include "actors/spaces/record.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum { SORT_CREATED, SORT_LAST_MESSAGE };
static const char *const sorts[] = {"created", "last_message", NULL};

const struct field direct_list_fields[] = {FIELD_INT(2, direct_list_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                           FIELD_CURSOR(3, direct_list_in),
                                           FIELD_ENUM(4, direct_list_in, sort, sorts, FIELD_QUERY), FIELDS_END};
const struct field message_preview_fields[] = {
    FIELD_ID(1, message_preview, id, FIELD_REQUIRED),
    FIELD_STRING(2, message_preview, author, 0, 0, FIELD_REQUIRED),
    FIELD_ID(3, message_preview, author_id, 0),
    FIELD_STRING(4, message_preview, text, 0, LIMIT_PREVIEW_CHARS, FIELD_REQUIRED | FIELD_TEXT),
    FIELD_INT(5, message_preview, files, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_TIME(6, message_preview, created_at, FIELD_REQUIRED),
    FIELDS_NAMED("MessagePreview")};
#define PREVIEW_SET(ptr, member, value) FIELD_SET(message_preview_fields, ptr, struct message_preview, member, value)
#define CONVERSATION_SET(ptr, member, value) FIELD_SET(conversation_fields, ptr, struct conversation, member, value)

struct own_list {
    struct query_context *ctx;
    struct blocks blocks;
};

/* ---- one conversation ---- */

/* *out_shown: not when the caller has blocked everybody else in it. */
static enum err load_members(const struct blocks *blocks, struct rows *rows, struct id space, struct buf *out,
                             bool *out_shown)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    struct bytes rest, value;
    unsigned others = 0, blocked = 0;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct member member = {0};
        bool leave_out;
        TRY(field_unpack(member_fields, value, &member));
        TRY(blocks_has(blocks, member.id, &leave_out));
        others += !id_eq(member.id, blocks->account);
        blocked += leave_out;
        talker_add(out, member.id, member.username);
    }
    *out_shown = others == 0 || blocked < others;
    return err == ERR_NOT_FOUND ? OK : err;
}

static struct bytes first_characters(struct bytes text, size_t count)
{
    for (size_t at = 0; at < text.len; at++) {
        if ((text.ptr[at] & 0xc0) != 0x80 && count-- == 0) {
            return bytes_of(text.ptr, at);
        }
    }
    return text;
}

static enum err add_preview(struct arena *arena, struct bytes packed, struct conversation *conversation)
{
    struct message message = {0};
    struct message_preview preview = {0};
    struct buf text = {0};
    struct bytes file;
    int64_t files = 0;
    TRY(field_unpack(message_fields, packed, &message));
    while (field_objects_next(&message.files, &file)) {
        files++;
    }
    message_plain_text(&message, &text);
    PREVIEW_SET(&preview, id, message.id);
    PREVIEW_SET(&preview, author, message.author);
    if (!id_is_none(message.author_id)) {
        PREVIEW_SET(&preview, author_id, message.author_id);
    }
    PREVIEW_SET(&preview, text, arena_copy(arena, first_characters(buf_bytes(&text), LIMIT_PREVIEW_CHARS)));
    PREVIEW_SET(&preview, files, files);
    PREVIEW_SET(&preview, created_at, message.created_at);
    CONVERSATION_SET(conversation, last_message, preview);
    buf_free(&text);
    return OK;
}

/* last: the record of its last message, or empty. Errors: ERR_NOT_FOUND, it has ended or is not shown. */
static enum err show(const struct own_list *list, struct id id, struct bytes last, struct bytes *out_packed)
{
    struct arena *arena = list->ctx->arena;
    struct rows *rows = list->ctx->rows(list->ctx, id_partition(id));
    struct conversation conversation = {0};
    struct buf bytes = {0};
    struct bytes value;
    bool shown = false, group;
    TRY(rows_get(rows, TABLE_SPACE_STATE, id_bytes(&id), &value));
    enum err err = load_members(&list->blocks, rows, id, &bytes, &shown);
    CONVERSATION_SET(&conversation, id, id);
    CONVERSATION_SET(&conversation, members, arena_copy(arena, buf_bytes(&bytes)));
    buf_free(&bytes);
    TRY(err == OK && !shown ? ERR_NOT_FOUND : err);
    TRY(direct_is_group(rows, id, &group));
    if (group) {
        CONVERSATION_SET(&conversation, group, true);
    }
    TRY(last.len > 0 ? add_preview(arena, last, &conversation) : OK);
    struct buf packed = {0};
    field_pack(&packed, conversation_fields, &conversation);
    *out_packed = arena_copy(arena, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

/* ---- by last message ---- */

struct activity {
    struct id at; /* the last message, or else the conversation */
    struct id conversation;
    struct bytes last; /* that message's record, or empty */
};

static enum err find_activity(const struct own_list *list, struct rows *rows, struct id id, struct activity *out)
{
    const struct channel_access access = {.channel = id, .space = id, .type = CHANNEL_DIRECT, .rights = RIGHT_VIEW};
    struct id before;
    memset(before.b, 0xff, sizeof before.b);
    *out = (struct activity){.at = id, .conversation = id};
    for (int i = 0; i < LIMIT_PREVIEW_ROWS; i++) {
        struct id_pair from = id_pair(id, before);
        struct message message = {0};
        struct bytes key, packed;
        bool listed;
        enum err err = rows_seek_lt(rows, TABLE_MESSAGE, id_pair_bytes(&from), &key, &packed);
        if (err != OK || !bytes_start_with(key, id_bytes(&id))) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(field_unpack(message_fields, packed, &message));
        TRY(message_is_listed(&message, &access, &list->ctx->caller, &list->blocks, &listed));
        if (listed) {
            *out = (struct activity){message.id, id, packed};
            return OK;
        }
        before = message.id;
    }
    return OK;
}

/* Conversations whose activity is known, and which are not listed yet. */
struct candidates {
    const struct own_list *list;
    struct id before; /* the cursor */
    struct buf all;   /* struct activity, the newest last */
};

static struct activity *newest(const struct candidates *candidates)
{
    const struct buf *all = &candidates->all;
    return all->len == 0 ? NULL : (struct activity *)(void *)(all->ptr + all->len) - 1;
}

static void keep_newer(struct activity *last, struct activity *other)
{
    if (id_less(last->at, other->at)) {
        struct activity older = *last;
        *last = *other;
        *other = older;
    }
}

static enum err push(struct candidates *candidates, struct bytes conversation)
{
    struct query_context *ctx = candidates->list->ctx;
    struct activity activity;
    struct id id;
    TRY(conversation.len == sizeof id.b ? OK : ERR_CORRUPT);
    memcpy(id.b, conversation.ptr, sizeof id.b);
    TRY(find_activity(candidates->list, ctx->rows(ctx, id_partition(id)), id, &activity));
    if (id_less(activity.at, candidates->before)) {
        if (candidates->all.len > 0) {
            keep_newer(&activity, newest(candidates));
        }
        buf_add(&candidates->all, &activity, sizeof activity);
    }
    return OK;
}

static struct activity pop(struct candidates *candidates)
{
    struct activity taken = *newest(candidates), *all = (struct activity *)(void *)candidates->all.ptr;
    candidates->all.len -= sizeof taken;
    for (size_t i = 0, len = candidates->all.len / sizeof taken; i + 1 < len; i++) {
        keep_newer(&all[len - 1], &all[i]);
    }
    return taken;
}

/* Adds the partition's index to the page, or without one all its conversations to the candidates. */
static enum err add_partition(struct candidates *candidates, struct page *page, unsigned partition)
{
    struct rows *rows = page->ctx->rows(page->ctx, partition);
    struct bytes account = id_bytes(&page->ctx->caller.account), rest, value;
    bool is_indexed = false;
    TRY(index_is_complete(rows, &direct_index, &is_indexed));
    if (is_indexed) {
        page_add(page, partition, TABLE_DIRECT_RECENT, account);
        return OK;
    }
    struct walk walk = walk_of(rows, TABLE_SPACE_DIRECT, account);
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(push(candidates, rest));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Reads the index until no further conversation can be newer than the newest candidate. */
static enum err find_newest(struct candidates *candidates, struct page *page)
{
    struct bytes conversation;
    struct id bound;
    while (page_peek(page, &bound, &conversation) &&
           (candidates->all.len == 0 || id_less(newest(candidates)->at, bound))) {
        TRY(push(candidates, conversation));
        TRY(page_pass(page, bound));
    }
    return OK;
}

static enum err fill_by_last_message(struct candidates *candidates, struct page *page, struct reply *reply)
{
    memset(page->before.b, 0xff, sizeof page->before.b); /* a bound above the cursor may hide a message below it */
    TRY(merge_open_all(&page->merge, page->ctx, BYTES_NONE));
    for (unsigned partition = 1; partition <= page->ctx->partitions; partition++) {
        TRY(merge_reads(&page->merge, partition) ? add_partition(candidates, page, partition) : OK);
    }
    TRY(page_begin(page));
    TRY(find_newest(candidates, page));
    for (unsigned taken = 0; candidates->all.len > 0;) {
        struct activity activity = pop(candidates);
        struct bytes packed;
        enum err err = show(candidates->list, activity.conversation, activity.last, &packed);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK) {
            reply_item(reply, conversation_fields, packed);
            taken++;
        }
        merge_note(&page->merge, id_bytes(&activity.at), reply);
        TRY(find_newest(candidates, page));
        if (taken == page->limit && candidates->all.len > 0) {
            text_base64url_add(&reply->cursor, id_bytes(&activity.at));
            break;
        }
    }
    return merge_page(&page->merge, page->limit, SIZE_MAX, reply);
}

static enum err list_by_last_message(const struct own_list *list, struct page *page, struct reply *reply)
{
    struct candidates candidates = {.list = list, .before = page->before};
    reply->fields = conversation_fields;
    enum err err = fill_by_last_message(&candidates, page, reply);
    buf_free(&candidates.all);
    return err;
}

/* ---- the query ---- */

static bool want(void *list, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    enum err err = show(list, row->id, BYTES_NONE, out_packed);
    *out_err = err == ERR_NOT_FOUND ? OK : err;
    return err == OK;
}

enum err direct_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct direct_list_in *in = raw;
    struct own_list list = {.ctx = ctx};
    struct page page;
    TRY(id_is_placed(ctx->caller.account, ctx->partitions) ? OK : ERR_UNAUTHORIZED);
    TRY(blocks_open(ctx, &list.blocks));
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    if (in->sort == SORT_LAST_MESSAGE) {
        return list_by_last_message(&list, &page, reply);
    }
    page_add_all(&page, TABLE_SPACE_DIRECT, id_bytes(&ctx->caller.account));
    return page_fill(&page, conversation_fields, want, &list, reply);
}
