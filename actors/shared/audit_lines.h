/* The audit lines of a change.
 *
 * A line that a procedure writes after its command is lost if the node dies in between. So the command carries its
 * lines, and they are stored in the outbox if it succeeds. The entry node writes them to its log, and erases the
 * record. A record that remains is written by the partition's leader (actors/events/late_audit.h).
 *
 * Invariant: a change that took effect has its lines at least once, and a refused one has none. */
#ifndef BELFRY_ACTORS_SHARED_AUDIT_LINES_H
#define BELFRY_ACTORS_SHARED_AUDIT_LINES_H

#include "actors/procedure.h"

/* Adds a line to the next procedure_command. */
void procedure_audit_command(struct procedure *p, const char *action, struct bytes user, struct bytes detail);

struct audit_action {
    struct fieldset set;
    struct bytes action, user, detail;
};
struct audit_record {
    struct fieldset set;
    struct bytes lines; /* objects: struct audit_action */
    struct id by;
    struct bytes remote, request_id;
    int64_t stored_ms, changed_at; /* the command's now_ms and wall_ms; only in the outbox */
};
extern const struct field audit_action_fields[], audit_record_fields[];
#define AUDIT_RECORD_SET(record, member, value) \
    FIELD_SET(audit_record_fields, record, struct audit_record, member, value)

/* For lines that only a reducer knows. Its command must carry none of its own. The leader writes them. */
void audit_lines_add(struct buf *lines, const char *action, struct bytes user, struct bytes detail);
enum err audit_lines_store(struct command_context *ctx, struct id by, struct bytes lines) MUST_USE;

/* Stores the packed record of the log entry `index`. */
enum err audit_record_store(struct rows *rows, uint64_t index, struct bytes packed, int64_t now_ms,
                            int64_t wall_ms) MUST_USE;

/* Writes a struct audit_record to this node's log. The next step does not wait. */
enum { SERVICE_AUDIT_RECORD = SERVICE_ID('a', 'u', 'd', 'r') };
/* Before the next step: the lines have left the process, so their record may be erased. If the log's output is blocked,
 * the step runs after a second all the same. The request is NULL. */
enum { SERVICE_AUDIT_FLUSH = SERVICE_ID('a', 'u', 'd', 'f') };

#endif
