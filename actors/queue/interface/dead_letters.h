/* What a facade may use of the queue's lower layers to show dead-letter topics and to move their messages. */
#ifndef BELFRY_ACTORS_QUEUE_DEAD_LETTERS_H
#define BELFRY_ACTORS_QUEUE_DEAD_LETTERS_H

#include "actors/queue/control/dead_letter_topic.h" /* a group's dead-letter topic */
#include "actors/queue/control/message_move.h"      /* the inputs and outputs of moves */

#endif
