/* Declares which topic settings apply to which source. */
#include "actors/queue/reducers/message_source.h"

/* A size is checked only where a client is there to be refused: elsewhere accepted work would stall or be lost. */
const struct source_rules source_rules[MESSAGE_SOURCES] = {
    [SOURCE_PUBLISH] = {.max_message_bytes = true, .delay_ms = true, .dedup_by_body = true, .keep_metadata = true},
    /* A put always names its delay, makes a new job, and has no account. */
    [SOURCE_BEANSTALKD] = {.max_message_bytes = true},
    [SOURCE_SCHEDULE_PUT] = {.max_message_bytes = true},
    /* All occurrences have the same body, and each has its time. */
    [SOURCE_SCHEDULE] = {0},
    [SOURCE_EVENT_ROUTE] = {0},
    [SOURCE_IMPORT] = {0},
    /* Each child fills its own slot, so none may be a duplicate. Its link needs a number, which a delayed one lacks. */
    [SOURCE_FORK] = {.max_message_bytes = true, .keep_metadata = true},
    [SOURCE_FORWARDED] = {0}};
