/* User scripts see direct messages: that of the writer may rewrite a message, and that of a recipient may drop it for
 * that recipient, and reply. In a group only those run that ask for it, one after the other. They run on the entry
 * node, before the message's command. What they want done stands in that command, so it is done when the message is
 * written, and once. */
#include "actors/hint.h"
#include "actors/messages/inner.h"
#include "actors/services/leaders.h"
#include "actors/spaces/direct_group.h"

const struct field message_program_fields[] = {
    FIELD_ID(1, message_program, owner, 0), FIELD_STRING(2, message_program, username, 0, 0, 0),
    FIELD_BLOB(3, message_program, replies, 0), FIELD_BLOB(4, message_program, report, 0), FIELDS_END};

/* ---- before the command ---- */

static void run_script(struct procedure *p, struct bytes to)
{
    struct send_state *st = p->state;
    struct buf message = {0};
    script_value_add(&message, BYTES_LIT("text"), SCRIPT_STRING, st->text);
    script_value_add(&message, BYTES_LIT("from"), SCRIPT_STRING, st->self.username);
    script_value_add(&message, BYTES_LIT("to"), SCRIPT_STRING, to);
    if (st->members_len > 0) {
        script_value_add(&message, BYTES_LIT("group"), SCRIPT_TRUE, BYTES_NONE);
    }
    FIELD_SET(script_job_fields, &st->run.job, struct script_job, message, arena_copy(p->arena, buf_bytes(&message)));
    buf_free(&message);
    st->runs = true;
    procedure_script(p, &st->run);
}

static enum err ask_writer_in_group(struct procedure *p, struct id channel)
{
    struct send_state *st = p->state;
    struct buf names = {0};
    TRY(direct_find_group(procedure_rows(p, id_partition(channel)), p->arena, channel, p->caller.account, &st->self,
                          &st->members, &st->members_len));
    TRY(script_find(p, st->self.account, SCRIPT_OUTGOING, &st->run));
    if (st->run.runs_in_groups) {
        for (size_t i = 0; i < st->members_len; i++) {
            buf_add_str(&names, i > 0 ? ", " : "");
            buf_add_bytes(&names, st->members[i].username);
        }
        run_script(p, buf_bytes(&names));
        buf_free(&names);
    }
    return OK;
}

/* A member who blocks the writer does not see the message, and nor does their script. A member whose partition is down
 * does not stop the group: their script is skipped. */
static enum err ask_next_in_group(struct procedure *p)
{
    struct send_state *st = p->state;
    while (st->members_asked < st->members_len && !st->runs) {
        bool blocks = false;
        st->other = st->members[st->members_asked++];
        unsigned partition = id_partition(st->other.account);
        enum err err = procedure_is_down(p, partition)
                           ? ERR_NOT_FOUND
                           : script_is_on(procedure_rows(p, partition), st->other.account, SCRIPT_INCOMING);
        TRY(err == OK ? contact_blocks(procedure_rows(p, partition), st->other.account, st->self.account, &blocks)
                      : OK);
        if (err == OK) {
            err = blocks ? ERR_NOT_FOUND : script_find(p, st->other.account, SCRIPT_INCOMING, &st->run);
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK && st->run.runs_in_groups) {
            run_script(p, st->other.username);
        }
    }
    return OK;
}

