/* The node's own log: lines of JSON on stderr or in a rotated file, and in the node's history, if there is one. Any
 * thread may write: its line goes into a buffer, which a thread of the log's own writes out at once after a warning,
 * and otherwise ten times a second. Nobody else waits for a disk or a pipe; when those keep the thread waiting, and the
 * buffer is full, lines are lost, and the log says how many. Never write tokens, passwords or bodies into a line. */
#ifndef BELFRY_BASE_LOG_H
#define BELFRY_BASE_LOG_H

#include "node/base/bytes.h"
#include "node/base/clock.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };

struct log; /* opaque */
struct log_mask;

/* Gets all lines too, on the log's thread (node/logs/history.h). */
struct log_keeper {
    void (*take)(struct log_keeper *keeper, struct bytes lines);
    int fd; /* where last words go when the process ends by a fault; -1: nowhere */
};

/* With path NULL the log goes to stderr. A file is rotated to .1 … .5 when it has 64 MiB. Returns NULL if the file
 * cannot be opened. */
struct log *log_new(const char *path, enum log_level level, struct clock *clock);
void log_free(struct log *log);
/* Opens the log's file again, because it may have been renamed, or another file, and sets the level. Returns false if
 * the file cannot be opened; then the log goes on with the old one. */
bool log_reopen(struct log *log, const char *path, enum log_level level) MUST_USE;
/* Sets the node's name for the member `node`. The name is copied. */
void log_set_node(struct log *log, const char *node);
/* Waits until all lines so far are written, but not for long. Never call this on a worker. */
void log_flush(struct log *log);
/* The same for workers, which must not block. Returns the position after the lines so far. */
uint64_t log_begin_flush(struct log *log);
bool log_is_flushed(struct log *log, uint64_t position);
/* How people stand in the lines from now on. The log copies it. Call this before other threads write about people. */
void log_set_mask(struct log *log, const struct log_mask *mask);
const struct log_mask *log_mask_of(const struct log *log);
/* From now on this keeper gets the lines; NULL: nobody. Waits until the one before has had its last. */
void log_keep(struct log *log, struct log_keeper *keeper);
/* When a CHECK or a fatal signal ends the process, this log gets a line that says so, with the callers' addresses. */
void log_last_words(struct log *log);
/* The time that a line would have now. */
int64_t log_now_ms(const struct log *log);
bool log_wants(const struct log *log, enum log_level level);
bool log_level_parse(const char *name, enum log_level *out) MUST_USE;

/* One line: call log_begin, add the members, call log_end. Each thread has its own buffer. */
struct log_line {
    struct log *log;
    struct buf *buf;
    enum log_level level;
};
struct log_line log_begin(struct log *log, enum log_level level, const char *msg);
void log_str(struct log_line *line, const char *name, struct bytes value);
/* Writes our own text, such as names and ids, which needs no escaping. */
void log_word(struct log_line *line, const char *name, struct bytes value);
/* Writes somebody's name or mail address, or the address that he came from, as log_mask says (log_mask.h). */
void log_person(struct log_line *line, const char *name, struct bytes value);
void log_remote(struct log_line *line, const char *name, struct bytes value);
void log_int(struct log_line *line, const char *name, int64_t value);
void log_ms(struct log_line *line, const char *name, int64_t ns); /* milliseconds, 3 decimals */
void log_end(struct log_line *line);

/* Writes a line with one free text, the member `detail`. */
void log_text(struct log *log, enum log_level level, const char *msg, const char *fmt, ...) PRINTF_LIKE(4, 5);

#endif
