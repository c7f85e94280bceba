/* Converts first-layout rows of the queue. Each function takes one old row of its table and writes the new rows. It
 * reads rows that come earlier in table and key order, which must be converted already.
 * Errors: ERR_CORRUPT or ERR_NOT_FOUND (the first layout has no such row), ERR_DISK_FULL, ERR_IO. */
#ifndef BELFRY_MIGRATE_FIRST_LAYOUT_QUEUE_H
#define BELFRY_MIGRATE_FIRST_LAYOUT_QUEUE_H

#include "node/base/rows.h"

/* TABLE_OUTBOX, whose routing slips carry messages. */
enum err first_layout_outbox_row(struct rows *rows, struct bytes key, struct bytes value) MUST_USE;
/* TABLE_TOPIC. */
enum err first_layout_topic_row(struct rows *rows, struct bytes key, struct bytes value) MUST_USE;
/* TABLE_QUEUE. */
enum err first_layout_queue_row(struct rows *rows, struct bytes key, struct bytes value) MUST_USE;
/* TABLE_QUEUE_MESSAGE. */
enum err first_layout_message_row(struct rows *rows, struct bytes key, struct bytes value) MUST_USE;
/* TABLE_QUEUE_GROUP. */
enum err first_layout_group_row(struct rows *rows, struct bytes key, struct bytes value) MUST_USE;
/* TABLE_QUEUE_TIME. */
enum err first_layout_time_row(struct rows *rows, struct bytes key, struct bytes value) MUST_USE;

#endif
