/* Opens and closes LMDB environments under an id of their own, and takes slots of their reader table. */
#include "storage/reader_table.h"

#include <dlfcn.h>
#include <sodium.h>
#include <unistd.h>

#include "storage/state_inner.h"

enum { ID_MIN = 1 << 23, ID_COUNT = 1 << 30 }; /* Linux has no process id above 1 << 22 */

static _Thread_local pid_t assumed_id; /* 0: none */

/* LMDB has no option for the id. It calls getpid when an environment is created and when it is closed, so this
 * definition stands before the C library's. */
__attribute__((visibility("default"))) pid_t getpid(void)
{
    static _Atomic(pid_t(*)(void)) real;
    if (assumed_id != 0) {
        return assumed_id;
    }
    if (real == NULL) {
        void *symbol = dlsym(RTLD_NEXT, "getpid");
        pid_t (*function)(void);
        memcpy((void *)&function, (const void *)&symbol, sizeof function);
        real = function;
    }
    return real();
}

/* dlsym is not safe in a signal handler, or after a fork. */
__attribute__((constructor)) static void find_real_getpid(void)
{
    volatile pid_t pid = getpid();
    (void)pid;
}

enum err reader_table_create_env(struct state *state)
{
    state->reader_id = ID_MIN + (pid_t)randombytes_uniform(ID_COUNT);
    assumed_id = state->reader_id;
    int rc = mdb_env_create(&state->env);
    assumed_id = 0;
    TRY(state_err_of(rc));
    return state_err_of(mdb_env_set_maxreaders(state->env, READER_SLOTS));
}

void reader_table_close_env(struct state *state)
{
    assumed_id = state->reader_id;
    mdb_env_close(state->env);
    assumed_id = 0;
}

enum err reader_table_begin(struct state *state, MDB_txn **out)
{
    int rc = mdb_txn_begin(state->env, NULL, MDB_RDONLY, out);
    if (rc == MDB_READERS_FULL) {
        state_drop_dead_readers(state);
        rc = mdb_txn_begin(state->env, NULL, MDB_RDONLY, out);
    }
    return state_err_of(rc);
}

unsigned reader_table_slots(const struct state *state)
{
    unsigned slots;
    CHECK(mdb_env_get_maxreaders(state->env, &slots) == 0);
    return slots;
}

void state_drop_dead_readers(struct state *state)
{
    int dead;
    (void)mdb_reader_check(state->env, &dead);
}
