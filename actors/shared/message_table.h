/* The table of messages. The kind `messages` writes it; `spaces` reads the id of a conversation's newest message. */
#ifndef BELFRY_ACTORS_SHARED_MESSAGE_TABLE_H
#define BELFRY_ACTORS_SHARED_MESSAGE_TABLE_H

/* Never reused. */
enum { TABLE_MESSAGE = 90 /* channel | message: so a channel's messages lie in the order of their ids */ };

#endif
