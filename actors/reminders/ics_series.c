#include "actors/reminders/ics_series.h"

#include "actors/calendar/series.h"
#include "actors/reminders/limits.h"
#include "node/base/when.h"

enum { DAY_S = 86400, OFFSET_MAX_S = 27 * 3600 };

/* A local time as a value; with Z where the clock's are UTC. */
static void add_time(struct ics_text *text, const struct ics_clock *clock, int64_t local)
{
    if (clock->days) {
        ics_text_day(text, local);
        return;
    }
    ics_text_time(text, local);
    if (clock->name[0] == 0) {
        ics_text_lit(text, "Z");
    }
}

void ics_clock_line(struct ics_text *text, const char *property, const struct ics_clock *clock, int64_t local)
{
    ics_text_add(text, bytes_str(property));
    if (clock->days) {
        ics_text_lit(text, ";VALUE=DATE");
    } else if (clock->name[0] != 0) {
        ics_text_lit(text, ";TZID=");
        ics_text_add(text, bytes_str(clock->name));
    }
    ics_text_lit(text, ":");
    add_time(text, clock, local);
    ics_text_end(text);
}

/* ---- the rule ---- */

/* A date, or in UTC whatever the zone (RFC 5545 section 3.3.10); and not before the first occurrence, which comes in
 * any case. */
static void add_until(struct ics_text *text, const struct recurrence *r, const struct ics_clock *clock, int64_t start)
{
    int64_t until = r->until > start ? r->until : start;
    if (ics_has_time(until)) {
        ics_text_lit(text, ";UNTIL=");
        add_time(text, &(struct ics_clock){.name = "", .days = clock->days}, until);
    }
}

/* Some programs take BYWEEKNO alone for all days of the week. */
static void add_weekday(struct ics_text *text, const struct rule *rule, int64_t start_local)
{
    static const char names[][3] = {"MO", "TU", "WE", "TH", "FR", "SA", "SU"};
    struct rule complete = *rule;
    rule_complete(&complete, start_local);
    if (rule->has_weeks && complete.weekdays != rule->weekdays) {
        ics_text_lit(text, ";BYDAY=");
        ics_text_add(text, bytes_str(names[__builtin_ctz(complete.weekdays)]));
    }
}

