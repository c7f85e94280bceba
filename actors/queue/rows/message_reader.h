/* Reads the messages of a topic by number, whether they have rows of their own or share one (queue.md, "Message
 * rows"). Only this and message_rows.h know the keys and values of TABLE_QUEUE_MESSAGE. */
#ifndef BELFRY_ACTORS_QUEUE_MESSAGE_READER_H
#define BELFRY_ACTORS_QUEUE_MESSAGE_READER_H

#include "actors/queue/rows/message_run.h"
#include "actors/queue/rows/topic.h"

/* What follows tid and number in a key; that of a single message ends there. A run and its marks have the number of
 * its last message, and the marks come first. So one seek finds the row of any number, and says whether it has marks.
 */
enum message_row { MESSAGE_ROW_SINGLE = 0, MESSAGE_ROW_MARKS = 'e', MESSAGE_ROW_RUN = 'r' };
struct queue_key message_row_key(uint64_t tid, uint64_t number, enum message_row type);
/* Takes a whole key. Errors: ERR_CORRUPT. */
enum err message_row_parse(struct bytes key, uint64_t *out_number, enum message_row *out_type) MUST_USE;

/* MESSAGE_ROW_MARKS. */
struct run_marks {
    uint64_t erased;  /* bit n: the run's n-th message */
    int64_t split_at; /* its TIME_SPLIT */
};
/* Errors: ERR_CORRUPT. */
enum err run_marks_read(struct bytes row, struct run_marks *out) MUST_USE;

/* It remembers the last run, so that neighbouring messages cost one lookup and one checksum. Set rows and tid, and
 * leave the rest zero. A message borrows from the reader or the rows: it is good until the next read or write. */
struct message_reader {
    struct rows *rows;
    uint64_t tid;
    struct arena *arena; /* set it if rows are written between reads: the run is then a copy */
    uint8_t *copy;
    size_t copy_cap;
    size_t bytes_read;      /* from rows; the owner may reset it */
    struct message_run run; /* count 0: none */
    struct run_marks marks; /* of that run; zeros: it has none */
};
/* Finds the first message with the number `from` or a greater one. Errors: ERR_NOT_FOUND. */
enum err message_reader_seek(struct message_reader *reader, uint64_t from, uint64_t *out_number,
                             struct queue_message *out) MUST_USE;
/* Errors: ERR_NOT_FOUND. */
enum err message_reader_get(struct message_reader *reader, uint64_t number, struct queue_message *out) MUST_USE;
/* Whether the number is one of the reader's run, erased or not. */
static inline bool message_reader_covers(const struct message_reader *reader, uint64_t number)
{
    return number >= reader->run.first && number - reader->run.first < reader->run.count;
}
/* Makes the run with that number the reader's. Errors: ERR_NOT_FOUND. */
enum err message_reader_open_run(struct message_reader *reader, uint64_t number) MUST_USE;

/* As message_reader_get, for one message. It is good until the next write. */
enum err queue_message_find(struct rows *rows, uint64_t tid, uint64_t number, struct queue_message *out) MUST_USE;

#endif
