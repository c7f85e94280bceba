/* Declares the tables of reminders. */
#include "actors/reminders/record.h"
#include "actors/reminders/reminders.h"

static enum err measure_reminder(struct row_usage *row)
{
    struct reminder reminder = {0};
    TRY(field_unpack(reminder_fields, row->value, &reminder));
    row->payer = reminder.owner;
    row->bytes = row->key.len + row->value.len;
    return OK;
}

static const struct table_delegation feeds = {DELEGATION_CALENDAR_FEED, "/v1/reminders/feed", "calendar feed"};

const struct table reminders_tables[] = {
    {TABLE_REMINDER, "reminders", true, .payer = {1U << USAGE_REMINDERS, measure_reminder},
     .parent = {RECORD_PARENT(ACCOUNT, reminder, owner)}},
    {TABLE_REMINDER_BY_OWNER, "reminders_by_owner", false, .follows = TABLE_REMINDER,
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_PUBLIC, "reminders_public", false, .follows = TABLE_REMINDER},
    {TABLE_REMINDER_BY_ASSIGNEE, "reminders_by_assignee", false, .follows = TABLE_REMINDER,
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_DUE, "reminders_due", false, .follows = TABLE_REMINDER},
    {TABLE_FEED, "reminder_feeds", true, .bound = "one for each account", .parent = {KEY_PARENT(ACCOUNT, 0)},
     .acts = &feeds},
    {TABLE_REMINDER_NOTICES, "reminder_notifications", false, .bound = "one for each account",
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_RINGING, "reminders_ringing", false, .follows = TABLE_REMINDER, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_ORDER, "reminders_by_status", false, .follows = TABLE_REMINDER, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {0}};