/* As it was given but for UNTIL, in capitals, and with FREQ in front, where old programs look for it. */
static void add_rule(struct ics_text *text, const struct recurrence *r, const struct ics_clock *clock, int64_t start)
{
    static const char *const names[] = {"", "HOURLY", "DAILY", "WEEKLY", "MONTHLY", "YEARLY"};
    char capitals[LIMIT_RECURRENCE_BYTES];
    for (size_t i = 0; i < r->rule_text.len; i++) {
        uint8_t c = r->rule_text.ptr[i];
        capitals[i] = (char)(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
    }
    struct bytes rest = bytes_of(capitals, r->rule_text.len);
    ics_text_lit(text, "RRULE:FREQ=");
    ics_text_add(text, bytes_str(names[r->rule.freq]));
    add_until(text, r, clock, start);
    while (rest.ptr != NULL) {
        struct bytes part = bytes_cut(&rest, ';');
        /* A completed series gets an UNTIL, and RFC 5545 forbids COUNT beside it. */
        bool is_replaced = ics_has_time(r->until) && bytes_start_with(part, BYTES_LIT("COUNT="));
        if (!is_replaced && !bytes_start_with(part, BYTES_LIT("FREQ=")) &&
            !bytes_start_with(part, BYTES_LIT("UNTIL="))) {
            ics_text_lit(text, ";");
            ics_text_add(text, part);
        }
    }
    add_weekday(text, &r->rule, zone_local(clock->zone, start));
    ics_text_end(text);
}

/* ---- what is excluded ---- */

/* A change of the clock that skips some local times has them ring behind it. If utc is there: the one that does. */
static bool find_skipped(const struct zone *zone, int64_t utc, int64_t *out_local)
{
    struct zone_span span = zone_span(zone, utc);
    if (span.from < utc - DAY_S) {
        return false;
    }
    int before = zone_span(zone, span.from - 1).offset;
    *out_local = utc + before;
    return utc - span.from < span.offset - before;
}

/* Calendar programs compare an EXDATE with the local times that the rule names, or with the moments that these stand
 * for. So a time that is skipped is written, too; and the second of two equal local times is not, as it would take the
 * first one away. */
static void exclude_time(struct ics_text *text, const struct ics_clock *clock, int64_t utc, int64_t start)
{
    int64_t local = zone_local(clock->zone, utc), skipped;
    if (clock->days && local % DAY_S != 0) {
        return;
    }
    if (utc == start || zone_utc(clock->zone, local) == utc) {
        ics_clock_line(text, "EXDATE", clock, local);
    }
    if (find_skipped(clock->zone, utc, &skipped)) {
        ics_clock_line(text, "EXDATE", clock, skipped);
    }
}

/* Whether a day and the one before it are without a change of the clock. */
static bool is_plain(const struct zone *zone, int64_t day)
{
    struct zone_span span = zone_span(zone, day * DAY_S);
    return span.from < (day - 3) * DAY_S && span.until > (day + 3) * DAY_S; /* whatever the offset */
}

/* Each time of the series on a local day, for a date excludes no time in calendar programs. What a change of the clock
 * skips the day before may ring on this one. */
static void exclude_day(struct ics_text *text, const struct ics_clock *clock, struct series *series, int64_t day)
{
    bool plain = is_plain(clock->zone, day);
    if (floor_div(series->start, DAY_S) == day) {
        ics_clock_line(text, "EXDATE", clock, series->start);
    }
    for (int64_t named = plain ? day : day - 1; named <= day; named++) {
        unsigned len = series_moments(series, named);
        for (unsigned i = 0; i < len; i++) {
            int64_t local = named * DAY_S + series->moments[i];
            bool rings_then = plain || floor_div(zone_local(clock->zone, zone_utc(clock->zone, local)), DAY_S) == day;
            if (local > series->start && rings_then) {
                ics_clock_line(text, "EXDATE", clock, local);
            }
        }
    }
}

void ics_series(struct ics_text *text, const struct recurrence *r, const struct ics_clock *clock, int64_t start)
{
    struct series series;
    int64_t start_local = zone_local(clock->zone, start), first = floor_div(start_local, DAY_S);
    add_rule(text, r, clock, start);
    for (unsigned i = 0; i < r->times_len; i++) {
        if (r->times[i] >= start && ics_has_time(r->times[i])) {
            exclude_time(text, clock, r->times[i], start);
        }
    }
    if (r->days_len > 0) {
        series_open(&series, &r->rule, start_local, start_local);
    }
    for (unsigned i = 0; i < r->days_len; i++) {
        int64_t day = r->days[i];
        bool within = day == first || (day > first && (day - 1) * DAY_S <= r->until);
        if (within && ics_has_time(day * DAY_S)) {
            exclude_day(text, clock, &series, day);
        }
    }
}

void ics_series_silence(struct ics_text *text, const struct recurrence *r, const struct ics_clock *clock, int64_t start,
                        const struct ics_silence *silence)
{
    struct series series;
    int64_t local = zone_local(clock->zone, start), utc = start;
    unsigned left = LIMIT_FEED_SILENT;
    series_open(&series, &r->rule, local, silence->from - OFFSET_MAX_S);
    while (left > 0 && utc <= silence->until) {
        if (utc > silence->from && utc != silence->but && utc >= start && ics_has_time(utc)) {
            exclude_time(text, clock, utc, start);
            left--;
        }
        if (!series_next(&series, &local)) {
            return;
        }
        utc = zone_utc(clock->zone, local);
    }
}

int64_t ics_series_time(const struct recurrence *r, const struct ics_clock *clock, int64_t start, int64_t utc)
{
    struct series series;
    int64_t skipped, start_local = zone_local(clock->zone, start);
    if (find_skipped(clock->zone, utc, &skipped) && skipped > start_local) {
        series_open(&series, &r->rule, start_local, start_local);
        unsigned len = series_moments(&series, floor_div(skipped, DAY_S));
        for (unsigned i = 0; i < len; i++) {
            if (floor_div(skipped, DAY_S) * DAY_S + series.moments[i] == skipped) {
                return skipped;
            }
        }
    }
    return zone_local(clock->zone, utc);
}
