#include "node/logs/history.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/logs/history_files.h"

enum { FILE_BYTES_MIN = 1024 * 1024, FILES = 128, DISK_SHARE = 10, PLACE_BITS = 20, PAGE_BYTES = 512 * 1024 };
_Static_assert(BLOCK_MAX <= 1 << PLACE_BITS, "a place has room for the line's place in its block");

struct history {
    struct log_keeper keeper;
    struct history_options options;
    char dir[PATH_MAX - 64];
    struct block_packer *packer;
    uint64_t file; /* number of the newest file; 0: none yet */
    uint64_t file_bytes, file_most;
    pthread_mutex_t mutex; /* of the tail */
    struct buf tail;
    uint64_t number; /* of the block that the tail becomes; the first one is 1 */
};

/* ---- room ---- */

static bool has_room(const struct history *history, uint64_t *out_disk)
{
    struct statvfs disk;
    if (statvfs(history->dir, &disk) != 0) {
        return false;
    }
    *out_disk = (uint64_t)disk.f_blocks * disk.f_frsize;
    return (uint64_t)disk.f_bavail * disk.f_frsize > history->options.spare_bytes;
}

/* Deletes files that are too much or too old, the oldest first. Returns false if there is no room for more. */
static bool make_room(struct history *history)
{
    struct history_files files;
    char path[PATH_MAX];
    uint64_t disk = 0, bytes = 0;
    bool room = has_room(history, &disk);
    uint64_t most = history->options.keep_bytes < disk / DISK_SHARE ? history->options.keep_bytes : disk / DISK_SHARE;
    int64_t oldest_ms = clock_wall_ms(history->options.clock) - history->options.keep_ms;
    history_files_list(history->dir, &files);
    for (unsigned i = 0; i < files.len; i++) {
        bytes += files.list[i].bytes;
    }
    for (unsigned i = files.len; i > 0; i--) { /* the oldest is the last */
        const struct history_file *file = &files.list[i - 1];
        if (room && bytes <= most && file->written_ms >= oldest_ms) {
            break;
        }
        history_file_path(history->dir, file->number, path);
        (void)unlink(path);
        bytes -= file->bytes;
        history->file = i == 1 ? 0 : history->file;
        room = has_room(history, &disk);
    }
    history_files_free(&files);
    return room;
}

/* ---- the tail ---- */

static void open_tail(struct history *history)
{
    char path[PATH_MAX];
    history_tail_path(history->dir, history->number, path);
    history->keeper.fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
}

static void close_tail(struct history *history)
{
    int fd = history->keeper.fd;
    history->keeper.fd = -1;
    if (fd >= 0) {
        (void)close(fd);
    }
}

static bool append(int fd, struct bytes text)
{
    return write(fd, text.ptr, text.len) == (ssize_t)text.len;
}

