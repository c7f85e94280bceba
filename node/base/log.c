#include "node/base/log.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/activity.h"
#include "node/base/cond.h"
#include "node/base/json_out.h"
#include "node/base/last_words.h"
#include "node/base/log_mask.h"
#include "node/base/url_secrets.h"
#include "node/base/when.h"

enum { FLUSH_BYTES = 256 * 1024, PENDING_MAX = 8 * 1024 * 1024, ROTATE_BYTES = 64 * 1024 * 1024, ROTATE_KEEP = 5 };
enum { GATHER_NS = 100000000, FLUSH_WAIT_NS = 2000000000 }; /* cond_deadline */

struct log {
    pthread_mutex_t mutex; /* of what callers and the thread share */
    pthread_cond_t wake, written_out;
    struct buf pending;
    uint64_t added, done; /* bytes so far */
    uint64_t lost;        /* lines that did not fit, since the last one that says so */
    bool urgent, stopping;

    pthread_mutex_t file; /* of what is written to; taken before `mutex` */
    struct log_keeper *keeper;
    struct buf taken; /* what the thread writes */
    char *path;       /* NULL: stderr */
    int fd;
    int64_t written; /* bytes in the present file */

    pthread_t thread;
    atomic_uint level; /* enum log_level */
    struct clock *clock;
    struct log_mask mask;
    char node[64];
    struct {
        char text[128];
        size_t len;
    } after_time[LOG_ERROR + 1]; /* by level: what a line has between its time and its message */
};

static struct log *_Atomic speaker; /* has the last words of a process that ends by a fault */

static const char *const level_names[] = {"debug", "info", "warn", "error"};

bool log_level_parse(const char *name, enum log_level *out)
{
    for (unsigned i = 0; i < ARRAY_LEN(level_names); i++) {
        if (strcmp(name, level_names[i]) == 0) {
            *out = (enum log_level)i;
            return true;
        }
    }
    return false;
}

static bool open_file(struct log *log)
{
    log->fd = open(log->path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
    struct stat st;
    log->written = log->fd >= 0 && fstat(log->fd, &st) == 0 ? st.st_size : 0;
    return log->fd >= 0;
}

static void *log_main(void *arg);

struct log *log_new(const char *path, enum log_level level, struct clock *clock)
{
    struct log *log = mem_zalloc(sizeof *log);
    CHECK(pthread_mutex_init(&log->mutex, NULL) == 0 && pthread_mutex_init(&log->file, NULL) == 0);
    cond_init(&log->wake);
    cond_init(&log->written_out);
    log->level = level;
    log->clock = clock;
    log_set_node(log, "");
    log->fd = STDERR_FILENO;
    if (path != NULL) {
        log->path = mem_copy(path, strlen(path) + 1);
        if (!open_file(log)) {
            free(log->path);
            free(log);
            return NULL;
        }
    }
    CHECK(pthread_create(&log->thread, NULL, log_main, log) == 0);
    return log;
}

void log_set_node(struct log *log, const char *node)
{
    (void)snprintf(log->node, sizeof log->node, "%s", node);
    for (size_t i = 0; i < ARRAY_LEN(level_names); i++) {
        log->after_time[i].len =
            (size_t)snprintf(log->after_time[i].text, sizeof log->after_time[i].text,
                             "\",\"level\":\"%s\",\"node\":\"%s\",\"msg\":\"", level_names[i], log->node);
    }
}

void log_set_mask(struct log *log, const struct log_mask *mask)
{
    log->mask = *mask;
}

const struct log_mask *log_mask_of(const struct log *log)
{
    return &log->mask;
}

static void rotate(struct log *log)
{
    char from[4096], to[4096];
    struct stat st;
    log->written = 0;
    if (fstat(log->fd, &st) != 0 || !S_ISREG(st.st_mode)) {
        return; /* /dev/null, or a pipe */
    }
    for (int i = ROTATE_KEEP - 1; i >= 1; i--) {
        (void)snprintf(from, sizeof from, "%s.%d", log->path, i);
        (void)snprintf(to, sizeof to, "%s.%d", log->path, i + 1);
        (void)rename(from, to);
    }
    (void)snprintf(to, sizeof to, "%s.1", log->path);
    (void)rename(log->path, to);
    int old = log->fd;
    if (open_file(log)) {
        (void)close(old);
    } else {
        log->fd = old; /* rather write on to the renamed file than lose lines */
    }
}

static void write_all(int fd, struct bytes text)
{
    while (text.len > 0) {
        ssize_t n = write(fd, text.ptr, text.len);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            break; /* a log that cannot be written must not stop the node */
        }
        text = bytes_of(text.ptr + n, text.len - (size_t)n);
    }
}

