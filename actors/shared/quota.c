#include "actors/shared/quota.h"

#include "actors/services/known_usage.h"
#include "actors/services/leaders.h"
#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum { OFF = -1 };
static const struct {
    const char *name;
    int64_t usual, unit;
} settings[QUOTAS] = {[QUOTA_TOPICS] = {"topics", 1000, 1},
                      [QUOTA_FILE_MIB] = {"file-mib", 1000, 1 << 20},
                      [QUOTA_FILE_SIZE_MIB] = {"file-size-mib", 25, 1 << 20},
                      [QUOTA_SPACE_MEMBERS] = {"space-members", OFF, 1},
                      [QUOTA_SPACE_CHANNELS] = {"space-channels", OFF, 1},
                      [QUOTA_SPACE_MESSAGES] = {"space-messages", OFF, 1},
                      [QUOTA_SPACE_FILE_MIB] = {"space-file-mib", OFF, 1 << 20},
                      [QUOTA_STORAGE_MIB] = {"storage-mib", OFF, 1 << 20},
                      [QUOTA_SPACES] = {"spaces", QUOTA_BY_PARTITIONS, 1}};

static bool set_one(struct bytes word, struct quotas *out, struct buf *why)
{
    struct bytes value = word, name = bytes_cut(&value, '=');
    uint64_t number = 0;
    bool off = bytes_is(value, "off");
    for (size_t i = 0; i < QUOTAS; i++) {
        if (!bytes_is(name, settings[i].name)) {
            continue;
        }
        uint64_t max = (uint64_t)(INT64_MAX / settings[i].unit);
        if (!off && !quantity_parse(value, quantity_unit_of(name), 0, max, &number, why)) {
            return false;
        }
        out->list[i] = off ? INT64_MAX : (int64_t)number * settings[i].unit;
        return true;
    }
    return false;
}

bool quotas_parse(const char *text, struct quotas *out, struct buf *why)
{
    struct bytes rest = bytes_str(text);
    bool off = bytes_is(rest, "off");
    for (size_t i = 0; i < QUOTAS; i++) {
        out->list[i] = off || settings[i].usual == OFF ? INT64_MAX : settings[i].usual * settings[i].unit;
    }
    while (!off && rest.len > 0) {
        struct bytes word = bytes_cut(&rest, ' ');
        struct buf reason = {0};
        if (word.len > 0 && !set_one(word, out, &reason)) {
            buf_printf(why, "'%.*s' is not valid: use off, or quotas such as", (int)word.len, (const char *)word.ptr);
            for (size_t i = 0; i < QUOTAS; i++) {
                buf_printf(why, " %s=", settings[i].name);
                if (settings[i].usual < 0) {
                    buf_add_lit(why, "off");
                } else {
                    buf_add_i64(why, settings[i].usual);
                }
            }
            buf_add_str(why, reason.len > 0 ? "; " : "");
            buf_add_bytes(why, buf_bytes(&reason));
            buf_free(&reason);
            return false;
        }
    }
    return true;
}

bool topic_creators_parse(const char *text, enum topic_creators *out)
{
    static const char *const names[] = {
        [TOPIC_CREATORS_ALL] = "all", [TOPIC_CREATORS_BOTS] = "bots", [TOPIC_CREATORS_ADMINS] = "admins"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (strcmp(text, names[i]) == 0) {
            *out = (enum topic_creators)i;
            return true;
        }
    }
    return false;
}

enum err quota_used(struct rows *rows, uint8_t table, struct id account, int64_t *out)
{
    struct bytes value;
    enum err err = rows_get(rows, table, id_bytes(&account), &value);
    *out = 0;
    if (err == OK) {
        TRY(value.len == sizeof *out ? OK : ERR_CORRUPT);
        memcpy(out, value.ptr, sizeof *out);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err quota_count(struct rows *rows, uint8_t table, struct id account, int64_t by)
{
    int64_t used;
    if (id_is_none(account)) {
        return OK;
    }
    TRY(quota_used(rows, table, account, &used));
    int64_t now = used + by;
    if (now > 0) {
        return rows_put(rows, table, id_bytes(&account), bytes_of(&now, sizeof now));
    }
    return used > 0 ? rows_del(rows, table, id_bytes(&account)) : OK;
}

enum err quota_check(struct rows *rows, uint8_t table, int64_t all)
{
    struct walk walk = walk_of(rows, table, BYTES_NONE);
    struct bytes key, value;
    int64_t some;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        TRY(value.len == sizeof some ? OK : ERR_CORRUPT);
        memcpy(&some, value.ptr, sizeof some);
        all -= some;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return all == 0 ? OK : ERR_CORRUPT;
}

static enum err used_in(struct procedure *p, struct usage_counter counter, int64_t *out)
{
    if (procedure_is_down(p, counter.partition)) {
        *out = procedure_known_usage(p, counter);
        return OK;
    }
    TRY(quota_used(procedure_rows(p, counter.partition), counter.table, counter.account, out));
    procedure_note_usage(p, counter, *out);
    return OK;
}

enum err quota_left(struct procedure *p, const struct quota_ask *ask, int64_t *out)
{
    int64_t at_home = 0;
    *out = INT64_MAX;
    if (id_is_none(p->caller.account) || p->caller.role == ROLE_ADMIN || p->quotas == NULL ||
        p->quotas->list[ask->quota] == INT64_MAX) {
        return OK;
    }
    *out = p->quotas->list[ask->quota];
    for (unsigned partition = 1; partition <= p->partitions; partition++) {
        int64_t used;
        TRY(used_in(p, (struct usage_counter){ask->account, ask->table, partition}, &used));
        if (partition == ask->home) {
            at_home = used;
        } else {
            *out = used < *out ? *out - used : 0;
        }
    }
    if (ask->adds > 0 && ask->adds <= *out - at_home && !procedure_is_unreachable(p, ask->home)) {
        procedure_note_usage(p, (struct usage_counter){ask->account, ask->table, ask->home}, at_home + ask->adds);
    }
    return OK;
}

int64_t quota_of_spaces(const struct procedure *p, enum quota quota)
{
    return p->quotas == NULL ? INT64_MAX : p->quotas->list[quota];
}
