/* Runs commands, alarms and the relay on one partition. */
#include "tests/queue_ledger/ledger.h"

#include "actors/events/events.h"
#include "actors/queue/reducers/routing_slip.h"

struct bytes ledger_topic_name(int topic)
{
    return bytes_str(topic == WORK ? "work" : "dead");
}

struct bytes ledger_group_name(int group)
{
    static const char *const names[GROUPS] = {"main", "second", "spare"};
    return bytes_str(names[group]);
}

struct command_context ledger_context(struct ledger *ledger, int topic)
{
    return (struct command_context){.rows = &ledger->rows.rows,
                                    .arena = &ledger->arena,
                                    .partition = 1,
                                    .partitions = 1,
                                    .key = ledger_topic_name(topic),
                                    .caller = {.role = ROLE_ADMIN},
                                    .now_ms = ledger->now_ms,
                                    .wall_ms = test_wall(ledger->now_ms),
                                    .order_ms = (int64_t)ledger->index,
                                    .version = ledger->index,
                                    .known = ledger->known};
}

enum err run_command(struct ledger *ledger, uint8_t op, int topic, const void *in)
{
    ledger->index++;
    struct command_context ctx = ledger_context(ledger, topic);
    ledger->op = op;
    reply_close(&ledger->reply);
    ledger->reply = (struct reply){0};
    enum err err = kind_op(&queue_kind, op)->reduce(&ctx, in, &ledger->reply);
    buf_free(&ctx.touched);
    if (ledger->is_traced) {
        printf("%lld ms: operation %u on topic %d: error %d\n", (long long)ledger->now_ms, op, topic, err);
    }
    assert_true(err == OK || err == ERR_NOT_FOUND || err == ERR_CONFLICT || err == ERR_LIMIT_REACHED);
    return err;
}

struct bytes run_item(struct ledger *ledger, uint8_t op, int topic, struct buf *item)
{
    struct buf items = {0};
    struct bytes part;
    enum err err;
    coalesced_add(&items, &(struct caller){.role = ROLE_ADMIN}, buf_bytes(item));
    assert_int_equal(run_command(ledger, op, topic, &(struct coalesced){.items = buf_bytes(&items)}), OK);
    struct bytes rest = buf_bytes(&ledger->reply.body);
    assert_true(coalesced_part(&rest, &err, &part));
    assert_true(err == OK || err == ERR_TOPIC_FULL || err == ERR_LIMIT_REACHED);
    buf_free(&items);
    buf_free(item);
    return err == OK ? part : BYTES_NONE;
}

/* Commands of one move let the audit see each place that a job passes. */
void pass_time(struct ledger *ledger, int64_t ms)
{
    ledger->now_ms += ms;
    for (int commands = 0;; commands++) {
        bool dates = queue_next_date_due(&ledger->rows.rows) <= test_wall(ledger->now_ms);
        if (!dates && queue_next_due(&ledger->rows.rows) > ledger->now_ms) {
            return;
        }
        assert_true(commands < JOBS_MAX);
        assert_int_equal(run_command(ledger, QUEUE_DO_RUN_DUE, WORK, &(struct run_due_ask){.max = 1, .dates = dates}),
                         OK);
        audit(ledger);
    }
}

/* ---- the relay ---- */

/* What the ledger needs of an outbox row, and of the routing slip in it. */
struct outbox_row {
    struct fieldset set;
    int64_t type, tid, gid, number;
    struct bytes data;
};
static const struct field outbox_fields[] = {FIELD_INT(2, outbox_row, type, 0, 0, 0),
                                             FIELD_BLOB(3, outbox_row, data, 0), FIELDS_END};
static const struct field slip_fields[] = {FIELD_INT(2, outbox_row, tid, 0, 0, 0),
                                           FIELD_INT(3, outbox_row, gid, 0, 0, 0),
                                           FIELD_INT(4, outbox_row, number, 0, 0, 0), FIELDS_END};

struct transit {
    const struct parcel_type *type;
    struct bytes data;
    struct job *job;
    int group; /* ANY_GROUP: it was deleted, or has sought */
};

