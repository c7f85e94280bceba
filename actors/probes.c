/* The list of probes. */
#include "actors/probes.h"

static enum err (*const probes[])(const struct probe *probe) = {[PROBE_NONE] = NULL};

void probe_run(uint8_t id, const struct probe *probe)
{
    if (id < ARRAY_LEN(probes) && probes[id] != NULL) {
        enum err err = probes[id](probe);
        (void)err; /* the reader meets the same error in the rows that were read up to it */
    }
}
