/* What moderators did. */
#include "actors/features.h"
#include "actors/shared/budget.h"
#include "actors/shared/page.h"
#include "actors/spaces/inner.h"
#include "node/base/limits.h"
#include "node/base/walk.h"

#define LINE_SET(row, which, value) FIELD_SET(audit_line_fields, row, struct audit_line, which, value)

/* Cut behind a whole character. */
static struct bytes beginning(struct bytes text)
{
    size_t len = 0;
    for (unsigned chars = 0; len < text.len; len++) {
        bool begins = (text.ptr[len] & 0xc0) != 0x80;
        if (begins && chars++ == LIMIT_SPACE_DETAIL_CHARS) {
            break;
        }
    }
    return bytes_of(text.ptr, len);
}

/* The newest line below the space, or the oldest. ERR_NOT_FOUND. */
static enum err end_of(struct rows *rows, struct id space, bool newest, struct audit_line *out)
{
    struct bytes value;
    TRY(walk_end_value(rows, TABLE_SPACE_AUDIT, space, newest, &value));
    *out = (struct audit_line){0};
    return field_unpack(audit_line_fields, value, out);
}

/* Numbers say how many lines there are. */
static enum err drop_oldest(struct rows *rows, struct id space, int64_t newest)
{
    struct audit_line line;
    TRY(end_of(rows, space, false, &line));
    struct id_pair key = id_pair(space, line.id);
    return newest - line.number < LIMIT_SPACE_AUDIT ? OK : rows_del(rows, TABLE_SPACE_AUDIT, id_pair_bytes(&key));
}

/* `line` has what only some lines have. */
static enum err add_line(struct command_context *ctx, struct id space, enum space_audit action, struct bytes detail,
                         struct audit_line line)
{
    struct audit_line last;
    enum err err = end_of(ctx->rows, space, true, &last);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    LINE_SET(&line, id, context_new_id(ctx));
    LINE_SET(&line, action, (int)action);
    if (!id_is_none(ctx->caller.account)) { /* the node itself goes on with the deletion of an account */
        LINE_SET(&line, by_id, ctx->caller.account);
    }
    LINE_SET(&line, detail, beginning(detail));
    LINE_SET(&line, created_at, ctx->wall_ms);
    LINE_SET(&line, number, err == OK ? last.number + 1 : 0);
    struct id_pair key = id_pair(space, line.id);
    TRY(packed_row_put(ctx->rows, TABLE_SPACE_AUDIT, id_pair_bytes(&key), audit_line_fields, &line));
    return drop_oldest(ctx->rows, space, line.number);
}

enum err space_audit(struct command_context *ctx, struct id space, enum space_audit action, struct id target,
                     struct bytes detail)
{
    struct audit_line line = {0};
    if (!id_is_none(target)) {
        LINE_SET(&line, target_id, target);
    }
    return add_line(ctx, space, action, detail, line);
}

enum err audit_channel(struct command_context *ctx, struct id space, enum space_audit action, struct id channel,
                       struct bytes detail)
{
    struct audit_line line = {0};
    if (ctx->known >= AUDIT_CHANNELS_SINCE) {
        LINE_SET(&line, channel, channel);
    }
    return add_line(ctx, space, action, detail, line);
}

/* *out: the channel hides itself from some role. */
static enum err denies_view(const struct channel *channel, bool *out)
{
    struct bytes rest = channel->overrides, item;
    *out = false;
    while (!*out && field_objects_next(&rest, &item)) {
        struct override override = {0};
        TRY(field_unpack(override_fields, item, &override));
        *out = (override.deny & RIGHT_VIEW) != 0;
    }
    return OK;
}

static enum err is_open(struct rows *rows, const struct channel *channel, bool *out)
{
    struct id_pair key = id_pair(channel->space, channel->space);
    struct space_role everybody = {0};
    struct channel folder = {0};
    bool by_channel, by_folder;
    TRY(record_load(rows, NULL, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, &everybody));
    if (!id_is_none(channel->parent)) {
        TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&channel->parent), channel_fields, &folder));
    }
    TRY(denies_view(channel, &by_channel));
    TRY(denies_view(&folder, &by_folder));
    *out = (everybody.rights & RIGHT_VIEW) != 0 && !by_channel && !by_folder;
    return OK;
}

enum err audit_channel_deleted(struct command_context *ctx, const struct channel *channel)
{
    struct audit_line line = {0};
    bool open;
    if (ctx->known >= AUDIT_CHANNELS_SINCE) {
        TRY(is_open(ctx->rows, channel, &open));
        LINE_SET(&line, channel, channel->id);
        LINE_SET(&line, open, open);
    }
    return add_line(ctx, channel->space, AUDIT_CHANNEL_DELETED, channel->name, line);
}

/* A member who ever had a nickname has that field, so the log is searched for few of those who go. */
enum err audit_erase_nicknames(struct command_context *ctx, struct id space, const struct member *member)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_AUDIT, id_bytes(&space));
    struct bytes rest, value;
    enum err err;
    if (ctx->known < AUDIT_ERASURE_SINCE || !FIELD_HAS(member_fields, member, struct member, nickname)) {
        return OK;
    }
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct audit_line line = {0};
        TRY(field_unpack(audit_line_fields, value, &line));
        budget_spend(ctx, 1);
        if (line.action == AUDIT_MEMBER_RENAMED && id_eq(line.target_id, member->id) && line.detail.len > 0) {
            LINE_SET(&line, detail, BYTES_LIT(""));
            TRY(packed_row_put(ctx->rows, TABLE_SPACE_AUDIT, walk_key(&walk), audit_line_fields, &line));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- reading it ---- */

/* The line was written by the webhook's command, so it has the next id. */
enum err audit_find_creator(struct rows *rows, struct id space, const struct channel_webhook *webhook, struct id *out)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_AUDIT, id_bytes(&space));
    struct audit_line line = {0};
    struct bytes rest, value;
    *out = (struct id){{0}};
    walk_begin(&walk, id_bytes(&webhook->id));
    enum err err = walk_next(&walk, &rest, &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(field_unpack(audit_line_fields, value, &line));
    if (line.action == AUDIT_WEBHOOK_CREATED && line.created_at == webhook->created_at) {
        *out = line.by_id;
    }
    return OK;
}

