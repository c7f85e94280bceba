/* The feed as a calendar program reads it: for random series libical, which knows the feed's text alone, must find the
 * times that ring, all of them and no others. */
#include <libical/ical.h>

#include "actors/calendar/recur.h"
#include "actors/calendar/zone.h"
#include "actors/reminders/ics.h"
#include "actors/reminders/limits.h"
#include "node/base/when.h"
#include "tests/support/test.h"

enum { SERIES = 600, TIMES = 8000, DAY_S = 86400 };

struct times {
    int64_t at[TIMES]; /* UTC seconds */
    size_t len;
};

/* ---- random series ---- */

/* Changes within an hour, of half an hour, over midnight and at it, a day that was left out, none. */
static const char *const zones[] = {"",
                                    "Europe/Paris",
                                    "America/New_York",
                                    "America/Nuuk",
                                    "America/Havana",
                                    "America/St_Johns",
                                    "Australia/Lord_Howe",
                                    "Africa/Casablanca",
                                    "Pacific/Apia",
                                    "Asia/Kolkata"};

struct series {
    struct reminder r;
    char recurrence[LIMIT_RECURRENCE_BYTES + 1];
    size_t len;
    struct zone *zone;
    int64_t until; /* times are compared up to there, UTC seconds */
};

static void add(struct series *s, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    s->len += (size_t)vsnprintf(s->recurrence + s->len, sizeof s->recurrence - s->len, format, args);
    va_end(args);
    assert_true(s->len < sizeof s->recurrence);
}

static void add_numbers(struct series *s, struct random *random, const char *name, unsigned bound, unsigned most)
{
    unsigned count = 1 + (unsigned)below(random, most), value = 0;
    add(s, ";%s=", name);
    for (unsigned i = 0; i < count; i++) {
        value += (unsigned)below(random, bound / count);
        add(s, i > 0 ? ",%u" : "%u", value);
        value++;
    }
}

static void add_days(struct series *s, struct random *random, const char *nth)
{
    static const char *const days[] = {"MO", "TU", "WE", "TH", "FR", "SA", "SU"};
    unsigned first = (unsigned)below(random, 4);
    add(s, ";BYDAY=%s%s,%s%s", nth, days[first], nth, days[first + 1 + below(random, 3)]);
}

static void add_rule(struct series *s, struct random *random)
{
    static const char *const names[] = {"HOURLY", "DAILY", "WEEKLY", "MONTHLY"};
    static const int days[] = {4, 16, 110, 330};
    uint64_t freq = s->r.all_day ? 1 + below(random, 3) : below(random, 4);
    add(s, "FREQ=%s", names[freq]);
    s->until = s->r.starts_at / 1000 + days[freq] * DAY_S;
    if (below(random, 2) == 0) {
        add(s, ";INTERVAL=%u", 1 + (unsigned)below(random, 5));
    }
    if (freq == 2 && below(random, 2) == 0) {
        add_days(s, random, "");
    } else if (freq == 3) {
        add_days(s, random, below(random, 2) == 0 ? "-1" : "2");
    }
    if (!s->r.all_day && freq > 0 && below(random, 2) == 0) {
        add_numbers(s, random, "BYHOUR", 24, 4);
    }
    if (!s->r.all_day && below(random, 3) == 0) {
        add_numbers(s, random, "BYMINUTE", 60, 3);
    }
}

/* The times that ring, as belfry finds them. */
static void ring(struct series *s, struct times *out)
{
    int64_t at = s->r.starts_at - 1;
    struct bytes zone = s->r.all_day ? BYTES_NONE : s->r.time_zone;
    SET(&s->r, recurrence, bytes_of(s->recurrence, s->len));
    out->len = 0;
    while (out->len < TIMES && recur_next(s->r.recurrence, zone, s->r.starts_at, at, &at) == RECUR_FOUND &&
           at / 1000 < s->until) {
        out->at[out->len++] = at / 1000;
    }
}

/* A time as one of the forms that UNTIL and EXDATE take. */
static void add_time(struct series *s, int64_t seconds, const char *form)
{
    struct icaltimetype t = icaltime_from_timet_with_zone(seconds, false, NULL);
    add(s, form, t.year, t.month, t.day, t.hour, t.minute, t.second);
}
#define DATE "%04d%02d%02d"
#define TIME DATE "T%02d%02d%02d"

