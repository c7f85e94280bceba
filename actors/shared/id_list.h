/* An account's follows or blocks as one sorted array of ids. The table's keys are `owner | id`.
 *
 * A query over all partitions needs such a list whole, to send it with its parts (part.h). As remote rows, each entry
 * would travel with its key, its value and a key range. So the leader returns only the ids, as one result. */
#ifndef BELFRY_ACTORS_SHARED_ID_LIST_H
#define BELFRY_ACTORS_SHARED_ID_LIST_H

#include "actors/hint.h"

struct id_list {
    uint8_t table;
    struct id owner;
    int32_t max;      /* a longer list is cut after max + 1 ids */
    struct bytes ids; /* lives as long as the query */
};

static inline size_t id_list_len(const struct id_list *list)
{
    return list->ids.len / sizeof(struct id);
}

static inline struct id id_list_at(const struct id_list *list, size_t index)
{
    struct id id;
    memcpy(id.b, list->ids.ptr + index * sizeof id.b, sizeof id.b);
    return id;
}

/* Asks the leader of remote rows for list->ids. */
enum part_status id_list_fetch(struct rows *rows, struct id_list *list);
/* Sets list->ids from any rows. After a miss the list looks empty, and the query will run again. */
enum err id_list_load(struct rows *rows, struct arena *arena, struct id_list *list) MUST_USE;

/* Presents a whole list as read-only rows without values. Any other read fails with ERR_NOT_LEADER. */
struct id_list_rows {
    struct rows rows;
    const struct id_list *list; /* NULL: every read fails */
    bool has_refused;
    struct id_pair found; /* the key of the last seek */
};
struct rows *id_list_rows_init(struct id_list_rows *out, const struct id_list *list);

#endif
