/* The procedures that start, cancel and list moves of messages. */
#ifndef BELFRY_ACTORS_QUEUE_MOVE_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_MOVE_PROCEDURE_H

#include "actors/queue/control/message_move.h"
#include "actors/queue/procedures/client.h"

extern const struct step start_move_steps[], get_moves_steps[], cancel_move_steps[];

#endif
