/* Filters the series that all callers share by the present permissions of each topic. */
#include "node/admin/visible_metrics.h"

#include "actors/auth/delegation.h"
#include "actors/queue/rows/topic.h"
#include "node/admin/kind_metrics.h"
#include "node/base/text.h"
#include "node/crypto/token.h"
#include "node/exec/background/row_task.h"

struct metrics_filter {
    struct row_task task;
    struct node *node;
    struct page_wait *wait;
    struct id account;
    struct buf all, visible;
};

/* `opening` is a label's name with =". Names of topics need no escapes. */
static struct bytes label_value(struct bytes line, struct bytes opening)
{
    const uint8_t *at = memmem(line.ptr, line.len, opening.ptr, opening.len);
    if (at == NULL) {
        return BYTES_NONE;
    }
    struct bytes rest = bytes_of(at + opening.len, line.len - (size_t)(at - line.ptr) - opening.len);
    return bytes_cut(&rest, '"');
}

/* Errors: ERR_NOT_FOUND, the caller must not see the line. That includes topic="*", the sum of the smaller topics. */
static enum err check_line(struct procedure *p, const struct caller *caller, struct bytes line)
{
    struct bytes name = label_value(line, BYTES_LIT("topic=\""));
    struct topic topic;
    uint64_t partition = 0;
    if (name.len == 0 || caller->role == ROLE_ADMIN) {
        return OK;
    }
    if (!text_parse_u64(label_value(line, BYTES_LIT("partition=\"")), &partition) || partition > p->partitions) {
        return ERR_NOT_FOUND;
    }
    TRY(topic_find(procedure_rows(p, (unsigned)partition), name, &topic));
    return topic_allows(&topic, caller, USE_PUBLISH) || topic_allows(&topic, caller, USE_CONSUME) ? OK : ERR_NOT_FOUND;
}

static enum err filter_lines(struct row_task *task, struct procedure *p)
{
    struct metrics_filter *filter = container_of(task, struct metrics_filter, task);
    struct caller caller;
    filter->visible.len = 0;
    TRY(delegation_caller(p, filter->account, &caller));
    for (struct bytes rest = buf_bytes(&filter->all); rest.len > 0;) {
        struct bytes line = bytes_cut(&rest, '\n');
        enum err err = check_line(p, &caller, line);
        if (err == OK) {
            buf_add_bytes(&filter->visible, line);
            buf_add_char(&filter->visible, '\n');
        } else if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    return OK;
}

static void filter_close(void *work)
{
    struct metrics_filter *filter = work;
    row_task_abandon(&filter->task);
    buf_free(&filter->all);
    buf_free(&filter->visible);
}

/* A scrape must not fail during an outage. Without the rows, it gets what anonymous callers get. */
static void on_filtered(struct row_task *task, enum err err)
{
    struct metrics_filter *filter = container_of(task, struct metrics_filter, task);
    if (err != OK) {
        filter->visible.len = 0;
        kind_metrics_write(filter->node, true, &filter->visible);
    }
    filter->wait->done(filter->wait, buf_bytes(&filter->visible));
    filter_close(filter);
}

static bool sees_all_topics(const struct config *config, const struct page_out *out)
{
    return !config->is_private || out->is_local || out->claims->role == ROLE_ADMIN ||
           (out->claims->is_key && !config->scoped_metrics);
}

int visible_metrics_respond(struct node *node, struct page_out *out)
{
    bool sees_all = sees_all_topics(&node->config, out);
    if (sees_all || out->is_anonymous) {
        kind_metrics_write(node, !sees_all, &out->body);
        return 200;
    }
    struct metrics_filter *filter = arena_zalloc(out->arena, sizeof *filter);
    filter->node = node;
    filter->wait = out->wait;
    filter->account = out->claims->account;
    filter->task.read = filter_lines;
    filter->task.done = on_filtered;
    kind_metrics_write(node, false, &filter->all);
    out->wait->give_up = filter_close;
    out->wait->work = filter;
    row_task_start(&filter->task, out->worker);
    return 0;
}
