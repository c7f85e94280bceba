/* Writes, checks and reads the indexes of direct conversations. */
#include "actors/spaces/direct_index.h"

#include "actors/shared/message_table.h"
#include "actors/spaces/inner.h"

typedef enum err index_row(struct rows *rows, uint8_t table, struct bytes key, struct bytes value);

static enum err erase_row(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    enum err err = rows_del(rows, table, key);
    (void)value;
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err check_row(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    struct bytes found;
    return rows_get(rows, table, key, &found) == OK && bytes_eq(found, value) ? OK : ERR_CORRUPT;
}

static struct id last_id(struct bytes key)
{
    struct id id;
    CHECK(key.len >= sizeof id.b);
    memcpy(id.b, key.ptr + key.len - sizeof id.b, sizeof id.b);
    return id;
}

/* ---- the rows of a conversation ---- */

/* *out is none if the conversation is not indexed. */
static enum err load_bound(struct rows *rows, struct id space, struct id *out)
{
    struct bytes value;
    enum err err = rows_get(rows, TABLE_DIRECT_BOUND, id_bytes(&space), &value);
    *out = err == OK ? last_id(value) : (struct id){{0}};
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err visit_name(struct rows *rows, struct arena *arena, struct id space, struct id account,
                           const struct member *other, index_row *visit)
{
    struct buf key = {0};
    buf_add_bytes(&key, member_name_prefix(arena, account, 'u', other->username));
    buf_add_char(&key, 0);
    buf_add_bytes(&key, id_bytes(&other->id));
    buf_add_bytes(&key, id_bytes(&space));
    enum err err = visit(rows, TABLE_DIRECT_NAME, buf_bytes(&key), other->username);
    buf_free(&key);
    return err;
}

struct index_visit {
    struct id space, bound;
    index_row *row;
    struct id member;      /* only the rows that exist because of this one; none: all rows */
    struct bytes username; /* of that member, in place of the stored one; may be empty */
};

static enum err visit_members(struct rows *rows, struct arena *arena, const struct index_visit *visit)
{
    struct member members[LIMIT_DIRECT_MEMBERS] = {0};
    bool is_chosen[LIMIT_DIRECT_MEMBERS], has_others = false;
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&visit->space));
    struct bytes rest, value;
    enum err err = OK;
    size_t len = 0;
    for (; len < ARRAY_LEN(members) && (err = walk_next(&walk, &rest, &value)) == OK; len++) {
        TRY(field_unpack(member_fields, arena_copy(arena, value), &members[len]));
        is_chosen[len] = id_is_none(visit->member) || id_eq(visit->member, members[len].id);
        has_others = has_others || !is_chosen[len];
        if (is_chosen[len] && visit->username.len > 0) {
            members[len].username = visit->username;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    for (size_t i = 0; i < len; i++) {
        struct id_pair recent = id_pair(members[i].id, visit->bound);
        TRY(is_chosen[i] ? visit->row(rows, TABLE_DIRECT_RECENT, id_pair_bytes(&recent), id_bytes(&visit->space)) : OK);
        for (size_t j = 0; j < len; j++) {
            if (i != j && (is_chosen[i] || is_chosen[j])) {
                TRY(visit_name(rows, arena, visit->space, members[i].id, &members[j], visit->row));
            }
        }
    }
    return has_others ? OK : visit->row(rows, TABLE_DIRECT_BOUND, id_bytes(&visit->space), id_bytes(&visit->bound));
}

static enum err visit_rows(struct rows *rows, const struct index_visit *visit)
{
    struct arena arena = {0};
    enum err err = id_is_none(visit->bound) ? OK : visit_members(rows, &arena, visit);
    arena_close(&arena);
    return err;
}

static enum err visit_all(struct rows *rows, struct id space, struct id bound, index_row *row)
{
    return visit_rows(rows, &(struct index_visit){.space = space, .bound = bound, .row = row});
}

/* The least bound that the conversation can have. */
static enum err find_newest(struct rows *rows, struct id space, struct id *out)
{
    struct id end = id_next(space);
    struct bytes key, value;
    enum err err = rows_seek_lt(rows, TABLE_MESSAGE, id_bytes(&end), &key, &value);
    bool is_newer = err == OK && bytes_start_with(key, id_bytes(&space)) && id_less(space, last_id(key));
    *out = is_newer ? last_id(key) : space;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- reducers ---- */

enum err direct_index_begin(struct rows *rows, struct id space)
{
    bool is_begun = false;
    TRY(index_is_begun(rows, &direct_index, &is_begun));
    return is_begun ? visit_all(rows, space, space, rows_put) : OK;
}

enum err direct_index_message(struct rows *rows, struct id space, struct id message)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    struct bytes rest, value;
    struct id bound;
    enum err err;
    TRY(load_bound(rows, space, &bound));
    if (id_is_none(bound) || !id_less(bound, message)) {
        return OK;
    }
    TRY(rows_put(rows, TABLE_DIRECT_BOUND, id_bytes(&space), id_bytes(&message)));
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct id_pair old = id_pair(last_id(rest), bound), new = id_pair(last_id(rest), message);
        TRY(erase_row(rows, TABLE_DIRECT_RECENT, id_pair_bytes(&old), BYTES_NONE));
        TRY(rows_put(rows, TABLE_DIRECT_RECENT, id_pair_bytes(&new), id_bytes(&space)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err direct_index_leave(struct rows *rows, struct id space, const struct member *member)
{
    struct index_visit visit = {.space = space, .row = erase_row, .member = member->id};
    TRY(member->direct ? load_bound(rows, space, &visit.bound) : OK);
    return visit_rows(rows, &visit);
}

enum err direct_index_rename(struct rows *rows, struct id space, const struct member *member, struct bytes username)
{
    struct index_visit visit = {.space = space, .row = rows_put, .member = member->id, .username = username};
    TRY(member->direct ? load_bound(rows, space, &visit.bound) : OK);
    TRY(direct_index_leave(rows, space, member));
    return visit_rows(rows, &visit);
}

static enum err backfill(struct rows *rows, struct bytes key, struct bytes value)
{
    struct id space = last_id(key), bound;
    (void)value;
    TRY(load_bound(rows, space, &bound));
    if (!id_is_none(bound)) {
        return OK;
    }
    TRY(find_newest(rows, space, &bound));
    return visit_all(rows, space, bound, rows_put);
}

const struct late_index direct_index = {TABLE_DIRECT_BOUND, TABLE_SPACE_DIRECT, backfill};

/* ---- invariants ---- */

static enum err check_count(struct rows *rows, uint8_t table, uint64_t wanted)
{
    uint64_t found = 0;
    TRY(walk_count(rows, table, BYTES_NONE, &found));
    return found == wanted ? OK : ERR_CORRUPT;
}

enum err direct_index_check(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_DIRECT_BOUND, BYTES_NONE);
    struct bytes key, value;
    uint64_t memberships = 0, names = 0;
    bool is_complete = false;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct id space = last_id(key), bound = last_id(value), newest;
        uint64_t members = 0;
        TRY(find_newest(rows, space, &newest));
        TRY(walk_count(rows, TABLE_SPACE_MEMBER, id_bytes(&space), &members));
        TRY(members == 0 || id_less(bound, newest) ? ERR_CORRUPT : visit_all(rows, space, bound, check_row));
        memberships += members;
        names += members * (members - 1);
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(check_count(rows, TABLE_DIRECT_RECENT, memberships));
    TRY(check_count(rows, TABLE_DIRECT_NAME, names));
    TRY(index_is_complete(rows, &direct_index, &is_complete));
    return is_complete ? check_count(rows, TABLE_SPACE_DIRECT, memberships) : OK;
}

enum err direct_index_reset(struct rows *rows)
{
    TRY(walk_erase(rows, TABLE_DIRECT_RECENT, BYTES_NONE));
    TRY(walk_erase(rows, TABLE_DIRECT_NAME, BYTES_NONE));
    return index_reset(rows, &direct_index);
}

/* ---- queries ---- */

struct name_search direct_partners(struct rows *rows, struct arena *arena, struct id account, struct bytes prefix)
{
    return name_search_of(rows, TABLE_DIRECT_NAME, member_name_prefix(arena, account, 'u', prefix), BYTES_NONE);
}

enum err direct_partners_next(struct name_search *search, struct direct_member *out)
{
    struct walk *walk = &search->walk;
    for (;;) {
        struct bytes state;
        TRY(name_search_next(search, &out->username));
        struct bytes key = walk_key(walk);
        struct id space = last_id(key);
        out->account = last_id(bytes_of(key.ptr, key.len - sizeof space.b));
        enum err err = rows_get(walk->rows, TABLE_SPACE_STATE, id_bytes(&space), &state);
        if (err != ERR_NOT_FOUND) {                                              /* else the conversation has ended */
            memset(walk->from + key.len - sizeof space.b, 0xff, sizeof space.b); /* skips this user's other ones */
            return err;
        }
    }
}
