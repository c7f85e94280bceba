/* The bounds of imports. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_IMPORTS_LIMITS_H
#define BELFRY_ACTORS_IMPORTS_LIMITS_H

#define LIMIT_IMPORT_THINGS 100                    /* of one request: 422 */
#define LIMIT_IMPORT_ID_BYTES 80                   /* of an id in the old product: 422 */
#define LIMIT_IMPORT_HASH_BYTES 1024               /* of a password's hash as the product has it: 422 */
#define LIMIT_IMPORT_AHEAD_MS (24 * 3600 * 1000LL) /* what was made later than that from now is refused */
#define LIMIT_IMPORT_PAGE 1000                     /* of the list of what came */
#define LIMIT_IMPORT_NUMBER (1ULL << 32) /* ids that are numbers are below this, and ours above; else it is refused */

#endif