static void end(struct series *s, struct random *random, int64_t at)
{
    switch (below(random, 5)) {
    case 0: add(s, ";COUNT=%u", 1 + (unsigned)below(random, 40)); break;
    case 1: add_time(s, zone_local(s->zone, at), ";UNTIL=" DATE); break;
    case 2: add_time(s, zone_local(s->zone, at), ";UNTIL=" TIME); break;
    case 3: add_time(s, at, ";UNTIL=" TIME "Z"); break;
    case 4: break;
    }
}

static void exclude(struct series *s, struct random *random, int64_t at)
{
    switch (below(random, 4)) {
    case 0: add_time(s, zone_local(s->zone, at), "\nEXDATE;VALUE=DATE:" DATE); break;
    case 1: add_time(s, zone_local(s->zone, at), "\nEXDATE:" TIME); break;
    case 2: add_time(s, at, "\nEXDATE:" TIME "Z"); break;
    case 3: add_time(s, at + 19800, "\nEXDATE;TZID=Asia/Kolkata:" TIME); break;
    }
}

/* One of the times, rather one to which a change of the clock has brought what it skips. */
static int64_t pick(const struct series *s, struct random *random, const struct times *times)
{
    int64_t at = times->at[below(random, times->len)];
    for (int i = 0; i < 20 && zone_span(s->zone, at).from <= at - 3600; i++) {
        at = times->at[below(random, times->len)];
    }
    return at;
}

/* Begins on the day before a change of most clocks, mostly. */
static void make(struct series *s, struct random *random)
{
    static const char *const days[] = {"2026-03-28", "2026-10-24", "2027-03-13", "2011-12-29", "2026-07-01"};
    static struct times times;
    int64_t start;
    *s = (struct series){.r = {.id = id_make(1000, 1, 7), .title = BYTES_LIT("x"), .all_day = below(random, 8) == 0}};
    SET(&s->r, time_zone, bytes_str(zones[below(random, ARRAY_LEN(zones))]));
    s->zone = zone_open(s->r.all_day ? BYTES_NONE : s->r.time_zone);
    assert_true(when_parse_day(bytes_str(days[below(random, ARRAY_LEN(days))]), &start));
    SET(&s->r, starts_at, start + (s->r.all_day ? 0 : (int64_t)below(random, 96) * 900 * 1000));
    add_rule(s, random);
    ring(s, &times);
    /* What begins with a time that the rule does not name, as what is skipped, is undefined (RFC 5545 section 3.8.5.3).
     */
    size_t first = 1;
    while (first < times.len && zone_span(s->zone, times.at[first]).from > times.at[first] - DAY_S) {
        first++;
    }
    assert_true(first < times.len);
    SET(&s->r, starts_at, times.at[first] * 1000);
    SET(&s->r, due_at, s->r.starts_at);
    end(s, random, pick(s, random, &times) - (int64_t)below(random, 2));
    for (uint64_t n = below(random, 5); n > 0; n--) {
        exclude(s, random, pick(s, random, &times) + (below(random, 6) == 0 ? 3600 : 0));
    }
}

/* ---- the reader ---- */

static int offset_at(const icaltimezone *zone, int64_t utc)
{
    struct icaltimetype t = icaltime_from_timet_with_zone(utc, false, NULL);
    return zone == NULL ? 0 : icaltimezone_get_utc_offset_of_utc_time((icaltimezone *)zone, &t, NULL);
}

static int64_t local_of(struct icaltimetype t)
{
    t.zone = NULL;
    return icaltime_as_timet(t);
}

/* RFC 5545 section 3.3.5, by the feed's VTIMEZONE: the first of two equal local times, and what is skipped with the
 * offset before. libical's own conversion does neither. */
static int64_t moment_of(struct icaltimetype t, const icaltimezone *zone)
{
    int64_t local = local_of(t), before = local - offset_at(zone, local - DAY_S),
            after = local - offset_at(zone, local + DAY_S);
    bool skipped = after + offset_at(zone, after) != local;
    return before + offset_at(zone, before) == local || skipped ? before : after;
}

