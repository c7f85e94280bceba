/* What a mail says of a reminder. Procedures send mails, so the time zone may be read here. */
#include "actors/calendar/zone.h"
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

enum err reminder_mail(struct rows *rows, struct id id, struct arena *arena, struct bytes *out_subject,
                       struct bytes *out_body)
{
    struct reminder r = {0};
    struct bytes packed;
    struct buf body = {0};
    TRY(reminder_load(rows, id, &r, &packed));
    if (r.completed || !REMINDER_HAS(&r, due_at)) {
        return ERR_NOT_FOUND;
    }
    buf_add_lit(&body, "Your reminder is due:\n\n    ");
    buf_add_bytes(&body, r.title);
    buf_add_lit(&body, "\n    ");
    add_due(&body, &r);
    buf_add_char(&body, '\n');
    *out_subject = arena_copy(arena, r.title);
    *out_body = arena_copy(arena, buf_bytes(&body));
    buf_free(&body);
    return OK;
}
