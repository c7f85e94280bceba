/* Tests recurrences as calendar programs write them: what is stored, which occurrences follow, and what is refused. */
#include "actors/reminders/recurrence_input.h"

#include <stdio.h>

#include "actors/calendar/recur.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/reminders.h"
#include "node/base/when.h"
#include "tests/support/test.h"

#define TIME "2030-01-07T08:00:00Z" /* a Monday, 09:00 in Paris */
#define DAY "2030-01-07"
#define PARIS "Europe/Paris"
#define NEW_YORK "America/New_York"

static struct arena arena;
static struct reply reply;
static const struct reminder none;

/* NULL: the field is not sent. */
static enum err submit(const struct reminder *before, const char *due, const char *zone, const char *recurrence,
                       struct reminder *out)
{
    struct reminder_body body = {0};
    int64_t ms = 0;
    if (due != NULL) {
        body.all_day = when_parse_day(bytes_str(due), &ms);
        assert_true(body.all_day || when_parse(bytes_str(due), &ms));
        BODY_SET(&body, due_at, ms);
    }
    if (zone != NULL) {
        BODY_SET(&body, time_zone, bytes_str(zone));
    }
    if (recurrence != NULL) {
        BODY_SET(&body, recurrence, bytes_str(recurrence));
    }
    reply = (struct reply){.detail = ""};
    return recurrence_input_schedule(before, &body, before == &none, 0, &arena, out, &reply);
}

static void expect_text(struct bytes text, const char *expected)
{
    if (!bytes_is(text, expected)) {
        fail_msg("'%.*s', not '%s'", (int)text.len, (const char *)text.ptr, expected);
    }
}

