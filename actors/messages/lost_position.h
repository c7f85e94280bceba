/* Recognises a live client's position that a restore has undone (actors/restored.h). */
#ifndef BELFRY_ACTORS_MESSAGES_LOST_POSITION_H
#define BELFRY_ACTORS_MESSAGES_LOST_POSITION_H

#include "actors/messages/live.h"

/* Whether the partition's log lacks the position, and goes on behind it with a change from after a restore. That also
 * holds for a change that a later one of the same message has replaced; the client then reloads without need. */
bool position_is_lost(struct rows *rows, struct id position);

#endif
