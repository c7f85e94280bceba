/* Converts a client's recurrence to the stored form: one rule, merged EXDATE lines, and no DTSTART. */
#include "actors/reminders/recurrence_input.h"

#include <stdio.h>

#include "actors/calendar/recur.h"
#include "actors/calendar/rule.h"
#include "actors/calendar/zone_link.h"
#include "actors/calendar/zones.h"
#include "actors/reminders/content_line.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/schedule.h"
#include "node/base/when.h"

enum { DAY_S = 86400, QUOTE_BYTES = 64, DETAIL_BYTES = 256, HEAD_BYTES = LIMIT_ZONE_BYTES + 32 };

struct conversion {
    struct arena *arena;
    struct reply *reply;
    struct zones zones;
    /* The reminder as it will be. */
    struct bytes zone_name; /* empty: none */
    const struct zone *zone;
    bool all_day;
    int64_t due, series_start; /* UTC seconds */
    /* The result. */
    struct content_line start; /* DTSTART; an empty `whole`: none */
    struct buf rule, excluded;
    char head[HEAD_BYTES]; /* of the last line of `excluded`, up to its colon */
    bool reinterpreted;    /* the stored form's parser would read the original text differently */
};

/* A date or a time of the input. */
struct moment {
    enum rule_time form;
    int64_t written;         /* seconds, as if it were UTC */
    const struct zone *zone; /* of TZID; NULL: none, or the reminder's */
};

static enum err refuse(struct conversion *c, struct bytes culprit, const char *why)
{
    char quote[QUOTE_BYTES + 1] = "", detail[DETAIL_BYTES];
    for (size_t i = 0; i < culprit.len; i++) {
        if (culprit.ptr[i] > '~') {
            why = "Replace the characters that are not ASCII, such as a no-break space";
        }
        if (i < QUOTE_BYTES) {
            quote[i] = (char)(culprit.ptr[i] >= ' ' && culprit.ptr[i] <= '~' ? culprit.ptr[i] : '?');
        }
    }
    (void)snprintf(detail, sizeof detail, "'%s': %s", quote, why);
    return reply_invalid(c->reply, "/recurrence", "not_a_recurrence", arena_text(c->arena, detail));
}

/* ---- dates and times ---- */

/* Corrects the case of a zone's name. The result is stored, because calendars and older nodes need it. */
static struct bytes respell_zone(struct bytes name, struct arena *arena)
{
    char spelling[LIMIT_ZONE_BYTES + 1];
    return !zone_is_known(name) && zone_spelling(name, spelling) ? arena_copy(arena, bytes_str(spelling)) : name;
}

static int64_t time_of_day(int64_t seconds)
{
    return seconds - floor_div(seconds, DAY_S) * DAY_S;
}

/* Outlook's zones have names like "Romance Standard Time", which the tz database lacks. Outlook writes the event's own
 * zone, so such a name stands for the reminder's, provided that the time of day is that of the series. */
static bool is_in_own_zone(const struct conversion *c, struct bytes tzid, int64_t written)
{
    int64_t time = time_of_day(written);
    return memchr(tzid.ptr, ' ', tzid.len) != NULL &&
           (c->all_day || (c->zone_name.len > 0 && (time == time_of_day(zone_local(c->zone, c->due)) ||
                                                    time == time_of_day(zone_local(c->zone, c->series_start)))));
}

static enum err read_moment(struct conversion *c, const struct content_line *line, struct bytes text,
                            struct moment *out)
{
    bool is_date = bytes_is_nocase(line->type, "DATE");
    *out = (struct moment){0};
    out->form = rule_time(text, &out->written);
    if (out->form == RULE_TIME_BAD) {
        return refuse(c, text, "EXDATE and DTSTART take 20260321, 20260321T023000 or 20260321T023000Z");
    }
    if (line->type.len > 0 && !is_date && !bytes_is_nocase(line->type, "DATE-TIME")) {
        return refuse(c, line->whole, "VALUE must be DATE or DATE-TIME");
    }
    if (is_date) {
        out->form = RULE_TIME_DATE;
    }
    if (out->form != RULE_TIME_LOCAL || line->tzid.len == 0) {
        return OK;
    }
    out->zone = zones_get(&c->zones, line->tzid);
    if (out->zone == NULL && !is_in_own_zone(c, line->tzid, out->written)) {
        return refuse(c, line->tzid,
                      "Unknown time zone. Use an IANA name such as Europe/Paris; a Windows name needs time_zone, and "
                      "the time of day of due_at");
    }
    return OK;
}

