/* Reads and writes the values of a config file, and recognises variables that are not settings. */
#include "node/core/config_text.h"

#include <ctype.h>

/* ---- values ---- */

static bool is_quote(uint8_t c)
{
    return c == '"' || c == '\'';
}

static bool has_char(struct bytes text, char c)
{
    return text.len > 0 && memchr(text.ptr, c, text.len) != NULL;
}

static struct bytes before_comment(struct bytes text)
{
    size_t len = 0;
    while (len < text.len && !(text.ptr[len] == '#' && (len == 0 || isblank(text.ptr[len - 1])))) {
        len++;
    }
    return bytes_trim(bytes_of(text.ptr, len));
}

struct config_value config_value_read(struct bytes behind_name)
{
    struct bytes all = bytes_trim(behind_name), rest = all;
    struct config_value value = {.text = before_comment(all), .before_hash = bytes_trim(bytes_cut(&rest, '#'))};
    if (all.len > 0 && is_quote(all.ptr[0])) {
        rest = bytes_of(all.ptr + 1, all.len - 1);
        struct bytes inside = bytes_cut(&rest, (char)all.ptr[0]);
        if (rest.ptr != NULL && before_comment(rest).len == 0) {
            value.text = inside;
            value.is_quoted = true;
        }
    }
    return value;
}

void config_value_write(struct bytes value, bool keeps_hash, struct buf *out)
{
    struct config_value plain = config_value_read(value);
    const char *quote = has_char(value, '"') ? "'" : "\"";
    if ((bytes_eq(plain.text, value) && (keeps_hash || bytes_eq(plain.before_hash, value))) ||
        has_char(value, quote[0])) {
        quote = "";
    }
    buf_add_str(out, quote);
    buf_add_bytes(out, value);
    buf_add_str(out, quote);
}

static bool has_at_an_end(struct bytes text, const char *const *marks)
{
    for (; *marks != NULL; marks++) {
        struct bytes mark = bytes_str(*marks);
        if (bytes_start_with(text, mark) ||
            (text.len > mark.len && bytes_eq(bytes_of(text.ptr + text.len - mark.len, mark.len), mark))) {
            return true;
        }
    }
    return false;
}

const char *config_value_warning(struct bytes value)
{
    static const char *const invisible[] = {" ", "\t", "\r", "\n", "\u00A0", "\u200B", "\u202F", "\uFEFF", NULL};
    static const char *const quotes[] = {"\"", "'", "“", "”", "‘", "’", NULL};
    if (has_at_an_end(value, invisible)) {
        return "the value begins or ends with a space, line end or invisible character, which is used as part of it";
    }
    return has_at_an_end(value, quotes) ? "the value has quotation marks, which are used as part of it" : NULL;
}

/* ---- names ---- */

static const uint8_t *find_word(struct bytes text, const char *word)
{
    return memmem(text.ptr, text.len, word, strlen(word));
}

/* For a service NAME, Kubernetes sets NAME_SERVICE_HOST, NAME_SERVICE_PORT[_X], NAME_PORT=tcp://ADDRESS and
 * NAME_PORT_80_TCP[_X]. */
static bool is_service_link(struct bytes name, struct bytes value)
{
    return find_word(name, "_SERVICE_HOST") != NULL || find_word(name, "_SERVICE_PORT") != NULL ||
           (find_word(name, "_PORT") != NULL &&
            (find_word(name, "_TCP") != NULL || find_word(name, "_UDP") != NULL || find_word(value, "p://") != NULL));
}

bool config_variable_is_foreign(struct bytes name, struct bytes value)
{
    static const char *const names[] = {/* operator commands, and tools/up */
                                        "BELFRY_URL", "BELFRY_TOKEN_FILE", "BELFRY_CA_FILE", "BELFRY_PORT",
                                        /* tests, whose nodes inherit them */
                                        "BELFRY_SLOW", "BELFRY_FAILURE_LOGS", "BELFRY_MEMORY_TMP", "BELFRY_NEXT",
                                        "BELFRY_REPLAY", "BELFRY_SHIPPED", "BELFRY_WAITS", "BELFRY_PLANTED_BUG",
                                        "BELFRY_CHAOS_NAMESPACES"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (bytes_is(name, names[i])) {
            return true;
        }
    }
    return is_service_link(name, value);
}
