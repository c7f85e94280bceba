/* Shows the operator what push services respond: counters, and a warning for each kind of failure once a minute. */
#ifndef BELFRY_PUSH_REPORT_H
#define BELFRY_PUSH_REPORT_H

#include <stdatomic.h>

#include "node/base/log.h"
#include "node/modules/push/response.h"

enum { PUSH_STATUSES = 12 };

/* Starts as zeros. Any thread. */
struct push_report {
    atomic_uint_fast64_t responses[PUSH_VENDORS][PUSH_STATUSES], refused[PUSH_VENDORS];
    atomic_int_fast64_t silent_until_ms[PUSH_VENDORS][PUSH_STATUSES];
};

struct push_attempt {
    const struct push_response *response;
    const struct push_judgement *judgement;
    struct bytes origin, contact;
    const char *why; /* if there was no response */
    int64_t now_ms;
};
void push_report_add(struct push_report *report, struct log *log, const struct push_attempt *attempt);
void push_report_write(struct push_report *report, struct buf *out);

#endif
