/* Members and roles of Beep's servers. A member has the id of his account, and the role of everybody that of the
 * server. */
#include <stdio.h>

#include "actors/facades/beep/beep.h"
#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"

/* The rights that the product knows are the lowest bits of ours. A role keeps the others when its clients change it. */
enum { BEEP_RIGHTS = 0xfff };

/* ---- members ---- */

/* Without the closing bracket. Who has no nickname is called by his username. */
static void add_member(struct query_context *ctx, struct buf *out, struct id server, struct id id,
                       struct bytes nickname, struct bytes username)
{
    struct account account = {0};
    if (account_find(ctx->rows(ctx, id_partition(id)), id, &account) == OK) {
        username = account.username;
    }
    json_out_open(out, NULL, '{');
    beep_add_id(out, "id", id);
    beep_add_id(out, "userId", id);
    json_out_text(out, "nickname", nickname.len > 0 ? nickname : username);
    beep_add_id(out, "serverId", server);
}

static enum err server_of(struct procedure *p, struct id *out)
{
    const struct facade_in *in = p->in;
    return id_parse(in->params[0], out) && id_is_placed(*out, p->partitions) ? OK : ERR_NOT_FOUND;
}

static bool has_role(const struct member_out *member, struct bytes role, struct arena *arena)
{
    struct bytes *roles;
    size_t len;
    bool found = false;
    if (field_strings(member->roles, arena, &roles, &len) == OK) {
        for (size_t i = 0; i < len && !found; i++) {
            found = bytes_eq(roles[i], role);
        }
    }
    return found;
}

/* All of them, or those of the role that the path names. */
enum err beep_answer_members(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct bytes records = beep_records(p), role = in->params[1];
    struct procedure_context context;
    struct query_context *ctx = procedure_context(&context, p);
    struct member_out member = {0};
    struct id server;
    enum err err;
    TRY(server_of(p, &server));
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '[');
    while ((err = facade_next(&records, member_out_fields, &member)) == OK) {
        if (role.len == 0 || bytes_eq(role, in->params[0]) || has_role(&member, role, p->arena)) {
            add_member(ctx, out, server, member.id, member.nickname, member.username);
            buf_add_char(out, '}');
        }
        member = (struct member_out){0};
    }
    buf_add_char(out, ']');
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err member_read(struct procedure *p)
{
    struct id server;
    TRY(server_of(p, &server));
    procedure_read(p, id_partition(server));
    return OK;
}

static void add_role(struct buf *out, struct id server, const struct space_role *role)
{
    json_out_open(out, NULL, '{');
    beep_add_id(out, "id", role->id);
    json_out_text(out, "name", role->name);
    json_out_int(out, "permissions", role->rights & BEEP_RIGHTS);
    beep_add_id(out, "serverId", server);
    buf_add_char(out, '}');
}

static enum err load_role(struct rows *rows, struct id server, struct id id, struct space_role *out)
{
    struct id_pair key = id_pair(server, id);
    *out = (struct space_role){0};
    return record_load(rows, NULL, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, out);
}

/* One member, with his roles: @me, or an account's id. */
static enum err member_answer(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct procedure_context context;
    struct standing me, member;
    struct space_role role;
    struct id server, id = p->caller.account;
    TRY(server_of(p, &server));
    struct rows *rows = procedure_rows(p, id_partition(server));
    TRY(standing_check(rows, p->arena, server, &p->caller, 0, &me));
    TRY(in->params[1].ptr == NULL || id_parse(in->params[1], &id) ? OK : ERR_NOT_FOUND);
    TRY(standing_find(rows, p->arena, server, id, &member));
    struct buf *out = facade_json(p->reply, 200);
    add_member(procedure_context(&context, p), out, server, id, member.member.nickname, member.member.username);
    json_out_open(out, "roles", '[');
    TRY(load_role(rows, server, server, &role));
    add_role(out, server, &role);
    for (size_t i = 0; i < member.roles_len; i++) {
        if (load_role(rows, server, member.roles[i], &role) == OK) {
            add_role(out, server, &role);
        }
    }
    buf_add_lit(out, "]}");
    return OK;
}

const struct step beep_member_steps[] = {{"read", member_read, false}, {"answer", member_answer, false}, {0}};

enum err beep_answer_nickname(struct procedure *p)
{
    struct member_out member = {0};
    TRY(field_unpack(member_out_fields, beep_records(p), &member));
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '{');
    json_out_text(out, "nickname", member.nickname);
    buf_add_char(out, '}');
    return OK;
}

/* ---- roles ---- */

enum err beep_answer_roles(struct procedure *p)
{
    struct bytes records = beep_records(p);
    struct space_role role = {0};
    struct id server;
    enum err err;
    TRY(server_of(p, &server));
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '[');
    while ((err = facade_next(&records, space_role_fields, &role)) == OK) {
        add_role(out, server, &role);
        role = (struct space_role){0};
    }
    buf_add_char(out, ']');
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err beep_answer_role(struct procedure *p)
{
    struct space_role role = {0};
    struct id server;
    TRY(server_of(p, &server));
    TRY(field_unpack(space_role_fields, beep_records(p), &role));
    add_role(facade_json(p->reply, p->reply->status), server, &role);
    return OK;
}

/* The rights that the product does not know stay as they are; of a new role they are none. */
void beep_prepare_role(struct procedure *p, struct ask *ask)
{
    const struct facade_in *in = p->in;
    struct space_role role = {0};
    struct id server, id;
    int64_t rights;
    if (!form_int(&in->form, "permissions", &rights)) {
        return;
    }
    if (in->params[1].ptr != NULL && server_of(p, &server) == OK && id_parse(in->params[1], &id)) {
        (void)load_role(procedure_rows(p, id_partition(server)), server, id, &role);
    }
    json_out_int(&ask->body, "permissions", (role.rights & ~(int64_t)BEEP_RIGHTS) | (rights & BEEP_RIGHTS));
}

/* ---- giving a role to several, one after the other ---- */

static enum err give_ask(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct beep_state *st = p->state;
    if (form_find(&in->form, "memberIds.500") != NULL || in->form.len >= FORM_MEMBERS) {
        return beep_refuse(p, 422, "E_VALIDATION_ERROR", "A request can give a role to at most 500 members");
    }
    while (st->pages < in->form.len && !bytes_start_with(in->form.members[st->pages].name, BYTES_LIT("memberIds."))) {
        st->pages++;
    }
    if (st->pages == in->form.len) {
        return beep_say(p, 201, "Role given");
    }
    struct bytes member = in->form.members[st->pages++].text;
    struct ask *ask = ask_begin(p, &spaces_kind, ROLE_GIVE);
    ask_param(ask, "id", in->params[0]);
    ask_param(ask, "role", in->params[1]);
    ask_param(ask, "member", member);
    procedure_goto(p, 0);
    return ask_send(ask);
}

const struct step beep_give_steps[] = {{"ask", give_ask, false}, {0}};