/* ---- the thread ---- */

/* Takes what has gathered. Returns false if the log ends and nothing is left. */
static bool take(struct log *log, uint64_t *out_lost, uint64_t *out_upto)
{
    CHECK(pthread_mutex_lock(&log->mutex) == 0);
    while (log->pending.len == 0 && !log->stopping) {
        CHECK(pthread_cond_wait(&log->wake, &log->mutex) == 0);
    }
    struct timespec until = cond_deadline(GATHER_NS);
    while (!log->urgent && !log->stopping && pthread_cond_timedwait(&log->wake, &log->mutex, &until) == 0) {
    }
    struct buf empty = log->taken;
    log->taken = log->pending;
    log->pending = empty;
    *out_lost = log->lost;
    *out_upto = log->added;
    log->lost = 0;
    log->urgent = false;
    CHECK(pthread_mutex_unlock(&log->mutex) == 0);
    return log->taken.len > 0;
}

static void write_out(struct log *log)
{
    write_all(log->fd, buf_bytes(&log->taken));
    log->written += (int64_t)log->taken.len;
    if (log->path != NULL && log->written >= ROTATE_BYTES) {
        rotate(log);
    }
    if (log->keeper != NULL) {
        log->keeper->take(log->keeper, buf_bytes(&log->taken));
    }
    log->taken.len = 0;
}

static void *log_main(void *arg)
{
    struct log *log = arg;
    uint64_t lost, upto;
    (void)pthread_setname_np(pthread_self(), "log");
    while (take(log, &lost, &upto)) {
        CHECK(pthread_mutex_lock(&log->file) == 0);
        write_out(log);
        CHECK(pthread_mutex_unlock(&log->file) == 0);
        CHECK(pthread_mutex_lock(&log->mutex) == 0);
        log->done = upto;
        CHECK(pthread_cond_broadcast(&log->written_out) == 0);
        CHECK(pthread_mutex_unlock(&log->mutex) == 0);
        if (lost > 0) {
            log_text(log, LOG_WARN, "log lines dropped", "%llu, because the log's output was too slow",
                     (unsigned long long)lost);
        }
    }
    return NULL;
}

void log_flush(struct log *log)
{
    struct timespec until = cond_deadline(FLUSH_WAIT_NS);
    CHECK(pthread_mutex_lock(&log->mutex) == 0);
    uint64_t wanted = log->added;
    log->urgent = true;
    CHECK(pthread_cond_signal(&log->wake) == 0);
    while (log->done < wanted && pthread_cond_timedwait(&log->written_out, &log->mutex, &until) == 0) {
    }
    CHECK(pthread_mutex_unlock(&log->mutex) == 0);
}

uint64_t log_begin_flush(struct log *log)
{
    CHECK(pthread_mutex_lock(&log->mutex) == 0);
    uint64_t position = log->added;
    if (log->pending.len > 0) {
        log->urgent = true;
        CHECK(pthread_cond_signal(&log->wake) == 0);
    }
    CHECK(pthread_mutex_unlock(&log->mutex) == 0);
    return position;
}

bool log_is_flushed(struct log *log, uint64_t position)
{
    CHECK(pthread_mutex_lock(&log->mutex) == 0);
    bool is_flushed = log->done >= position;
    CHECK(pthread_mutex_unlock(&log->mutex) == 0);
    return is_flushed;
}

