/* Plans a batch of imported users, and sends its commands to one partition after the other. */
#include "actors/imports/user_procedure.h"

#include "actors/auth/names.h"
#include "actors/imports/imports.h"
#include "actors/imports/user_merge.h"
#include "actors/shared/audit_lines.h"

enum { ATTEMPTS_MAX = 8 /* then 503 */, PAUSE_MS = 20 /* times the attempts so far */ };
enum { STEP_CHECK, STEP_READ, STEP_PLAN, STEP_RESERVE, STEP_STORE, STEP_CLOSE, STEP_RESPOND };
enum { KEY_USERNAME, KEY_EMAIL, KEYS };

struct user_result {
    struct fieldset set;
    struct bytes external_id, detail;
    int outcome;
    struct id id;
};
static const struct field user_result_fields[] = {
    FIELD_STRING(1, user_result, external_id, 0, 0, FIELD_REQUIRED),
    FIELD_ENUM(2, user_result, outcome, user_outcome_names, FIELD_REQUIRED), FIELD_ID(3, user_result, id, 0),
    FIELD_STRING(4, user_result, detail, 0, 0, 0), FIELDS_NAMED("UserImportResult")};

struct user_import_out {
    struct fieldset set;
    struct bytes results;
};
const struct field user_import_out_fields[] = {FIELD_OBJECTS(1, user_import_out, results, user_result_fields,
                                                             struct user_result, 0, LIMIT_IMPORT_USERS, FIELD_REQUIRED),
                                               FIELDS_NAMED("UserImportResults")};
const struct field user_import_in_fields[] = {FIELD_OBJECTS(1, user_import_in, users, imported_user_fields,
                                                            struct imported_user, 1, LIMIT_IMPORT_USERS,
                                                            FIELD_REQUIRED),
                                              FIELD_BOOL(2, user_import_in, dry_run, 0), FIELDS_NAMED("UserImport")};

struct user_plan {
    struct imported_user user;
    unsigned home;
    struct address names[KEYS]; /* partition 0: the user has no such name */
    bool is_final;              /* invalid or stored, so not planned again */
    /* Each run of the step `plan` sets all of the following anew, because a remote read repeats the step. */
    enum user_outcome outcome;
    const char *detail;
    struct id account;
    uint64_t tag;
    bool writes, reserves;
};

/* ---- the plan ---- */

static const char *find_repetition(const struct user_plan *first, const struct user_plan *plan)
{
    for (const struct user_plan *other = first; other < plan; other++) {
        if (other->is_final) {
            continue;
        }
        if (bytes_eq(other->user.external_id, plan->user.external_id)) {
            return "An earlier user of this request has the same id";
        }
        for (size_t i = 0; i < KEYS; i++) {
            if (plan->names[i].partition != 0 && bytes_eq(other->names[i].key, plan->names[i].key)) {
                return "An earlier user of this request has the same username or email address";
            }
        }
    }
    return NULL;
}

static enum err check_users(struct procedure *p)
{
    struct user_import_state *st = p->state;
    struct bytes rest = ((const struct user_import_in *)p->in)->users, item;
    st->plans = arena_zalloc(p->arena, LIMIT_IMPORT_USERS * sizeof *st->plans);
    while (st->len < LIMIT_IMPORT_USERS && field_objects_next(&rest, &item)) {
        struct user_plan *plan = &st->plans[st->len++];
        struct imported_user *user = &plan->user;
        TRY(field_unpack(imported_user_fields, item, user));
        plan->outcome = USER_REFUSED;
        plan->detail = imported_user_normalize(user, p->arena);
        if (plan->detail == NULL) {
            plan->home = partition_of_name(user->external_id, p->partitions);
            plan->names[KEY_USERNAME] =
                address_of_name(name_key(NAME_USERNAME, user->username, p->arena), p->partitions);
            if (user->email.len > 0) {
                plan->names[KEY_EMAIL] = address_of_name(name_key(NAME_EMAIL, user->email, p->arena), p->partitions);
            }
            plan->detail = find_repetition(st->plans, plan);
        }
        plan->is_final = plan->detail != NULL;
    }
    return OK;
}

static enum err read_partitions(struct procedure *p)
{
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    return OK;
}

