/* Declares the tables of reminders. */
#include "actors/reminders/list.h"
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

static enum err measure_list(struct row_usage *row)
{
    struct reminder_list list = {0};
    TRY(field_unpack(reminder_list_fields, row->value, &list));
    row->payer = list.owner_id;
    row->bytes = row->key.len + row->value.len;
    return OK;
}

static enum err describe_membership(struct delegation_row *row)
{
    struct id ids[2]; /* account, list */
    if (row->key.len != sizeof ids) {
        return ERR_CORRUPT;
    }
    memcpy(ids, row->key.ptr, sizeof ids);
    delegation_add_id(&row->path, "/", ids[1]);
    delegation_add_id(&row->label, " ", ids[1]);
    buf_add_lit(&row->label, ", membership");
    return OK;
}

static enum err describe_feed(struct delegation_row *row)
{
    struct id ids[2]; /* account, list */
    if (row->key.len != sizeof ids) {
        buf_add_lit(&row->path, "/reminders/feed");
        return OK;
    }
    memcpy(ids, row->key.ptr, sizeof ids);
    delegation_add_id(&row->path, "/lists/", ids[1]);
    buf_add_lit(&row->path, "/feed");
    delegation_add_id(&row->label, " of list ", ids[1]);
    return OK;
}

static const struct table_delegation memberships = {DELEGATION_UNLISTED, "/v1/lists", "list", describe_membership};
static const struct table_delegation feeds = {DELEGATION_CALENDAR_FEED, "/v1", "calendar feed", describe_feed};

const struct table reminders_tables[] = {
    {TABLE_REMINDER, "reminders", true, .payer = {1U << USAGE_REMINDERS, measure_reminder},
     .parent = {RECORD_PARENT(ACCOUNT, reminder, owner)}},
    {TABLE_REMINDER_BY_OWNER, "reminders_by_owner", false, .follows = TABLE_REMINDER,
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_PUBLIC, "reminders_public", false, .follows = TABLE_REMINDER},
    {TABLE_REMINDER_BY_ASSIGNEE, "reminders_by_assignee", false, .follows = TABLE_REMINDER,
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_DUE, "reminders_due", false, .follows = TABLE_REMINDER},
    {TABLE_FEED, "reminder_feeds", true, .bound = "one for each account, and LIMIT_LIST_FEEDS",
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .acts = &feeds,
     .stays = "a deleted list's, until its user revokes it: the list does not know its former members"},
    {TABLE_REMINDER_NOTICES, "reminder_notifications", false, .bound = "one for each account",
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_RINGING, "reminders_ringing", false, .follows = TABLE_REMINDER, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_ORDER, "reminders_by_status", false, .follows = TABLE_REMINDER, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_LIST, "lists", true, .payer = {1U << USAGE_REMINDERS, measure_list},
     .parent = {RECORD_PARENT(ACCOUNT, reminder_list, owner_id)}},
    {TABLE_LIST_BY_OWNER, "lists_by_owner", false, .follows = TABLE_LIST, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_LIST_BY_MEMBER, "lists_by_member", false, .bound = "LIMIT_LIST_MEMBERS of a list",
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .contents = "memberships of lists", .acts = &memberships},
    {TABLE_LIST_ITEM, "list_items", false, .follows = TABLE_REMINDER, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_LIST_CLEANUP, "list_cleanups", false, .follows = TABLE_LIST_ITEM, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_REMINDER_ATTRIBUTION, "reminder_attributions", false, .follows = TABLE_REMINDER,
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {0}};
