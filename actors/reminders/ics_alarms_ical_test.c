/* The feed's alarms: whatever was finished, moved, put off and left out, a calendar program (libical reads the text)
 * must ring exactly when the reminder does. In UTC: ics_ical_test.c looks at time zones. */
#include <libical/ical.h>

#include "actors/reminders/ics.h"
#include "actors/reminders/schedule.h"
#include "node/base/when.h"
#include "tests/support/test.h"

#define HOUR_MS (3600 * 1000LL)
#define DAY_MS (24 * HOUR_MS)
enum { SERIES = 300, CHANGES = 12, TIMES = 1000, DAYS = 30 /* that are compared */ };

struct times {
    int64_t at[TIMES]; /* UTC seconds */
    size_t len;
};

static void add(struct times *times, int64_t at)
{
    assert_true(times->len < TIMES);
    times->at[times->len++] = at;
}

/* ---- the reader ---- */

static bool is_excluded(icalcomponent *event, int64_t at)
{
    icalproperty *line = icalcomponent_get_first_property(event, ICAL_EXDATE_PROPERTY);
    for (; line != NULL; line = icalcomponent_get_next_property(event, ICAL_EXDATE_PROPERTY)) {
        if (icaltime_as_timet(icalproperty_get_exdate(line)) == at) {
            return true;
        }
    }
    return false;
}

/* The alarms of what takes place at that time. */
static void read_alarms(icalcomponent *event, int64_t at, struct times *out)
{
    icalcomponent *alarm = icalcomponent_get_first_component(event, ICAL_VALARM_COMPONENT);
    for (; alarm != NULL; alarm = icalcomponent_get_next_component(event, ICAL_VALARM_COMPONENT)) {
        icalproperty *line = icalcomponent_get_first_property(alarm, ICAL_TRIGGER_PROPERTY);
        struct icaltriggertype trigger = icalproperty_get_trigger(line);
        bool fixed = !icaltime_is_null_time(trigger.time);
        add(out, fixed ? icaltime_as_timet(trigger.time) : at + icaldurationtype_as_int(trigger.duration));
    }
}

static void read_series(icalcomponent *event, int64_t replaced, int64_t until, struct times *out)
{
    struct icaltimetype t = icalcomponent_get_dtstart(event);
    icalproperty *line = icalcomponent_get_first_property(event, ICAL_RRULE_PROPERTY);
    icalrecur_iterator *iterator = icalrecur_iterator_new(icalproperty_get_rrule(line), t);
    assert_non_null(iterator);
    while (t = icalrecur_iterator_next(iterator), !icaltime_is_null_time(t) && icaltime_as_timet(t) < until) {
        int64_t at = icaltime_as_timet(t);
        if (at != replaced && !is_excluded(event, at)) {
            read_alarms(event, at, out);
        }
    }
    icalrecur_iterator_free(iterator);
}

