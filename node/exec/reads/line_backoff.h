/* Randomized exponential back-off for lines that compete for the same messages.
 *
 * Each worker of each node has its own line, and a touch wakes all of them. If they all sent a command, one job would
 * cost a log entry for each. So a line that has lost such a race delays its next turn, and then checks the rows before
 * it asks. By then the winner's command has usually been applied.
 *
 * A loss multiplies the line's window by 8, and a win takes a quarter off. So until a window reaches its bound, a line
 * loses less often than it wins, whatever the number of lines. A line without rivals is never delayed. */
#ifndef BELFRY_EXEC_READS_LINE_BACKOFF_H
#define BELFRY_EXEC_READS_LINE_BACKOFF_H

#include <stdint.h>
#include <sys/param.h>

enum { LINE_WINDOW_MS_MIN = 2, LINE_WINDOW_MS_MAX = 64 };

/* It outlasts its line, which ends soon after its last long poll. */
struct line_backoff {
    uint32_t owner; /* a hash of the line's id and name */
    uint16_t wins;  /* wraps around */
    uint8_t window_ms;
    uint8_t race_ms; /* how long the last lost race took */
};

static inline void line_backoff_win(struct line_backoff *backoff)
{
    backoff->wins++;
    backoff->window_ms = (uint8_t)(backoff->window_ms * 3 / 4);
}

static inline void line_backoff_lose(struct line_backoff *backoff, int64_t race_ms)
{
    backoff->race_ms = (uint8_t)MIN(LINE_WINDOW_MS_MIN + race_ms, LINE_WINDOW_MS_MAX);
    backoff->window_ms = (uint8_t)MIN(MAX(8 * backoff->window_ms, 2 * backoff->race_ms), LINE_WINDOW_MS_MAX);
}

#endif