static int64_t utc_of(const struct conversion *c, const struct moment *moment)
{
    if (moment->form == RULE_TIME_UTC) {
        return moment->written;
    }
    return zone_utc(moment->zone != NULL ? moment->zone : c->zone, moment->written);
}

/* Its day in the reminder's zone. Midnight UTC is how rrule.js writes a day, so that stays the day that is written. */
static int64_t day_of(const struct conversion *c, const struct moment *moment)
{
    bool is_instant = moment->zone != NULL || (moment->form == RULE_TIME_UTC && time_of_day(moment->written) != 0);
    return floor_div(is_instant && c->zone_name.len > 0 ? zone_local(c->zone, utc_of(c, moment)) : moment->written,
                     DAY_S);
}

static void add_day(struct buf *out, int64_t day)
{
    struct civil date = civil_of(day);
    buf_printf(out, "%04lld%02d%02d", (long long)date.year, date.month, date.day);
}

/* ---- EXDATE ---- */

/* Begins a line, or continues the last one if it has the same parameters. */
static void begin_excluded(struct conversion *c, const char *parameter, struct bytes value)
{
    char head[HEAD_BYTES];
    (void)snprintf(head, sizeof head, "\nEXDATE%s%.*s:", parameter, (int)value.len,
                   value.len > 0 ? (const char *)value.ptr : "");
    buf_add_str(&c->excluded, strcmp(head, c->head) == 0 ? "," : head);
    memcpy(c->head, head, strlen(head) + 1);
}

static enum err add_excluded(struct conversion *c, const struct content_line *line, struct bytes text)
{
    struct moment moment;
    TRY(read_moment(c, line, text, &moment));
    if (moment.form == RULE_TIME_DATE || c->all_day) {
        begin_excluded(c, ";VALUE=DATE", BYTES_NONE);
        add_day(&c->excluded, day_of(c, &moment));
        c->reinterpreted |= moment.zone != NULL || time_of_day(moment.written) != 0;
    } else {
        begin_excluded(c, moment.zone != NULL ? ";TZID=" : "", moment.zone != NULL ? line->tzid : BYTES_NONE);
        buf_add_bytes(&c->excluded, text);
    }
    return OK;
}

static enum err take_excluded(struct conversion *c, const struct content_line *line)
{
    struct bytes list = line->value;
    list.len -= list.len > 0 && list.ptr[list.len - 1] == ';';
    while (list.len > 0) {
        struct bytes text = bytes_trim(bytes_cut(&list, ','));
        if (text.len > 0) {
            TRY(add_excluded(c, line, text));
        }
    }
    return OK;
}

/* ---- RRULE ---- */

static bool is_rule(const struct content_line *line)
{
    return line->name.len == 0 || bytes_is_nocase(line->name, "RRULE");
}

/* Takes the next NAME=VALUE that is not blank off `rest`. `whole` is all of it. */
static bool next_part(struct bytes *rest, struct content_line *out)
{
    while (rest->len > 0) {
        struct bytes whole = bytes_trim(bytes_cut(rest, ';')), value = whole;
        if (whole.len > 0) {
            struct bytes name = bytes_trim(bytes_cut(&value, '='));
            *out =
                (struct content_line){.whole = whole, .name = name, .value = value.len > 0 ? bytes_trim(value) : value};
            return true;
        }
    }
    return false;
}

/* For all-day series, calendars write the first or last second of the last local day in UTC, often another date. */
static bool add_local_until(struct conversion *c, const struct content_line *part)
{
    int64_t until;
    if (!c->all_day || !bytes_is_nocase(part->name, "UNTIL") || rule_time(part->value, &until) != RULE_TIME_UTC) {
        return false;
    }
    int64_t local = zone_local(c->zone, until), day = floor_div(local, DAY_S);
    if (day == floor_div(until, DAY_S) || (time_of_day(local) != 0 && time_of_day(local) != DAY_S - 1)) {
        return false;
    }
    add_day(&c->rule, day);
    c->reinterpreted = true;
    return true;
}

