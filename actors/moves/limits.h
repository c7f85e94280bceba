/* The bounds of moves. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_MOVES_LIMITS_H
#define BELFRY_ACTORS_MOVES_LIMITS_H

#define LIMIT_MOVE_ITEMS 100               /* of a request of an import: 422. Rows that a page of an export looks at */
#define LIMIT_MOVE_PAGE_BYTES (128 * 1024) /* then a page of an export ends, and so should a request of an import */
#define LIMIT_MOVE_PEOPLE 256              /* whom a request of an import matches: 422 */
#define LIMIT_MOVE_FILE_BYTES (1LL << 34)  /* of one file that is imported: 422 */

#endif
