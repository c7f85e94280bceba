#include "node/modules/scripts/sandbox.h"
#include "node/base/text_file.h"

#include <errno.h>
#include <lauxlib.h>
#include <lualib.h>
#include <seccomp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include "node/base/text.h"
#include "node/codec/formats/page_encoding.h"
#include "node/codec/formats/page_summary.h"

/* ---- the door ---- */

static void add_rules(scmp_filter_ctx filter)
{
    /* What the allocator needs, and sigaltstack for the address sanitizer. Memory is nobody else's, and no code. */
    static const int allowed[] = {SCMP_SYS(brk),     SCMP_SYS(munmap),      SCMP_SYS(mremap),
                                  SCMP_SYS(madvise), SCMP_SYS(exit),        SCMP_SYS(exit_group),
                                  SCMP_SYS(futex),   SCMP_SYS(sched_yield), SCMP_SYS(sigaltstack)};
    /* table.sort asks for the time to choose by chance, and does not look whether it gets any. */
    static const int refused[] = {SCMP_SYS(clock_gettime), SCMP_SYS(gettimeofday), SCMP_SYS(time), SCMP_SYS(getrandom)};
    bool good = true;
    for (size_t i = 0; i < ARRAY_LEN(allowed); i++) {
        good = good && seccomp_rule_add(filter, SCMP_ACT_ALLOW, allowed[i], 0) == 0;
    }
    for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
        good = good && seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), refused[i], 0) == 0;
    }
    good =
        good && seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(mmap), 2, SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0),
                                 SCMP_A3(SCMP_CMP_MASKED_EQ, MAP_ANONYMOUS, MAP_ANONYMOUS)) == 0;
    CHECK(good);
}

static void confine(uint64_t process_bytes, long cpu_ms)
{
    struct itimerval time = {.it_value = {.tv_sec = cpu_ms / 1000, .tv_usec = cpu_ms % 1000 * 1000}};
    struct rlimit memory = {process_bytes + LIMIT_SCRIPT_PROCESS_BYTES, process_bytes + LIMIT_SCRIPT_PROCESS_BYTES};
    /* It kills the thread, which is the process's only one. To kill the process, libseccomp wants the system call
     * seccomp, which systemd's @system-service does not have. */
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_KILL);
    CHECK(filter != NULL);
    add_rules(filter);
    CHECK(setrlimit(RLIMIT_DATA, &memory) == 0);
    CHECK(setitimer(ITIMER_PROF, &time, NULL) == 0);
    CHECK(seccomp_load(filter) == 0); /* also sets PR_SET_NO_NEW_PRIVS */
}

void sandbox_close_door(uint64_t process_bytes)
{
    confine(process_bytes, LIMIT_SCRIPT_CPU_MS);
}

static _Noreturn void leave(struct sandbox_answer *answer, const struct script_result *result)
{
    struct buf packed = {0};
    field_pack(&packed, script_result_fields, result);
    if (packed.len <= sizeof answer->packed) {
        memcpy(answer->packed, packed.ptr, packed.len);
        answer->len = (uint32_t)packed.len;
    }
    _exit(0);
}

/* ---- a web page ---- */

static _Noreturn void summarize(const struct script_job *job, uint64_t process_bytes, struct sandbox_answer *answer)
{
    struct script_result result = {0};
    struct buf summary = {0};
    void *decoder = page_decoder_open(job->content_type, job->page);
    confine(process_bytes, LIMIT_PAGE_CPU_MS);
    page_summary_read(decoder, job->page, &summary);
    FIELD_SET(script_result_fields, &result, struct script_result, summary, buf_bytes(&summary));
    leave(answer, &result);
}

/* ---- a run ---- */

struct sandbox {
    const struct script_job *job;
    struct sandbox_answer *answer;
    size_t memory;
    unsigned long steps;
    unsigned replies_len;
    bool dropped;
    struct buf replies, changes, log;
    struct bytes text; /* message.text */
};

static struct sandbox *sandbox_of(lua_State *lua)
{
    return *(struct sandbox **)lua_getextraspace(lua);
}

#define SET(member, value) FIELD_SET(script_result_fields, &result, struct script_result, member, value)

static struct bytes cut(struct bytes text, size_t most)
{
    text.len = text.len < most ? text.len : most;
    return bytes_of(text.ptr, text_utf8_prefix(text));
}

