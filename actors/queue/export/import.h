/* Appends exported messages to a topic, and gives each its state in the groups. A repeated import stores nothing
 * twice (import_progress.h). */
#ifndef BELFRY_ACTORS_QUEUE_IMPORT_H
#define BELFRY_ACTORS_QUEUE_IMPORT_H

#include "actors/queue/export/exported.h"
#include "actors/queue/procedures/client.h"

/* The request, with struct exported_message; and DO_IMPORT, with struct import_item. */
struct topic_import {
    struct fieldset set;
    struct bytes topic, messages;
    int64_t export_id;
};
struct import_item {
    struct fieldset set;
    int64_t sequence, unique_mode;
    struct bytes image; /* message.h; its times are dates, and available_at is 0 unless it is delayed */
    struct bytes unique_digest, jobs;
    struct id publisher;
};
struct import_result {
    struct fieldset set;
    int64_t imported, already_imported;
    bool is_full, has_more; /* not in the response */
};
struct import_state {
    struct client client;
    struct topic_import command;
    int64_t confirmed; /* import_confirm.h */
};
extern const struct field topic_import_fields[], import_command_fields[], import_item_fields[], import_result_fields[];
extern const struct step topic_import_steps[];
enum err topic_import_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
