/* GET /v1/cluster/rotation: says whether anything needs a secret other than the first. */
#include "actors/rotation/inner.h"
#include "actors/services/leaders.h"

enum rotation_node_state { NODE_READY, NODE_SILENT, NODE_OTHER_SECRET, NODE_OLD_SIGNING_KEY };
static const char *const node_states[] = {"ready", "silent", "other_secret", "old_signing_key", NULL};

struct rotation_node {
    struct fieldset set;
    struct bytes address;
    int state;
    struct bytes secret_ids;
    bool old_backup_key, old_data_secret;
};
static const struct field node_fields[] = {FIELD_STRING(1, rotation_node, address, 0, 0, FIELD_REQUIRED),
                                           FIELD_ENUM(2, rotation_node, state, node_states, FIELD_REQUIRED),
                                           FIELD_STRINGS(3, rotation_node, secret_ids, FIELD_REQUIRED),
                                           FIELD_BOOL(4, rotation_node, old_backup_key, 0),
                                           FIELD_BOOL(5, rotation_node, old_data_secret, 0),
                                           FIELDS_END};

struct rotation_count {
    struct fieldset set;
    struct bytes name;
    int64_t current, pending, unreadable;
};
static const struct field count_fields[] = {FIELD_STRING(1, rotation_count, name, 0, 0, FIELD_REQUIRED),
                                            FIELD_INT(2, rotation_count, current, 0, INT64_MAX, FIELD_REQUIRED),
                                            FIELD_INT(3, rotation_count, pending, 0, INT64_MAX, FIELD_REQUIRED),
                                            FIELD_INT(4, rotation_count, unreadable, 0, INT64_MAX, FIELD_REQUIRED),
                                            FIELDS_END};

struct rotation_report {
    struct fieldset set;
    bool complete;
    struct bytes nodes, stored;
};
const struct field rotation_report_fields[] = {
    FIELD_BOOL(1, rotation_report, complete, FIELD_REQUIRED),
    FIELD_OBJECTS(2, rotation_report, nodes, node_fields, struct rotation_node, 0, LIMIT_PEERS, FIELD_REQUIRED),
    FIELD_OBJECTS(3, rotation_report, stored, count_fields, struct rotation_count, 0, ROTATION_FIELDS_MAX,
                  FIELD_REQUIRED),
    FIELDS_NAMED("SecretRotation")};

#define ALL_OF(fields) (field_bit(ARRAY_LEN(fields) - 1) - 1)

/* ---- counting ---- */

enum { STEP_READ_MEMBERS, STEP_MEMBERS, STEP_READ, STEP_COUNT, STEP_RESPOND };

/* Whether a member has this secret, and this node lacks it. An empty id stands for any secret. */
static bool is_only_elsewhere(const struct cluster_secrets *secrets, struct bytes id)
{
    for (unsigned i = 0; i < secrets->len; i++) {
        struct bytes ids = secrets->members[i].ids;
        for (size_t at = 0; at < ids.len; at += SECRET_ID_BYTES) {
            if (!secret_ids_have(secrets->own_ids, ids.ptr + at) &&
                (id.len == 0 || secret_ids_have(id, ids.ptr + at))) {
                return true;
            }
        }
    }
    return false;
}

static void count_value(struct procedure *p, const struct sealed_value *value, void *data)
{
    struct rotation_census *census = data;
    (void)p;
    bool opens_elsewhere = value->state == SEALED_UNREADABLE && is_only_elsewhere(&census->secrets, value->secret_id);
    census->counts[value->field][opens_elsewhere ? SEALED_PENDING : value->state]++;
}

static enum err read_partition(struct procedure *p)
{
    const struct rotation_census *census = p->state;
    if (procedure_is_down(p, census->cursor.partition)) {
        return procedure_refuse_down(p, census->cursor.partition);
    }
    procedure_read(p, census->cursor.partition);
    return OK;
}