static int order(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

/* What rings between the two, in order and once each: a program that sees an alarm of before leaves it alone. */
static void read_feed(const char *text, int64_t from, int64_t until, struct times *out)
{
    static struct times all;
    icalcomponent *calendar = icalparser_parse_string(text);
    assert_non_null(calendar);
    icalcomponent *series = icalcomponent_get_first_component(calendar, ICAL_VEVENT_COMPONENT);
    icalcomponent *own = icalcomponent_get_next_component(calendar, ICAL_VEVENT_COMPONENT);
    all.len = out->len = 0;
    read_series(series, own == NULL ? 0 : icaltime_as_timet(icalcomponent_get_recurrenceid(own)), until, &all);
    if (own != NULL) {
        read_alarms(own, icaltime_as_timet(icalcomponent_get_dtstart(own)), &all);
    }
    icalcomponent_free(calendar);
    qsort(all.at, all.len, sizeof all.at[0], order);
    for (size_t i = 0; i < all.len; i++) {
        if (all.at[i] > from && all.at[i] < until && (out->len == 0 || out->at[out->len - 1] != all.at[i])) {
            add(out, all.at[i]);
        }
    }
}

/* ---- the reminder ---- */

/* As the leader of its partition has it ring. */
static int64_t ring(struct reminder *r)
{
    struct due_item item = {.at = r->armed_at};
    assert_true(schedule_ring(r, r->armed_at, &(unsigned){0}, &item));
    SET(r, fired_at, item.at);
    schedule_rang(r, &item);
    return item.at;
}

static void compare(const struct reminder *r, int64_t now, const char *what)
{
    static struct times rings, read;
    struct buf text = {0};
    struct reminder later = *r;
    struct ics *ics = ics_new(now);
    int64_t until = now + DAYS * DAY_MS;
    ics_add(ics, r);
    ics_write_free(ics, &text);
    buf_add_char(&text, 0);
    rings.len = 0;
    while (REMINDER_HAS(&later, armed_at) && later.armed_at < until) {
        int64_t at = ring(&later);
        if (at > now) { /* what was due a moment ago rings late */
            add(&rings, at / 1000);
        }
    }
    read_feed((const char *)text.ptr, now / 1000, until / 1000, &read);
    for (size_t i = 0; i < rings.len || i < read.len; i++) {
        int64_t a = i < rings.len ? rings.at[i] : INT64_MAX, b = i < read.len ? read.at[i] : INT64_MAX;
        if (a != b) {
            char at[WHEN_TEXT_BYTES + 1] = "", at_now[WHEN_TEXT_BYTES + 1] = "";
            when_format((a < b ? a : b) * 1000, at);
            when_format(now, at_now);
            fail_msg("%s, at %s: %s %s\n%s", what, at_now, at, a < b ? "rings and is not read" : "is read, silent",
                     (const char *)text.ptr);
        }
    }
    buf_free(&text);
}

static void change(struct reminder *r, const struct reminder_body *body, int64_t now)
{
    struct reply reply = {0};
    struct reminder after;
    enum err err = schedule_change(r, body, false, now, &after, &reply);
    if (err != ERR_INVALID_FIELDS) { /* nothing is left of it */
        assert_int_equal(err, OK);
        schedule_copy(r, &after);
        SET(r, updated_at, now);
    }
}

/* On the whole second, as iCalendar has no others. */
static int64_t between(struct random *random, int64_t from, int64_t to)
{
    return (from + (int64_t)below(random, (uint64_t)(to - from))) / 1000 * 1000;
}

static void make(struct reminder *r, struct random *random, int64_t now)
{
    static const char *const rules[] = {"FREQ=DAILY", "FREQ=DAILY;COUNT=9", "FREQ=DAILY;INTERVAL=3", "FREQ=WEEKLY"};
    struct reminder_body body = {.all_day = below(random, 4) == 0};
    *r = (struct reminder){.id = id_make(1000, 1, 7), .title = BYTES_LIT("x")};
    SET(r, created_at, now);
    SET(r, status, TODO);
    int64_t due = between(random, now - DAY_MS, now + 3 * DAY_MS);
    BODY_SET(&body, due_at, body.all_day ? due / DAY_MS * DAY_MS : due);
    BODY_SET(&body, recurrence, bytes_str(rules[below(random, ARRAY_LEN(rules))]));
    change(r, &body, now);
}

/* One of the things that people do; what it was. */
static const char *change_at_random(struct reminder *r, struct random *random, int64_t now)
{
    struct reminder_body body = {.all_day = r->all_day};
    int64_t due = between(random, now - DAY_MS, now + 5 * DAY_MS);
    switch (below(random, 4)) {
    case 0:
        BODY_SET(&body, completed, !r->completed);
        change(r, &body, now);
        return "finished or opened again";
    case 1:
        BODY_SET(&body, due_at, r->all_day ? due / DAY_MS * DAY_MS : due);
        change(r, &body, now);
        return "moved";
    case 2:
        if (!r->completed) {
            schedule_snooze(r, between(random, now + 1000, now + 5 * DAY_MS));
            SET(r, updated_at, now);
        }
        return "put off";
    default: return "only looked at";
    }
}

static void test_what_was_changed_rings_in_calendars_as_here(void **state)
{
    struct random random;
    (void)state;
    random_init_seed(&random, test_seed(__func__));
    for (int i = 0; i < test_runs(SERIES); i++) {
        int64_t now = 1790000000000 + (int64_t)below(&random, DAY_MS) / 1000 * 1000;
        struct reminder r;
        make(&r, &random, now);
        compare(&r, now, "new");
        for (int n = 0; n < CHANGES; n++) {
            int64_t until = between(&random, now, now + 3 * DAY_MS);
            while (REMINDER_HAS(&r, armed_at) && r.armed_at <= until) {
                now = ring(&r);
                compare(&r, now, "rang");
            }
            now = until;
            compare(&r, now, change_at_random(&r, &random, now));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_what_was_changed_rings_in_calendars_as_here)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
