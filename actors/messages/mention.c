/* Names in texts. A text holds <@id> for @username, so that whoever takes a name that was given up gets none of the old
 * mentions. */
#include <strings.h>

#include "actors/auth/auth.h"
#include "actors/hint.h"
#include "actors/messages/inner.h"

enum {
    TRIES = 4 * LIMIT_MENTIONS, /* names that are looked up for one text */
    NAME_ENDS = 4,
    TICKS = 8, /* more backticks in a row than these begin no code: each length may cost a look at the whole text */
    MENTION_BYTES = 3 + ID_TEXT_BYTES
};

struct scan {
    struct procedure *p;
    struct named_role *roles; /* of the channel's community */
    size_t roles_len;
    bool may; /* the caller may name them */
    struct bytes text;
    size_t at;
    struct buf out, mentions;
    struct id found[LIMIT_MENTIONS];
    unsigned found_len, tries, role_tries;
    bool missed;
};

/* ---- who is meant ---- */

/* Whom the writer blocks he cannot name: nobody is to be called by somebody whom he cannot answer. */
static enum err find_account(struct procedure *p, struct id id, struct mention *out)
{
    struct account account;
    bool blocked;
    TRY(id_is_placed(id, p->partitions) ? OK : ERR_NOT_FOUND);
    struct rows *rows = procedure_rows(p, id_partition(id));
    HINT(rows, PROBE_SCRIPT, .account = id, .number = SCRIPT_MENTION);
    TRY(contact_blocks(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, id, &blocked));
    TRY(account_find(rows, id, &account));
    TRY(blocked ? ERR_NOT_FOUND : OK);
    FIELD_SET(mention_fields, out, struct mention, id, id);
    FIELD_SET(mention_fields, out, struct mention, username, account.username);
    return OK;
}

static enum err find_name(struct scan *scan, struct bytes name, struct mention *out)
{
    struct procedure *p = scan->p;
    struct bytes key = name_key(NAME_USERNAME, name, p->arena);
    struct id id;
    if (key.len == 0 || scan->tries++ == TRIES) {
        return ERR_NOT_FOUND;
    }
    TRY(name_find(procedure_rows(p, partition_of_name(key, p->partitions)), key, &id));
    return find_account(p, id, out);
}

/* Writes <@id> in place of what stands before end, and notes who it is. False: the text names too many, or would be
 * longer than a message may be. */
static bool add(struct scan *scan, const struct mention *mention, size_t end)
{
    char text[ID_TEXT_BYTES];
    bool known = false;
    for (unsigned i = 0; i < scan->found_len && !known; i++) {
        known = id_eq(scan->found[i], mention->id);
    }
    if ((!known && scan->found_len == LIMIT_MENTIONS) ||
        scan->out.len + MENTION_BYTES + scan->text.len - end > LIMIT_MESSAGE_BYTES) {
        return false;
    }
    if (!known) {
        scan->found[scan->found_len++] = mention->id;
        field_objects_add(&scan->mentions, mention_fields, mention);
    }
    id_format(mention->id, text);
    buf_add_lit(&scan->out, "<@");
    buf_add(&scan->out, text, sizeof text);
    buf_add_char(&scan->out, '>');
    return true;
}

/* ---- where names stand ---- */

static uint8_t byte_at(const struct scan *scan, size_t at)
{
    return at < scan->text.len ? scan->text.ptr[at] : 0;
}

