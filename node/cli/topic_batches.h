/* Sends the messages of an import in a batch for each partition, and reports what became of them. */
#ifndef BELFRY_CLI_TOPIC_BATCHES_H
#define BELFRY_CLI_TOPIC_BATCHES_H

#include "actors/queue/export/exported.h"
#include "node/cli/topic_file.h"

struct topic_batch {
    struct buf body;
    int64_t len;
    long long first_line;
};

struct topic_batches {
    struct topic_requests *requests;
    int64_t export_id;
    struct topic_batch unsent[ID_PARTITION_MAX];
    size_t unsent_bytes;
    long long sent, imported, already_imported;
    long long failed_line; /* the first of the batch whose request has failed, or 0 */
};

/* These return the exit status. */
int topic_batches_add(struct topic_batches *batches, const struct exported_message *message, long long line);
int topic_batches_flush(struct topic_batches *batches);
int topic_batches_report(struct topic_batches *batches);
void topic_batches_close(struct topic_batches *batches);

#endif
