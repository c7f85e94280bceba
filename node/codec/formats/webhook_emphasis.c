/* Judges a mark by its neighbours. In doubt it stays text: a lost emphasis does less harm than a changed command. */
#include "node/codec/formats/webhook_emphasis.h"

#include "node/codec/formats/markdown_out.h"

/* Beyond either end of the line there are spaces. */
static uint8_t neighbour(struct bytes line, size_t at)
{
    return at < line.len && line.ptr[at] > ' ' ? line.ptr[at] : ' ';
}

static bool is_one_of(uint8_t c, const char *characters)
{
    return strchr(characters, c) != NULL;
}

/* A letter or digit of any script, an emoji, or the start of a link or of code. */
static bool is_content(struct bytes line, size_t at)
{
    return markdown_is_word(line, at) || neighbour(line, at) >= 0x80 || is_one_of(neighbour(line, at), "<`");
}

bool webhook_emphasis_opens(struct bytes line, size_t at, bool is_exact)
{
    uint8_t mark = line.ptr[at], before = neighbour(line, at - 1), after = neighbour(line, at + 1);
    if (markdown_is_word(line, at - 1) || before == mark || is_one_of(before, "\\.$%_") || after == mark ||
        is_one_of(after, " /.,;)]}|")) {
        return false;
    }
    if (before == '/') { /* a path, unless the slash separates two emphases */
        return neighbour(line, at - 2) == mark && is_content(line, at + 1);
    }
    if (is_one_of(before, "'\"")) { /* a quoted glob, or at Slack a quoted title */
        return is_exact && is_content(line, at + 1);
    }
    return !is_one_of(before, ")]}=!-#") || is_content(line, at + 1);
}

bool webhook_emphasis_closes(struct bytes line, size_t at)
{
    uint8_t mark = line.ptr[at], before = neighbour(line, at - 1), after = neighbour(line, at + 1);
    bool continues_path = is_one_of(after, "./") && markdown_is_word(line, at + 2);
    bool ends_regex = before == '.' && is_one_of(after, "'$/");
    return before != mark && !is_one_of(before, " /\\([{=") && after != mark && !markdown_is_word(line, at + 1) &&
           !continues_path && !ends_regex;
}

/* An escape, a variable, or a class of characters. */
static bool is_shell_syntax(uint8_t c, uint8_t next)
{
    return (c == '\\' && is_one_of(next, "();+.")) || (c == '"' && next == '$') ||
           (c == '$' && is_one_of(next, "{(/")) || (c == '[' && is_one_of(next, "^!:-"));
}

bool webhook_emphasis_is_pattern(struct bytes line, size_t open, size_t close)
{
    uint8_t first = neighbour(line, open + 1), second = neighbour(line, open + 2), after = neighbour(line, close + 1);
    bool is_case_label = (open == 0 || line.ptr[open - 1] == '|') && is_one_of(after, "|)");
    bool is_operator = is_one_of(first, "*\"'") && second == ' ';
    bool is_port = first == ':' && neighbour(line, close - 1) == ':' && is_one_of(second, "0123456789");
    bool has_content = false;
    for (size_t at = open + 1; at < close; at++) {
        if (is_shell_syntax(line.ptr[at], neighbour(line, at + 1))) {
            return true;
        }
        has_content = has_content || is_content(line, at);
    }
    return is_case_label || is_operator || is_port || !has_content;
}