void log_keep(struct log *log, struct log_keeper *keeper)
{
    log_flush(log);
    CHECK(pthread_mutex_lock(&log->file) == 0);
    log->keeper = keeper;
    CHECK(pthread_mutex_unlock(&log->file) == 0);
}

bool log_reopen(struct log *log, const char *path, enum log_level level)
{
    log_flush(log);
    CHECK(pthread_mutex_lock(&log->file) == 0);
    int old_fd = log->fd;
    char *old_path = log->path;
    log->fd = STDERR_FILENO;
    log->path = path == NULL ? NULL : mem_copy(path, strlen(path) + 1);
    bool good = path == NULL || open_file(log);
    if (!good) {
        free(log->path);
        log->path = old_path;
        log->fd = old_fd;
    } else {
        free(old_path);
        if (old_fd != STDERR_FILENO) {
            (void)close(old_fd);
        }
    }
    atomic_store(&log->level, level);
    CHECK(pthread_mutex_unlock(&log->file) == 0);
    return good;
}

void log_free(struct log *log)
{
    if (log == NULL) {
        return;
    }
    struct log *own = log;
    (void)atomic_compare_exchange_strong(&speaker, &own, NULL);
    CHECK(pthread_mutex_lock(&log->mutex) == 0);
    log->stopping = true;
    CHECK(pthread_cond_signal(&log->wake) == 0);
    CHECK(pthread_mutex_unlock(&log->mutex) == 0);
    CHECK(pthread_join(log->thread, NULL) == 0);
    if (log->path != NULL && log->fd >= 0) {
        (void)close(log->fd);
    }
    free(log->path);
    buf_free(&log->pending);
    buf_free(&log->taken);
    (void)pthread_cond_destroy(&log->wake);
    (void)pthread_cond_destroy(&log->written_out);
    (void)pthread_mutex_destroy(&log->mutex);
    (void)pthread_mutex_destroy(&log->file);
    free(log);
}

int64_t log_now_ms(const struct log *log)
{
    return clock_wall_ms(log->clock);
}

bool log_wants(const struct log *log, enum log_level level)
{
    return level >= atomic_load_explicit(&log->level, memory_order_relaxed);
}

/* Each thread has a small line buffer for its whole life; a pthread key frees it. */
static pthread_key_t line_key;
static pthread_once_t line_once = PTHREAD_ONCE_INIT;

static void line_free(void *ptr)
{
    struct buf *buf = ptr;
    buf_free(buf);
    free(buf);
}

static void line_key_make(void)
{
    CHECK(pthread_key_create(&line_key, line_free) == 0);
}

static struct buf *line_buf(void)
{
    CHECK(pthread_once(&line_once, line_key_make) == 0);
    struct buf *buf = pthread_getspecific(line_key);
    if (buf == NULL) {
        buf = mem_zalloc(sizeof *buf);
        CHECK(pthread_setspecific(line_key, buf) == 0);
    }
    buf->len = 0;
    return buf;
}

struct log_line log_begin(struct log *log, enum log_level level, const char *msg)
{
    struct log_line line = {log, line_buf(), level};
    buf_add_lit(line.buf, "{\"ts\":\"");
    when_format(log_now_ms(log), (char *)buf_room(line.buf, WHEN_TEXT_BYTES));
    line.buf->len += WHEN_TEXT_BYTES;
    buf_add(line.buf, log->after_time[level].text, log->after_time[level].len);
    buf_add_str(line.buf, msg);
    buf_add_char(line.buf, '"');
    return line;
}

void log_str(struct log_line *line, const char *name, struct bytes value)
{
    json_out_text(line->buf, name, value);
}

void log_word(struct log_line *line, const char *name, struct bytes value)
{
    json_out_word(line->buf, name, value);
}

void log_person(struct log_line *line, const char *name, struct bytes value)
{
    char room[LOG_MASKED_BYTES];
    log_str(line, name, log_mask_person(&line->log->mask, value, room));
}

