/* Reads passwords and codes from standard input, one on each line: from a terminal without echo, or from a pipe or
 * file. They stay bytes, and a NUL byte is refused. */
#ifndef BELFRY_ADMIN_SECRET_INPUT_H
#define BELFRY_ADMIN_SECRET_INPUT_H

#include "node/base/bytes.h"

/* Starts as all zeros. */
struct secret_input {
    struct buf raw; /* all that has arrived, not decoded */
    unsigned taken; /* the number of secrets that were read from it */
    bool has_ended;
};

/* Reads the next line that is not empty, and waits for no more than that: the writer may keep a pipe open. `why` is as
 * for text_file_secret. */
bool secret_input_read(struct secret_input *input, const char *prompt, char *out, size_t out_cap, char *why,
                       size_t why_cap) MUST_USE;
/* Wipes what was read. */
void secret_input_close(struct secret_input *input);

#endif
