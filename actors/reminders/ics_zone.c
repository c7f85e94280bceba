#include "actors/reminders/ics_zone.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/calendar/zone_rule.h"
#include "node/base/when.h"

enum { DAY_S = 86400, SPANS_MAX = 400 };

static void add_offset(struct ics_text *text, const char *property, int offset)
{
    char out[sizeof "+hhmmss"];
    int seconds = abs(offset);
    int len = snprintf(out, sizeof out, "%c%02d%02d", offset < 0 ? '-' : '+', seconds / 3600 % 100, seconds / 60 % 60);
    if (seconds % 60 != 0) {
        len += snprintf(out + len, sizeof out - (size_t)len, "%02d", seconds % 60);
    }
    ics_text_add(text, bytes_str(property));
    ics_text_add(text, bytes_of(out, (size_t)len));
    ics_text_end(text);
}

static void add_rule(struct ics_text *text, const struct zone_when *when)
{
    static const char days[][3] = {"SU", "MO", "TU", "WE", "TH", "FR", "SA"};
    char out[64];
    int len = snprintf(out, sizeof out, "RRULE:FREQ=YEARLY;BYDAY=%d%s;BYMONTH=%d", when->week == 5 ? -1 : when->week,
                       days[when->weekday], when->month);
    ics_text_add(text, bytes_of(out, (size_t)len));
    ics_text_end(text);
}

/* A STANDARD or DAYLIGHT part: its DTSTART is the change by the clock before it. when: each year; NULL: once. */
static void add_part(struct ics_text *text, const struct zone_span *span, int offset_before,
                     const struct zone_when *when)
{
    struct bytes kind = span->daylight ? BYTES_LIT("DAYLIGHT") : BYTES_LIT("STANDARD");
    int64_t ever = -11644473600; /* 1601 */
    ics_text_lit(text, "BEGIN:");
    ics_text_add(text, kind);
    ics_text_end(text);
    ics_text_lit(text, "DTSTART:");
    ics_text_time(text, ics_has_time(span->from) ? span->from + offset_before : ever);
    ics_text_end(text);
    add_offset(text, "TZOFFSETFROM:", offset_before);
    add_offset(text, "TZOFFSETTO:", span->offset);
    ics_text_lit(text, "TZNAME:");
    ics_text_value(text, span->name);
    ics_text_end(text);
    if (when != NULL) {
        add_rule(text, when);
    }
    ics_text_lit(text, "END:");
    ics_text_add(text, kind);
    ics_text_end(text);
}

static int64_t horizon(int64_t now)
{
    int64_t year = civil_of(floor_div(now, DAY_S)).year;
    return civil_days((struct civil){year - year % 10 + 30, 1, 1}) * DAY_S;
}

void ics_zone(struct ics_text *text, const struct zone *zone, const char *name, int64_t from, int64_t now)
{
    int64_t tail_from = INT64_MAX, until = horizon(now);
    const struct zone_rule *tail = zone_tail(zone, &tail_from);
    struct zone_span span = zone_span(zone, from);
    int before = span.from == INT64_MIN ? span.offset : zone_span(zone, span.from - 1).offset;
    ics_text_line(text, "BEGIN:VTIMEZONE");
    ics_text_lit(text, "TZID:");
    ics_text_add(text, bytes_str(name));
    ics_text_end(text);
    for (int parts = 0, ruled = 0; parts < SPANS_MAX && ruled < 2; parts++) {
        const struct zone_when *when = NULL;
        if (tail != NULL && span.from >= tail_from) {
            bool begins = span.from == zone_rule_begin(tail, civil_of(floor_div(span.from + before, DAY_S)).year);
            when = begins ? &tail->begin : &tail->end;
            ruled++;
        }
        if (parts == 0 || span.offset != before) {
            add_part(text, &span, before, when);
        }
        if (span.until == INT64_MAX || (tail == NULL && span.until > until)) {
            break;
        }
        before = span.offset;
        span = zone_span(zone, span.until);
    }
    ics_text_line(text, "END:VTIMEZONE");
}
