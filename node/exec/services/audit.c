#include "node/exec/services/audit.h"

void audit_write(struct log *log, const struct audit_source *by, const char *action, struct bytes user,
                 struct bytes detail)
{
    struct log_line line = log_begin(log, LOG_INFO, "audit");
    log_str(&line, "action", bytes_str(action));
    if (user.len > 0) {
        log_person(&line, "user", user);
    }
    if (detail.len > 0) {
        log_str(&line, "detail", detail);
    }
    if (!id_is_none(by->account)) {
        char text[ID_TEXT_BYTES];
        id_format(by->account, text);
        log_word(&line, "by", bytes_of(text, sizeof text));
    }
    log_remote(&line, "remote", by->remote);
    log_str(&line, "request_id", by->request_id);
    log_end(&line);
}
