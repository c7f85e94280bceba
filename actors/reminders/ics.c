#include "actors/reminders/ics.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/reminders/ics_series.h"
#include "actors/reminders/ics_zone.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/schedule.h"
#include "node/base/text.h"
#include "node/base/when.h"

struct used_zone {
    const struct zone *zone;
    char name[LIMIT_ZONE_BYTES + 1];
    int64_t from; /* of the first event in it */
};

struct ics {
    int64_t now;
    struct buf events; /* their text: it stands behind the zones that they turn out to use */
    size_t events_len;
    bool incomplete;
    struct bytes name;
    struct zones known;
    const struct zone *utc;
    struct used_zone *zones;
    size_t zones_len;
};

struct ics *ics_new(int64_t wall_ms)
{
    struct ics *ics = mem_zalloc(sizeof *ics);
    ics->now = floor_div(wall_ms, 1000);
    zones_init(&ics->known);
    ics->utc = zones_get(&ics->known, BYTES_NONE);
    return ics;
}

bool ics_is_full(const struct ics *ics)
{
    return ics->events_len == LIMIT_FEED_EVENTS || ics->events.len >= LIMIT_FEED_BYTES;
}

void ics_set_name(struct ics *ics, struct bytes name)
{
    ics->name = name;
}

void ics_mark_incomplete(struct ics *ics)
{
    ics->incomplete = true;
}

/* ---- an event ---- */

/* NULL: this machine does not know it. */
static const struct used_zone *use_zone(struct ics *ics, struct bytes name, int64_t from)
{
    for (size_t i = 0; i < ics->zones_len; i++) {
        struct used_zone *used = &ics->zones[i];
        if (bytes_is(name, used->name)) {
            used->from = from < used->from ? from : used->from;
            return used;
        }
    }
    const struct zone *zone = zones_get(&ics->known, name);
    if (zone == NULL) {
        return NULL;
    }
    ics->zones = mem_realloc(ics->zones, (ics->zones_len + 1) * sizeof *ics->zones);
    struct used_zone *used = &ics->zones[ics->zones_len++];
    *used = (struct used_zone){.zone = zone, .from = from};
    memcpy(used->name, name.ptr, name.len);
    return used;
}

static void add_utc(struct ics_text *text, const char *property, int64_t ms)
{
    ics_text_add(text, bytes_str(property));
    ics_text_time(text, floor_div(ms, 1000));
    ics_text_lit(text, "Z");
    ics_text_end(text);
}

static void add_value(struct ics_text *text, const char *property, struct bytes value)
{
    ics_text_add(text, bytes_str(property));
    ics_text_value(text, value);
    ics_text_end(text);
}

static void begin_event(struct ics_text *text, const struct reminder *r)
{
    char id[ID_TEXT_BYTES];
    id_format(r->id, id);
    ics_text_line(text, "BEGIN:VEVENT");
    ics_text_lit(text, "UID:");
    ics_text_add(text, bytes_of(id, sizeof id));
    ics_text_line(text, "@belfry");
    add_utc(text, "DTSTAMP:", r->updated_at);
    add_utc(text, "CREATED:", r->created_at);
    add_utc(text, "LAST-MODIFIED:", r->updated_at);
    add_value(text, "SUMMARY:", r->title);
    if (r->content.len > 0) {
        size_t most = r->content.len < LIMIT_FEED_DESCRIPTION_BYTES ? r->content.len : LIMIT_FEED_DESCRIPTION_BYTES;
        add_value(text, "DESCRIPTION:", bytes_of(r->content.ptr, text_utf8_prefix(bytes_of(r->content.ptr, most))));
    }
}

static void begin_alarm(struct ics_text *text)
{
    ics_text_line(text, "BEGIN:VALARM");
    ics_text_line(text, "ACTION:DISPLAY");
}

static void end_alarm(struct ics_text *text, const struct reminder *r)
{
    add_value(text, "DESCRIPTION:", r->title);
    ics_text_line(text, "END:VALARM");
}

static void add_early_alert(struct ics_text *text, const struct reminder *r)
{
    char trigger[48];
    long long seconds = (r->all_day ? 9 * 3600 : 0) - r->alert_before_ms / 1000;
    snprintf(trigger, sizeof trigger, "%sPT%lldS", seconds < 0 ? "-" : "", llabs(seconds));
    begin_alarm(text);
    add_value(text, "TRIGGER:", bytes_str(trigger));
    end_alarm(text, r);
}

/* What is put off rings then, and at its own time only if that comes later. */
static void add_alarms(struct ics_text *text, const struct reminder *r, bool is_open)
{
    bool put_off = is_open && REMINDER_HAS(r, snoozed_until) && ics_has_time(floor_div(r->snoozed_until, 1000));
    if (put_off) {
        begin_alarm(text);
        add_utc(text, "TRIGGER;VALUE=DATE-TIME:", r->snoozed_until);
        end_alarm(text, r);
    } else if (REMINDER_HAS(r, alert_before_ms)) {
        add_early_alert(text, r);
    }
    if (!put_off || (r->all_day ? r->day_rings_at : r->due_at) > r->snoozed_until) {
        begin_alarm(text);
        if (r->all_day) {
            ics_text_line(text, "TRIGGER:PT9H");
        } else {
            ics_text_line(text, "TRIGGER:PT0S");
        }
        end_alarm(text, r);
    }
}

