/* Serves the read barriers of actors/services/partition_reads.h. */
#include "actors/services/partition_reads.h"
#include "node/core/module.h"
#include "node/exec/call_remote.h"

/* Narrows a barrier for all partitions. A range that wraps around leaves a gap in their middle. */
static void serve_read_range(struct call *call, void *request)
{
    const struct partition_range *range = request;
    const unsigned partitions = call->procedure.partitions, last = range->first + range->len - 1;
    CHECK(range->first >= 1 && range->first <= partitions && range->len >= 1 && range->len <= partitions);
    if (call_has_missed(call)) {
        return;
    }
    procedure_read(&call->procedure, PROCEDURE_ALL_PARTITIONS);
    if (last <= partitions) {
        call->read.first = range->first;
        call->read.last = last;
    } else {
        call->read.gap_first = last - partitions + 1;
        call->read.gap_len = partitions - range->len;
    }
}

static const struct module_service services[] = {{SERVICE_READ_RANGE, serve_read_range, true}, {0}};

struct module read_service_module = {.services = services};
