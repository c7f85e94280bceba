/* What came from the databases of other products, and what it is here. imports.md has routes, tables and invariants. */
#ifndef BELFRY_ACTORS_IMPORTS_H
#define BELFRY_ACTORS_IMPORTS_H

#include "actors/kind.h"

extern const struct kind imports_kind;

/* Never reused. */
enum { KIND_IMPORTS = 13 };
enum {
    TABLE_ORIGIN = 200, /* product | type | old id, in the partition of what it became: struct origin */
    TABLE_OLD_ID = 201  /* account or reminder | product; value: the old id, which that product's clients hold */
};

/* Both are in rows for ever. A thing needs only things of the types before its own. */
enum product { PRODUCT_MINITWIT, PRODUCT_REMINDME, PRODUCT_TASKS, PRODUCT_CHAT, PRODUCT_BEEP };
enum thing_type {
    THING_ACCOUNT,
    THING_FOLLOW,
    THING_POST,
    THING_REMINDER,
    THING_SPACE,
    THING_ROLE,
    THING_MEMBER,
    THING_HOLDER, /* a member has a role */
    THING_FOLDER,
    THING_CHANNEL,
    THING_FRIEND,
    THING_CONVERSATION,
    THING_MESSAGE,
    THING_TYPES
};
extern const char *const product_names[], *const thing_names[];

/* A row of a product's database, in our words. It names other things by their ids in the product. imports.md says which
 * members each type has. */
struct thing {
    struct fieldset set;
    int type;
    struct bytes id;
    bool gone; /* the product has it no more */
    struct bytes owner, other, place, parent;
    struct bytes members; /* TYPE_STRINGS */
    int64_t created_at, updated_at, due_at;
    struct bytes username, email, password_hash, first_name, last_name;
    bool disabled, verified, second_factor;
    struct bytes title, content, name, description, text;
    int status;
    bool public, hidden, pinned, voice;
    int64_t position, rights;
};
extern const struct field thing_fields[];

/* ---- for facades ---- */

/* Whether an id in a client's request has the form of those that the product made itself. None of ours has it. */
bool import_is_old_id(enum product product, struct bytes text);
/* What became of it; that may have been deleted since. It looks into all partitions. ERR_NOT_FOUND. */
enum err import_find(struct query_context *ctx, enum product product, enum thing_type type, struct bytes old_id,
                     struct id *out) MUST_USE;
/* The id by which the product's clients know an account or a reminder; it borrows from the row. Empty: it did not come
 * from that product. */
struct bytes import_old_id(struct query_context *ctx, enum product product, struct id id);

#endif
