/* What a mail says of a reminder. Procedures send mails, so the time zone may be read here. */
#include "actors/calendar/zone.h"
#include "actors/reminders/alert.h"
#include "actors/reminders/notice_settings.h"
#include "actors/reminders/notices.h"
#include "actors/reminders/record.h"
#include "node/base/when.h"

/* "2030-01-31 09:00 Europe/Berlin" */
static void add_due(struct buf *out, const struct reminder *r)
{
    char text[WHEN_TEXT_BYTES];
    struct zone *zone = zone_open(r->time_zone);
    int64_t s = floor_div(r->due_at, 1000);
    when_format((zone == NULL || r->all_day ? s : zone_local(zone, s)) * 1000, text);
    buf_add(out, text, WHEN_DAY_BYTES);
    if (!r->all_day) {
        buf_printf(out, " %.5s ", text + WHEN_DAY_BYTES + 1);
        buf_add_bytes(out, zone == NULL || r->time_zone.len == 0 ? BYTES_LIT("UTC") : r->time_zone);
    }
    if (zone != NULL) {
        zone_free(zone);
    }
}

static void add_details(struct buf *out, const struct reminder *r, struct bytes public_url)
{
    if (r->content.len > 0) {
        buf_add_char(out, '\n');
        buf_add_bytes(out, r->content);
        buf_add_char(out, '\n');
    }
    if (public_url.len > 0) {
        buf_add_lit(out, "\nOpen your reminders: ");
        buf_add_bytes(out, public_url);
        buf_add_lit(out, "/#/reminders\n");
    }
}

enum err reminder_mail(struct procedure *p, struct id account, struct id id, struct bytes *out_subject,
                       struct bytes *out_body)
{
    struct reminder r = {0};
    struct bytes packed;
    struct buf body = {0};
    struct notice_settings settings;
    TRY(reminder_load(procedure_rows(p, id_partition(id)), id, &r, &packed));
    TRY(notice_check_recipient(p, &r, account));
    TRY(notice_settings_load(procedure_rows(p, id_partition(account)), account, &settings));
    bool is_author = id_eq(account, reminder_author(&r));
    if (r.completed || !REMINDER_HAS(&r, due_at) || !(is_author || settings.email_assigned)) {
        return ERR_NOT_FOUND;
    }
    if (is_author) {
        buf_add_lit(&body, "Your reminder");
    } else {
        buf_add_lit(&body, "A reminder from ");
        buf_add_bytes(&body, r.created_by);
    }
    buf_printf(&body, " is %s:\n\n    ", alert_show_upcoming(&r, p->wall_ms) ? "coming up" : "due");
    buf_add_bytes(&body, r.title);
    buf_add_lit(&body, "\n    ");
    add_due(&body, &r);
    buf_add_char(&body, '\n');
    if (settings.email_details) {
        add_details(&body, &r, p->public_url);
    }
    *out_subject = arena_copy(p->arena, r.title);
    *out_body = arena_copy(p->arena, buf_bytes(&body));
    buf_free(&body);
    return OK;
}