struct audit_page {
    struct query_context *ctx;
    struct id space;
    struct standing reader;
    struct bytes *names; /* of the channels that the reader may view; NULL until a line needs them */
    size_t names_len;
};

/* Errors: ERR_NOT_FOUND, the channel is deleted. */
static enum err may_view(const struct audit_page *page, struct rows *rows, struct bytes id, struct channel *channel,
                         bool *out)
{
    unsigned rights;
    int64_t from_ms;
    *channel = (struct channel){0};
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id, channel_fields, channel));
    TRY(standing_in(rows, &page->reader, channel, &rights, &from_ms));
    *out = rights != 0;
    return OK;
}

static enum err load_names(struct audit_page *page, struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_CHANNEL, id_bytes(&page->space));
    struct bytes id, value;
    enum err err = OK;
    page->names = arena_alloc(page->ctx->arena, LIMIT_SPACE_CHANNELS * sizeof *page->names);
    while (page->names_len < LIMIT_SPACE_CHANNELS && (err = walk_next(&walk, &id, &value)) == OK) {
        struct channel channel;
        bool views;
        TRY(may_view(page, rows, id, &channel, &views));
        if (views) {
            page->names[page->names_len++] = channel.name;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static bool is_about_channel(int action)
{
    return action == AUDIT_CHANNEL_CREATED || action == AUDIT_CHANNEL_CHANGED || action == AUDIT_CHANNEL_DELETED ||
           action == AUDIT_WEBHOOK_CREATED || action == AUDIT_WEBHOOK_CHANGED || action == AUDIT_WEBHOOK_DELETED;
}

/* Leaves out a line about a hidden channel. If the channel is deleted, or the line is from before command version 2,
 * its detail stays only if the reader can know it otherwise. */
static enum err hide_channel(struct audit_page *page, struct rows *rows, struct audit_line *line, bool *out_shown)
{
    struct channel channel;
    if (!is_about_channel(line->action) || (page->reader.rights & RIGHT_ADMINISTRATOR) != 0 || line->open ||
        id_eq(line->by_id, page->reader.member.id)) {
        return OK;
    }
    enum err err = may_view(page, rows, id_bytes(&line->channel), &channel, out_shown);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    TRY(page->names == NULL ? load_names(page, rows) : OK);
    for (size_t i = 0; i < page->names_len; i++) {
        if (bytes_eq(page->names[i], line->detail)) {
            return OK;
        }
    }
    LINE_SET(line, detail, BYTES_LIT(""));
    return OK;
}

/* Of a member, or of who was banned; of others nothing is known here. */
static enum err name_of(struct rows *rows, struct id space, struct id account, struct bytes *out)
{
    struct id_pair key = id_pair(space, account);
    struct member member = {0};
    struct ban ban = {0};
    enum err err = record_load(rows, NULL, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member);
    *out = member.username;
    if (err == ERR_NOT_FOUND) {
        err = record_load(rows, NULL, TABLE_SPACE_BAN, id_pair_bytes(&key), ban_fields, &ban);
        *out = ban.username;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err show(struct audit_page *page, struct rows *rows, struct id id, struct bytes *out_packed,
                     bool *out_shown)
{
    struct id_pair key = id_pair(page->space, id);
    struct audit_line line = {0};
    struct buf packed = {0};
    struct bytes by, target;
    TRY(record_load(rows, NULL, TABLE_SPACE_AUDIT, id_pair_bytes(&key), audit_line_fields, &line));
    TRY(hide_channel(page, rows, &line, out_shown));
    TRY(name_of(rows, page->space, line.by_id, &by));
    TRY(name_of(rows, page->space, line.target_id, &target));
    if (by.len > 0) {
        LINE_SET(&line, by, by);
    }
    if (target.len > 0) {
        LINE_SET(&line, target, target);
    } else if (line.action == AUDIT_MEMBER_RENAMED) { /* release 0.1.0 kept the nicknames of those who went */
        LINE_SET(&line, detail, BYTES_LIT(""));
    }
    field_pack(&packed, audit_line_fields, &line);
    *out_packed = arena_copy(page->ctx->arena, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

static bool want_line(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    bool shown = true;
    *out_err = show(raw, row->rows, row->id, out_packed, &shown);
    return *out_err == OK && shown;
}

enum err audit_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_of_space_in *in = raw;
    struct audit_page list = {.ctx = ctx, .space = in->id};
    struct page page;
    unsigned partition = id_partition(in->id);
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    TRY(standing_check(ctx->rows(ctx, partition), ctx->arena, in->id, &ctx->caller, RIGHT_MANAGE_SPACE, &list.reader));
    page_add(&page, partition, TABLE_SPACE_AUDIT, id_bytes(&in->id));
    return page_fill(&page, audit_line_fields, want_line, &list, reply);
}
