#include "node/import/operator_rows.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/auth/limits.h"
#include "actors/facades/facade.h"
#include "actors/reminders/limits.h"
#include "actors/spaces/limits.h"
#include "node/base/text.h"
#include "node/base/when.h"
#include "node/import/operator_import_report.h"
#include "node/import/operator_import_table.h"
#include "node/import/operator_import_values.h"

enum { NOTE_BYTES = 400 };

/* ---- rows and things ---- */

struct converter {
    json_t *noted;  /* what a later source of the product needs of an earlier one; by a text */
    json_t *folded; /* the ids of the users, by their folded usernames */
    const json_t *table;
    json_t *columns; /* of struct conversion, for the present type */
    json_t *row, *thing;
    json_t *remarks; /* on this row, labels and notes in turn; they are reported if it becomes a thing */
    size_t row_zoneless, zoneless, undated, unassigned;
};

/* NULL for null too. */
static json_t *value_at(const struct converter *c, const char *names)
{
    json_t *value = dump_column(c->row, bytes_str(names), NULL);
    return json_is_null(value) ? NULL : value;
}

static struct bytes column(const struct converter *c, const char *name)
{
    return bytes_trim(value_text(value_at(c, name)));
}

static json_t *member(const struct converter *c, const char *name)
{
    return json_object_get(c->thing, name);
}

static const char *column_of(const struct converter *c, const char *name)
{
    const char *from = json_string_value(json_object_get(c->columns, name));
    return from == NULL ? name : from;
}

