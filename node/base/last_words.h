/* What a process says when a CHECK ends it (check.h). */
#ifndef BELFRY_BASE_LAST_WORDS_H
#define BELFRY_BASE_LAST_WORDS_H

/* Gets what the failed CHECK has found; without it that goes to stderr. The process ends as soon as it returns. */
typedef void check_last_words(const char *text);
void check_say_last(check_last_words *say);

/* Runs before the last words, and returns unless the failure is trapped (check_trap.h). */
typedef void check_unwinder(const char *text);
void check_set_unwinder(check_unwinder *unwind);

/* Logs an error with the fields of the fatal line, for a failed CHECK that the process survives (check_trap.h). */
struct log;
void log_failed_check(struct log *log, const char *msg, const char *text);

/* Sets what runs first when a CHECK or a fatal signal ends the process (log_last_words). It must be async-signal-safe.
 */
typedef void log_fatal_handler(void);
void log_on_fatal(log_fatal_handler *handler);

/* Runs when mem_alloc or a relative fails, before the last words. A command whose memory depends on its input can end
 * the process here. It must not allocate. */
typedef void mem_exhausted(void);
void mem_on_exhaustion(mem_exhausted *end);

#endif