/* Finds the confirmed holder of a name, or none. Errors: ERR_CONFLICT, a sign-up or an import has only reserved it. */
static enum err find_holder(struct procedure *p, struct address name, struct id *out)
{
    struct name row = {0};
    struct bytes value;
    *out = row.account;
    if (name.partition == 0) {
        return OK;
    }
    enum err err = rows_get(procedure_rows(p, name.partition), TABLE_NAME, name.key, &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(field_unpack(name_fields, value, &row));
    *out = row.account;
    return row.confirmed ? OK : ERR_CONFLICT;
}

static enum err plan_new_user(struct procedure *p, struct user_plan *plan)
{
    const struct user_import_state *st = p->state;
    for (size_t i = 0; i < KEYS; i++) {
        struct id holder;
        struct account account;
        TRY(find_holder(p, plan->names[i], &holder));
        if (id_is_none(holder)) {
            continue;
        }
        /* Partitions are read at different moments, so a concurrent import of this user may show only their name. */
        if (id_partition(holder) == plan->home && st->attempts + 1 < ATTEMPTS_MAX) {
            enum err err = account_find(procedure_rows(p, plan->home), holder, &account);
            TRY(err == ERR_NOT_FOUND ? ERR_CONFLICT : err);
        }
        plan->outcome = USER_REFUSED;
        plan->detail = i == KEY_EMAIL ? "Another account has this email address" : "Another account has this username";
        return OK;
    }
    plan->outcome = USER_CREATED;
    plan->writes = plan->reserves = true;
    return OK;
}

static enum err plan_known_user(struct procedure *p, struct user_plan *plan)
{
    struct user_merge merge;
    TRY(user_merge(procedure_rows(p, plan->home), plan->account, &plan->user, p->arena, &merge));
    if (merge.verifies_email) { /* another account may have verified the address here, and so taken it */
        struct id holder;
        TRY(find_holder(p, plan->names[KEY_EMAIL], &holder));
        if (!id_eq(holder, plan->account)) {
            merge = (struct user_merge){.outcome = USER_REFUSED, .detail = "Another account has this email address"};
        }
    }
    plan->outcome = merge.outcome;
    plan->detail = merge.detail;
    plan->tag = merge.tag;
    plan->writes = merge.has_changes;
    return OK;
}

/* Errors: ERR_CONFLICT, the outcome depends on a request that has not ended. */
static enum err plan_user(struct procedure *p, struct user_plan *plan)
{
    plan->writes = plan->reserves = false;
    if (plan->is_final) {
        return OK;
    }
    plan->detail = NULL;
    plan->tag = 0;
    plan->account = (struct id){{0}};
    enum err err = imported_user_find(procedure_rows(p, plan->home), plan->user.external_id, &plan->account);
    if (err == ERR_NOT_FOUND) {
        return plan_new_user(p, plan);
    }
    TRY(err);
    return plan_known_user(p, plan);
}

static enum err try_again(struct procedure *p)
{
    struct user_import_state *st = p->state;
    if (++st->attempts == ATTEMPTS_MAX) {
        return reply_limit(p->reply, p->arena, ERR_OVERLOADED,
                           "An unfinished sign-up or import has reserved one of these names: repeat the request");
    }
    st->is_stale = false;
    if (!p->draining) {
        procedure_wait(p, (int64_t)st->attempts * PAUSE_MS);
    }
    procedure_goto(p, STEP_READ);
    return OK;
}

static enum err plan_users(struct procedure *p)
{
    struct user_import_state *st = p->state;
    for (size_t i = 0; i < st->len; i++) {
        enum err err = plan_user(p, &st->plans[i]);
        if (err != OK) {
            return err == ERR_CONFLICT ? try_again(p) : err;
        }
    }
    if (((const struct user_import_in *)p->in)->dry_run) {
        procedure_goto(p, STEP_RESPOND);
        return OK;
    }
    for (struct user_plan *plan = st->plans; plan < st->plans + st->len; plan++) {
        if (plan->reserves) {
            uint64_t chance;
            p->services->random(p, &chance, sizeof chance);
            plan->account = id_make(p->now_ms, plan->home, chance);
        }
    }
    return OK;
}

/* ---- the commands ---- */

static void add_names(struct procedure *p, const struct user_plan *plan, struct buf *items)
{
    const struct user_import_state *st = p->state;
    for (size_t i = 0; i < KEYS && plan->reserves; i++) {
        if (plan->names[i].partition == st->partition) {
            struct user_name name = {0};
            FIELD_SET(user_name_fields, &name, struct user_name, key, plan->names[i].key);
            FIELD_SET(user_name_fields, &name, struct user_name, account, plan->account);
            FIELD_SET(user_name_fields, &name, struct user_name, is_held, plan->is_final);
            FIELD_SET(user_name_fields, &name, struct user_name, verified, i == KEY_EMAIL && plan->user.email_verified);
            field_objects_add(items, user_name_fields, &name);
        }
    }
}

static void add_write(struct procedure *p, const struct user_plan *plan, struct buf *items)
{
    const struct user_import_state *st = p->state;
    if (plan->writes && plan->home == st->partition) {
        struct user_write write = {0};
        FIELD_SET(user_write_fields, &write, struct user_write, account, plan->account);
        FIELD_SET(user_write_fields, &write, struct user_write, tag, (int64_t)plan->tag);
        FIELD_SET(user_write_fields, &write, struct user_write, user, plan->user);
        field_objects_add(items, user_write_fields, &write);
        procedure_audit_command(p, "user_imported", plan->user.username,
                                bytes_str(user_outcome_names[plan->reserves ? USER_CREATED : USER_UPDATED]));
    }
}

/* Sends the command to the next partition that has items, and lets `step` run again. All requests go through the
 * partitions in the same order, so one of two concurrent imports always gets all its names. */
static void send_next(struct procedure *p, unsigned step, uint8_t op,
                      void (*add)(struct procedure *p, const struct user_plan *plan, struct buf *items))
{
    struct user_import_state *st = p->state;
    struct buf items = {0};
    while (items.len == 0 && ++st->partition <= p->partitions) {
        for (size_t i = 0; i < st->len; i++) {
            add(p, &st->plans[i], &items);
        }
    }
    if (items.len == 0) {
        st->partition = 0;
        return;
    }
    struct user_batch *batch = arena_zalloc(p->arena, sizeof *batch);
    FIELD_SET(kind_op(&imports_kind, op)->in, batch, struct user_batch, items, arena_copy(p->arena, buf_bytes(&items)));
    buf_free(&items);
    procedure_command(p, KIND_IMPORTS, op, (struct address){st->partition, BYTES_LIT("users")}, batch, false);
    procedure_goto(p, step);
}

/* After any other error than a refusal, the outcome is unknown, and the names are left to the alarm. */
static enum err abandon_attempt(struct procedure *p)
{
    struct user_import_state *st = p->state;
    if (p->err != ERR_CONFLICT) {
        return p->err;
    }
    st->is_stale = true;
    st->partition = 0;
    procedure_goto(p, STEP_CLOSE);
    return OK;
}

static enum err reserve_names(struct procedure *p)
{
    if (p->err != OK) {
        return abandon_attempt(p);
    }
    send_next(p, STEP_RESERVE, IMPORTS_RESERVE_NAMES, add_names);
    return OK;
}

static enum err store_users(struct procedure *p)
{
    struct user_import_state *st = p->state;
    if (p->err != OK) {
        return abandon_attempt(p);
    }
    for (struct user_plan *plan = st->plans; plan < st->plans + st->len; plan++) {
        if (plan->writes && plan->home == st->partition) {
            plan->is_final = true;
        }
    }
    send_next(p, STEP_STORE, IMPORTS_STORE_USERS, add_write);
    return OK;
}

static enum err close_names(struct procedure *p)
{
    send_next(p, STEP_CLOSE, IMPORTS_CLOSE_NAMES, add_names);
    return OK;
}

static enum err respond(struct procedure *p)
{
    const struct user_import_state *st = p->state;
    struct user_import_out out = {0};
    struct buf results = {0};
    if (st->is_stale) {
        return try_again(p);
    }
    for (const struct user_plan *plan = st->plans; plan < st->plans + st->len; plan++) {
        struct user_result result = {0};
        FIELD_SET(user_result_fields, &result, struct user_result, external_id, plan->user.external_id);
        FIELD_SET(user_result_fields, &result, struct user_result, outcome, (int)plan->outcome);
        if (!id_is_none(plan->account) && plan->outcome != USER_REFUSED) {
            FIELD_SET(user_result_fields, &result, struct user_result, id, plan->account);
        }
        if (plan->detail != NULL) {
            FIELD_SET(user_result_fields, &result, struct user_result, detail, bytes_str(plan->detail));
        }
        field_objects_add(&results, user_result_fields, &result);
    }
    FIELD_SET(user_import_out_fields, &out, struct user_import_out, results, buf_bytes(&results));
    reply_struct(p->reply, user_import_out_fields, &out);
    buf_free(&results);
    return OK;
}

const struct step user_import_steps[] = {
    [STEP_CHECK] = {"check", check_users, false}, [STEP_READ] = {"read", read_partitions, false},
    [STEP_PLAN] = {"plan", plan_users, false},    [STEP_RESERVE] = {"reserve", reserve_names, true},
    [STEP_STORE] = {"store", store_users, true},  [STEP_CLOSE] = {"close", close_names, false},
    [STEP_RESPOND] = {"respond", respond, false}, {0}};
