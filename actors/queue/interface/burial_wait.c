/* Follows buried messages out of their group, and then out of its partition's outbox. */
#include "actors/queue/interface/burial_wait.h"

#include "actors/queue/control/dead_letter_topic.h"
#include "actors/shared/outbox.h"

enum { STEP_READ, STEP_AWAIT_DEPARTURE, STEP_AWAIT_ARRIVAL };
enum { WAIT_MS_MAX = 500, POLL_MS = 5 };

static enum err poll_again(struct procedure *p, unsigned step)
{
    const struct burial_wait *wait = p->state;
    if (p->draining || p->now_ms >= wait->receive->burial.at_ms + WAIT_MS_MAX) {
        return procedure_done(p);
    }
    procedure_wait(p, POLL_MS);
    procedure_goto(p, step);
    return OK;
}

static enum err read_burial(struct procedure *p)
{
    const struct burial_wait *wait = p->state;
    procedure_applied(p, wait->receive->burial.partition, wait->receive->burial.index);
    return OK;
}

/* Sets *out to the number of the target's last parcel before `end`, or to 0. */
static enum err find_last_parcel(struct rows *rows, unsigned target, uint64_t end, uint64_t *out)
{
    const struct outbox_key before = outbox_key(OUTBOX_PARCELS + target, end);
    struct bytes key, value;
    enum err err = rows_seek_lt(rows, TABLE_OUTBOX, outbox_key_bytes(&before), &key, &value);
    *out = err == OK && outbox_key_prefix(key) == OUTBOX_PARCELS + target ? outbox_key_number(key) : 0;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* A dead letter that is to move has a time that is due immediately. */
static enum err await_departure(struct procedure *p)
{
    struct burial_wait *wait = p->state;
    const struct queue_receive *receive = wait->receive;
    struct rows *rows = procedure_rows(p, receive->burial.partition);
    struct dead_letter_topic target;
    if (queue_next_due(rows) <= receive->burial.at_ms + POLL_MS) {
        return poll_again(p, STEP_AWAIT_DEPARTURE);
    }
    enum err err = dead_letter_topic_of(rows, receive->lease.topic, receive->request.group, &target);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? procedure_done(p) : err;
    }
    wait->target = partition_of_name(target.name, p->partitions);
    return find_last_parcel(rows, wait->target, UINT64_MAX, &wait->last_parcel);
}

/* A parcel is erased when its target has applied it. */
static enum err await_arrival(struct procedure *p)
{
    const struct burial_wait *wait = p->state;
    uint64_t left;
    TRY(find_last_parcel(procedure_rows(p, wait->receive->burial.partition), wait->target, wait->last_parcel + 1,
                         &left));
    return left != 0 ? poll_again(p, STEP_AWAIT_ARRIVAL) : OK;
}

static const struct step steps[] = {[STEP_READ] = {"read", read_burial, false},
                                    [STEP_AWAIT_DEPARTURE] = {"await_departure", await_departure, false},
                                    [STEP_AWAIT_ARRIVAL] = {"await_arrival", await_arrival, false},
                                    {0}};

enum err queue_await_burials(struct procedure *p, struct burial_wait *wait, const struct queue_receive *receive)
{
    if (receive->burial.partition == 0) {
        return OK;
    }
    *wait = (struct burial_wait){.receive = receive};
    return procedure_call(p, &wait->frame, steps, STEP_READ, wait);
}