static struct transit read_parcel(struct ledger *ledger, struct bytes row)
{
    struct outbox_row outer = {0}, slip = {0};
    assert_int_equal(field_unpack(outbox_fields, arena_copy(&ledger->arena, row), &outer), OK);
    assert_int_equal(field_unpack(slip_fields, outer.data, &slip), OK);
    int topic = slip.tid == ledger->settings[WORK].tid ? WORK : DEAD_LETTERS, group = 0;
    while (group < GROUPS && ledger->groups[topic][group].gid != slip.gid) {
        group++;
    }
    return (struct transit){parcel_type_find(outer.type), outer.data, job_at(ledger, topic, (uint64_t)slip.number),
                            group};
}

void note_parcels(struct ledger *ledger)
{
    struct walk walk = walk_of(&ledger->rows.rows, TABLE_OUTBOX, BYTES_NONE);
    struct bytes key, row;
    while (walk_next(&walk, &key, &row) == OK) {
        struct transit transit = read_parcel(ledger, row);
        if (transit.group != ANY_GROUP) {
            struct entry *entry = &transit.job->entries[transit.group];
            bool is_dead_letter = transit.job->topic == WORK && entry->place == DEAD;
            entry->requested |= BIT(is_dead_letter ? DROP_UNCOUNTED : DROP_AS_ACKED);
            entry->is_sent_dead = entry->is_sent_dead || is_dead_letter;
            note_use(ledger, F_DEAD_LETTER_TOPIC, is_dead_letter);
        }
    }
}

static struct topic_state state_of(struct ledger *ledger, int topic)
{
    struct topic_state state;
    struct bytes name;
    assert_int_equal(topic_state_find(&ledger->rows.rows, (uint64_t)ledger->settings[topic].tid, &state, &name), OK);
    return state;
}

static void note_arrival(struct ledger *ledger, const struct transit *transit, struct job *copy)
{
    const int died_in = transit->job->died_in;
    if (transit->job->topic == WORK) {
        bool has_died = transit->group != ANY_GROUP && transit->job->entries[transit->group].is_sent_dead;
        copy->died_in = has_died ? transit->group : ANY_GROUP;
    } else if (copy->topic == DEAD_LETTERS) {
        copy->died_in = died_in;
    } else {
        note_use(ledger, F_MOVE, true);
        copy->only_for = died_in != ANY_GROUP && ledger->groups[WORK][died_in].gid != 0 ? died_in : ANY_GROUP;
    }
}

/* A parcel becomes exactly one message, parcel or undeliverable dead letter. */
static void deliver(struct ledger *ledger, const struct transit *transit)
{
    const uint64_t next[TOPICS] = {state_of(ledger, WORK).next, state_of(ledger, DEAD_LETTERS).next};
    assert_int_not_equal(transit->group, ANY_GROUP);
    const struct queue_group_state *source = &ledger->groups[transit->job->topic][transit->group % GROUPS].state;
    const uint64_t returned = source->returned;
    ledger->index++;
    struct command_context ctx = ledger_context(ledger, WORK);
    assert_int_equal(transit->type->take(&ctx, (struct id){{0}}, transit->data), OK);
    buf_free(&ctx.touched);
    uint64_t copies = ctx.sends;
    for (int topic = 0; topic < TOPICS; topic++) {
        for (uint64_t id = next[topic]; id < state_of(ledger, topic).next; id++, copies++) {
            note_arrival(ledger, transit, add_job(ledger, topic, id));
        }
    }
    audit(ledger);
    require(ledger, copies + source->returned - returned == 1, FAULT_LOST, transit->job);
}

void deliver_parcels(struct ledger *ledger)
{
    struct bytes key, row;
    while (rows_seek_ge(&ledger->rows.rows, TABLE_OUTBOX, BYTES_NONE, &key, &row) == OK) {
        struct transit transit = read_parcel(ledger, row);
        assert_int_equal(rows_del(&ledger->rows.rows, TABLE_OUTBOX, arena_copy(&ledger->arena, key)), OK);
        deliver(ledger, &transit);
    }
}
