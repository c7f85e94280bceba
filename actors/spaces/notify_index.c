/* The index of members who want every message pushed. A message then costs nothing for all other members. */
#include "actors/spaces/notify.h"
#include "node/base/walk.h"

static enum err belongs(const struct member *member, bool *out)
{
    struct bytes rest = member->notify, item;
    *out = false;
    while (!member->direct && !*out && field_objects_next(&rest, &item)) {
        struct notify_setting setting = {.afterwards = NOTIFY_NOTHING};
        TRY(field_unpack(notify_fields, item, &setting));
        *out = setting.level == NOTIFY_ALL || setting.afterwards == NOTIFY_ALL;
    }
    return OK;
}

static enum err row_belongs(struct bytes packed_member, bool *out)
{
    struct member member = {0};
    TRY(field_unpack(member_fields, packed_member, &member));
    return belongs(&member, out);
}

enum err notify_index_leave(struct rows *rows, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct bytes value;
    enum err err = rows_get(rows, TABLE_NOTIFY_ALL, id_pair_bytes(&key), &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return rows_del(rows, TABLE_NOTIFY_ALL, id_pair_bytes(&key));
}

enum err notify_index_update(struct rows *rows, struct id space, const struct member *member)
{
    struct id_pair key = id_pair(space, member->id);
    bool is_begun, is_listed;
    TRY(index_is_begun(rows, &notify_index, &is_begun));
    TRY(belongs(member, &is_listed));
    return is_begun && is_listed ? rows_put(rows, TABLE_NOTIFY_ALL, id_pair_bytes(&key), BYTES_NONE)
                                 : notify_index_leave(rows, space, member->id);
}

static enum err backfill(struct rows *rows, struct bytes key, struct bytes value)
{
    bool is_listed;
    TRY(row_belongs(value, &is_listed));
    return is_listed ? rows_put(rows, TABLE_NOTIFY_ALL, key, BYTES_NONE) : OK;
}

const struct late_index notify_index = {TABLE_NOTIFY_ALL, TABLE_SPACE_MEMBER, backfill};

enum err notify_index_check(struct rows *rows)
{
    struct walk members = walk_of(rows, TABLE_SPACE_MEMBER, BYTES_NONE);
    struct bytes key, value;
    uint64_t matched = 0, stored;
    bool is_complete;
    enum err err;
    TRY(index_is_complete(rows, &notify_index, &is_complete));
    while ((err = walk_next(&members, &key, &value)) == OK) {
        bool is_listed;
        TRY(row_belongs(value, &is_listed));
        if (is_listed && rows_get(rows, TABLE_NOTIFY_ALL, key, &value) == OK) {
            matched++;
        } else if (is_listed && is_complete) {
            return ERR_CORRUPT;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(walk_count(rows, TABLE_NOTIFY_ALL, BYTES_NONE, &stored));
    return stored == matched ? OK : ERR_CORRUPT;
}