/* Before the rows: a member that still encrypts with an old secret could write one that the scan has passed. */
static enum err list_members(struct procedure *p)
{
    struct rotation_census *census = p->state;
    census->secrets = procedure_member_secrets(p);
    return OK;
}

static enum err count_batch(struct procedure *p)
{
    struct rotation_census *census = p->state;
    TRY(rotation_scan(p, &census->cursor, count_value, census));
    if (census->cursor.key_len > 0) {
        procedure_wait(p, 1); /* yields the worker */
    }
    if (census->cursor.is_done) {
        census->cursor = (struct rotation_cursor){.partition = census->cursor.partition + 1};
    }
    procedure_goto(p, census->cursor.partition <= p->partitions ? STEP_READ : STEP_RESPOND);
    return OK;
}

/* ---- the response ---- */

static enum rotation_node_state state_of(const struct member_secrets *member, struct bytes own_ids)
{
    if (member->ids.len == 0) {
        return NODE_SILENT;
    }
    if (memcmp(member->ids.ptr, own_ids.ptr, SECRET_ID_BYTES) != 0) {
        return NODE_OTHER_SECRET;
    }
    return member->has_signing_key ? NODE_READY : NODE_OLD_SIGNING_KEY;
}

static void add_node(const struct member_secrets *member, enum rotation_node_state state, struct buf *out)
{
    struct buf ids = {0}, hex = {0};
    field_strings_begin(&ids, (uint32_t)(member->ids.len / SECRET_ID_BYTES));
    for (size_t at = 0; at < member->ids.len; at += SECRET_ID_BYTES) {
        hex.len = 0;
        buf_printf(&hex, "%016llx", (unsigned long long)key_u64(bytes_of(member->ids.ptr + at, SECRET_ID_BYTES)));
        field_strings_add(&ids, buf_bytes(&hex));
    }
    const struct rotation_node node = {.set.has = ALL_OF(node_fields),
                                       .address = member->address,
                                       .state = (int)state,
                                       .secret_ids = buf_bytes(&ids),
                                       .old_backup_key = member->has_old_backup_key,
                                       .old_data_secret = member->has_old_data_secret};
    field_objects_add(out, node_fields, &node);
    buf_free(&ids);
    buf_free(&hex);
}

static enum err respond(struct procedure *p)
{
    const struct rotation_census *census = p->state;
    const struct cluster_secrets *secrets = &census->secrets;
    struct rotation_report report = {.set.has = ALL_OF(rotation_report_fields),
                                     .complete = secrets->len > 0 && !secrets->reads_are_stale};
    struct buf nodes = {0}, stored = {0};
    for (unsigned i = 0; i < secrets->len; i++) {
        enum rotation_node_state state = state_of(&secrets->members[i], secrets->own_ids);
        add_node(&secrets->members[i], state, &nodes);
        report.complete = report.complete && state == NODE_READY;
    }
    for (unsigned n = 0; rotation_field(n) != NULL; n++) {
        const struct rotation_count count = {.set.has = ALL_OF(count_fields),
                                             .name = bytes_str(rotation_field(n)->name),
                                             .current = census->counts[n][SEALED_CURRENT],
                                             .pending = census->counts[n][SEALED_PENDING],
                                             .unreadable = census->counts[n][SEALED_UNREADABLE]};
        field_objects_add(&stored, count_fields, &count);
        report.complete = report.complete && count.pending == 0;
    }
    report.nodes = buf_bytes(&nodes);
    report.stored = buf_bytes(&stored);
    reply_struct(p->reply, rotation_report_fields, &report);
    buf_free(&nodes);
    buf_free(&stored);
    return OK;
}

const struct step rotation_report_steps[] = {[STEP_READ_MEMBERS] = {"read_members", read_partition, false},
                                             [STEP_MEMBERS] = {"members", list_members, false},
                                             [STEP_READ] = {"read", read_partition, false},
                                             [STEP_COUNT] = {"count", count_batch, false},
                                             [STEP_RESPOND] = {"respond", respond, false},
                                             {0}};
