/* Reads the link for the first administrator from a local node's log. */
#include "node/local/admin_link.h"

#include <ctype.h>
#include <stdio.h>

#include "node/admin/first_admin.h"

enum { LINE_BYTES = 4096 };

static bool contains(const struct buf *text, const char *part)
{
    return text->len > 0 && memmem(text->ptr, text->len, part, strlen(part)) != NULL;
}

bool admin_link_is_needed(const struct local_node *node)
{
    struct buf page = {0};
    bool is_needed = local_node_get(node, "/v1/users?role=admin&limit=1", &page) == 200 &&
                     contains(&page, "\"items\":[]") && !contains(&page, "\"next_cursor\":\"");
    buf_free(&page);
    return is_needed;
}

/* A client's text in the log cannot match, because its quotes are escaped. */
static void read_link(const char *line, struct buf *out)
{
    const char *message = strstr(line, "\"msg\":\"" FIRST_ADMIN_MESSAGE "\"");
    const char *link = message == NULL ? NULL : strstr(message, "http");
    if (link == NULL) {
        return;
    }
    size_t len = 0;
    while (isgraph((unsigned char)link[len]) && link[len] != '"') {
        len++;
    }
    if (link[len] == '"') { /* or else the node is still writing the line */
        out->len = 0;
        buf_add(out, link, len);
    }
}

void admin_link_find(const struct local_node *node, struct buf *out)
{
    char path[PATH_MAX], line[LINE_BYTES];
    (void)snprintf(path, sizeof path, "%s.log", node->data);
    FILE *log = fopen(path, "re");
    if (log == NULL) {
        return;
    }
    off_t size = local_node_log_bytes(node);
    off_t start = node->log_start <= size ? node->log_start : 0; /* it may have been rotated */
    if (fseeko(log, start, SEEK_SET) == 0) {
        while (ftello(log) < size && fgets(line, sizeof line, log) != NULL) {
            read_link(line, out);
        }
    }
    (void)fclose(log);
}
