/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_IMPORTS_INNER_H
#define BELFRY_ACTORS_IMPORTS_INNER_H

#include "actors/imports/imports.h"
#include "actors/imports/limits.h"

/* Operation tags: in logs for ever. */
/* 1 and 2 are never reused. */
enum imports_op { IMPORTS_BRING_RECORDS = 3, IMPORTS_LIST_RECORDS, IMPORTS_TAKE = 32 };

#define THING_HAS(ptr, member) FIELD_HAS(thing_fields, ptr, struct thing, member)

/* ---- origin.c ---- */

/* TABLE_ORIGIN. The ids are ours: of the thing itself if it has one, and of what struct thing names. */
struct origin {
    struct fieldset set;
    struct id id, owner, other, place;
    struct bytes digest; /* of the thing as it came last */
};
extern const struct field origin_fields[];
#define ORIGIN_SET(ptr, member, value) FIELD_SET(origin_fields, ptr, struct origin, member, value)

struct origin_key {
    uint8_t b[2 + LIMIT_IMPORT_ID_BYTES];
    size_t len;
};
struct origin_key origin_key(int product, int type, struct bytes old_id);
static inline struct bytes origin_key_bytes(const struct origin_key *key)
{
    return bytes_of(key->b, key->len);
}
/* Errors of both: ERR_NOT_FOUND. The digest borrows from the row. */
enum err origin_load(struct rows *rows, const struct origin_key *key, struct origin *out) MUST_USE;
enum err origin_find(struct query_context *ctx, const struct origin_key *key, struct origin *out,
                     unsigned *out_partition) MUST_USE;
enum err origin_store(struct rows *rows, int product, const struct thing *thing, const struct origin *origin) MUST_USE;
enum err origin_erase(struct rows *rows, int product, const struct thing *thing, const struct origin *origin) MUST_USE;
/* exists.c. `rows` are those of the origin's partition. ERR_NOT_FOUND: the record was deleted in belfry. */
enum err origin_find_record(struct rows *rows, enum thing_type type, const struct origin *origin) MUST_USE;
/* Whether the product's facade goes on showing the ids of such things. */
bool origin_keeps_id(int product, int type);

struct origins_in {
    struct fieldset set;
    int product;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field origins_in_fields[], origin_out_fields[];
enum err origins_query(struct query_context *ctx, const void *in, struct reply *reply);

/* ---- take.c: the command ---- */

/* A thing, with what the procedure has found out in other partitions. */
struct move {
    struct fieldset set;
    struct bytes thing; /* packed */
    struct origin origin;
    struct id parent;
    struct bytes owner_name, other_name;
    struct bytes input; /* packed: struct auth_create, reminder_body, group_in or message_post */
};
extern const struct field import_move_fields[];
#define MOVE_SET(ptr, member, value) FIELD_SET(import_move_fields, ptr, struct move, member, value)

struct take_in {
    struct fieldset set;
    int product;
    struct bytes moves; /* of struct move */
};
extern const struct field take_fields[];

enum fate { FATE_NEW, FATE_CHANGED, FATE_SAME, FATE_REMOVED, FATE_REFUSED };
struct thing_result {
    struct fieldset set;
    int outcome;       /* enum fate */
    struct bytes note; /* why it was refused, or what of it did not come */
};
/* The answer of the command and of the request: a result for each thing, in their order. */
struct import_out {
    struct fieldset set;
    struct bytes results;
};
extern const struct field thing_result_fields[], import_out_fields[];
void result_add(struct buf *results, enum fate fate, struct bytes note);
/* Whether the error is the thing's own, and so no reason to give up the others. */
bool import_is_refusal(enum err err);
/* detail: of a reply; static text, or NULL. */
struct bytes import_why(enum err err, const char *detail);

/* notes.c */
#define NOTE_STAYS_DISABLED "It is disabled here, and stays so"            /* stored */
#define NOTE_KEEPS_PASSWORD "Its password was used or set here, and stays" /* stored */
#define NOTE_DELETED "This record, or one that it refers to, was deleted in belfry"
/* The note that the reducer stores for a refusal. pointer: of the reply, or NULL. */
struct bytes import_note_stored(enum err err, const char *pointer, enum thing_type type);
/* The text that clients get for a stored note. */
struct bytes import_note_shown(struct bytes stored);

enum err imports_take(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- plan.c: what is to be done for a thing; bring.c: the procedure ---- */

/* A command of another kind, for rows that an account has in other partitions. */
struct side_command {
    uint8_t kind, op;
    struct address address;
    const void *in; /* NULL: there is none */
};
enum { SIDE_COMMANDS = 2 };

struct plan {
    struct thing thing;
    struct move move;
    unsigned partition; /* of the command; 0: none is needed any more, and the fate is known */
    struct side_command before[SIDE_COMMANDS], after[SIDE_COMMANDS];
    enum fate fate;
    struct bytes note;
};

struct bring_in {
    struct fieldset set;
    int product;
    struct bytes records;
};
struct bring_state {
    struct plan *plans;
    size_t len;
    int64_t newest_ms; /* in the ids of the new accounts */
    size_t at;         /* the next side command of all plans */
    unsigned partition;
    size_t take_end; /* the command has the partition's plans before this one */
    struct take_in take;
    bool has_started;
};
/* In a step after all partitions were read; plan->thing is set. A refusal is no error. */
enum err import_plan(struct procedure *p, struct plan *plan) MUST_USE;
extern const struct field bring_fields[];
extern const struct step bring_steps[];

#endif
