/* The bounds of people. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_PEOPLE_LIMITS_H
#define BELFRY_ACTORS_PEOPLE_LIMITS_H

#define LIMIT_FOLLOWS 5000       /* that one account follows: 422 limit_reached */
#define LIMIT_FOLLOWS_MERGED 300 /* with more, the home timeline looks for their posts among everybody's first */

#define LIMIT_PREVIEW_CHARS 140 /* of a conversation's last message; the rest is cut off */
#define LIMIT_PREVIEW_ROWS 50   /* messages looked at for one that the caller sees; else there is no preview */
#define LIMIT_SUGGESTIONS 25    /* names in a response: 422 */
#define LIMIT_SUGGEST_ROWS 5000 /* rows looked at for them, in each partition; further users are not suggested */

#endif
