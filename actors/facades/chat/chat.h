/* The facade of the chat: its own parts. See facades.md. */
#ifndef BELFRY_ACTORS_FACADES_CHAT_H
#define BELFRY_ACTORS_FACADES_CHAT_H

#include "actors/facades/facade.h"

/* What the socket of somebody who is signed in listens to (node/api/streams/chat_socket.h): each event is a message for
 * its client. The input is a struct facade_hears. */
extern const struct op chat_hears;

#endif