/* failure: empty if there is none. */
static _Noreturn void end(struct sandbox *box, struct bytes failure)
{
    struct script_result result = {0};
    SET(log, cut(buf_bytes(&box->log), LIMIT_SCRIPT_LOG_BYTES));
    if (failure.len > 0) {
        SET(failure, cut(failure, LIMIT_SCRIPT_FAILURE_BYTES));
    } else {
        SET(dropped, box->dropped);
        SET(replies, buf_bytes(&box->replies));
        SET(store, buf_bytes(&box->changes));
        if (box->text.ptr != NULL) {
            SET(text, box->text);
        }
    }
    leave(box->answer, &result);
}

static void *allocate(void *data, void *old, size_t old_size, size_t size)
{
    struct sandbox *box = data;
    size_t before = old == NULL ? 0 : old_size; /* without a block, old_size says what it is for */
    if (size == 0) {
        free(old);
        box->memory -= before;
        return NULL;
    }
    if (size > before && size - before > LIMIT_SCRIPT_MEMORY_BYTES - box->memory) {
        return NULL;
    }
    void *fresh = realloc(old, size);
    box->memory += fresh == NULL ? 0 : size - before;
    return fresh;
}

/* It ends the process: an error could be caught. */
static void count_steps(lua_State *lua, lua_Debug *at)
{
    struct sandbox *box = sandbox_of(lua);
    struct buf why = {0};
    box->steps += LIMIT_SCRIPT_STEPS_EACH;
    if (box->steps >= LIMIT_SCRIPT_STEPS) {
        (void)lua_getinfo(lua, "Sl", at);
        buf_printf(&why, "%s:%d: it takes more than %d steps", at->short_src, at->currentline, LIMIT_SCRIPT_STEPS);
        end(box, buf_bytes(&why));
    }
}

/* ---- what a program can use ---- */

/* The text at this place of the stack goes to this person; no name: to whom the event comes from. */
static int add_text(lua_State *lua, struct bytes to, int at)
{
    struct sandbox *box = sandbox_of(lua);
    size_t len;
    const char *text = luaL_checklstring(lua, at, &len);
    if (box->replies_len == LIMIT_SCRIPT_REPLIES) {
        return luaL_error(lua, "more than %d replies", LIMIT_SCRIPT_REPLIES);
    }
    if (len == 0 || text_utf8_prefix(bytes_of(text, len)) < len) {
        return luaL_error(lua, "a reply is a text in UTF-8");
    }
    box->replies_len++;
    script_value_add(&box->replies, to, SCRIPT_STRING, bytes_of(text, len));
    return 0;
}

static int add_reply(lua_State *lua)
{
    return add_text(lua, BYTES_LIT(""), 1);
}

static int add_send(lua_State *lua)
{
    size_t len;
    const char *to = luaL_checklstring(lua, 1, &len);
    if (len == 0 || len > LIMIT_SCRIPT_NAME_BYTES || text_utf8_prefix(bytes_of(to, len)) < len) {
        return luaL_error(lua, "send needs a username");
    }
    return add_text(lua, bytes_of(to, len), 2);
}

static int drop(lua_State *lua)
{
    sandbox_of(lua)->dropped = true;
    return 0;
}

static int add_log(lua_State *lua)
{
    struct sandbox *box = sandbox_of(lua);
    for (int i = 1, top = lua_gettop(lua); i <= top && box->log.len < LIMIT_SCRIPT_LOG_BYTES; i++) {
        size_t len;
        const char *text = luaL_tolstring(lua, i, &len);
        buf_add_str(&box->log, i == 1 ? "" : " ");
        buf_add(&box->log, text, len < LIMIT_SCRIPT_LOG_BYTES ? len : LIMIT_SCRIPT_LOG_BYTES);
        lua_pop(lua, 1);
    }
    buf_add_char(&box->log, '\n');
    return 0;
}

static void remove_all(lua_State *lua, const char *table, const char *const *names)
{
    lua_getglobal(lua, table);
    for (; *names != NULL; names++) {
        lua_pushnil(lua);
        lua_setfield(lua, -2, *names);
    }
    lua_pop(lua, 1);
}