static int order(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

/* In order, each moment once. */
static void sort(struct times *times)
{
    size_t len = 0;
    qsort(times->at, times->len, sizeof times->at[0], order);
    for (size_t i = 0; i < times->len; i++) {
        if (len == 0 || times->at[i] != times->at[len - 1]) {
            times->at[len++] = times->at[i];
        }
    }
    times->len = len;
}

/* Some programs compare local times, some the moments that these stand for. */
static void read_excluded(icalcomponent *event, bool by_moment, struct times *out)
{
    bool dates = icalcomponent_get_dtstart(event).is_date; /* it moves the component's cursor */
    icalproperty *line = icalcomponent_get_first_property(event, ICAL_EXDATE_PROPERTY);
    out->len = 0;
    for (; line != NULL; line = icalcomponent_get_next_property(event, ICAL_EXDATE_PROPERTY)) {
        struct icaltimetype t = icalproperty_get_exdate(line);
        assert_int_equal(t.is_date, dates);
        assert_true(out->len < TIMES);
        out->at[out->len++] = by_moment ? moment_of(t, t.zone) : local_of(t);
    }
    sort(out);
}

/* The rule's local times by libical's iterator: without the zone, as it turns for ever in one that is set back by half
 * an hour, and without UNTIL, which is compared here. */
static void read_event(icalcomponent *event, int64_t until, bool by_moment, struct times *out)
{
    static struct times excluded;
    icalproperty *line = icalcomponent_get_first_property(event, ICAL_RRULE_PROPERTY);
    struct icalrecurrencetype rule = icalproperty_get_rrule(line);
    struct icaltimetype t = icalcomponent_get_dtstart(event);
    const icaltimezone *zone = t.zone;
    int64_t last = icaltime_is_null_time(rule.until) ? until - 1 : icaltime_as_timet(rule.until);
    last = last < until ? last : until - 1;
    rule.until = icaltime_null_time();
    t.zone = NULL;
    icalrecur_iterator *iterator = icalrecur_iterator_new(rule, t);
    assert_non_null(iterator);
    read_excluded(event, by_moment, &excluded);
    out->len = 0;
    while (t = icalrecur_iterator_next(iterator), !icaltime_is_null_time(t)) {
        int64_t utc = moment_of(t, zone);
        if (utc - DAY_S > last) {
            break; /* what is skipped comes later than what follows it */
        }
        int64_t compared = by_moment ? utc : local_of(t);
        if (utc <= last && bsearch(&compared, excluded.at, excluded.len, sizeof compared, order) == NULL) {
            assert_true(out->len < TIMES);
            out->at[out->len++] = utc;
        }
    }
    icalrecur_iterator_free(iterator);
    sort(out);
}

static void read_feed(const char *text, int64_t until, bool by_moment, struct times *out)
{
    icalcomponent *calendar = icalparser_parse_string(text);
    assert_non_null(calendar);
    assert_int_equal(icalcomponent_count_errors(calendar), 0);
    read_event(icalcomponent_get_first_component(calendar, ICAL_VEVENT_COMPONENT), until, by_moment, out);
    icalcomponent_free(calendar);
}

/* Says which time is the first that differs. */
static void fail_at(const struct series *s, const struct times *rings, const struct times *read, const char *text)
{
    size_t i = 0;
    char at[WHEN_TEXT_BYTES + 1] = "";
    while (i < rings->len && i < read->len && rings->at[i] == read->at[i]) {
        i++;
    }
    bool rings_first = i == read->len || (i < rings->len && rings->at[i] < read->at[i]);
    when_format((rings_first ? rings : read)->at[i] * 1000, at);
    fail_msg("%s %s, in %.*s:\n%s\n%s", at, rings_first ? "rings and is not read" : "is read and does not ring",
             (int)s->r.time_zone.len, (const char *)s->r.time_zone.ptr, s->recurrence, text);
}

static char *feed_of(const struct reminder *r)
{
    struct buf out = {0};
    struct ics *ics = ics_new(1796000000000);
    ics_add(ics, r);
    ics_write_free(ics, &out);
    buf_add_char(&out, 0);
    return (char *)out.ptr;
}

static void test_random_series_are_read_as_they_ring(void **state)
{
    struct random random;
    unsigned compared = 0;
    (void)state;
    random_init_seed(&random, test_seed(__func__));
    unsigned runs = (unsigned)test_runs(SERIES);
    for (unsigned i = 0; i < runs; i++) {
        static struct times rings, read;
        struct series s;
        make(&s, &random);
        ring(&s, &rings);
        char *text = feed_of(&s.r);
        read_feed(text, s.until, i % 2 == 0, &read);
        if (rings.len != read.len || memcmp(rings.at, read.at, rings.len * sizeof rings.at[0]) != 0) {
            fail_at(&s, &rings, &read, strstr(text, "BEGIN:VEVENT"));
        }
        compared += rings.len > 0;
        zone_free(s.zone);
        free(text);
    }
    assert_true(compared > runs / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_series_are_read_as_they_ring)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