enum err message_ask_program(struct procedure *p, struct id channel, enum script_event event)
{
    struct send_state *st = p->state;
    bool out = event == SCRIPT_OUTGOING;
    st->runs = false;
    if (st->no_direct) {
        return OK;
    }
    if (st->members_len > 0) {
        return ask_next_in_group(p);
    }
    enum err err = direct_find_pair(procedure_rows(p, id_partition(channel)), p->arena, channel, p->caller.account,
                                    &st->self, &st->other);
    st->direct = err == OK;
    if (st->direct && !out) {
        HINT(procedure_rows(p, id_partition(st->other.account)), PROBE_SCRIPT, .account = st->other.account,
             .number = event);
    }
    if (st->direct) {
        err = script_find(p, out ? st->self.account : st->other.account, event, &st->run);
    } else if (err == ERR_NOT_FOUND && out) {
        err = ask_writer_in_group(p, channel);
    }
    if (st->direct && err == OK) {
        run_script(p, st->other.username);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* What no message can hold is a fault of the program. */
static void check_texts(struct script_result *result, bool may_be_empty)
{
    struct bytes rest = result->replies, item;
    bool good =
        result->text.len <= LIMIT_MESSAGE_BYTES && (result->text.ptr == NULL || result->text.len > 0 || may_be_empty);
    while (field_objects_next(&rest, &item)) {
        struct script_value reply = {0};
        good = good && field_unpack(script_value_fields, item, &reply) == OK && reply.text.len <= LIMIT_MESSAGE_BYTES;
    }
    if (!good) {
        *result = (struct script_result){.log = result->log,
                                         .failure = BYTES_LIT("script: a message must have 1 to 16384 bytes of text")};
    }
}

/* Each reply goes to every member, which bounds what one command sends. */
static void check_one_reply(struct script_result *result)
{
    struct bytes rest = result->replies, item;
    if (field_objects_next(&rest, &item) && rest.len > 0) {
        *result =
            (struct script_result){.log = result->log, .failure = BYTES_LIT("script: at most 1 reply in a group")};
    }
}

#define PROGRAM_SET(member, value) FIELD_SET(message_program_fields, &program, struct message_program, member, value)

static void add_program(struct procedure *p, const struct direct_member *owner, struct bytes replies,
                        struct bytes report)
{
    struct send_state *st = p->state;
    struct message_program program = {0};
    struct buf ran = {0};
    PROGRAM_SET(owner, owner->account);
    PROGRAM_SET(username, owner->username);
    PROGRAM_SET(replies, replies);
    PROGRAM_SET(report, report);
    buf_add_bytes(&ran, st->post.ran);
    field_objects_add(&ran, message_program_fields, &program);
    POST_SET(&st->post, ran, arena_copy(p->arena, buf_bytes(&ran)));
    buf_free(&ran);
}

void message_take_program(struct procedure *p)
{
    struct send_state *st = p->state;
    struct script_result *result = &st->run.result;
    bool out = st->run.job.event == SCRIPT_OUTGOING;
    if (!st->runs) {
        return;
    }
    check_texts(result, st->post.files.len > 0);
    if (st->members_len > 0) {
        check_one_reply(result);
    }
    st->text = out && result->text.ptr != NULL ? result->text : st->text;
    if (!out && result->dropped && st->members_len > 0) {
        struct buf ids = {0};
        buf_add_bytes(&ids, st->post.dropped_for);
        buf_add_bytes(&ids, id_bytes(&st->other.account));
        POST_SET(&st->post, dropped_for, arena_copy(p->arena, buf_bytes(&ids)));
        buf_free(&ids);
    } else if (!out && result->dropped) {
        POST_SET(&st->post, dropped, true);
    }
    add_program(p, out ? &st->self : &st->other, result->replies, script_report(&st->run, p->arena));
}

enum err message_add_auto_reply(struct procedure *p)
{
    const struct send_state *st = p->state;
    struct bytes text;
    struct buf reply = {0};
    enum err err = st->direct && !st->post.dropped ? auto_reply_find(p, st->other.account, &text) : ERR_NOT_FOUND;
    if (err == OK) {
        script_value_add(&reply, BYTES_LIT(""), SCRIPT_STRING, text);
        add_program(p, &st->other, arena_copy(p->arena, buf_bytes(&reply)), BYTES_NONE);
        buf_free(&reply);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- in the reducer ---- */

static enum err write_reply(struct command_context *ctx, const struct channel_access *access, const struct id *author,
                            struct bytes username, struct bytes text)
{
    struct message message = {0};
    struct buf packed = {0};
    MESSAGE_SET(&message, id, context_new_id(ctx));
    MESSAGE_SET(&message, channel, access->channel);
    MESSAGE_SET(&message, author, username);
    MESSAGE_SET(&message, author_id, *author);
    MESSAGE_SET(&message, text, text);
    MESSAGE_SET(&message, created_at, ctx->wall_ms);
    MESSAGE_SET(&message, automatic, true);
    field_pack(&packed, message_fields, &message);
    enum err err = message_write(ctx, access, &message, buf_bytes(&packed), message.id);
    buf_free(&packed);
    return err;
}

static enum err carry_out(struct command_context *ctx, struct id channel, const struct message_program *program)
{
    struct caller owner = {.account = program->owner, .role = ROLE_USER};
    struct bytes rest = program->replies, item;
    struct channel_access access;
    TRY(program->report.len > 0 ? script_tell(ctx, program->owner, program->report) : OK);
    enum err err = rest.len > 0 ? channel_access(ctx->rows, channel, &owner, &access) : ERR_NOT_FOUND;
    if (err != OK || (access.rights & RIGHT_SEND) == 0 || access.unheard) {
        return err == ERR_NOT_FOUND ? OK : err; /* he has left since, or one blocks the other */
    }
    while (field_objects_next(&rest, &item)) {
        struct script_value reply = {0};
        TRY(field_unpack(script_value_fields, item, &reply));
        TRY(write_reply(ctx, &access, &program->owner, program->username, reply.text));
    }
    return OK;
}

enum err message_carry_out(struct command_context *ctx, struct id channel, const struct message_post *post)
{
    struct bytes rest = post->ran, item;
    while (field_objects_next(&rest, &item)) {
        struct message_program program = {0};
        TRY(field_unpack(message_program_fields, item, &program));
        TRY(carry_out(ctx, channel, &program));
    }
    return OK;
}

enum err message_says_take(struct command_context *ctx, struct id channel, struct bytes data)
{
    struct message_program program = {0};
    TRY(field_unpack(message_program_fields, data, &program));
    return carry_out(ctx, channel, &program);
}

/* ---- programs of those who are named see the message after it was written ---- */

/* If the owner's partition is down, it finds that out for itself when the call arrives. */
static bool may_have_script(struct procedure *p, struct id owner)
{
    unsigned partition = id_partition(owner);
    return procedure_is_down(p, partition) || script_is_on(procedure_rows(p, partition), owner, SCRIPT_MENTION) == OK;
}

void message_find_called(struct procedure *p, struct message_post *post)
{
    struct bytes rest = post->mentions, item;
    struct buf called = {0};
    while (field_objects_next(&rest, &item)) {
        struct mention mention = {0};
        if (field_unpack(mention_fields, item, &mention) == OK && !mention.role && may_have_script(p, mention.id)) {
            buf_add_bytes(&called, id_bytes(&mention.id));
        }
    }
    if (called.len > 0) {
        POST_SET(post, called, arena_copy(p->arena, buf_bytes(&called)));
    }
    buf_free(&called);
}

enum err message_call(struct command_context *ctx, const struct message *message, struct bytes called)
{
    struct script_waiting waiting = {0};
    struct buf text = {0}, values = {0};
    enum err err = OK;
    if (called.len == 0) {
        return OK;
    }
    message_plain_text(message, &text);
    script_value_add(&values, BYTES_LIT("text"), SCRIPT_STRING, buf_bytes(&text));
    script_value_add(&values, BYTES_LIT("from"), SCRIPT_STRING, message->author);
    WAITING_SET(&waiting, event, SCRIPT_MENTION);
    WAITING_SET(&waiting, by, message->author_id);
    WAITING_SET(&waiting, channel, message->channel);
    WAITING_SET(&waiting, message, buf_bytes(&values));
    for (size_t at = 0; err == OK && at + sizeof(struct id) <= called.len; at += sizeof(struct id)) {
        struct id owner;
        struct channel_access access;
        memcpy(owner.b, called.ptr + at, sizeof owner.b);
        err = message_reaches(ctx, message, owner, &access);
        if (err == OK && !id_eq(owner, message->author_id)) {
            err = script_call(ctx, owner, &waiting);
        }
        err = err == ERR_NOT_FOUND ? OK : err; /* he may not see it */
    }
    buf_free(&text);
    buf_free(&values);
    return err;
}