void log_remote(struct log_line *line, const char *name, struct bytes value)
{
    char room[LOG_MASKED_BYTES];
    log_str(line, name, log_mask_remote(&line->log->mask, value, room));
}

void log_int(struct log_line *line, const char *name, int64_t value)
{
    json_out_int(line->buf, name, value);
}

void log_ms(struct log_line *line, const char *name, int64_t ns)
{
    int64_t us = ns / 1000;
    char decimals[4] = {'.', (char)('0' + us % 1000 / 100), (char)('0' + us % 100 / 10), (char)('0' + us % 10)};
    log_int(line, name, us / 1000);
    buf_add(line->buf, decimals, sizeof decimals);
}

void log_end(struct log_line *line)
{
    struct log *log = line->log;
    if (!log_wants(log, line->level)) {
        return;
    }
    buf_add_lit(line->buf, "}\n");
    CHECK(pthread_mutex_lock(&log->mutex) == 0);
    bool first = log->pending.len == 0, fits = log->pending.len + line->buf->len <= PENDING_MAX;
    if (fits) {
        buf_add_bytes(&log->pending, buf_bytes(line->buf));
        log->added += line->buf->len;
    } else {
        log->lost++;
    }
    bool urgent = !log->urgent && (line->level >= LOG_WARN || log->pending.len >= FLUSH_BYTES);
    log->urgent = log->urgent || urgent;
    CHECK(pthread_mutex_unlock(&log->mutex) == 0);
    if (first || urgent) {
        CHECK(pthread_cond_signal(&log->wake) == 0);
    }
}

void log_text(struct log *log, enum log_level level, const char *msg, const char *fmt, ...)
{
    if (!log_wants(log, level)) {
        return;
    }
    char text[1024];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    struct log_line line = log_begin(log, level, msg);
    struct buf detail = {0};
    buf_add_str(&detail, text);
    if (strstr(text, "://") != NULL) {
        url_hide_secrets(&detail, 0);
    }
    log_str(&line, "detail", detail.len > 0 ? buf_bytes(&detail) : BYTES_LIT(""));
    log_end(&line);
    buf_free(&detail);
}

/* ---- the end by a fault: nothing here allocates or waits ---- */

enum { CALLERS_MAX = 48, LAST_BYTES = 4096, FACT_BYTES = 160 };

static void add_escaped(char *to, size_t cap, const char *text)
{
    size_t at = strlen(to);
    for (; *text != 0 && at + 3 < cap; text++) {
        if (*text == '"' || *text == '\\') {
            to[at++] = '\\';
        }
        to[at++] = *text < ' ' ? ' ' : *text;
    }
    to[at] = 0;
}

/* The callers as addresses within the binary, for addr2line; those in libraries are left out. */
static void add_callers(char *to, size_t cap)
{
    extern const char __executable_start[], etext[];
    void *callers[CALLERS_MAX];
    int len = backtrace(callers, CALLERS_MAX);
    size_t at = strlen(to);
    for (int i = 0; i < len && at + 24 < cap; i++) {
        uintptr_t caller = (uintptr_t)callers[i], begin = (uintptr_t)__executable_start;
        if (caller >= begin && caller < (uintptr_t)etext) {
            at += (size_t)snprintf(to + at, cap - at, " 0x%lx", (unsigned long)(caller - begin));
        }
    }
}

static void add_fact(char *to, size_t cap, const char *name, struct bytes value)
{
    char text[FACT_BYTES], escaped[FACT_BYTES] = "";
    size_t at = strlen(to);
    if (value.len > 0) {
        (void)snprintf(text, sizeof text, "%.*s", (int)value.len, (const char *)value.ptr);
        add_escaped(escaped, sizeof escaped, text);
        (void)snprintf(to + at, cap - at, ",\"%s\":\"%s\"", name, escaped);
    }
}