/* label: "cut" or "guessed". */
static void PRINTF_LIKE(3, 4) remark(struct converter *c, const char *label, const char *fmt, ...)
{
    char text[NOTE_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    CHECK(json_array_append_new(c->remarks, json_string(label)) == 0);
    CHECK(json_array_append_new(c->remarks, json_string_nocheck(text)) == 0);
}

/* Takes the reference. NULL: the thing has no such member. */
static void set(struct converter *c, const char *name, json_t *value)
{
    (void)(value == NULL ? json_object_del(c->thing, name) : json_object_set_new(c->thing, name, value));
}

static void refuse(struct converter *c, const char *name, const json_t *value, const char *why)
{
    char text[NOTE_BYTES];
    (void)snprintf(text, sizeof text, "column %s is %s: %s", name, report_quote(value).text, why);
    set(c, "refusal", json_string_nocheck(text));
}

static bool is_set(const struct converter *c, const char *name)
{
    return value_at(c, name) != NULL && !(json_is_string(value_at(c, name)) && column(c, name).len == 0);
}

/* A column that is neither true nor false refuses the row. */
static bool flag(struct converter *c, const char *name, bool if_null)
{
    json_t *value = value_at(c, name) != NULL ? value_as_bool(value_at(c, name)) : json_boolean(if_null);
    bool out = json_is_true(value);
    if (!json_is_boolean(value)) {
        refuse(c, name, value, "The value must be true or false");
    }
    json_decref(value);
    return out;
}

/* The list under this key: it is added if it is not there. */
static json_t *list_in(json_t *lists, struct bytes key)
{
    const char *text = key.len == 0 ? "" : (const char *)key.ptr;
    json_t *list = json_object_getn(lists, text, key.len);
    if (list == NULL) {
        list = json_array();
        CHECK(json_object_setn_new_nocheck(lists, text, key.len, list) == 0);
    }
    return list;
}

static json_t *notes(struct converter *c, struct bytes key)
{
    return list_in(c->noted, key);
}

/* The ids of the users whose name is this one but for case and outer spaces. NULL: it is no name. */
static json_t *namesakes(struct converter *c, struct bytes name)
{
    struct buf folded = {0};
    name = bytes_trim(name);
    json_t *list = name.len > 0 && text_fold(name, &folded) ? list_in(c->folded, buf_bytes(&folded)) : NULL;
    buf_free(&folded);
    return list;
}

static void note(struct converter *c, struct bytes key, json_t *value)
{
    (void)json_array_append(notes(c, key), value);
}

static json_t *first_noted(struct converter *c, struct bytes key)
{
    return json_incref(json_array_get(notes(c, key), 0));
}

/* Of what joins two things. */
static void set_joint_id(struct converter *c, const char *one, const char *other)
{
    struct buf id = {0};
    buf_add_bytes(&id, value_text(member(c, one)));
    buf_add_char(&id, ' ');
    buf_add_bytes(&id, value_text(member(c, other)));
    set(c, "id", value_of_text(buf_bytes(&id)));
    buf_free(&id);
}

/* One line of at most so many characters. */
static void make_line(struct converter *c, const char *name, size_t chars)
{
    struct arena arena = {0};
    struct bytes whole = value_text(member(c, name));
    if (whole.len > 0 && text_utf8_prefix(whole) == whole.len) {
        struct bytes line = facade_line(whole, &arena), text = facade_cut(line, 4 * chars);
        while (text_chars(text) > chars) {
            text = facade_cut(text, text.len - 1);
        }
        if (text_has_controls(whole)) {
            remark(c, "cut", "the line breaks and control characters in %s become spaces", column_of(c, name));
        }
        if (text.len < line.len) {
            json_t *lost = value_of_text(bytes_of(line.ptr + text.len, line.len - text.len));
            remark(c, "cut", "%s has more than %zu characters and loses its end: %s", column_of(c, name), chars,
                   report_quote(lost).text);
            json_decref(lost);
        }
        set(c, name, value_of_text(text));
    }
    arena_close(&arena);
}

/* Everything in a community or channel would be refused with it, so its name and description are made to fit. */
static bool make_fit(struct converter *c)
{
    struct bytes description = value_text(member(c, "description"));
    if (description.len > LIMIT_SPACE_TEXT_BYTES) {
        remark(c, "cut", "description has more than %d bytes and loses its end", LIMIT_SPACE_TEXT_BYTES);
        set(c, "description", value_of_text(facade_cut(description, LIMIT_SPACE_TEXT_BYTES)));
    }
    if (value_text(member(c, "name")).len == 0) {
        remark(c, "guessed", "it has no name and is called \"untitled\"");
        set(c, "name", json_string("untitled"));
    }
    return true;
}

static int64_t time_of(const json_t *thing, const char *name)
{
    int64_t ms;
    return when_parse(value_text(json_object_get(thing, name)), &ms) ? ms : 0;
}

/* ---- what is more than a column for a member. False: the row is no thing of this type ---- */

static bool django_user(struct converter *c)
{
    struct bytes username = value_text(member(c, "username"));
    set(c, "disabled", json_boolean(!flag(c, "is_active", true)));
    if (username.len > 0) {
        note(c, username, member(c, "id"));
        (void)json_array_append(namesakes(c, username), member(c, "id"));
    }
    return true;
}

static bool minitwit_follow(struct converter *c)
{
    set_joint_id(c, "owner", "other");
    if (json_equal(member(c, "owner"), member(c, "other"))) {
        report_record("skipped", c->thing, "a user cannot follow themselves");
        return false;
    }
    return true;
}

static bool minitwit_post(struct converter *c)
{
    if (member(c, "text") == NULL) {
        remark(c, "guessed", "text is null and becomes empty");
    }
    return true;
}

/* The node supplies that title. */
static void check_title(struct converter *c)
{
    if (member(c, "title") == NULL || (json_is_string(member(c, "title")) && value_text(member(c, "title")).len == 0)) {
        remark(c, "guessed", "it has no title and is called \"untitled\"");
    }
}

/* A task names its user, and the product's database compares names without case. With dumpdata --natural-foreign the
 * name is in an array. */
static bool remindme_task(struct converter *c)
{
    json_t *name =
        json_array_size(member(c, "owner")) == 1 ? json_array_get(member(c, "owner"), 0) : member(c, "owner");
    json_t *owner = first_noted(c, value_text(name));
    const json_t *alike = owner == NULL ? namesakes(c, value_text(name)) : NULL;
    if (json_array_size(alike) == 1) {
        owner = json_incref(json_array_get(alike, 0));
        remark(c, "guessed", "%s is %s, which matches account %.80s if case and spaces are ignored",
               column_of(c, "owner"), report_quote(name).text, json_is_string(owner) ? json_string_value(owner) : "");
    } else if (owner == NULL) {
        refuse(c, column_of(c, "owner"), name,
               json_array_size(alike) == 0 ? "No user in the file has this name"
                                           : "Several users in the file have this name, ignoring case");
    }
    set(c, "owner", owner);
    set(c, "status", json_string(flag(c, "completed", false) ? "done" : "todo"));
    check_title(c);
    return true;
}

static bool tasks_user(struct converter *c)
{
    note(c, BYTES_LIT("users"), member(c, "id"));
    note(c, value_text(member(c, "id")), member(c, "id"));
    return true;
}

static const char *tasks_status(struct converter *c)
{
    struct bytes status = column(c, "status");
    if (bytes_is_nocase(status, "done")) {
        return "done";
    }
    if (bytes_is_nocase(status, "doing")) {
        return "doing";
    }
    if (is_set(c, "status") && !bytes_is_nocase(status, "to do") && !bytes_is_nocase(status, "todo")) {
        remark(c, "guessed", "the unknown status %s becomes \"to Do\"", report_quote(value_at(c, "status")).text);
    }
    return "todo";
}

/* The product does not say who made a task: it belongs to whom it is assigned, or else to the first user. */
static bool tasks_task(struct converter *c)
{
    json_t *assignee = first_noted(c, value_text(member(c, "other")));
    if (assignee == NULL && is_set(c, "assignedTo")) {
        remark(c, "cut", "assignedTo is %s, which is no user in the file; the task has no assignee",
               report_quote(member(c, "other")).text);
    }
    c->unassigned += assignee == NULL;
    set(c, "status", json_string(tasks_status(c)));
    set(c, "public", json_true());
    set(c, "other", assignee);
    set(c, "owner", assignee != NULL ? json_incref(assignee) : first_noted(c, BYTES_LIT("users")));
    check_title(c);
    return true;
}

static bool beep_user(struct converter *c)
{
    set(c, "verified", json_boolean(is_set(c, "verified_at")));
    return true;
}

static bool beep_server(struct converter *c)
{
    struct bytes visibility = column(c, "visibility");
    if (visibility.len > 0 && !bytes_is_nocase(visibility, "public") && !bytes_is_nocase(visibility, "private")) {
        remark(c, "guessed", "the unknown visibility %s becomes private", report_quote(value_at(c, "visibility")).text);
    }
    set(c, "public", json_boolean(bytes_is_nocase(visibility, "public")));
    return make_fit(c);
}

static bool beep_member(struct converter *c)
{
    set_joint_id(c, "place", "owner");
    note(c, column(c, "id"), c->thing);
    return true;
}

/* Everybody has the role with the server's id. */
static bool beep_holder(struct converter *c)
{
    const json_t *holder = json_array_get(notes(c, column(c, "member_id")), 0);
    set(c, "owner", json_incref(json_object_get(holder, "owner")));
    set(c, "place", json_incref(json_object_get(holder, "place")));
    set_joint_id(c, "other", "owner");
    return !json_equal(member(c, "other"), member(c, "place"));
}

static bool beep_any_channel(struct converter *c)
{
    if (json_integer_value(member(c, "position")) > LIMIT_SPACE_POSITION) {
        remark(c, "cut", "position is %s and becomes %d", report_quote(member(c, "position")).text,
               LIMIT_SPACE_POSITION);
        set(c, "position", json_integer(LIMIT_SPACE_POSITION));
    }
    return make_fit(c);
}

static bool beep_folder(struct converter *c)
{
    return bytes_is(column(c, "type"), "3") && beep_any_channel(c);
}

static bool beep_channel(struct converter *c)
{
    set(c, "voice", json_boolean(bytes_is(column(c, "type"), "1")));
    if (!bytes_is(column(c, "type"), "0") && !bytes_is(column(c, "type"), "1")) {
        remark(c, "guessed", "the unknown type %s becomes a text channel", report_quote(value_at(c, "type")).text);
    }
    return !bytes_is(column(c, "type"), "2") && !bytes_is(column(c, "type"), "3") && beep_any_channel(c);
}

/* It is the same friendship, whoever asked. */
static bool beep_friend(struct converter *c)
{
    if (bytes_cmp(value_text(member(c, "owner")), value_text(member(c, "other"))) > 0) {
        json_t *owner = json_incref(member(c, "owner"));
        set(c, "owner", json_incref(member(c, "other")));
        set(c, "other", owner);
    }
    set_joint_id(c, "owner", "other");
    return true;
}

static bool beep_talker(struct converter *c)
{
    note(c, column(c, "channel_id"), value_at(c, "user_id"));
    return false;
}

static int by_text(const void *a, const void *b)
{
    return bytes_cmp(value_text(*(json_t *const *)a), value_text(*(json_t *const *)b));
}

static void sort(json_t *array, int (*order)(const void *a, const void *b))
{
    size_t len = json_array_size(array);
    json_t **items = mem_zalloc((len + 1) * sizeof(json_t *));
    for (size_t i = 0; i < len; i++) {
        items[i] = json_incref(json_array_get(array, i));
    }
    qsort(items, len, sizeof(json_t *), order);
    for (size_t i = 0; i < len; i++) {
        CHECK(json_array_set_new(array, i, items[i]) == 0);
    }
    free(items);
}

static bool beep_conversation(struct converter *c)
{
    if (!bytes_is(column(c, "type"), "2")) {
        return false;
    }
    set(c, "members", json_copy(notes(c, column(c, "id"))));
    sort(member(c, "members"), by_text); /* a dump has rows in any order */
    return true;
}

static bool beep_webhook(struct converter *c)
{
    note(c, column(c, "id"), value_at(c, "name"));
    return false;
}

/* The product writes both times of a new message, one a moment after the other. */
static bool beep_message(struct converter *c)
{
    if (time_of(c->thing, "updated_at") < time_of(c->thing, "created_at") + 1000) {
        set(c, "updated_at", NULL);
    }
    if (is_set(c, "webhookId")) {
        json_t *name = json_array_get(notes(c, column(c, "webhookId")), 0);
        if (!json_is_string(name)) {
            remark(c, "guessed", "the name of its webhook is not in the file, so its author is called \"webhook\"");
        }
        set(c, "owner", NULL);
        set(c, "name", json_is_string(name) ? json_incref(name) : json_string("webhook"));
        make_line(c, "name", LIMIT_USERNAME_CHARS);
    }
    return true;
}

/* ---- the products ---- */

#define NAMES "id=id,username=username,password_hash=password"
#define PERSON NAMES ",email=email,first_name=first_name,last_name=last_name"
#define CHANNEL "id=id,place=server_id,name=name,description=description,position=position,created_at=created_at"
const struct dump_source dump_sources[] = {
    {PRODUCT_MINITWIT, THING_ACCOUNT, "user|users_user", "pw_hash", "id|user_id,username",
     "id=id|user_id,username=username,email=email,password_hash=password|pw_hash", "is_active", django_user},
    {PRODUCT_MINITWIT, THING_FOLLOW, "follower|social_follower", "who_id", "who_id|who,whom_id|whom",
     "owner=who_id|who,other=whom_id|whom", "", minitwit_follow},
    {PRODUCT_MINITWIT, THING_POST, "message|msgs_message", "author_id", "message_id|id,author_id|author,text",
     "id=message_id|id,owner=author_id|author,text=text,created_at=pub_date,hidden=flagged", "", minitwit_post},
    {PRODUCT_REMINDME, THING_ACCOUNT, "user", NULL, "id,username", PERSON ",created_at=date_joined", "is_active",
     django_user},
    {PRODUCT_REMINDME, THING_REMINDER, "task", NULL, "id,created_by|author",
     "id=id,owner=created_by|author,title=title,content=content,public=public,created_at=regisDate|created_at",
     "completed", remindme_task},
    {PRODUCT_TASKS, THING_ACCOUNT, "users", "password|username|email|role", "_id",
     "id=_id,username=username,email=email,password_hash=password,first_name=name,created_at=createdAt", "tasks",
     tasks_user},
    {PRODUCT_TASKS, THING_REMINDER, "tasks", "title|status|deadline|assignedTo", "_id",
     "id=_id,other=assignedTo,title=title,due_at=deadline,created_at=createdAt,updated_at=updatedAt", "status",
     tasks_task},
    {PRODUCT_CHAT, THING_ACCOUNT, "users", NULL, "id,username", NAMES, "", NULL},
    {PRODUCT_BEEP, THING_ACCOUNT, "users", NULL, "id,username",
     PERSON ",created_at=created_at,second_factor=TOTPAuthentication", "verified_at", beep_user},
    {PRODUCT_BEEP, THING_SPACE, "servers", NULL, "id,owner_id",
     "id=id,owner=owner_id,name=name,description=description,created_at=created_at", "visibility", beep_server},
    {PRODUCT_BEEP, THING_ROLE, "roles", NULL, "id,server_id", "id=id,place=server_id,name=name,permissions=permissions",
     "", make_fit},
    {PRODUCT_BEEP, THING_MEMBER, "members", NULL, "server_id,user_id",
     "place=server_id,owner=user_id,name=nickname,created_at=joined_at|created_at", "", beep_member},
    {PRODUCT_BEEP, THING_HOLDER, "member_role", NULL, "member_id,role_id", "other=role_id", "member_id", beep_holder},
    {PRODUCT_BEEP, THING_FOLDER, "channels", NULL, "id,type", CHANNEL, "type", beep_folder},
    {PRODUCT_BEEP, THING_CHANNEL, "channels", NULL, "", CHANNEL ",parent=parent_id", "", beep_channel},
    {PRODUCT_BEEP, THING_FRIEND, "friends", NULL, "user_id,friend_id",
     "owner=user_id,other=friend_id,created_at=created_at", "", beep_friend},
    {PRODUCT_BEEP, THING_CONVERSATION, "channels_users", NULL, "channel_id,user_id", "", "channel_id,user_id",
     beep_talker},
    {PRODUCT_BEEP, THING_CONVERSATION, "channels", NULL, "", "id=id,created_at=created_at", "", beep_conversation},
    {PRODUCT_BEEP, THING_MESSAGE, "webhooks", NULL, "", "", "name", beep_webhook},
    {PRODUCT_BEEP, THING_MESSAGE, "messages", NULL, "id,channel_id,content",
     "id=id,place=channel_id,owner=owner_id,parent=parent_message_id,text=content,pinned=pinned,created_at=created_at,"
     "updated_at=updated_at",
     "webhookId", beep_message},
    {0}};

static json_t *convert_time(struct converter *c, const char *from, json_t *value)
{
    enum time_guess guess;
    json_t *time = value_as_time(value, &guess);
    c->row_zoneless += guess == TIME_NO_ZONE;
    if (guess == TIME_DAY_ONLY || guess == TIME_UNIT) {
        remark(c, "guessed", "%s is %s, which is read as %s", from, report_quote(value).text, json_string_value(time));
    }
    return time;
}

/* Sets one member of the thing from the first of the columns that has a value. */
static void convert_column(struct converter *c, struct bytes name, struct bytes columns)
{
    const struct field *field = thing_fields;
    while (!bytes_is(name, field->name)) {
        field++;
    }
    const char *from = NULL;
    json_t *value = dump_column(c->row, columns, &from);
    if (from != NULL && strcmp(from, column_of(c, field->name)) != 0) {
        CHECK(json_object_set_new(c->columns, field->name, json_string(from)) == 0);
    }
    if (value == NULL || json_is_null(value) ||
        (field->type == TYPE_TIME && json_is_string(value) && json_string_length(value) == 0)) {
        return;
    }
    if (field->type == TYPE_TIME) {
        set(c, field->name, convert_time(c, from, value));
    } else if (field->type == TYPE_BOOL) {
        set(c, field->name, value_as_bool(value));
    } else if (field->type == TYPE_INT) {
        set(c, field->name, value_as_number(value));
    } else { /* of the texts, only ids have a least length */
        set(c, field->name, field->min > 0 ? value_as_id(value) : value_as_text(value));
    }
}

/* A row without a time has a line of its own, unless its whole table has no such column. */
static void check_date(struct converter *c, const struct dump_source *source)
{
    const char *rule = strstr(source->columns, "created_at=");
    const char *from = NULL;
    if (rule == NULL || member(c, "created_at") != NULL) {
        return;
    }
    struct bytes rest = bytes_str(strchr(rule, '=') + 1);
    if (dump_column(json_object_get(c->table, "columns"), bytes_cut(&rest, ','), &from) != NULL) {
        remark(c, "guessed", "%s is empty, so it gets the time of its first import", from);
    } else {
        c->undated++;
    }
}

static void convert_row(struct converter *c, const struct dump_source *source, json_t *things)
{
    c->thing = json_pack("{ss}", "type", thing_names[source->type]);
    c->row_zoneless = 0;
    (void)json_array_clear(c->remarks);
    for (struct bytes rest = bytes_str(source->columns); rest.len > 0;) {
        struct bytes columns = bytes_cut(&rest, ','), name = bytes_cut(&columns, '=');
        convert_column(c, name, columns);
    }
    make_line(c, "first_name", LIMIT_NAME_CHARS);
    make_line(c, "last_name", LIMIT_NAME_CHARS);
    make_line(c, "name", LIMIT_SPACE_NAME_CHARS);
    make_line(c, "title", LIMIT_TITLE_CHARS);
    if (source->adjust == NULL || source->adjust(c)) {
        CHECK(json_array_append(things, c->thing) == 0);
        check_date(c, source);
        c->zoneless += c->row_zoneless;
        for (size_t i = 0; i < json_array_size(c->remarks); i += 2) {
            report_record(json_string_value(json_array_get(c->remarks, i)), c->thing,
                          json_string_value(json_array_get(c->remarks, i + 1)));
        }
    }
    json_decref(c->thing);
}

static void convert_table(struct converter *c, const struct dump_source *source, struct conversion *out)
{
    const json_t *rows = dump_rows(c->table);
    const char *name = dump_text(c->table, "name");
    c->columns = out->columns[source->type];
    c->zoneless = c->undated = c->unassigned = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        c->row = json_array_get(rows, i);
        convert_row(c, source, out->things[source->type]);
    }
    if (c->zoneless > 0) {
        report_line("guessed: times without a zone are read as UTC: %zu in %s", c->zoneless, name);
    }
    if (c->undated > 0) {
        report_line("guessed: rows without a time get that of their first import: %zu in %s", c->undated, name);
    }
    if (c->unassigned > 0) {
        report_line("guessed: tasks without an assignee belong to the first user: %zu in %s", c->unassigned, name);
    }
    if (source->columns[0] != 0) {
        out->has_table[source->type] = true;
    }
}

