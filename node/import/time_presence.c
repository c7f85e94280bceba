/* Finds the year of a time, however it is spelt. */
#include "node/import/time_presence.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"

enum { EPOCH_YEAR = 1970, YEAR_DIGITS = 4, DATE_PARTS = 3 };
enum { SPREADSHEET_DAY_1971 = 25934 }; /* as a Unix time, a lower number is in 1970 too */

static enum time_presence by_year(const char *digits)
{
    char year[YEAR_DIGITS + 1] = {0};
    memcpy(year, digits, YEAR_DIGITS);
    return strtol(year, NULL, 10) > EPOCH_YEAR ? TIME_PRESENT : TIME_ABSENT;
}

/* As in 19700101 and 19700101000000. */
static bool is_compact_date(size_t digits)
{
    return digits == strlen("YYYYMMDD") || digits == strlen("YYYYMMDDhhmmss");
}

/* Skips a time of day, and its fraction and offset, which may have four digits too. */
static const char *skip_clock(const char *text)
{
    text += strspn(text, DIGITS ":");
    if (*text == '.' || *text == ',') {
        text += 1 + strspn(text + 1, DIGITS);
    }
    const char *sign = text + strspn(text, " APMGUTC");
    return *sign == '+' || *sign == '-' ? sign + 1 + strspn(sign + 1, DIGITS ":") : text;
}

/* A short year is read as POSIX does. 1/1/01 may be in the year 1 or 2001. */
static enum time_presence by_short_date(const long parts[DATE_PARTS])
{
    for (int i = 0; i < DATE_PARTS; i++) {
        if (parts[i] == 69 || parts[i] == 70) {
            return TIME_ABSENT;
        }
    }
    if (parts[0] == 0 || parts[1] == 0) {
        return TIME_ABSENT;
    }
    return parts[0] == 1 && parts[1] == 1 && parts[2] == 1 ? TIME_UNREADABLE : TIME_PRESENT;
}

static enum time_presence by_date(const char *text)
{
    const char *year = NULL;
    long parts[DATE_PARTS] = {0};
    size_t count = 0;
    for (const char *at = strpbrk(text, DIGITS); at != NULL; at = strpbrk(at, DIGITS)) {
        size_t digits = strspn(at, DIGITS);
        if (at[digits] == ':') {
            at = skip_clock(at);
            continue;
        }
        if (at == text && is_compact_date(digits)) {
            return by_year(at);
        }
        if (year == NULL && digits == YEAR_DIGITS) {
            year = at;
        } else if (digits <= 2 && count < DATE_PARTS) {
            parts[count++] = strtol(at, NULL, 10);
        }
        at += digits;
    }
    if (year != NULL) {
        return count > 0 ? by_year(year) : TIME_UNREADABLE;
    }
    return count >= 2 ? by_short_date(parts) : TIME_UNREADABLE;
}

/* Digits with a sign, a fraction, an exponent or a spreadsheet's groups of three. */
static bool is_number(const char *text)
{
    const char *at = text + (text[0] == '-');
    size_t lead = strspn(at, DIGITS);
    at += lead;
    while (lead <= 3 && *at != 0 && strchr(".,' ", *at) != NULL && strspn(at + 1, DIGITS) == 3) {
        at += 4;
    }
    if (*at == '.' || *at == ',') {
        at += 1 + strspn(at + 1, DIGITS);
    }
    if ((*at == 'E' || *at == 'e') && at[1] == '+') {
        at += 2 + strspn(at + 2, DIGITS);
    }
    return lead > 0 && *at == 0;
}

/* 1 is a flag, which some applications keep in such a column. */
static enum time_presence by_number(const char *text)
{
    long whole = 0;
    if (strpbrk(text, "Ee") != NULL) {
        return strtod(text, NULL) > 0 ? TIME_PRESENT : TIME_ABSENT;
    }
    bool is_grouped = strspn(text, DIGITS) <= 3;
    for (const char *at = text; *at != 0 && whole < SPREADSHEET_DAY_1971; at++) {
        if (*at >= '0' && *at <= '9') {
            whole = whole * 10 + (*at - '0');
        } else if (at == text || !is_grouped || strspn(at + 1, DIGITS) != 3) {
            break; /* a sign or a fraction */
        }
    }
    return whole == 1 || whole >= SPREADSHEET_DAY_1971 ? TIME_PRESENT : TIME_ABSENT;
}

enum time_presence time_presence_of(const char *text)
{
    if (!is_number(text) || is_compact_date(strspn(text, DIGITS))) {
        return by_date(text);
    }
    if (strcmp(text, "-1") == 0) { /* "never" in some programs, and "true" in others */
        return TIME_UNREADABLE;
    }
    return by_number(text);
}
