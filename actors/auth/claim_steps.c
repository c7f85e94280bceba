/* The steps by which a request claims a name, and the alarm that settles what requests have left open. */
#include "actors/auth/ask.h"
#include "actors/auth/claim.h"
#include "actors/auth/email.h"
#include "actors/auth/limits.h"
#include "actors/services/leaders.h"
#include "actors/shared/steps.h"
#include "node/base/walk.h"

enum {
    ATTEMPTS_MAX = 32, /* each repeat means that another change of the account's names has ended; then 503 */
    PASSED_MAX = 1000  /* open claims that the alarm passes over, because their account's partition is down */
};

void claim_settle(struct procedure *p, struct id account, struct bytes key, int64_t epoch, bool is_signup)
{
    struct claim_settle *in = arena_zalloc(p->arena, sizeof *in);
    struct address address = {id_partition(account), arena_copy(p->arena, id_bytes(&account))};
    FIELD_SET(claim_settle_fields, in, struct claim_settle, key, key);
    FIELD_SET(claim_settle_fields, in, struct claim_settle, epoch, epoch);
    FIELD_SET(claim_settle_fields, in, struct claim_settle, is_signup, is_signup);
    procedure_command(p, KIND_AUTH, AUTH_SETTLE_CLAIM, address, in, false);
}

/* ---- a request ---- */

enum { STEP_READ, STEP_OPEN, STEP_DECIDE, STEP_DECIDED, STEP_UNDO, STEP_REFUSE };

static enum err read_account(struct procedure *p)
{
    const struct claim *claim = p->state;
    procedure_read(p, id_partition(claim->account));
    return OK;
}

static enum err open_claim(struct procedure *p)
{
    struct claim *claim = p->state;
    struct claim_in *in = arena_zalloc(p->arena, sizeof *in);
    TRY(claim_epoch(procedure_rows(p, id_partition(claim->account)), claim->account, &claim->epoch));
    FIELD_SET(claim_in_fields, in, struct claim_in, account, claim->account);
    FIELD_SET(claim_in_fields, in, struct claim_in, epoch, claim->epoch);
    FIELD_SET(claim_in_fields, in, struct claim_in, verified, claim->verified);
    procedure_command(p, KIND_AUTH, AUTH_OPEN_CLAIM, address_of_name(claim->key, p->partitions), in, false);
    return OK;
}

static enum err decide(struct procedure *p)
{
    struct claim *claim = p->state;
    claim->decide(p, claim);
    return OK;
}

/* After an outage the outcome is unknown, and is left to the alarm. */
static enum err decided(struct procedure *p)
{
    struct claim *claim = p->state;
    if (p->err == OK) {
        return procedure_done(p);
    }
    if (err_status(p->err) >= 500 && p->err != ERR_OVERLOADED) {
        return p->err;
    }
    claim->refusal = p->err;
    return read_account(p);
}

static enum err undo_or_repeat(struct procedure *p)
{
    struct claim *claim = p->state;
    struct rows *rows = procedure_rows(p, id_partition(claim->account));
    int64_t epoch;
    TRY(claim_epoch(rows, claim->account, &epoch));
    if (claim->refusal == ERR_OVERLOADED && epoch != claim->epoch && ++claim->attempts < ATTEMPTS_MAX) {
        procedure_goto(p, STEP_OPEN);
    } else {
        claim_settle(p, claim->account, claim->key, claim->epoch, false);
    }
    return OK;
}

static enum err refuse(struct procedure *p)
{
    return ((const struct claim *)p->state)->refusal;
}

static const struct step claim_steps[] = {[STEP_READ] = {"read", read_account, false},
                                          [STEP_OPEN] = {"open", open_claim, false},
                                          [STEP_DECIDE] = {"decide", decide, false},
                                          [STEP_DECIDED] = {"decided", decided, true},
                                          [STEP_UNDO] = {"undo", undo_or_repeat, false},
                                          [STEP_REFUSE] = {"refuse", refuse, true},
                                          {0}};

enum err claim_run(struct procedure *p, struct claim *claim)
{
    return procedure_call(p, &claim->frame, claim_steps, STEP_READ, claim);
}

/* ---- the alarm ---- */

/* Finds the oldest overdue name whose account can be asked. Errors: ERR_NOT_FOUND; ERR_NO_QUORUM, none can be asked. */
static enum err find_overdue(struct procedure *p, struct claim *claim, struct name *name)
{
    struct rows *rows = procedure_rows(p, ((const struct alarm_in *)p->in)->partition);
    struct walk walk = walk_of(rows, TABLE_PENDING, BYTES_NONE);
    for (unsigned passed = 0; passed < PASSED_MAX; passed++) {
        enum err err = name_next_pending(&walk, p->arena, &claim->key, name);
        if (err == ERR_NOT_FOUND || (err == OK && name->reserved_at + LIMIT_SAGA_SWEEP_MS > p->now_ms)) {
            return passed == 0 ? ERR_NOT_FOUND : ERR_NO_QUORUM;
        }
        TRY(err);
        claim->account = name_claimant(name);
        if (!procedure_is_down(p, id_partition(claim->account))) {
            return OK;
        }
    }
    return ERR_NO_QUORUM;
}

static enum err ask_account(struct procedure *p)
{
    struct claim *claim = p->state;
    struct name name;
    enum err err = find_overdue(p, claim, &name);
    if (err == ERR_NOT_FOUND) {
        return procedure_done(p);
    }
    TRY(err);
    claim_settle(p, claim->account, claim->key, name.epoch, id_is_none(name.claimant));
    return OK;
}

/* An interrupted import leaves thousands of names, and its repetition waits for them. So the next name follows
 * immediately, unless this one is still pending. */
static enum err check_progress(struct procedure *p)
{
    const struct claim *settled = p->state;
    struct claim next = {0};
    struct name name;
    if (find_overdue(p, &next, &name) == OK && !bytes_eq(next.key, settled->key)) {
        *((const struct alarm_in *)p->in)->more = true;
    }
    return OK;
}

const struct step settle_name_steps[] = {{"read", step_read_alarm_partition, false},
                                         {"ask", ask_account, false},
                                         {"read_again", step_read_alarm_partition, false},
                                         {"check_progress", check_progress, false},
                                         {0}};
