/* Tells the marks of Slack's emphasis (*, _ and ~) from the same characters in globs, paths, cron lines and SQL. */
#ifndef BELFRY_CODEC_WEBHOOK_EMPHASIS_H
#define BELFRY_CODEC_WEBHOOK_EMPHASIS_H

#include "node/base/bytes.h"

/* Whether the mark at `at` can open an emphasis. is_exact: as in struct webhook_writer. */
bool webhook_emphasis_opens(struct bytes line, size_t at, bool is_exact);
/* Whether the mark at `at` can close one. */
bool webhook_emphasis_closes(struct bytes line, size_t at);
/* Whether the text between two such marks is part of a pattern after all. */
bool webhook_emphasis_is_pattern(struct bytes line, size_t open, size_t close);

#endif
