/* One program's run, in the process that lives for it alone. */
#ifndef BELFRY_SCRIPTS_SANDBOX_H
#define BELFRY_SCRIPTS_SANDBOX_H

#include "actors/parcels/script.h"
#include "node/modules/scripts/limits.h"

/* What the process leaves, in memory that it shares with the runner. */
struct sandbox_answer {
    uint32_t len;                           /* 0: it ended without a word */
    uint8_t packed[LIMIT_SCRIPT_JOB_BYTES]; /* struct script_result */
};

/* From here on the process can compute, have memory, and end; any other system call kills it (SIGSYS). It is also
 * killed when its processor time is over (SIGPROF). process_bytes: of memory it has so much already. */
void sandbox_close_door(uint64_t process_bytes);
/* Runs the job, answers, and ends the process. */
_Noreturn void sandbox_run(struct bytes packed_job, uint64_t process_bytes, struct sandbox_answer *answer);

#endif
