/* Reads passwords and codes from standard input. */
#include "node/cli/secret_input.h"

#include <errno.h>
#include <stdio.h>
#include <termios.h>
#include <unistd.h>

#include "node/base/text_file.h"
#include "node/base/wipe.h"

enum { INPUT_BYTES = 8192 }; /* allocated at once, so that growing leaves no copy behind */

static void read_more(struct secret_input *input)
{
    size_t room = INPUT_BYTES - input->raw.len;
    ssize_t got = read(STDIN_FILENO, buf_room(&input->raw, room), room);
    if (got > 0) {
        input->raw.len += (size_t)got;
    } else if (got == 0 || errno != EINTR) {
        input->has_ended = true;
    }
}

/* At a terminal each prompt gets one line, even an empty one. */
static void ask_if_terminal(struct secret_input *input, const char *prompt)
{
    struct termios before, quiet;
    if (isatty(STDIN_FILENO) == 0 || tcgetattr(STDIN_FILENO, &before) != 0) {
        return;
    }
    quiet = before;
    quiet.c_lflag &= ~(tcflag_t)ECHO;
    quiet.c_lflag |= ICANON;
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
    (void)fputs(prompt, stderr); /* only now, because the flush discards what was typed */
    secret_input_close(input);
    read_more(input);
    input->has_ended = true;
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    (void)fputc('\n', stderr);
}

/* Decodes what has arrived into `text`, and finds the next secret's line in it. Returns false if that is not complete.
 */
static bool find_line(struct secret_input *input, struct buf *text, struct bytes *line, char *why, size_t why_cap)
{
    unsigned seen = 0;
    buf_wipe(text);
    buf_add_bytes(text, buf_bytes(&input->raw));
    if (text_file_decode(text, TEXT_FILE_ANY_BYTES, why, why_cap) != OK) {
        input->has_ended = true; /* more input would not repair it */
        return false;
    }
    for (struct bytes rest = buf_bytes(text); text_file_next_line(&rest, line);) {
        if (line->len > 0 && seen++ == input->taken) {
            return input->has_ended || line->ptr + line->len < text->ptr + text->len;
        }
    }
    (void)snprintf(why, why_cap, "none was given");
    return false;
}

bool secret_input_read(struct secret_input *input, const char *prompt, char *out, size_t out_cap, char *why,
                       size_t why_cap)
{
    struct buf text = {0};
    struct bytes line = BYTES_NONE;
    ask_if_terminal(input, prompt);
    bool found = find_line(input, &text, &line, why, why_cap);
    while (!found && !input->has_ended) {
        read_more(input);
        found = find_line(input, &text, &line, why, why_cap);
    }
    input->taken++;
    bool good = found && text_file_secret(line, out, out_cap, why, why_cap);
    buf_wipe(&text);
    return good;
}

void secret_input_close(struct secret_input *input)
{
    buf_wipe(&input->raw);
    *input = (struct secret_input){0};
}