static void test_what_is_stored(void **state)
{
    (void)state;
    static const char *const cases[][4] = {
        /* due_at, time_zone, sent, stored (NULL: as sent) */
        {TIME, PARIS, "rrule:freq=daily\r\nexdate;value=date:20300108\r\n", NULL},
        {TIME, PARIS, "FREQ=WEEKLY;BYDAY=MO;", "FREQ=WEEKLY;BYDAY=MO"},
        {TIME, PARIS, " FREQ = WEEKLY;; BYDAY=MO, WE,\t", "FREQ=WEEKLY;BYDAY=MO,WE"},
        {TIME, PARIS, "\xef\xbb\xbf\r\nRRULE:FREQ=WEE\r\n KLY\r\rEXDATE:2030\n\t0114;\n\n",
         "RRULE:FREQ=WEEKLY\nEXDATE;VALUE=DATE:20300114"},
        {TIME, PARIS, "\n  RRULE:FREQ=DAILY\n  EXDATE:20300108T090000, 20300109,20300110T080000Z\n  ",
         "RRULE:FREQ=DAILY\nEXDATE:20300108T090000\nEXDATE;VALUE=DATE:20300109\nEXDATE:20300110T080000Z"},
        {TIME, PARIS, "RRULE;X-A=b:FREQ=DAILY\nEXDATE;X-B=\"a;b:\xc3\xa4\",c;TZID=\"Asia/Tokyo\":20300108T170000",
         "RRULE:FREQ=DAILY\nEXDATE;TZID=Asia/Tokyo:20300108T170000"},
        /* rrule.js */
        {TIME, NULL, "DTSTART:20300107T080000Z\nRRULE:FREQ=MONTHLY;BYDAY=+1MO", "RRULE:FREQ=MONTHLY;BYDAY=+1MO"},
        {TIME, PARIS, "DTSTART;TZID=Europe/Berlin:20300107T090000\nRRULE:FREQ=DAILY", "RRULE:FREQ=DAILY"},
        {TIME, PARIS, "FREQ=DAILY;DTSTART=20300107T090000;TZID=Europe/Paris;COUNT=2", "FREQ=DAILY;COUNT=2"},
        {DAY, NEW_YORK, "DTSTART:20300107T000000Z\nRRULE:FREQ=DAILY", "RRULE:FREQ=DAILY"},
        {DAY, NEW_YORK, "RRULE:FREQ=DAILY;UNTIL=20300131T000000Z\nEXDATE:20300108T000000Z", NULL},
        /* Outlook */
        {TIME, PARIS,
         "DTSTART;TZID=Romance Standard Time:20300107T090000\r\nRRULE:FREQ=DAILY\r\n"
         "EXDATE;TZID=\"(UTC+01:00) Brussels, Paris\":20300708T090000\r\n",
         "RRULE:FREQ=DAILY\nEXDATE:20300708T090000"},
        {DAY, PARIS, "RRULE:FREQ=DAILY;UNTIL=20300130T230000Z\nEXDATE;TZID=Romance Standard Time:20300108T000000",
         "RRULE:FREQ=DAILY;UNTIL=20300131\nEXDATE;VALUE=DATE:20300108"},
        /* all-day series */
        {DAY, PARIS,
         "RRULE:FREQ=DAILY\nEXDATE;TZID=Europe/Paris:20300108T000000\nEXDATE:20300109T230000Z,20300112T090000",
         "RRULE:FREQ=DAILY\nEXDATE;VALUE=DATE:20300108,20300110,20300112"},
        {DAY, NULL, "FREQ=DAILY\nEXDATE;TZID=Europe/Paris:20300108T000000", "FREQ=DAILY\nEXDATE;VALUE=DATE:20300108"},
        {DAY, NEW_YORK, "RRULE:FREQ=DAILY;UNTIL=20300201T045959Z", "RRULE:FREQ=DAILY;UNTIL=20300131"},
        {DAY, PARIS, "RRULE:FREQ=DAILY;UNTIL=20300131T235959Z", NULL},
        {DAY, PARIS, "DTSTART;VALUE=DATE:20300107\nRRULE:FREQ=YEARLY", "RRULE:FREQ=YEARLY"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct reminder r;
        if (submit(&none, cases[i][0], cases[i][1], cases[i][2], &r) != OK) {
            fail_msg("case %zu: %s", i, reply.detail);
        }
        expect_text(r.recurrence, cases[i][cases[i][3] != NULL ? 3 : 2]);
    }
}

static void test_a_refusal_names_its_cause(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {PARIS, "FREQ=WEEKLY;COUNT=0;BYDAY=WE", "'COUNT=0': COUNT must be 1 to"},
        {PARIS, "FREQ=MONTHLY;BYMONTHDAY=1 5", "'BYMONTHDAY=1 5'"},
        {PARIS, "FREQ=DAILY;BYEASTER=0", "'BYEASTER=0'"},
        {PARIS, "FREQ=DAILY;BYDAY=", "'BYDAY='"},
        {PARIS, "FREQ=DAILY;COUNT=1;COUNT=2", "twice"},
        {PARIS, "FREQ=DAILY\xc2\xa0", "not ASCII"},
        {PARIS, " \n;", "needs a rule"},
        {PARIS, "FREQ=DAILY\nFREQ=WEEKLY", "one rule"},
        {PARIS, "FREQ=DAILY\nRDATE:20300108", "'RDATE'"},
        {PARIS, "FREQ=DAILY\nEXDATE:2030-01-08", "'2030-01-08'"},
        {PARIS, "FREQ=DAILY\nEXDATE;VALUE=PERIOD:20300108", "VALUE must be"},
        {PARIS, "FREQ=DAILY\nEXDATE;TZID=Mars/Olympus:20300108T090000", "'Mars/Olympus'"},
        {PARIS, "FREQ=DAILY\nEXDATE;TZID=Eastern Standard Time:20300108T030000", "'Eastern Standard Time'"},
        {NULL, "FREQ=DAILY\nEXDATE;TZID=GMT Standard Time:20300108T080000", "needs time_zone"},
        {PARIS, "DTSTART:20300107T090000Z\nRRULE:FREQ=DAILY", "DTSTART is not due_at"},
        {PARIS, "DTSTART:\nRRULE:FREQ=DAILY", "DTSTART take"},
        {PARIS, "DTSTART;TZID=Africa/Lagos:20300107T090000\nRRULE:FREQ=DAILY", "another zone"},
        {PARIS, "FREQ=DAILY;TZID=Asia/Tokyo", "send time_zone"},
        {"Mars/Olympus", "FREQ=DAILY;", "IANA time zone"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct reminder r;
        if (submit(&none, TIME, cases[i][0], cases[i][1], &r) != ERR_INVALID_FIELDS ||
            strstr(reply.detail, cases[i][2]) == NULL) {
            fail_msg("case %zu: %s", i, reply.detail);
        }
    }
}

static void test_dtstart_gives_the_zone_and_may_be_sent_again(void **state)
{
    (void)state;
    static const char text[] = "DTSTART;TZID=Europe/Paris:20300107T090000\nRRULE:FREQ=DAILY;COUNT=9;";
    struct reminder made, moved;
    assert_int_equal(submit(&none, TIME, NULL, text, &made), OK);
    expect_text(made.time_zone, PARIS);
    assert_int_equal(submit(&made, "2030-01-07T12:00:00Z", NULL, text, &moved), OK);
    assert_int_equal(moved.starts_at, made.starts_at);
    assert_int_equal(submit(&moved, NULL, NULL, "DTSTART:20300107T080000Z\nRRULE:FREQ=WEEKLY", &made),
                     ERR_INVALID_FIELDS); /* a new rule starts at due_at */
}

static void test_stored_text_changes_only_when_a_time_becomes_a_day(void **state)
{
    (void)state;
    static const char text[] = "FREQ=DAILY\nEXDATE;TZID=Europe/Paris:20300108T090000";
    struct reminder timed, day, again;
    assert_int_equal(submit(&none, TIME, PARIS, text, &timed), OK);
    assert_int_equal(submit(&timed, DAY, NULL, NULL, &day), OK);
    expect_text(day.recurrence, "FREQ=DAILY\nEXDATE;VALUE=DATE:20300108");
    day.recurrence = bytes_str(text); /* as an older release stored it */
    assert_int_equal(submit(&day, "2030-01-09", NULL, text, &again), OK);
    expect_text(again.recurrence, text);
    assert_int_equal(again.starts_at, day.starts_at);
}

/* Excludes so many days after TIME, a line each. */
static bool stores_holidays(int count)
{
    struct buf text = {0};
    struct reminder r;
    int64_t next = 0;
    buf_add_lit(&text, "RRULE:FREQ=DAILY");
    for (int i = 1; i <= count; i++) {
        struct civil date = civil_of(civil_days((struct civil){2030, 1, 7}) + i);
        buf_printf(&text, "\r\nEXDATE;TZID=Europe/Paris:2030%02d%02dT090000", date.month, date.day);
    }
    buf_add_char(&text, 0);
    assert_true(text.len <= LIMIT_RECURRENCE_INPUT_BYTES);
    enum err err = submit(&none, TIME, PARIS, (const char *)text.ptr, &r);
    buf_free(&text);
    if (err != OK) {
        return false;
    }
    assert_int_equal(recur_next(r.recurrence, r.time_zone, r.starts_at, r.starts_at, &next), RECUR_FOUND);
    assert_int_equal(next / 86400000 - r.starts_at / 86400000, count + 1);
    return true;
}

static void test_years_of_holidays(void **state)
{
    (void)state;
    assert_true(stores_holidays(13));
    assert_true(stores_holidays(120));
    assert_false(stores_holidays(130));
    assert_non_null(strstr(reply.detail, "at most 2048 bytes"));
}

static void test_random_edits_are_stored_or_refused(void **state)
{
    (void)state;
    static const char sample[] =
        "DTSTART;TZID=\"Europe/Paris\":20300107T090000\r\nRRULE:FREQ=WEEKLY;UNTIL=20300130T2300"
        "00Z;BYDAY=MO,WE\r\nEXDATE;VALUE=DATE:20300109,20300114",
                      edits[] = ":;,=\" \t\r\n0Z\xff";
    struct random random;
    random_init_seed(&random, test_seed(__func__));
    for (int run = 0; run < test_runs(2000); run++) {
        char text[sizeof sample];
        struct reminder r;
        memcpy(text, sample, sizeof sample);
        for (uint64_t left = 1 + below(&random, 3); left > 0; left--) {
            text[1 + below(&random, sizeof sample - 2)] = edits[below(&random, sizeof edits)];
        }
        enum err err = submit(&none, run % 2 == 0 ? TIME : DAY, PARIS, text, &r);
        assert_true(err == OK ? recur_refusal(r.recurrence) == NULL : reply.detail[0] != 0);
        arena_reset(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_stored),
        cmocka_unit_test(test_a_refusal_names_its_cause),
        cmocka_unit_test(test_dtstart_gives_the_zone_and_may_be_sent_again),
        cmocka_unit_test(test_stored_text_changes_only_when_a_time_becomes_a_day),
        cmocka_unit_test(test_years_of_holidays),
        cmocka_unit_test(test_random_edits_are_stored_or_refused),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_close(&arena);
    return failed;
}
