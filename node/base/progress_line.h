/* The progress of a long command, as a line on standard error every two seconds.
 *
 * It is off unless the command turns it on, which it does on a terminal: cron mails whatever a job prints, and a node
 * takes the first lines of its backup process for the error. So code that a node shares may report its progress too. */
#ifndef BELFRY_BASE_PROGRESS_LINE_H
#define BELFRY_BASE_PROGRESS_LINE_H

#include <stdbool.h>

enum { PROGRESS_LINE_MS = 2000 };

/* The first line is due PROGRESS_LINE_MS later, so a short command prints none. */
void progress_line_enable(void);
/* For a caller whose line is costly to prepare. */
bool progress_line_is_due(void);
/* Prints the line if one is due, with blanks for all but printable ASCII. Any thread. */
void progress_line(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
