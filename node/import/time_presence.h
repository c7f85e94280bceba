/* Whether a cell such as `deleted_at` holds a time.
 *
 * Programs that cannot store "no time" write their earliest one: 1/1/0001 in .NET, 1/0/1900 in a spreadsheet,
 * 1970-01-01 in Unix. So a year up to 1970 is no time. Only the year matters, so the order of day and month does not.
 */
#ifndef BELFRY_IMPORT_TIME_PRESENCE_H
#define BELFRY_IMPORT_TIME_PRESENCE_H

enum time_presence { TIME_UNREADABLE, TIME_ABSENT, TIME_PRESENT };

/* `text` is a date in any spelling, or a number of seconds, milliseconds or days. */
enum time_presence time_presence_of(const char *text);

#endif
