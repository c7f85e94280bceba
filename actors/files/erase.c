/* Files that go by themselves: their owner deletes them, no message showed them in time, or his account goes. */
#include "actors/files/inner.h"
#include "actors/services/page_budget.h"
#include "actors/shared/erasure_time.h"
#include "actors/shared/quota.h"
#include "node/base/walk.h"

const struct field file_in_fields[] = {FIELD_ID(1, file_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};
const struct field file_expire_fields[] = {FIELDS_END};

/* ---- by their owner ---- */

enum err file_delete_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct file_in *in = raw;
    struct file file;
    (void)reply;
    TRY(file_find(ctx->rows, in->id, &file));
    TRY(id_eq(file.owner, ctx->caller.account) ? OK : ERR_NOT_FOUND);
    return id_is_none(file.message) || FILE_HAS(&file, picture) ? file_erase(ctx, &file) : ERR_CONFLICT;
}

static enum err delete_command(struct procedure *p)
{
    const struct file_in *in = p->in;
    if (!id_is_placed(in->id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    procedure_command(p, KIND_FILES, FILES_DO_DELETE, (struct address){id_partition(in->id), id_bytes(&in->id)}, in,
                      true);
    return OK;
}

const struct step file_delete_steps[] = {{"command", delete_command, false}, {"answer", procedure_answer, false}, {0}};

/* ---- by their age ---- */

int64_t files_expire_due(struct rows *rows)
{
    struct id id;
    return walk_first_id(rows, TABLE_FILE_LOOSE, &id) == OK ? erasure_time(id_ms(id) + LIMIT_FILE_LOOSE_MS) : INT64_MAX;
}

enum err files_expire_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    (void)in;
    (void)reply;
    for (unsigned i = 0; i < context_batch_size(ctx, LIMIT_FILE_ERASE_STEP); i++) {
        struct file file;
        struct id id;
        enum err err = walk_first_id(ctx->rows, TABLE_FILE_LOOSE, &id);
        if (err == ERR_NOT_FOUND || (err == OK && id_ms(id) + LIMIT_FILE_LOOSE_MS > ctx->now_ms)) {
            return OK;
        }
        TRY(err);
        TRY(file_find(ctx->rows, id, &file));
        TRY(file_erase(ctx, &file));
    }
    return OK;
}

static enum err expire_command(struct procedure *p)
{
    static const struct file_in none;
    procedure_command(p, KIND_FILES, FILES_DO_EXPIRE,
                      (struct address){((const struct alarm_in *)p->in)->partition, BYTES_LIT("expire")}, &none, false);
    return OK;
}

const struct step files_expire_steps[] = {{"command", expire_command, false}, {"done", procedure_done, false}, {0}};

/* ---- with an account ---- */

static enum err first_owned(struct rows *rows, struct id owner, struct file *out)
{
    struct walk walk = walk_of(rows, TABLE_FILE_BY_OWNER, id_bytes(&owner));
    struct bytes rest, value;
    struct id id;
    TRY(walk_next(&walk, &rest, &value));
    TRY(rest.len == sizeof id.b ? OK : ERR_CORRUPT);
    memcpy(id.b, rest.ptr, sizeof id.b);
    return file_find(rows, id, out);
}

enum err files_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    struct file file;
    enum err err = OK;
    while (*out_erased < limit && (err = first_owned(ctx->rows, account, &file)) == OK) {
        TRY(file_erase(ctx, &file));
        (*out_erased)++;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