static void open_libraries(lua_State *lua, const struct script_job *job)
{
    static const luaL_Reg libraries[] = {{LUA_GNAME, luaopen_base},       {LUA_STRLIBNAME, luaopen_string},
                                         {LUA_TABLIBNAME, luaopen_table}, {LUA_MATHLIBNAME, luaopen_math},
                                         {LUA_UTF8LIBNAME, luaopen_utf8}, {NULL, NULL}};
    static const char *const base[] = {"load", "loadfile", "dofile", "collectgarbage", "print", "warn", NULL};
    static const char *const strings[] = {"dump", NULL};
    for (const luaL_Reg *library = libraries; library->func != NULL; library++) {
        luaL_requiref(lua, library->name, library->func, 1);
        lua_pop(lua, 1);
    }
    remove_all(lua, LUA_GNAME, base);
    remove_all(lua, LUA_STRLIBNAME, strings);
    lua_getglobal(lua, LUA_MATHLIBNAME);
    lua_getfield(lua, -1, "randomseed");
    lua_pushinteger(lua, job->seed);
    lua_call(lua, 1, 0);
    lua_pop(lua, 1);
    lua_register(lua, "log", add_log);
    switch ((enum script_event)job->event) {
    case SCRIPT_INCOMING: lua_register(lua, "drop", drop); /* fall through */
    case SCRIPT_MENTION: lua_register(lua, "reply", add_reply); break;
    case SCRIPT_REMINDER: lua_register(lua, "send", add_send); break;
    case SCRIPT_OUTGOING: break;
    }
}

static void push_value(lua_State *lua, const struct script_value *value)
{
    switch ((enum script_type)value->type) {
    case SCRIPT_TRUE:
    case SCRIPT_FALSE: lua_pushboolean(lua, value->type == SCRIPT_TRUE); break;
    case SCRIPT_GONE: lua_pushnil(lua); break;
    case SCRIPT_NUMBER:
    case SCRIPT_STRING:
        lua_pushlstring(lua, (const char *)value->text.ptr, value->text.len);
        if (value->type == SCRIPT_NUMBER && lua_stringtonumber(lua, lua_tostring(lua, -1)) != 0) {
            lua_remove(lua, -2);
        }
        break;
    }
}

/* A table of these values becomes the global of that name, and stays on the stack. */
static void push_table(lua_State *lua, const char *name, struct bytes values)
{
    struct bytes item;
    lua_newtable(lua);
    while (field_objects_next(&values, &item)) {
        struct script_value value = {0};
        CHECK(field_unpack(script_value_fields, item, &value) == OK);
        lua_pushlstring(lua, (const char *)value.name.ptr, value.name.len);
        push_value(lua, &value);
        lua_settable(lua, -3);
    }
    lua_pushvalue(lua, -1);
    lua_setglobal(lua, name);
}

/* ---- what it leaves ---- */

/* The value on top of the stack, of memory that lasts. */
static enum script_type read_value(lua_State *lua, struct buf *out_text)
{
    size_t len;
    const char *text;
    switch (lua_type(lua, -1)) {
    case LUA_TNIL: return SCRIPT_GONE;
    case LUA_TBOOLEAN: return lua_toboolean(lua, -1) ? SCRIPT_TRUE : SCRIPT_FALSE;
    case LUA_TNUMBER:
        if (lua_isinteger(lua, -1)) {
            buf_add_i64(out_text, lua_tointeger(lua, -1));
        } else {
            buf_printf(out_text, "%a", lua_tonumber(lua, -1));
        }
        return SCRIPT_NUMBER;
    case LUA_TSTRING:
        text = lua_tolstring(lua, -1, &len);
        buf_add(out_text, text, len);
        if (text_utf8_prefix(bytes_of(text, len)) == len) {
            return SCRIPT_STRING;
        }
        break;
    default: break;
    }
    luaL_error(lua, "store keeps texts in UTF-8, numbers, true and false");
    return SCRIPT_GONE;
}

/* store[name] is on top of the stack. Adds it to the changes if it is another one than before. */
static void compare(lua_State *lua, struct sandbox *box, struct bytes name)
{
    struct bytes rest = box->job->store, item;
    struct script_value before = {0};
    struct buf text = {0};
    enum script_type type = read_value(lua, &text);
    while (field_objects_next(&rest, &item)) {
        before = (struct script_value){0};
        CHECK(field_unpack(script_value_fields, item, &before) == OK);
        if (bytes_eq(before.name, name)) {
            break;
        }
        before.type = SCRIPT_GONE;
    }
    if (before.type != (int)type || !bytes_eq(before.text, buf_bytes(&text))) {
        script_value_add(&box->changes, name, type, buf_bytes(&text));
    }
    buf_free(&text);
}

