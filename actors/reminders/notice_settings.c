/* Serves /v1/reminders/notifications. */
#include "actors/reminders/notice_settings.h"

#include "actors/auth/auth.h"
#include "actors/reminders/body.h"
#include "actors/shared/packed_row.h"

#define SETTINGS(flags)                                                                                          \
    FIELD_BOOL(1, notice_settings, email_assigned, flags), FIELD_BOOL(2, notice_settings, email_details, flags), \
        FIELD_BOOL(3, notice_settings, push_completed, flags), FIELD_BOOL(4, notice_settings, push_declined, flags)
const struct field notice_settings_fields[] = {SETTINGS(FIELD_REQUIRED), FIELDS_NAMED("ReminderNotifications")};
const struct field notice_settings_in[] = {SETTINGS(0), FIELDS_NAMED("ReminderNotificationsPatch")};

#define MERGE(member)                                                           \
    FIELD_SET(notice_settings_fields, settings, struct notice_settings, member, \
              FIELD_HAS(notice_settings_in, patch, struct notice_settings, member) ? patch->member : settings->member)

/* Afterwards all fields are present. */
static void merge(struct notice_settings *settings, const struct notice_settings *patch)
{
    MERGE(email_assigned);
    MERGE(email_details);
    MERGE(push_completed);
    MERGE(push_declined);
}

enum err notice_settings_load(struct rows *rows, struct id account, struct notice_settings *out)
{
    struct notice_settings stored = {0};
    enum err err = record_load(rows, NULL, TABLE_REMINDER_NOTICES, id_bytes(&account), notice_settings_fields, &stored);
    *out = (struct notice_settings){0};
    merge(out, &stored);
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err notice_settings_erase(struct rows *rows, struct id account)
{
    enum err err = rows_del(rows, TABLE_REMINDER_NOTICES, id_bytes(&account));
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err notice_settings_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct notice_settings settings;
    (void)in;
    TRY(notice_settings_load(ctx->rows(ctx, id_partition(ctx->caller.account)), ctx->caller.account, &settings));
    reply_struct(reply, notice_settings_fields, &settings);
    return OK;
}

enum err notice_settings_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct notice_settings settings;
    struct account account = {0};
    enum err err = account_find(ctx->rows, ctx->caller.account, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    TRY(notice_settings_load(ctx->rows, ctx->caller.account, &settings));
    merge(&settings, raw);
    reply_struct(reply, notice_settings_fields, &settings);
    return rows_put(ctx->rows, TABLE_REMINDER_NOTICES, id_bytes(&ctx->caller.account), buf_bytes(&reply->body));
}

static enum err send_patch(struct procedure *p)
{
    struct address address;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_PATCH_NOTICES, address, p->in, true);
    return OK;
}

const struct step notice_settings_steps[] = {{"send", send_patch, false}, {"respond", procedure_answer, false}, {0}};
