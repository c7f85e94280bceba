/* log_flush for workers, which must not block. */
#ifndef BELFRY_BASE_LOG_PROGRESS_H
#define BELFRY_BASE_LOG_PROGRESS_H

#include "node/base/bytes.h"

struct log;

/* Has the lines so far written without delay. Returns the position after them. */
uint64_t log_begin_flush(struct log *log);
bool log_is_flushed(struct log *log, uint64_t position);

#endif