static void add_list(struct buf *out, struct bytes list)
{
    const char *separator = "";
    while (list.len > 0) {
        struct bytes item = bytes_trim(bytes_cut(&list, ','));
        if (item.len > 0) {
            buf_add_str(out, separator);
            buf_add_bytes(out, item);
            separator = ",";
        }
    }
}

static enum err take_rule(struct conversion *c, const struct content_line *line)
{
    struct content_line part;
    const char *separator = "";
    if (c->rule.len > 0) {
        return refuse(c, line->whole, "A recurrence has one rule; its other lines begin with EXDATE: or DTSTART:");
    }
    buf_add_str(&c->rule, line->name.len > 0 ? "RRULE:" : "");
    for (struct bytes rest = line->value; next_part(&rest, &part);) {
        if (bytes_is_nocase(part.name, "DTSTART") || bytes_is_nocase(part.name, "TZID")) {
            continue; /* find_start has them */
        }
        buf_add_str(&c->rule, separator);
        separator = ";";
        size_t from = c->rule.len;
        buf_add_bytes(&c->rule, part.name);
        buf_add_char(&c->rule, '=');
        if (!add_local_until(c, &part)) {
            add_list(&c->rule, part.value);
        }
        const char *why = rule_part_refusal(bytes_of(c->rule.ptr + from, c->rule.len - from));
        if (why != NULL) {
            return refuse(c, part.whole, why);
        }
    }
    return OK;
}

/* ---- DTSTART ---- */

static enum err set_start(struct conversion *c, const struct content_line *start)
{
    if (c->start.whole.len > 0) {
        return refuse(c, start->whole, "A recurrence has at most one DTSTART");
    }
    c->start = *start;
    return OK;
}

/* A line of its own or, from old versions of rrule.js, the parts DTSTART= and TZID= of the rule. */
static enum err find_start(struct conversion *c, struct bytes lines)
{
    struct content_line line, part, zone = {0};
    while (content_line_next(&lines, &line)) {
        if (bytes_is_nocase(line.name, "DTSTART")) {
            TRY(set_start(c, &line));
        }
        for (struct bytes rest = is_rule(&line) ? line.value : BYTES_NONE; next_part(&rest, &part);) {
            if (bytes_is_nocase(part.name, "DTSTART")) {
                TRY(set_start(c, &part));
            } else if (bytes_is_nocase(part.name, "TZID")) {
                zone = part;
            }
        }
    }
    if (zone.whole.len > 0 && (c->start.whole.len == 0 || c->start.tzid.len > 0)) {
        return refuse(c, zone.whole, "A rule has no TZID: send time_zone");
    }
    if (zone.whole.len > 0) {
        c->start.tzid = zone.value;
    }
    return OK;
}

/* Whether two zones have the same offsets for a year, as a zone and its alias do. */
static bool zones_agree(const struct zone *a, const struct zone *b, int64_t from)
{
    for (int64_t day = 0; day <= 366; day++) {
        if (zone_local(a, from + day * DAY_S) != zone_local(b, from + day * DAY_S)) {
            return false;
        }
    }
    return true;
}

/* DTSTART is not stored, so it must say nothing else than the reminder does. */
static enum err check_start(struct conversion *c, const struct reminder *after)
{
    struct moment start;
    TRY(read_moment(c, &c->start, c->start.value, &start));
    int64_t at = c->all_day ? day_of(c, &start) * DAY_S : utc_of(c, &start);
    if (start.zone != NULL && !c->all_day && !zones_agree(start.zone, c->zone, at)) {
        return refuse(c, c->start.whole, "DTSTART is in another zone than time_zone: make them the same");
    }
    bool agrees = at == floor_div(after->starts_at, 1000) || at == c->due;
    if (start.form == RULE_TIME_DATE && !c->all_day) {
        agrees = day_of(c, &start) == floor_div(zone_local(c->zone, c->due), DAY_S);
    }
    return agrees ? OK : refuse(c, c->start.whole, "DTSTART is not due_at: make them the same, or leave DTSTART out");
}

/* ---- the whole ---- */