/* The table `store` is on top of the stack. */
static void read_store(lua_State *lua, struct sandbox *box)
{
    struct bytes rest = box->job->store, item;
    unsigned len = 0;
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
        size_t name_len = 0;
        const char *name = lua_type(lua, -2) == LUA_TSTRING ? lua_tolstring(lua, -2, &name_len) : NULL;
        if (name == NULL || name_len > LIMIT_SCRIPT_NAME_BYTES ||
            text_utf8_prefix(bytes_of(name, name_len)) < name_len || ++len > LIMIT_SCRIPT_STORE_NAMES) {
            luaL_error(lua, "store has up to %d names, which are texts of up to %d bytes", LIMIT_SCRIPT_STORE_NAMES,
                       LIMIT_SCRIPT_NAME_BYTES);
        }
        compare(lua, box, bytes_of(name, name_len));
    }
    while (field_objects_next(&rest, &item)) { /* what is gone */
        struct script_value value = {0};
        CHECK(field_unpack(script_value_fields, item, &value) == OK);
        lua_pushlstring(lua, (const char *)value.name.ptr, value.name.len);
        if (lua_rawget(lua, -2) == LUA_TNIL) {
            script_value_add(&box->changes, value.name, SCRIPT_GONE, BYTES_NONE);
        }
        lua_pop(lua, 1);
    }
    if (box->changes.len > LIMIT_SCRIPT_STORE_BYTES) {
        luaL_error(lua, "store has more than %d bytes", LIMIT_SCRIPT_STORE_BYTES);
    }
}

/* The table `message` is on top of the stack. Its text comes on top of that, and so is kept. */
static void read_text(lua_State *lua, struct sandbox *box)
{
    size_t len = 0;
    lua_pushliteral(lua, "text");
    const char *text = lua_rawget(lua, -2) == LUA_TSTRING ? lua_tolstring(lua, -1, &len) : NULL;
    if (text == NULL || text_utf8_prefix(bytes_of(text, len)) < len) {
        luaL_error(lua, "message.text is no text in UTF-8");
    }
    box->text = bytes_of(text, len);
}

static int run(lua_State *lua)
{
    enum { PROGRAM = 1, STORE = 2 }; /* places on the stack */
    struct sandbox *box = sandbox_of(lua);
    const struct script_job *job = box->job;
    struct bytes source = text_file_skip_bom(job->source);
    if (luaL_loadbufferx(lua, (const char *)source.ptr, source.len, "=script", "t") != LUA_OK) {
        return lua_error(lua);
    }
    if (job->compile) {
        return 0;
    }
    push_table(lua, "store", job->store);
    push_table(lua, "message", job->message);
    lua_pushvalue(lua, PROGRAM);
    lua_call(lua, 0, 0);
    if (job->event == SCRIPT_OUTGOING) {
        read_text(lua, box);
    }
    lua_pushvalue(lua, STORE);
    read_store(lua, box);
    return 0;
}

_Noreturn void sandbox_run(struct bytes packed_job, uint64_t process_bytes, struct sandbox_answer *answer)
{
    struct script_job job = {0};
    struct sandbox box = {.job = &job, .answer = answer};
    if (field_unpack(script_job_fields, packed_job, &job) != OK) {
        end(&box, BYTES_LIT("the node and its runner do not understand each other"));
    }
    if (job.page.len > 0) {
        summarize(&job, process_bytes, answer);
    }
    lua_State *lua = lua_newstate(allocate, &box);
    CHECK(lua != NULL);
    *(struct sandbox **)lua_getextraspace(lua) = &box;
    open_libraries(lua, &job);
    sandbox_close_door(process_bytes);
    lua_sethook(lua, count_steps, LUA_MASKCOUNT, LIMIT_SCRIPT_STEPS_EACH);
    lua_pushcfunction(lua, run);
    if (lua_pcall(lua, 0, 0, 0) != LUA_OK) {
        size_t len = 0;
        const char *why = lua_tolstring(lua, -1, &len);
        end(&box, why == NULL || len == 0 ? BYTES_LIT("script: an error without a text") : bytes_of(why, len));
    }
    end(&box, BYTES_NONE);
}