static bool is_word(uint8_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

static void copy_to(struct scan *scan, size_t end)
{
    end = end < scan->text.len ? end : scan->text.len;
    buf_add(&scan->out, scan->text.ptr + scan->at, end - scan->at);
    scan->at = end;
}

static size_t run_of(const struct scan *scan, size_t at, char c)
{
    size_t end = at;
    while (byte_at(scan, end) == (uint8_t)c) {
        end++;
    }
    return end - at;
}

/* Code lies between two runs of as many backticks; a run without a second one is text. */
static void pass_code(struct scan *scan)
{
    size_t len = run_of(scan, scan->at, '`'), at = scan->at + len;
    while (len <= TICKS && at < scan->text.len) {
        size_t run = run_of(scan, at, '`');
        if (run == len) {
            copy_to(scan, at + run);
            return;
        }
        at += run > 0 ? run : 1;
    }
    copy_to(scan, scan->at + len);
}

static void pass_line(struct scan *scan)
{
    const uint8_t *from = scan->text.ptr + scan->at, *end = memchr(from, '\n', scan->text.len - scan->at);
    copy_to(scan, end == NULL ? scan->text.len : (size_t)(end - scan->text.ptr));
}

/* ---- roles ---- */

/* Whoever may not call its holders writes its name and nothing more. Whether he may depends on rows that may be old. */
static bool take_role(struct scan *scan, const struct named_role *role, size_t end)
{
    struct mention mention = {0};
    FIELD_SET(mention_fields, &mention, struct mention, id, role->id);
    FIELD_SET(mention_fields, &mention, struct mention, username, role->name);
    FIELD_SET(mention_fields, &mention, struct mention, role, true);
    scan->missed = true;
    bool fits = scan->out.len + 1 + role->name.len + scan->text.len - end <= LIMIT_MESSAGE_BYTES;
    if (scan->may && add(scan, &mention, end)) {
        scan->at = end;
    } else if (byte_at(scan, scan->at) == '@' || !fits) {
        copy_to(scan, end);
    } else { /* <@id> */
        buf_add_char(&scan->out, '@');
        buf_add_bytes(&scan->out, role->name);
        scan->at = end;
    }
    return true;
}

static bool stands_at(const struct scan *scan, size_t at, struct bytes name)
{
    size_t end = at + name.len;
    return end <= scan->text.len &&
           strncasecmp((const char *)scan->text.ptr + at, (const char *)name.ptr, name.len) == 0 &&
           !is_word(byte_at(scan, end)) && byte_at(scan, end) < 0x80;
}

/* The longest name that stands there: names of roles may have spaces. */
static const struct named_role *find_role(const struct scan *scan, size_t at)
{
    const struct named_role *found = NULL;
    for (size_t i = 0; i < scan->roles_len; i++) {
        const struct named_role *role = &scan->roles[i];
        if (stands_at(scan, at, role->name) && (found == NULL || role->name.len > found->name.len)) {
            found = role;
        }
    }
    return found;
}

static const struct named_role *find_role_id(const struct scan *scan, struct id id)
{
    for (size_t i = 0; i < scan->roles_len; i++) {
        if (id_eq(scan->roles[i].id, id)) {
            return &scan->roles[i];
        }
    }
    return NULL;
}

static void load_roles(struct scan *scan, struct id channel)
{
    struct procedure *p = scan->p;
    struct rows *rows = procedure_rows(p, id_partition(channel));
    struct channel_access access;
    HINT(rows, PROBE_ROLES, .id = channel);
    HINT(rows, PROBE_CHANNEL_ACCESS, .id = channel, .account = p->caller.account);
    if (roles_of_channel(rows, p->arena, channel, &scan->roles, &scan->roles_len) != OK) {
        scan->roles_len = 0;
    }
    scan->may = scan->roles_len > 0 && channel_access(rows, channel, &p->caller, &access) == OK &&
                (access.rights & RIGHT_MENTION_ALL) != 0;
}

/* <@id>, as a text that was read and is sent back has it. */
static bool take_id(struct scan *scan)
{
    struct mention mention = {0};
    struct id id;
    size_t end = scan->at + 2 + ID_TEXT_BYTES;
    if (byte_at(scan, scan->at + 1) != '@' || byte_at(scan, end) != '>' ||
        !id_parse(bytes_of(scan->text.ptr + scan->at + 2, ID_TEXT_BYTES), &id)) {
        return false;
    }
    const struct named_role *role = find_role_id(scan, id);
    if (role != NULL) {
        return take_role(scan, role, end + 1);
    }
    if (find_account(scan->p, id, &mention) != OK || !add(scan, &mention, end + 1)) {
        return false;
    }
    scan->at = end + 1;
    return true;
}

static bool ends_name(uint8_t c)
{
    return c <= ' ' || c == '@' || c == '/' || c == '<' || c == '>' || c == '`' || c == 0x7f;
}

/* @name, with what follows it as far as a name may go; then without the last signs, as in "ask @amy!". */
static bool take_name(struct scan *scan)
{
    struct mention mention = {0};
    size_t from = scan->at + 1, end = from;
    if (scan->at > 0 && is_word(byte_at(scan, scan->at - 1))) {
        return false; /* a mail address */
    }
    const struct named_role *role = scan->role_tries++ < TRIES ? find_role(scan, from) : NULL;
    if (role != NULL) {
        return take_role(scan, role, from + role->name.len);
    }
    while (end < scan->text.len && !ends_name(scan->text.ptr[end])) {
        end++;
    }
    for (int i = 0; i <= NAME_ENDS && end > from; i++, end--) {
        enum err err = find_name(scan, bytes_of(scan->text.ptr + from, end - from), &mention);
        if (err == OK && add(scan, &mention, end)) {
            scan->at = end;
            return true;
        }
        if (err == OK || is_word(scan->text.ptr[end - 1]) || scan->text.ptr[end - 1] >= 0x80) {
            break;
        }
    }
    scan->missed = true;
    return false;
}

static void step(struct scan *scan)
{
    uint8_t c = scan->text.ptr[scan->at];
    bool begins_line = scan->at == 0 || scan->text.ptr[scan->at - 1] == '\n';
    if (begins_line && c == '>') {
        pass_line(scan);
    } else if (c == '`') {
        pass_code(scan);
    } else if (!((c == '<' && take_id(scan)) || (c == '@' && take_name(scan)))) {
        copy_to(scan, scan->at + 1);
    }
}

bool mentions_resolve(struct procedure *p, struct id channel, struct bytes text, struct bytes *out_text,
                      struct bytes *out_mentions)
{
    struct scan scan = {.p = p, .text = text};
    *out_text = text;
    *out_mentions = BYTES_NONE;
    if (memchr(text.ptr, '@', text.len) == NULL) {
        return true;
    }
    load_roles(&scan, channel);
    while (scan.at < text.len) {
        step(&scan);
    }
    *out_text = arena_copy(p->arena, buf_bytes(&scan.out));
    *out_mentions = arena_copy(p->arena, buf_bytes(&scan.mentions));
    buf_free(&scan.out);
    buf_free(&scan.mentions);
    return !scan.missed;
}

/* ---- and back ---- */

static bool add_username(const struct message *message, struct id id, struct buf *out)
{
    struct bytes rest = message->mentions, item;
    while (field_objects_next(&rest, &item)) {
        struct mention mention = {0};
        if (field_unpack(mention_fields, item, &mention) == OK && id_eq(mention.id, id)) {
            buf_add_char(out, '@');
            buf_add_bytes(out, mention.username);
            return true;
        }
    }
    return false;
}

void message_plain_text(const struct message *message, struct buf *out)
{
    struct bytes text = message->text;
    struct id id;
    for (size_t at = 0; at < text.len;) {
        const uint8_t *from = text.ptr + at;
        if (text.len - at >= MENTION_BYTES && from[0] == '<' && from[1] == '@' && from[MENTION_BYTES - 1] == '>' &&
            id_parse(bytes_of(from + 2, ID_TEXT_BYTES), &id) && add_username(message, id, out)) {
            at += MENTION_BYTES;
        } else {
            buf_add_char(out, (char)text.ptr[at++]);
        }
    }
}
