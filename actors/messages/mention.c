/* Names in texts. A text holds <@id> for @username, so that whoever takes a name that was given up gets none of the old
 * mentions.
 *
 * Each at sign tries several names, so in a sharded cluster most texts meet a partition that is down. Members are then
 * found in the channel's own partition, and they go before strangers anyway. Where the result still depends on the
 * partition that is down, the text is refused: a mention never turns into plain text by an outage. */
#include "actors/auth/auth.h"
#include "actors/hint.h"
#include "actors/messages/inner.h"
#include "actors/messages/mention_syntax.h"
#include "actors/services/leaders.h"
#include "node/base/words.h"

enum {
    TRIES = 4 * LIMIT_MENTIONS, /* names that are looked up for one text */
    NAME_ENDS = 16,             /* usernames that one at sign may begin, */
    NAME_ENDS_LATER = 2,        /* and after so many in one text: */
    NAMES_IN_FULL = 600,
    MENTION_BYTES = 3 + ID_TEXT_BYTES
};

struct scan {
    struct procedure *p;
    struct id channel;
    struct named_role *roles; /* of the channel's community */
    size_t roles_len;
    bool may; /* the caller may name them */
    struct bytes text;
    size_t at, mention_end; /* the latter: behind the last mention; 0: there is none */
    struct buf out, mentions;
    struct id found[LIMIT_MENTIONS];
    unsigned found_len, tries, names;
    bool missed;
    unsigned down;   /* the partition of the last lookup that gave ERR_NO_QUORUM */
    unsigned needed; /* such a partition on which the result depends; 0: none */
};

/* ---- who is meant ---- */

/* The channel's community, or the conversation. */
static enum err find_space(const struct scan *scan, struct rows **out_rows, struct id *out)
{
    *out_rows = procedure_rows(scan->p, id_partition(scan->channel));
    TRY(space_of_channel(*out_rows, scan->channel, out));
    if (id_is_none(*out)) {
        *out = scan->channel;
    }
    return OK;
}

static bool is_member(const struct scan *scan, struct id account)
{
    struct rows *rows;
    struct id space;
    return find_space(scan, &rows, &space) == OK && space_find_member(rows, space, account) == OK;
}

static bool find_member_name(const struct scan *scan, struct id account, struct bytes *out)
{
    struct rows *rows;
    struct id space;
    return find_space(scan, &rows, &space) == OK && space_member_name(rows, space, account, out) == OK;
}

static bool find_member_id(const struct scan *scan, struct bytes name, struct id *out)
{
    struct rows *rows;
    struct id space;
    return find_space(scan, &rows, &space) == OK && space_find_username(rows, space, name, out) == OK;
}

/* Whom the writer blocks he cannot name (ERR_FORBIDDEN): nobody is to be called by somebody whom he cannot answer. */
static enum err find_account(struct scan *scan, struct id id, struct mention *out)
{
    struct procedure *p = scan->p;
    struct account account;
    bool blocked;
    TRY(id_is_placed(id, p->partitions) ? OK : ERR_NOT_FOUND);
    TRY(contact_blocks(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, id, &blocked));
    if (!procedure_is_down(p, id_partition(id))) {
        struct rows *rows = procedure_rows(p, id_partition(id));
        HINT(rows, PROBE_SCRIPT, .account = id, .number = SCRIPT_MENTION);
        TRY(account_find(rows, id, &account));
    } else if (!find_member_name(scan, id, &account.username)) {
        scan->down = id_partition(id);
        return ERR_NO_QUORUM;
    }
    FIELD_SET(mention_fields, out, struct mention, id, id);
    FIELD_SET(mention_fields, out, struct mention, username, account.username);
    return blocked ? ERR_FORBIDDEN : OK;
}

static enum err find_name(struct scan *scan, struct bytes name, struct mention *out)
{
    struct procedure *p = scan->p;
    struct bytes key = name_key(NAME_USERNAME, name, p->arena);
    struct id id;
    if (key.len == 0) {
        return ERR_NOT_FOUND;
    }
    unsigned partition = partition_of_name(key, p->partitions);
    if (!procedure_is_down(p, partition)) {
        TRY(name_find(procedure_rows(p, partition), key, &id));
    } else if (!find_member_id(scan, name, &id)) {
        scan->down = partition;
        return ERR_NO_QUORUM;
    }
    return find_account(scan, id, out);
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
    scan->mention_end = end;
    return true;
}

/* ---- where names stand ---- */

static uint8_t byte_at(const struct scan *scan, size_t at)
{
    return at < scan->text.len ? scan->text.ptr[at] : 0;
}

static void copy_to(struct scan *scan, size_t end)
{
    end = end < scan->text.len ? end : scan->text.len;
    buf_add(&scan->out, scan->text.ptr + scan->at, end - scan->at);
    scan->at = end;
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
    } else if (byte_at(scan, scan->at) != '<' || !fits) {
        copy_to(scan, end);
    } else { /* <@id> */
        buf_add_char(&scan->out, '@');
        buf_add_bytes(&scan->out, role->name);
        scan->at = end;
    }
    return true;
}