/* An event knows no "done": it is confirmed, as all are, and says more in CATEGORIES. It takes up no time. is_open: it
 * stands for the open occurrence, not for a series. */
static void end_event(struct ics_text *text, const struct reminder *r, bool is_open)
{
    ics_text_line(text, "STATUS:CONFIRMED");
    add_value(text, "CATEGORIES:", bytes_str(reminder_statuses[r->status]));
    ics_text_line(text, "TRANSP:TRANSPARENT");
    if (!r->completed) {
        add_alarms(text, r, is_open);
    }
    ics_text_line(text, "END:VEVENT");
}

/* The second of two equal local times can only be said in UTC. */
static void add_due(struct ics *ics, struct ics_text *text, const struct reminder *r, const struct ics_clock *clock)
{
    int64_t due = floor_div(r->due_at, 1000), local = zone_local(clock->zone, due);
    struct ics_clock utc = {ics->utc, "", false};
    bool first = zone_utc(clock->zone, local) == due;
    ics_clock_line(text, "DTSTART", first ? clock : &utc, first ? local : due);
}

/* Between what was known last and what comes next nothing of a series rings but the open occurrence. */
static void add_silence(struct ics_text *text, const struct reminder *r, const struct ics_clock *clock,
                        const struct recurrence *recurrence, int64_t own)
{
    int64_t rings_after = r->all_day ? r->day_rings_at - r->due_at : 0;
    int64_t known = r->fired_at > r->updated_at ? r->fired_at : r->updated_at;
    struct ics_silence silence = {floor_div(known - rings_after, 1000), floor_div(schedule_silent_until(r), 1000),
                                  floor_div(own, 1000)};
    if (REMINDER_HAS(r, armed_at)) {
        ics_series_silence(text, recurrence, clock, floor_div(r->starts_at, 1000), &silence);
    }
}

/* The open occurrence, if it was moved or put off, is an event of its own that stands for the series' one. */
static void add_series(struct ics *ics, const struct reminder *r, const struct ics_clock *clock,
                       const struct recurrence *recurrence)
{
    struct ics_text text = {.buf = &ics->events};
    bool moved = REMINDER_HAS(r, occurrence_at);
    int64_t start = floor_div(r->starts_at, 1000), own_ms = moved ? r->occurrence_at : r->due_at;
    int64_t own = floor_div(own_ms, 1000);
    begin_event(&text, r);
    ics_clock_line(&text, "DTSTART", clock, zone_local(clock->zone, start));
    struct recurrence shown = *recurrence;
    if (r->completed) {
        shown.until = own;
    }
    ics_series(&text, &shown, clock, start);
    add_silence(&text, r, clock, recurrence, own_ms);
    end_event(&text, r, false);
    if ((moved || REMINDER_HAS(r, snoozed_until)) && ics_has_time(own)) {
        begin_event(&text, r);
        ics_clock_line(&text, "RECURRENCE-ID", clock, ics_series_time(recurrence, clock, start, own));
        add_due(ics, &text, r, clock);
        end_event(&text, r, true);
    }
}

void ics_add(struct ics *ics, const struct reminder *r)
{
    struct recurrence recurrence;
    bool series = r->recurrence.len > 0 && REMINDER_HAS(r, starts_at), zoned = r->time_zone.len > 0 && !r->all_day;
    int64_t due = floor_div(r->due_at, 1000), start = series ? floor_div(r->starts_at, 1000) : due;
    if (!REMINDER_HAS(r, due_at) || !ics_has_time(start) || !ics_has_time(due) || ics_is_full(ics)) {
        return;
    }
    const struct used_zone *used = zoned ? use_zone(ics, r->time_zone, start < due ? start : due) : NULL;
    struct ics_clock clock = {used != NULL ? used->zone : ics->utc, used != NULL ? used->name : "", r->all_day};
    /* Of a series that this machine cannot go through the open occurrence alone, which is known. */
    if (series && (used != NULL) == zoned &&
        recurrence_parse(r->recurrence, clock.zone, &ics->known, &recurrence) == NULL) {
        add_series(ics, r, &clock, &recurrence);
    } else {
        struct ics_text text = {.buf = &ics->events};
        begin_event(&text, r);
        add_due(ics, &text, r, &clock);
        end_event(&text, r, true);
    }
    ics->events_len++;
}

/* ---- the whole ---- */

void ics_write_free(struct ics *ics, struct buf *out)
{
    struct ics_text text = {.buf = out};
    ics_text_line(&text, "BEGIN:VCALENDAR");
    ics_text_line(&text, "VERSION:2.0");
    ics_text_line(&text, "PRODID:-//belfry//reminders//EN");
    ics_text_line(&text, "CALSCALE:GREGORIAN");
    ics_text_lit(&text, "X-WR-CALNAME:");
    ics_text_value(&text, ics->name.len > 0 ? ics->name : BYTES_LIT("Reminders"));
    ics_text_end(&text);
    if (ics->incomplete) {
        ics_text_line(&text, "X-WR-CALDESC:Not all reminders fit. Upcoming ones are kept first.");
    }
    for (size_t i = 0; i < ics->zones_len; i++) {
        struct used_zone *used = &ics->zones[i];
        ics_zone(&text, used->zone, used->name, used->from, ics->now);
    }
    buf_add_bytes(out, buf_bytes(&ics->events));
    ics_text_line(&text, "END:VCALENDAR");
    buf_free(&ics->events);
    zones_close(&ics->known);
    free(ics->zones);
    free(ics);
}
