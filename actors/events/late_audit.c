/* Writes overdue audit records to the leader's log, and erases them. */
#include "actors/events/late_audit.h"

#include "actors/events/outbox_round.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/steps.h"

enum { LATE_AFTER_MS = 5000 /* a request that is slower has its lines twice */, BATCH_RECORDS = 64 };

static enum err seek_record(struct rows *rows, uint64_t *index, struct audit_record *out)
{
    struct bytes value;
    *out = (struct audit_record){0};
    TRY(outbox_seek(rows, OUTBOX_AUDIT, index, &value));
    return field_unpack(audit_record_fields, value, out);
}

int64_t late_audit_due(struct rows *rows)
{
    struct audit_record oldest;
    uint64_t index = 0;
    return seek_record(rows, &index, &oldest) == OK ? oldest.stored_ms + LATE_AFTER_MS : INT64_MAX;
}

static struct address outbox_address(const struct procedure *p)
{
    return (struct address){((const struct alarm_in *)p->in)->partition, BYTES_LIT("outbox")};
}

static enum err erase(struct procedure *p)
{
    procedure_command(p, KIND_EVENTS, OUTBOX_ERASE, outbox_address(p), p->state, false);
    return OK;
}

static enum err write_overdue(struct procedure *p)
{
    struct outbox_receipt *receipt = p->state;
    struct rows *rows = procedure_rows(p, outbox_address(p).partition);
    struct audit_record records[BATCH_RECORDS];
    struct outbox_key *keys = arena_alloc(p->arena, BATCH_RECORDS * sizeof *keys);
    uint64_t index = 0;
    size_t len = 0;
    while (len < BATCH_RECORDS && seek_record(rows, &index, &records[len]) == OK &&
           records[len].stored_ms + LATE_AFTER_MS <= p->now_ms) {
        keys[len++] = outbox_key(OUTBOX_AUDIT, index++);
    }
    for (size_t i = 0; i < len; i++) {
        procedure_ask(p, SERVICE_AUDIT_RECORD, &records[i]);
    }
    FIELD_SET(outbox_receipt_fields, receipt, struct outbox_receipt, logged, bytes_of(keys, len * sizeof *keys));
    procedure_ask(p, SERVICE_AUDIT_FLUSH, NULL);
    return OK;
}

/* The first step erases nothing. Without it, a partition that refuses commands would have the same lines written at
 * every retry. */
const struct step late_audit_steps[] = {{"try", erase, false},
                                        {"read", step_read_alarm_partition, false},
                                        {"write", write_overdue, false},
                                        {"erase", erase, false},
                                        {0}};
