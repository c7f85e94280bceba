/* Serves a disk image through FUSE with the latency and limits of a cloud volume, and counts its reads.
 *
 * A cgroup's throttle adds no latency, so it hides the cost of serial reads. Here each request takes its turn under
 * the limits of IOPS and throughput, and completes one latency later; concurrent requests overlap. Like such a volume,
 * the disk has no volatile cache, so a flush is free. disk.py puts a loop device and ext4 on top. */
#define FUSE_USE_VERSION 31
#define _FILE_OFFSET_BITS 64 /* NOLINT(bugprone-reserved-identifier): libfuse requires it */
#include <errno.h>
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { SECOND_NS = 1000000000, LATENCY_NS = 1000000, IOPS = 3000, BYTES_PER_SECOND = 125000000, QUEUE_DEPTH = 64 };
enum { BLOCK_BYTES = 4096 };

/* The control file, which disk.py maps too. */
struct disk_control {
    _Atomic int64_t is_slow, reads, read_bytes, read_ns, watched_bytes;
    unsigned char is_watched[]; /* for each block: its reads count in `watched_bytes` too */
};

static struct disk_control *control;
static int image;
static pthread_mutex_t turn_lock = PTHREAD_MUTEX_INITIALIZER;
static int64_t next_turn_ns;

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * SECOND_NS + now.tv_nsec;
}

static void wait_for_completion(int64_t arrived_ns, size_t size)
{
    if (!control->is_slow) {
        return;
    }
    int64_t cost_ns = MAX(SECOND_NS / IOPS, (int64_t)size * SECOND_NS / BYTES_PER_SECOND);
    pthread_mutex_lock(&turn_lock);
    int64_t turn_ns = MAX(next_turn_ns, arrived_ns);
    next_turn_ns = turn_ns + cost_ns;
    pthread_mutex_unlock(&turn_lock);
    int64_t done_ns = turn_ns + MAX(LATENCY_NS, cost_ns);
    struct timespec done = {.tv_sec = done_ns / SECOND_NS, .tv_nsec = done_ns % SECOND_NS};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &done, NULL);
}

static int disk_read(const char *path, char *bytes, size_t size, off_t offset, struct fuse_file_info *file)
{
    (void)path, (void)file;
    int64_t arrived_ns = now_ns();
    ssize_t done = pread(image, bytes, size, offset);
    wait_for_completion(arrived_ns, size);
    control->reads++;
    control->read_bytes += (int64_t)size;
    for (off_t at = offset; at < offset + done; at += BLOCK_BYTES) {
        control->watched_bytes += control->is_watched[at / BLOCK_BYTES] ? BLOCK_BYTES : 0;
    }
    control->read_ns += now_ns() - arrived_ns;
    return done < 0 ? -EIO : (int)done;
}

static int disk_write(const char *path, const char *bytes, size_t size, off_t offset, struct fuse_file_info *file)
{
    (void)path, (void)file;
    int64_t arrived_ns = now_ns();
    ssize_t done = pwrite(image, bytes, size, offset);
    wait_for_completion(arrived_ns, size);
    return done < 0 ? -EIO : (int)done;
}

static int disk_getattr(const char *path, struct stat *status, struct fuse_file_info *file)
{
    (void)path, (void)file;
    return fstat(image, status) == 0 ? 0 : -errno;
}

static void *disk_init(struct fuse_conn_info *connection, struct fuse_config *config)
{
    (void)config;
    connection->max_background = connection->congestion_threshold = QUEUE_DEPTH;
    return NULL;
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        fputs("usage: bench_cold_disk IMAGE CONTROL_FILE MOUNT_FILE\n", stderr);
        return 2;
    }
    image = open(argv[1], O_RDWR | O_CLOEXEC);
    int control_file = open(argv[2], O_RDWR | O_CLOEXEC);
    control = mmap(NULL, (size_t)lseek(control_file, 0, SEEK_END), PROT_READ | PROT_WRITE, MAP_SHARED, control_file, 0);
    if (image < 0 || control == MAP_FAILED) {
        perror("bench_cold_disk: cannot open the image or the control file");
        return 1;
    }
    prctl(PR_SET_TIMERSLACK, 1);
    static const struct fuse_operations operations = {
        .init = disk_init, .getattr = disk_getattr, .read = disk_read, .write = disk_write};
    char foreground[] = "-f";
    char options[64];
    snprintf(options, sizeof options, "-oallow_other,max_threads=%d,max_idle_threads=%d", QUEUE_DEPTH, QUEUE_DEPTH);
    char *words[] = {argv[0], foreground, options, argv[3]};
    return fuse_main(sizeof words / sizeof *words, words, &operations, NULL);
}
