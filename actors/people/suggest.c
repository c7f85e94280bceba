/* Suggests usernames by prefix, among the users whom the caller knows. There is no directory of all accounts. */
#include <sys/param.h>

#include "actors/auth/limits.h"
#include "actors/auth/visibility.h"
#include "actors/people/inner.h"
#include "actors/people/limits.h"
#include "actors/shared/part.h"
#include "actors/spaces/direct_index.h"
#include "node/base/text.h"
#include "node/base/walk.h"

/* The candidates' accounts are in any partition, so they are read only for the merged list. It has spare candidates,
 * which replace those whom the caller does not see. */
enum { DEFAULT_SUGGESTIONS = 10, SPARE_CANDIDATES = 10, CANDIDATES_MAX = LIMIT_SUGGESTIONS + SPARE_CANDIDATES };

const struct field suggest_fields[] = {FIELD_STRING(1, suggest_in, q, 0, LIMIT_USERNAME_CHARS, FIELD_QUERY),
                                       FIELD_INT(2, suggest_in, limit, 1, LIMIT_SUGGESTIONS, FIELD_QUERY), FIELDS_END};

struct suggestion {
    struct id account;
    struct bytes username, folded;
};

struct suggestions {
    struct query_context *ctx;
    struct author_filter authors;
    struct bytes prefix;                        /* folded */
    struct suggestion best[CANDIDATES_MAX + 1]; /* in the order of the folded names */
    size_t len, limit;
    size_t looked; /* rows, in the partition at hand */
};

static struct bytes fold(struct arena *arena, struct bytes text)
{
    struct buf folded = {0};
    struct bytes out = text.len > 0 && text_fold(text, &folded) ? arena_copy(arena, buf_bytes(&folded)) : BYTES_NONE;
    buf_free(&folded);
    return out;
}

static enum err offer(struct suggestions *list, struct id account, struct bytes username)
{
    struct suggestion new = {account, username, fold(list->ctx->arena, username)};
    bool unwanted = id_eq(account, list->ctx->caller.account) || !name_has_prefix(new.folded, list->prefix);
    for (size_t i = 0; i < list->len && !unwanted; i++) {
        unwanted = id_eq(list->best[i].account, account);
    }
    TRY(unwanted ? OK : blocks_has(&list->authors.blocks, account, &unwanted));
    if (unwanted) {
        return OK;
    }
    size_t at = list->len;
    for (; at > 0 && bytes_cmp(new.folded, list->best[at - 1].folded) < 0; at--) {
        list->best[at] = list->best[at - 1];
    }
    list->best[at] = new;
    list->len += list->len < list->limit;
    return OK;
}

/* Each of these takes a row below the caller; `other` is the rest of its key. */
typedef enum err (*take_row)(struct suggestions *list, struct rows *rows, struct id other, struct bytes value);

static enum err take_contact(struct suggestions *list, struct rows *rows, struct id other, struct bytes value)
{
    struct contact contact = {0};
    (void)rows;
    TRY(field_unpack(contact_fields, value, &contact));
    return contact.state == CONTACT_FRIEND ? offer(list, other, contact.username) : OK;
}

static enum err take_follow(struct suggestions *list, struct rows *rows, struct id other, struct bytes value)
{
    struct follow follow = {0};
    (void)rows;
    TRY(field_unpack(follow_fields, value, &follow));
    return offer(list, other, follow.username);
}

static enum err take_space(struct suggestions *list, struct rows *rows, struct id space, struct bytes value)
{
    struct named_member members[CANDIDATES_MAX + 1]; /* the caller may be among them */
    size_t len;
    (void)value;
    enum err err = space_find_member(rows, space, list->ctx->caller.account);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* it is deleted */
    }
    TRY(space_find_names(rows, list->ctx->arena, space, list->prefix, list->limit + 1, members, &len));
    list->looked += len;
    for (size_t i = 0; i < len; i++) {
        TRY(offer(list, members[i].account, members[i].username));
    }
    return OK;
}

