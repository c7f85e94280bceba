#include "actors/calendar/recurrence.h"
#include "actors/calendar/limits.h"

static const char BAD_EXDATE[] =
    "EXDATE takes dates and times as 20260321T023000, with Z or ;TZID=, or ;VALUE=DATE:20260321";

static bool exclude(struct recurrence *r, struct bytes text, bool dates, const struct zone *zone)
{
    int64_t at;
    enum rule_time is = rule_time(text, &at);
    if (is == RULE_TIME_BAD || (is == RULE_TIME_DATE) != dates) {
        return false;
    }
    CHECK(r->times_len < RECURRENCE_EXCLUDED_MAX && r->days_len < RECURRENCE_EXCLUDED_MAX);
    if (dates) {
        r->days[r->days_len++] = at / 86400;
    } else {
        r->times[r->times_len++] = is == RULE_TIME_UTC ? at : zone_utc(zone, at);
    }
    return true;
}

/* `;TZID=...` and `;VALUE=...`, in front of the colon. */
static bool read_parameters(struct bytes text, bool *dates, struct bytes *zone)
{
    while (text.ptr != NULL) {
        struct bytes value = bytes_cut(&text, ';');
        struct bytes name = bytes_cut(&value, '=');
        if (bytes_is_nocase(name, "TZID") && value.len > 0) {
            *zone = value;
        } else if (bytes_is_nocase(name, "VALUE") && bytes_is_nocase(value, "DATE")) {
            *dates = true;
        } else if (!bytes_is_nocase(name, "VALUE") || !bytes_is_nocase(value, "DATE-TIME")) {
            return false;
        }
    }
    return true;
}

static const char *take_excluded(struct recurrence *r, struct bytes parameters, struct bytes list,
                                 const struct zone *zone, struct zones *zones)
{
    bool dates = false, good = true;
    struct bytes name = BYTES_NONE;
    if (!read_parameters(parameters, &dates, &name)) {
        return BAD_EXDATE;
    }
    zone = name.len > 0 ? zones_get(zones, name) : zone;
    if (zone == NULL) {
        return "EXDATE names an unknown time zone";
    }
    do {
        good = exclude(r, bytes_cut(&list, ','), dates, zone);
    } while (good && list.ptr != NULL);
    return good ? NULL : BAD_EXDATE;
}

static const char *take_line(struct recurrence *r, struct bytes line, const struct zone *zone, struct zones *zones)
{
    struct bytes value = line;
    struct bytes parameters = bytes_cut(&value, ':');
    if (value.ptr == NULL) { /* a rule alone */
        value = line;
        parameters = BYTES_LIT("RRULE");
    }
    struct bytes name = bytes_cut(&parameters, ';');
    if (bytes_is_nocase(name, "EXDATE")) {
        return take_excluded(r, parameters, value, zone, zones);
    }
    if (!bytes_is_nocase(name, "RRULE") || parameters.ptr != NULL || r->rule_text.len > 0) {
        return "A recurrence has one rule (FREQ=...) and optional EXDATE:... lines";
    }
    r->rule_text = value;
    return rule_parse(value, &r->rule);
}

static bool is_printable(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.ptr[i];
        if ((c < ' ' && c != '\n' && c != '\r') || c > '~') {
            return false;
        }
    }
    return true;
}

/* The last second before the one that comes next on the clock: so a day ends where the next one begins, also where a
 * change skips its last hour. */
static int64_t until_of(const struct rule *rule, const struct zone *zone)
{
    return rule->until_is == UNTIL_NEVER ? INT64_MAX
           : rule->until_is == UNTIL_UTC ? rule->until
                                         : zone_utc(zone, rule->until + 1) - 1;
}

const char *recurrence_parse(struct bytes text, const struct zone *zone, struct zones *zones, struct recurrence *out)
{
    *out = (struct recurrence){0};
    if (text.len > LIMIT_RECURRENCE_BYTES) {
        return "A recurrence can have at most 2048 bytes once its EXDATE lines are merged: about 120 times or 220 days";
    }
    if (!is_printable(text)) {
        return "A recurrence must be printable ASCII";
    }
    while (text.len > 0) {
        struct bytes line = bytes_cut(&text, '\n');
        line.len -= line.len > 0 && line.ptr[line.len - 1] == '\r';
        const char *refusal = take_line(out, line, zone, zones);
        if (refusal != NULL) {
            return refusal;
        }
    }
    out->until = until_of(&out->rule, zone);
    return out->rule_text.len > 0 ? NULL : "A recurrence needs a rule, FREQ=...";
}
