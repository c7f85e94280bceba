/* The bounds of a program's run. Each line says what happens when the bound is reached. */
#ifndef BELFRY_SCRIPTS_LIMITS_H
#define BELFRY_SCRIPTS_LIMITS_H

#define LIMIT_SCRIPT_STEPS 1000000                    /* instructions of Lua: the run fails */
#define LIMIT_SCRIPT_STEPS_EACH 1000                  /* so often they are counted */
#define LIMIT_SCRIPT_CPU_MS 100                       /* processor time, also in C: the run fails */
#define LIMIT_SCRIPT_RUN_MS 5000                      /* by the clock: the run fails */
#define LIMIT_SCRIPT_MEMORY_BYTES (8 * 1024 * 1024)   /* Lua's: "not enough memory" */
#define LIMIT_SCRIPT_PROCESS_BYTES (64 * 1024 * 1024) /* the process's, which only broken-out code reaches */
#define LIMIT_SCRIPT_JOB_BYTES (512 * 1024)           /* from a run: it fails */
#define LIMIT_SCRIPT_INPUT_BYTES (1028UL * 1024)      /* to a runner: the run fails */
#define LIMIT_PAGE_CPU_MS 1000                        /* processor time for a web page: it has no preview */
#define LIMIT_SCRIPT_WAITING 512                      /* runs that wait for a process: further ones fail, */
#define LIMIT_SCRIPT_WAITING_EACH 16                  /* and those of one account, */
#define LIMIT_SCRIPT_WAIT_MS 2000                     /* and those that have waited for so long */

#endif