static void add_activity(char *to, size_t cap)
{
    struct activity_facts facts = activity_describe();
    size_t at = strlen(to);
    if (facts.entry != 0) {
        (void)snprintf(to + at, cap - at, ",\"partition\":%u,\"entry\":%llu", facts.partition,
                       (unsigned long long)facts.entry);
    }
    add_fact(to, cap, "during", facts.is_rehearsal ? BYTES_LIT("rehearsal") : BYTES_NONE);
    add_fact(to, cap, "kind", bytes_str(facts.kind));
    add_fact(to, cap, "operation", bytes_str(facts.operation));
    add_fact(to, cap, "route", bytes_str(facts.route));
    add_fact(to, cap, "request_id", facts.request_id);
}

static void say_last(const char *why)
{
    static char line[LAST_BYTES];
    struct log *log = atomic_exchange(&speaker, NULL); /* the first fault alone */
    char ts[WHEN_TEXT_BYTES];
    if (log == NULL) {
        return;
    }
    when_format(log_now_ms(log), ts);
    (void)snprintf(line, sizeof line,
                   "{\"ts\":\"%.*s\",\"level\":\"error\",\"node\":\"%s\",\"msg\":\"%s\",\"detail\":\"", (int)sizeof ts,
                   ts, log->node, "fatal internal error");
    add_escaped(line, sizeof line / 2, why);
    (void)strcat(line, "\",\"stack\":\"");
    add_callers(line, sizeof line - 4);
    (void)strcat(line, "\"");
    add_activity(line, sizeof line - 2);
    (void)strcat(line, "}\n");
    const struct log_keeper *keeper = log->keeper;
    int fds[] = {log->fd, keeper == NULL ? -1 : keeper->fd};
    bool free = pthread_mutex_trylock(&log->mutex) == 0; /* else the lines of the last moment stay out */
    for (size_t i = 0; i < ARRAY_LEN(fds) && (i == 0 || fds[i] >= 0); i++) {
        write_all(fds[i], free ? buf_bytes(&log->pending) : BYTES_NONE);
        write_all(fds[i], bytes_str(line));
    }
}

static log_fatal_handler *_Atomic on_fatal;

void log_on_fatal(log_fatal_handler *handler)
{
    on_fatal = handler;
}

static void run_fatal_handler(void)
{
    log_fatal_handler *handler = on_fatal;
    if (handler != NULL) {
        handler();
    }
}

static void on_failed_check(const char *why)
{
    run_fatal_handler();
    activity_crashed();
    say_last(why);
}

static void on_fault(int number)
{
    char why[64] = "signal ";
    run_fatal_handler();
    (void)strcat(why, sigabbrev_np(number));
    if (number != SIGBUS) { /* that is a fault of the disk or the memory */
        activity_crashed();
    }
    say_last(why);
    (void)signal(number, SIG_DFL); /* not earlier: the same fault on another thread would end the process too soon */
    (void)raise(number);
}

void log_last_words(struct log *log)
{
    static const int faults[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT};
    void *first[1];
    (void)backtrace(first, 1); /* it loads a library the first time */
    atomic_store(&speaker, log);
    check_say_last(on_failed_check);
    mem_on_exhaustion(activity_excuse);
    for (size_t i = 0; i < ARRAY_LEN(faults); i++) {
        struct sigaction old, ours = {.sa_handler = on_fault, .sa_flags = SA_ONSTACK};
        if (sigaction(faults[i], NULL, &old) == 0 && old.sa_handler == SIG_DFL) { /* a sanitizer has its own */
            (void)sigaction(faults[i], &ours, NULL);
        }
    }
}

/* ---- a fault that the process survives ---- */

void log_failed_check(struct log *log, const char *msg, const char *text)
{
    char stack[LAST_BYTES / 2] = "", activity[LAST_BYTES / 2] = "";
    add_callers(stack, sizeof stack);
    add_activity(activity, sizeof activity);
    struct log_line line = log_begin(log, LOG_ERROR, msg);
    log_str(&line, "detail", bytes_str(text));
    log_str(&line, "stack", bytes_str(stack));
    buf_add_str(line.buf, activity);
    log_end(&line);
}