/* The longest name that stands there, and its end: names of roles may have spaces. */
static const struct named_role *find_role(const struct scan *scan, size_t at, size_t *out_end)
{
    const struct named_role *found = NULL;
    *out_end = at;
    for (size_t i = 0; i < scan->roles_len; i++) {
        const struct named_role *role = &scan->roles[i];
        size_t end = at + words_skip_ignoring_case(bytes_of(scan->text.ptr + at, scan->text.len - at), role->name);
        if (end > *out_end && mention_may_end(scan->text, end)) {
            found = role;
            *out_end = end;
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
    enum err err = find_account(scan, id, &mention);
    if (err == ERR_NO_QUORUM) {
        scan->needed = scan->down;
    }
    if (err != OK || !add(scan, &mention, end + 1)) {
        return false;
    }
    scan->at = end + 1;
    return true;
}

struct candidate {
    struct mention mention;
    size_t end;
    bool blocked;
};

/* The longest username that begins at `from` and does not end before `least`. A member goes before a stranger with a
 * longer name, or anybody could take the mentions of `bob` by signing up as `bob can`.
 * *out_down: a partition that is down, and may have a stranger with a longer name than the one found. */
static bool find_user(struct scan *scan, size_t from, size_t least, struct candidate *out, unsigned *out_down)
{
    size_t ends[NAME_ENDS];
    size_t count = mention_ends(scan->text, from, ends, scan->names < NAMES_IN_FULL ? NAME_ENDS : NAME_ENDS_LATER);
    bool found = false;
    scan->names += (unsigned)count;
    for (; count > 0 && ends[count - 1] >= least; count--) {
        struct candidate next = {.end = ends[count - 1]};
        enum err err = find_name(scan, bytes_of(scan->text.ptr + from, next.end - from), &next.mention);
        if (err == ERR_NO_QUORUM && !found) {
            *out_down = scan->down;
        }
        if (err != OK && err != ERR_FORBIDDEN) {
            continue;
        }
        next.blocked = err == ERR_FORBIDDEN;
        scan->missed = scan->missed || found; /* the members may be old */
        if (!found || (!is_member(scan, out->mention.id) && is_member(scan, next.mention.id))) {
            *out = next;
        }
        found = true;
    }
    return found;
}

/* An at sign, and the longest name of a user or role that follows it. */
static bool take_name(struct scan *scan)
{
    size_t from = scan->at + mention_sign(scan->text, scan->at), role_end;
    if (from == scan->at) {
        return false;
    }
    struct candidate user = {.end = from};
    bool listed = scan->mention_end > 0 && scan->at == scan->mention_end + 1 &&
                  scan->text.ptr[scan->mention_end] == '/'; /* @amy/@bob */
    if ((!listed && mention_is_embedded(scan->text, scan->at)) || scan->tries++ >= TRIES) {
        return false;
    }
    const struct named_role *role = find_role(scan, from, &role_end);
    unsigned down = 0;
    bool found = find_user(scan, from, role_end, &user, &down);
    if (down != 0 && role == NULL && !(found && is_member(scan, user.mention.id))) {
        scan->needed = down;
    }
    if (role != NULL && (!found || (scan->may && !is_member(scan, user.mention.id)))) { /* before a stranger, too */
        return take_role(scan, role, role_end);
    }
    if (!found || user.blocked || !add(scan, &user.mention, user.end)) {
        scan->missed = true;
        return false;
    }
    scan->missed = scan->missed || role != NULL; /* permissions and members may be old */
    scan->at = user.end;
    return true;
}

static void step(struct scan *scan)
{
    size_t end = mention_skip_verbatim(scan->text, scan->at);
    if (end > scan->at) {
        copy_to(scan, end);
    } else if (!(scan->text.ptr[scan->at] == '<' ? take_id(scan) : take_name(scan))) {
        copy_to(scan, scan->at + 1);
    }
}

bool mentions_possible(struct bytes text)
{
    return text.len > 0 &&
           (memchr(text.ptr, '@', text.len) != NULL || memmem(text.ptr, text.len, "＠", strlen("＠")) != NULL);
}

static struct scan resolve(struct procedure *p, struct id channel, struct bytes text, struct bytes *out_text,
                           struct bytes *out_mentions)
{
    struct scan scan = {.p = p, .channel = channel, .text = text};
    *out_text = text;
    *out_mentions = BYTES_NONE;
    if (!mentions_possible(text)) {
        return scan;
    }
    load_roles(&scan, channel);
    while (scan.at < text.len) {
        step(&scan);
    }
    *out_text = arena_copy(p->arena, buf_bytes(&scan.out));
    *out_mentions = arena_copy(p->arena, buf_bytes(&scan.mentions));
    buf_free(&scan.out);
    buf_free(&scan.mentions);
    return scan;
}

bool mentions_resolve(struct procedure *p, struct id channel, struct bytes text, struct bytes *out_text,
                      struct bytes *out_mentions)
{
    struct scan scan = resolve(p, channel, text, out_text, out_mentions);
    return !scan.missed && scan.needed == 0;
}

enum err mentions_resolve_fresh(struct procedure *p, struct id channel, struct bytes text, struct bytes *out_text,
                                struct bytes *out_mentions)
{
    struct channel_access access;
    unsigned needed = resolve(p, channel, text, out_text, out_mentions).needed;
    if (needed == 0) {
        return OK;
    }
    /* An outsider gets 404 as for any text: a 503 would tell them who is no member. */
    TRY(id_is_none(p->caller.account)
            ? OK
            : channel_access(procedure_rows(p, id_partition(channel)), channel, &p->caller, &access));
    return reply_limit(p->reply, p->arena, ERR_NO_QUORUM,
                       "A name in the text needs partition %u, which has no leader: retry when its nodes are back, "
                       "or write \\@ where you mention nobody",
                       needed);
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
