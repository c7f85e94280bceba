/* Runs a command of belfry's own binary as a process beside the node, with a low priority, and waits for its end. One
 * thread runs commands; any thread may stop them. */
#ifndef BELFRY_BACKUP_PROCESS_H
#define BELFRY_BACKUP_PROCESS_H

#include <pthread.h>
#include <sys/types.h>

#include "node/backup/s3_account.h"
#include "node/base/check.h"
#include "node/loop/job_pool.h"

enum { BACKUP_SAID_BYTES = 512 };

/* The words that every command gets. s3: a struct s3_settings. */
#define BACKUP_PROCESS_OPTIONS(data, key_file, s3)                                                          \
    "--data", (data), "--key-file", (key_file), "--s3-endpoint", (s3).endpoint, "--s3-region", (s3).region, \
        "--s3-credentials-file", (s3).credentials_file, "--s3-addressing", (s3).addressing

struct backup_process {
    struct job_pool *pool;   /* not the node's, which waits for its threads */
    struct job_queue *queue; /* for the one job that runs commands */
    bool keeps_priority;
    pthread_mutex_t mutex; /* protects the members below */
    pid_t child;           /* 0: none runs */
    bool stopping;
};

void backup_process_init(struct backup_process *process, const char *thread_name);
/* Ends the command that runs, in order (SIGTERM), or after three seconds by force. Returns false if the job does not
 * end, as on a hung file system: then nothing that it uses may be freed. */
bool backup_process_close(struct backup_process *process) MUST_USE;
/* Sends the signal to the command that runs, if any. It starts with SIGHUP, SIGUSR1 and SIGUSR2 blocked. */
void backup_process_signal(struct backup_process *process, int number);
/* argv ends with NULL, and its first word is the command. file_max: no file that the command writes becomes larger; 0:
 * no bound. out_said gets the first lines that it printed as errors, or with all_output the first lines of all that it
 * printed. Returns whether its exit status was 0. */
bool backup_process_run(struct backup_process *process, const char *const *argv, uint64_t file_max, bool all_output,
                        char out_said[BACKUP_SAID_BYTES]) MUST_USE;

#endif