/* Writes the tail as a block. If that fails, the block is lost, and the next one begins a new file. */
static void seal(struct history *history)
{
    char path[PATH_MAX];
    struct buf block = {0};
    uint64_t number = history->number;
    if (make_room(history)) {
        block_pack(history->packer, number, buf_bytes(&history->tail), &block);
        if (history->file == 0 || history->file_bytes >= history->file_most) {
            history->file = number;
            history->file_bytes = 0;
        }
        history_file_path(history->dir, history->file, path);
        int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
        bool good = fd >= 0 && append(fd, buf_bytes(&block));
        history->file_bytes = good ? history->file_bytes + block.len : UINT64_MAX;
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    buf_free(&block);
    CHECK(pthread_mutex_lock(&history->mutex) == 0);
    history->tail.len = 0;
    history->number++;
    CHECK(pthread_mutex_unlock(&history->mutex) == 0);
    close_tail(history);
    open_tail(history);
    history_tail_path(history->dir, number, path);
    (void)unlink(path);
}

/* Takes lines until the tail is full. */
static struct bytes fill(struct history *history, struct bytes *lines)
{
    struct bytes part = *lines;
    size_t room = history->tail.len < BLOCK_BYTES ? BLOCK_BYTES - history->tail.len : 0;
    if (part.len > room) {
        const uint8_t *end = room == 0 ? NULL : memrchr(part.ptr, '\n', room);
        part.len = end == NULL ? 0 : (size_t)(end - part.ptr) + 1;
    }
    *lines = bytes_of(lines->ptr + part.len, lines->len - part.len);
    return part;
}

static void take(struct log_keeper *keeper, struct bytes lines)
{
    struct history *history = container_of(keeper, struct history, keeper);
    uint64_t disk;
    while (lines.len > 0) {
        struct bytes part = fill(history, &lines);
        if (part.len == 0 && history->tail.len == 0) { /* no line of ours is so long */
            (void)bytes_cut(&lines, '\n');
            continue;
        }
        CHECK(pthread_mutex_lock(&history->mutex) == 0);
        buf_add_bytes(&history->tail, part);
        CHECK(pthread_mutex_unlock(&history->mutex) == 0);
        if (lines.len > 0) {
            seal(history); /* which deletes the tail's file, so this part need not go there */
        } else if (keeper->fd >= 0 && part.len > 0 && has_room(history, &disk)) {
            (void)append(keeper->fd, part);
        }
    }
}

/* ---- start and end ---- */

/* Finds where the last run stopped. What a crash has cut off there is passed over. */
static void find_end(struct history *history)
{
    struct history_files files;
    struct block_head head;
    uint64_t tail = history_tails_newest(history->dir);
    history->number = tail == 0 ? 1 : tail;
    history_files_list(history->dir, &files);
    if (files.len == 0) {
        history_files_free(&files);
        return;
    }
    struct history_reader reader;
    history->file = files.list[0].number;
    history->number = history->number > history->file ? history->number : history->file;
    history->file_bytes = UINT64_MAX;
    if (history_reader_open(&reader, history->dir, history->file)) {
        while (history_reader_head(&reader, &head)) {
            history->number = history->number > head.number ? history->number : head.number + 1;
        }
        history->file_bytes = reader.at == reader.bytes ? reader.at : UINT64_MAX; /* torn: begin another file */
        history_reader_close(&reader);
    }
    history_files_free(&files);
}

struct history *history_new(const struct history_options *options)
{
    struct history *history = mem_zalloc(sizeof *history);
    char path[PATH_MAX];
    history->options = *options;
    history->keeper = (struct log_keeper){take, -1};
    history->file_most = options->keep_bytes / FILES;
    history->file_most = history->file_most < FILE_BYTES_MIN ? FILE_BYTES_MIN : history->file_most;
    (void)snprintf(history->dir, sizeof history->dir, "%s", options->dir);
    if (mkdir(options->dir, 0750) != 0 && errno != EEXIST) {
        free(history);
        return NULL;
    }
    find_end(history);
    history_tail_path(history->dir, history->number, path);
    history_tail_read(path, &history->tail);
    history_tails_delete(history->dir, history->number);
    history->packer = block_packer_new();
    CHECK(pthread_mutex_init(&history->mutex, NULL) == 0);
    (void)make_room(history);
    open_tail(history);
    return history;
}

void history_free(struct history *history)
{
    if (history != NULL) {
        close_tail(history);
        block_packer_free(history->packer);
        buf_free(&history->tail);
        (void)pthread_mutex_destroy(&history->mutex);
        free(history);
    }
}

struct log_keeper *history_keeper(struct history *history)
{
    return &history->keeper;
}

/* ---- searches ---- */

#define LAST_MS 253402300799999 /* of the year 9999 */

struct search {
    const struct history *history;
    const struct history_ask *ask;
    struct history_found *out;
    char since[WHEN_TEXT_BYTES], until[WHEN_TEXT_BYTES];
    unsigned found;
    struct buf packed, lines; /* of the block that is read */
};

/* A block whose lines may fit. */
struct spot {
    uint64_t at; /* behind the head */
    struct block_head head;
};

static void note_reached(struct search *search, uint64_t place, const char *when)
{
    char *at = search->out->reached_at;
    search->out->reached = place;
    if (at[0] == 0 || memcmp(when, at, WHEN_TEXT_BYTES) < 0) {
        memcpy(at, when, WHEN_TEXT_BYTES);
    }
}

static void add_found(struct search *search, uint64_t place, struct bytes line)
{
    uint32_t len = (uint32_t)line.len;
    buf_add(&search->out->lines, &place, sizeof place);
    buf_add(&search->out->lines, &len, sizeof len);
    buf_add_bytes(&search->out->lines, line);
    search->found++;
    note_reached(search, place, line_when(line));
}

static bool is_within(const struct search *search, uint64_t place, const char *when)
{
    return place >= search->ask->from && place < search->ask->below &&
           memcmp(when, search->since, WHEN_TEXT_BYTES) >= 0 && memcmp(when, search->until, WHEN_TEXT_BYTES) < 0;
}

/* Goes through a block's lines, the last one first. Returns false if the page is full. */
static bool search_lines(struct search *search, uint64_t number, struct bytes lines)
{
    while (lines.len > 0) {
        const uint8_t *before = memrchr(lines.ptr, '\n', lines.len - 1);
        size_t at = before == NULL ? 0 : (size_t)(before - lines.ptr) + 1;
        struct bytes line = bytes_of(lines.ptr + at, lines.len - at - 1);
        uint64_t place = number << PLACE_BITS | at;
        lines.len = at;
        if (is_within(search, place, line_when(line)) && log_query_fits(search->ask->query, line)) {
            add_found(search, place, line);
            if (search->found == search->ask->most || search->out->lines.len >= PAGE_BYTES) {
                return false;
            }
        }
    }
    return true;
}

/* Whether lines of a block may fit, by its head alone. */
static bool may_fit(const struct search *search, const struct block_head *head)
{
    return (head->number + 1) << PLACE_BITS > search->ask->from && head->number << PLACE_BITS < search->ask->below &&
           memcmp(head->last, search->since, WHEN_TEXT_BYTES) >= 0 &&
           memcmp(head->first, search->until, WHEN_TEXT_BYTES) < 0 && block_may_have(head, search->ask->query);
}

/* Returns false if the page is full or the time is over. A block that cannot be read has no lines. */
static bool search_block(struct search *search, int fd, const struct spot *spot)
{
    const struct block_head *head = &spot->head;
    search->packed.len = 0;
    ssize_t n = pread(fd, buf_room(&search->packed, head->packed), head->packed, (off_t)spot->at);
    if (n == (ssize_t)head->packed &&
        block_unpack(head, bytes_of(search->packed.ptr, head->packed), &search->lines) == OK &&
        log_query_may_fit(search->ask->query, buf_bytes(&search->lines)) &&
        !search_lines(search, head->number, buf_bytes(&search->lines))) {
        return false;
    }
    note_reached(search, head->number << PLACE_BITS, head->first);
    return clock_boot_ms(search->history->options.clock) < search->ask->stop_ms;
}

/* Reads the heads from the first to the last, and then the blocks from the last to the first. */
static bool search_file(struct search *search, uint64_t file, uint64_t tail)
{
    struct history_reader reader;
    struct spot spot;
    struct buf spots = {0};
    bool goes_on = true;
    if (!history_reader_open(&reader, search->history->dir, file)) {
        return true; /* it was deleted */
    }
    while (history_reader_head(&reader, &spot.head)) {
        spot.at = reader.at - spot.head.packed;
        if (spot.head.number < tail && may_fit(search, &spot.head)) {
            buf_add(&spots, &spot, sizeof spot);
        }
    }
    for (size_t i = spots.len; i > 0 && goes_on; i -= sizeof spot) {
        memcpy(&spot, spots.ptr + i - sizeof spot, sizeof spot);
        goes_on = search_block(search, reader.fd, &spot);
    }
    buf_free(&spots);
    history_reader_close(&reader);
    return goes_on;
}

static bool search_files(struct search *search, uint64_t tail)
{
    struct history_files files;
    bool goes_on = true;
    history_files_list(search->history->dir, &files);
    for (unsigned i = 0; i < files.len && goes_on; i++) {
        const struct history_file *file = &files.list[i];
        if (file->written_ms < search->ask->since_ms ||
            (i > 0 && files.list[i - 1].number << PLACE_BITS <= search->ask->from)) {
            break; /* this file and those before it are too old */
        }
        if (file->number << PLACE_BITS < search->ask->below) {
            goes_on = search_file(search, file->number, tail);
        }
    }
    history_files_free(&files);
    return goes_on;
}

void history_search(struct history *history, const struct history_ask *ask, struct history_found *out)
{
    struct search search = {.history = history, .ask = ask, .out = out};
    *out = (struct history_found){0};
    when_format(ask->since_ms < LAST_MS ? ask->since_ms : LAST_MS, search.since);
    when_format(ask->until_ms < LAST_MS ? ask->until_ms : LAST_MS, search.until);
    CHECK(pthread_mutex_lock(&history->mutex) == 0);
    uint64_t number = history->number;
    buf_add_bytes(&search.lines, buf_bytes(&history->tail));
    CHECK(pthread_mutex_unlock(&history->mutex) == 0);
    out->end = number << PLACE_BITS | search.lines.len;
    if (search_lines(&search, number, buf_bytes(&search.lines)) && search_files(&search, number)) {
        out->reached = 0;
    }
    buf_free(&search.packed);
    buf_free(&search.lines);
}

void history_found_close(struct history_found *found)
{
    buf_free(&found->lines);
}

bool history_next(struct bytes *lines, uint64_t *out_place, struct bytes *out_line)
{
    uint32_t len;
    if (lines->len < sizeof *out_place + sizeof len) {
        return false;
    }
    memcpy(out_place, lines->ptr, sizeof *out_place);
    memcpy(&len, lines->ptr + sizeof *out_place, sizeof len);
    size_t head = sizeof *out_place + sizeof len;
    if (len > lines->len - head) {
        return false;
    }
    *out_line = bytes_of(lines->ptr + head, len);
    *lines = bytes_of(lines->ptr + head + len, lines->len - head - len);
    return true;
}