static enum err take_all(struct suggestions *list, struct rows *rows, uint8_t table, take_row take)
{
    struct walk walk = walk_of(rows, table, id_bytes(&list->ctx->caller.account));
    struct bytes rest, value;
    enum err err = OK;
    while (list->looked++ < LIMIT_SUGGEST_ROWS && (err = walk_next(&walk, &rest, &value)) == OK) {
        struct id other;
        memcpy(other.b, rest.ptr, sizeof other.b);
        TRY(take(list, rows, other, value));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err take_partners(struct suggestions *list, struct rows *rows)
{
    bool is_indexed = false;
    TRY(index_is_complete(rows, &direct_index, &is_indexed));
    if (!is_indexed) {
        return take_all(list, rows, TABLE_SPACE_DIRECT, take_space);
    }
    struct name_search search = direct_partners(rows, list->ctx->arena, list->ctx->caller.account, list->prefix);
    struct direct_member partner;
    enum err err = OK;
    while (list->looked++ < LIMIT_SUGGEST_ROWS && (err = direct_partners_next(&search, &partner)) == OK) {
        if (list->len == list->limit &&
            bytes_cmp(fold(list->ctx->arena, partner.username), list->best[list->len - 1].folded) > 0) {
            break;
        }
        TRY(offer(list, partner.account, partner.username));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err take_partition(struct suggestions *list, unsigned partition)
{
    struct rows *rows = list->ctx->rows(list->ctx, partition);
    bool home = partition == id_partition(list->ctx->caller.account);
    list->looked = 0;
    TRY(home ? take_all(list, rows, TABLE_CONTACT, take_contact) : OK);
    TRY(take_partners(list, rows));
    TRY(take_all(list, rows, TABLE_SPACE_BY_MEMBER, take_space));
    return home ? take_all(list, rows, TABLE_FOLLOW, take_follow) : OK;
}

static enum err compute_part(struct suggestions *list)
{
    struct buf talkers = {0};
    TRY(take_partition(list, list->ctx->part->partition));
    for (size_t i = 0; i < list->len; i++) {
        talker_add(&talkers, list->best[i].account, list->best[i].username);
    }
    part_return(list->ctx, buf_bytes(&talkers), (unsigned)list->len);
    buf_free(&talkers);
    return OK;
}

static enum err take_part(struct suggestions *list, struct bytes talkers)
{
    struct bytes packed;
    while (field_objects_next(&talkers, &packed)) {
        struct talker talker = {0};
        TRY(field_unpack(talker_fields, packed, &talker) == OK ? OK : ERR_INTERNAL);
        TRY(offer(list, talker.id, talker.username));
    }
    return OK;
}

/* Keeps the first `limit` candidates whom the caller sees. If any is hidden, it checks all spare ones together, so
 * remote accounts take two round trips at most. */
static enum err keep_seen(struct suggestions *list, size_t limit)
{
    size_t len = 0;
    for (size_t i = 0; i < list->len && !(i == limit && len == limit); i++) {
        struct id account = list->best[i].account;
        bool is_seen;
        TRY(id_is_placed(account, list->ctx->partitions) ? OK : ERR_CORRUPT);
        TRY(reader_sees(&list->authors, list->ctx->rows(list->ctx, id_partition(account)), account, &is_seen));
        if (is_seen) {
            list->best[len++] = list->best[i];
        }
    }
    list->len = MIN(len, limit);
    return OK;
}

enum err suggest_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct suggest_in *in = raw;
    const size_t limit = in->limit > 0 ? (size_t)in->limit : DEFAULT_SUGGESTIONS;
    struct suggestions list = {.ctx = ctx, .prefix = fold(ctx->arena, in->q), .limit = limit + SPARE_CANDIDATES};
    TRY(id_is_placed(ctx->caller.account, ctx->partitions) ? OK : ERR_UNAUTHORIZED);
    TRY(author_filter_open(ctx, NULL, &list.authors));
    if (ctx->part != NULL) {
        return compute_part(&list);
    }
    struct bytes *parts;
    TRY(part_fetch_all(ctx, 1, &parts));
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        TRY(part_is_ready(parts, partition) ? take_part(&list, parts[partition]) : take_partition(&list, partition));
    }
    TRY(keep_seen(&list, limit));
    reply->fields = talker_fields;
    for (size_t i = 0; i < list.len; i++) {
        struct talker talker = {0};
        struct buf packed = {0};
        FIELD_SET(talker_fields, &talker, struct talker, id, list.best[i].account);
        FIELD_SET(talker_fields, &talker, struct talker, username, list.best[i].username);
        field_pack(&packed, talker_fields, &talker);
        reply_item(reply, talker_fields, buf_bytes(&packed));
        buf_free(&packed);
    }
    return OK;
}