/* Times have one form by now, and so sort as texts. Of ids that are numbers the shorter one is the older one. */
static int by_age(const void *a, const void *b)
{
    const json_t *one = *(json_t *const *)a, *other = *(json_t *const *)b;
    struct bytes id = value_text(json_object_get(one, "id")), other_id = value_text(json_object_get(other, "id"));
    int order =
        bytes_cmp(value_text(json_object_get(one, "created_at")), value_text(json_object_get(other, "created_at")));
    return order != 0 ? order : id.len != other_id.len ? (id.len > other_id.len ? 1 : -1) : bytes_cmp(id, other_id);
}

static struct bytes home_of(const json_t *thing)
{
    const json_t *place = json_object_get(thing, "place");
    return value_text(place != NULL ? place : json_object_get(thing, "owner"));
}

/* What is in one place, or of one owner, goes to one partition: a request of such things is a single command. */
static int by_home(const void *a, const void *b)
{
    int order = bytes_cmp(home_of(*(json_t *const *)a), home_of(*(json_t *const *)b));
    return order != 0 ? order : by_age(a, b);
}

/* MiniTwit may count in seconds: the posts of one second keep their order by a millisecond each. */
static void spread(json_t *posts)
{
    int64_t before = -1, offset = 0;
    for (size_t i = 0; i < json_array_size(posts); i++) {
        json_t *post = json_array_get(posts, i);
        int64_t ms = time_of(post, "created_at");
        offset = ms == before && ms > 0 && ms % 1000 == 0 ? offset + (offset < 999) : 0;
        before = ms;
        if (offset > 0) {
            CHECK(json_object_set_new(post, "created_at", value_of_time(ms + offset)) == 0);
        }
    }
}

void dump_convert(enum product product, const json_t *selected, struct conversion *out)
{
    struct converter c = {.noted = json_object(), .folded = json_object(), .remarks = json_array()};
    *out = (struct conversion){0};
    for (int type = 0; type < THING_TYPES; type++) {
        out->things[type] = json_array();
        out->columns[type] = json_object();
    }
    for (const struct dump_source *source = dump_sources; source->tables != NULL; source++) {
        for (struct bytes names = bytes_str(source->product == product ? source->tables : ""); names.len > 0;) {
            struct bytes name = bytes_cut(&names, '|');
            c.table = json_object_getn(selected, (const char *)name.ptr, name.len);
            if (c.table != NULL) {
                convert_table(&c, source, out);
            }
        }
    }
    if (!out->has_table[THING_MEMBER]) { /* the id of a holder is made of its member's */
        out->has_table[THING_HOLDER] = false;
    }
    sort(out->things[THING_POST], by_age);
    spread(out->things[THING_POST]);
    for (int type = 0; type < THING_TYPES; type++) {
        sort(out->things[type], by_home);
    }
    json_decref(c.remarks);
    json_decref(c.folded);
    json_decref(c.noted);
}
