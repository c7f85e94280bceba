/* The commands for API keys, bots, the event route and the chat pipeline that take more than a fixed request. */
#ifndef BELFRY_OPERATOR_KEYS_H
#define BELFRY_OPERATOR_KEYS_H

#include "node/cli/command.h"

/* Words: NAME [SCOPES], after those that the command's path takes. */
int operator_create_key(struct line *line);
int operator_create_bot(struct line *line);
/* Words: TOPIC [EVENTS] */
int operator_route_events(struct line *line);
/* Words: [TOPICS] */
int operator_set_chat_pipeline(struct line *line);

#endif