static enum err take_lines(struct conversion *c, struct bytes lines)
{
    struct content_line line;
    while (content_line_next(&lines, &line)) {
        if (is_rule(&line)) {
            TRY(take_rule(c, &line));
        } else if (bytes_is_nocase(line.name, "EXDATE")) {
            line.tzid = respell_zone(line.tzid, c->arena);
            TRY(take_excluded(c, &line));
        } else if (!bytes_is_nocase(line.name, "DTSTART")) {
            return refuse(c, line.name, "Not supported: a recurrence has the lines RRULE, EXDATE and DTSTART");
        }
    }
    return OK;
}

/* Replaces the body's recurrence with the stored form of `text`. A reminder without a zone gets that of DTSTART. */
static enum err convert(struct conversion *c, struct bytes text, struct reminder_body *body)
{
    struct buf unfolded = {0};
    content_lines_unfold(text, &unfolded);
    struct bytes lines = arena_copy(c->arena, buf_bytes(&unfolded));
    buf_free(&unfolded);
    TRY(find_start(c, lines));
    c->start.tzid = respell_zone(c->start.tzid, c->arena);
    if (c->zone_name.len == 0 && !BODY_IS_NULL(body, time_zone) && zone_is_known(c->start.tzid)) {
        c->zone_name = c->start.tzid;
        BODY_SET(body, time_zone, c->zone_name);
    }
    c->zone = zones_get(&c->zones, c->zone_name);
    if (c->zone == NULL) {
        return OK; /* schedule_change refuses the zone */
    }
    TRY(take_lines(c, lines));
    if (c->rule.len == 0) {
        return reply_invalid(c->reply, "/recurrence", "not_a_recurrence", "A recurrence needs a rule, FREQ=...");
    }
    if (c->reinterpreted || text.len > LIMIT_RECURRENCE_V1_BYTES || recur_refusal(text) != NULL) {
        buf_add_bytes(&c->rule, buf_bytes(&c->excluded));
        BODY_SET(body, recurrence, arena_copy(c->arena, buf_bytes(&c->rule)));
    }
    return OK;
}

/* What is stored is left alone, also if a client sends it back, unless a time becomes a day. Empty: nothing. */
static struct bytes text_to_convert(const struct reminder *before, const struct reminder_body *in, bool whole)
{
    struct bytes stored = REMINDER_HAS(before, recurrence) ? before->recurrence : BYTES_NONE;
    if (BODY_HAS(in, recurrence) && !bytes_eq(in->recurrence, stored)) {
        return in->recurrence;
    }
    bool stays = BODY_HAS(in, recurrence) || (!whole && !BODY_IS_NULL(in, recurrence));
    return stays && BODY_HAS(in, due_at) && in->all_day && !before->all_day ? stored : BYTES_NONE;
}

enum err recurrence_input_schedule(const struct reminder *before, const struct reminder_body *in, bool whole,
                                   int64_t wall_ms, struct arena *arena, struct reminder *out, struct reply *reply)
{
    struct bytes text = text_to_convert(before, in, whole);
    struct reminder_body body = *in;
    if (BODY_HAS(in, time_zone)) {
        body.time_zone = respell_zone(in->time_zone, arena);
    }
    if (text.len == 0) {
        return schedule_change(before, &body, whole, wall_ms, out, reply);
    }
    struct conversion c = {.arena = arena,
                           .reply = reply,
                           .all_day = BODY_HAS(in, due_at) ? in->all_day : before->all_day,
                           .due = floor_div(BODY_HAS(in, due_at) ? in->due_at : before->due_at, 1000)};
    c.series_start = REMINDER_HAS(before, starts_at) ? floor_div(before->starts_at, 1000) : c.due;
    if (BODY_HAS(in, time_zone)) {
        c.zone_name = body.time_zone;
    } else if (!whole && !BODY_IS_NULL(in, time_zone) && REMINDER_HAS(before, time_zone)) {
        c.zone_name = before->time_zone;
    }
    zones_init(&c.zones);
    enum err err = convert(&c, text, &body);
    if (err == OK) {
        err = schedule_change(before, &body, whole, wall_ms, out, reply);
    }
    if (err == OK && c.zone != NULL && c.start.whole.len > 0) {
        err = check_start(&c, out);
    }
    zones_close(&c.zones);
    buf_free(&c.rule);
    buf_free(&c.excluded);
    return err;
}
