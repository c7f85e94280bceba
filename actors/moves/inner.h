/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_MOVES_INNER_H
#define BELFRY_ACTORS_MOVES_INNER_H

#include "actors/moves/item.h"
#include "actors/moves/limits.h"
#include "actors/moves/moves.h"

/* In logs for ever: never reused. */
enum moves_op { MOVES_EXPORT = 1, MOVES_FILE, MOVES_BEGIN, MOVES_ADD, MOVES_DO_BEGIN = 32, MOVES_DO_ADD };

/* ---- export.c ---- */

struct move_export_in {
    struct fieldset set;
    struct id id, file;
    struct bytes cursor;
};
extern const struct field move_export_fields[], move_file_fields[], move_page_fields[];
extern const struct step move_export_steps[];
enum err move_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                      struct address *out);
/* In a snapshot of all partitions. */
enum err move_export_page(struct query_context *ctx, const struct move_export_in *in, struct reply *reply) MUST_USE;
enum err move_file_query(struct query_context *ctx, const void *in, struct reply *reply);

/* ---- import.c ---- */

/* The administrator says that somebody of the export has this account here. */
struct move_match {
    struct fieldset set;
    struct id id, account;
    struct bytes username; /* the account's; the procedure looks it up */
};
extern const struct field move_match_fields[];

struct move_in {
    struct fieldset set;
    struct id id;        /* the community's, where it comes from */
    struct bytes digest; /* whatever tells this file, with these people, from all others */
    struct bytes people; /* of struct move_match */
    struct moved_space space;
    int64_t at;         /* the number of the first item; `space` is item 0 */
    struct bytes items; /* of struct move_item */
};
extern const struct field move_begin_fields[], move_add_fields[];

/* TABLE_MOVE, and the answer. It stays when the import has ended, so that a second one finds it. */
struct move {
    struct fieldset set;
    struct id space;
    int64_t done; /* items */
    bool ended;
    struct id file;  /* in the answer alone: the last item was this file, whose bytes are to come now */
    int64_t refused; /* in the answer alone: why item `done` was not taken (enum err) */
    struct bytes digest;
    bool public;
    int64_t clock_ms, shift_ms; /* of the export; what is added to its times */
    int64_t serial;             /* of the import in this partition */
    int64_t channels;           /* that have got messages */
    struct id channel, message; /* the last one that was written */
    struct bytes files;         /* ids: they wait for their message */
};
extern const struct field move_fields[];
extern const struct step move_begin_steps[], move_add_steps[];
enum err move_begin_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err move_add_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- take.c: one item is written ---- */

enum { MOVE_SERIALS = 1 << 23 };
struct taking {
    struct command_context *ctx;
    struct id origin;
    struct move move;
    struct move_match people[LIMIT_MOVE_PEOPLE];
    size_t people_len;
};
/* NULL: he has no account here. */
const struct move_match *move_find_person(const struct taking *taking, struct id id);
/* Writes all of it, or nothing; then taking->move is as before, too. Errors: those of actors/spaces/import.h. */
enum err move_take(struct taking *taking, const struct move_item *item) MUST_USE;

#endif
