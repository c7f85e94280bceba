/* The registry of the process's modules, and the calls of their hooks. */
#include "node/core/module.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { SERVICES_MAX = 96 };

/* Filled in before any other thread runs. */
static struct module *list[NODE_MODULES_MAX];
static size_t len;
static peer_handler *handlers[UINT8_MAX + 1];
static struct module_service services[SERVICES_MAX];
static size_t services_len;

/* Frequent hooks have lists of their own, so that modules without them cost nothing. */
struct hooks {
    size_t len;
    void (*run[NODE_MODULES_MAX])(struct node_worker *worker);
};
static struct hooks fast_ticks, turn_ends[TURN_PHASES];
static bool (*fast_tick_needs[NODE_MODULES_MAX])(struct node_worker *worker);
static size_t fast_tick_needs_len;
static bool (*read_resumers[NODE_MODULES_MAX])(struct node_worker *worker);
static size_t read_resumers_len;
static const struct socket_extension *socket_extensions[NODE_MODULES_MAX];
static size_t socket_extensions_len;

static void hooks_add(struct hooks *hooks, void (*run)(struct node_worker *worker))
{
    if (run != NULL) {
        hooks->run[hooks->len++] = run;
    }
}

static void hooks_run(const struct hooks *hooks, struct node_worker *worker)
{
    for (size_t i = 0; i < hooks->len; i++) {
        hooks->run[i](worker);
    }
}

static void add_frequent_hooks(const struct module *module)
{
    hooks_add(&fast_ticks, module->fast_tick);
    if (module->needs_fast_tick != NULL) {
        fast_tick_needs[fast_tick_needs_len++] = module->needs_fast_tick;
    }
    for (size_t phase = 0; phase < TURN_PHASES; phase++) {
        hooks_add(&turn_ends[phase], module->turn_end[phase]);
    }
    if (module->resume_reads != NULL) {
        read_resumers[read_resumers_len++] = module->resume_reads;
    }
    if (module->socket != NULL) {
        socket_extensions[socket_extensions_len++] = module->socket;
    }
}

static void add(struct module *module)
{
    CHECK(len + 1 < NODE_MODULES_MAX);
    CHECK(module->facade == NULL || modules_find_facade(module->facade) == NULL);
    add_frequent_hooks(module);
    list[len++] = module;
    module->slot = (unsigned)len; /* slot 0 stays empty, for modules that a unit test leaves out */
    for (const struct module_message *message = module->messages; message != NULL && message->type != 0; message++) {
        CHECK(handlers[message->type] == NULL && (message->type < MODULE_MESSAGE_FIRST || message->fields != NULL));
        handlers[message->type] = message->handle;
    }
    for (const struct module_service *service = module->services; service != NULL && service->id != 0; service++) {
        CHECK(services_len < SERVICES_MAX && modules_find_service(service->id) == NULL);
        services[services_len++] = *service;
    }
}

static void *zeroed(size_t size)
{
    return size == 0 ? NULL : mem_zalloc(size);
}

static void destroy(void **state, void (*with)(void *state))
{
    if (*state != NULL) {
        (with != NULL ? with : free)(*state);
        *state = NULL;
    }
}

void modules_create(struct node *node, struct module *const *modules)
{
    for (struct module *const *each = modules; *each != NULL; each++) {
        struct module *module = *each;
        if (module->slot == 0) {
            add(module);
        }
        node->states[module->slot] = module->create != NULL ? module->create(node) : zeroed(module->size);
    }
}

void modules_destroy(struct node *node)
{
    for (size_t i = len; i-- > 0;) {
        destroy(&node->states[list[i]->slot], list[i]->destroy);
    }
}

void modules_worker_create(struct node_worker *worker)
{
    for (size_t i = 0; i < len; i++) {
        worker->states[list[i]->slot] =
            list[i]->worker_create != NULL ? list[i]->worker_create(worker) : zeroed(list[i]->worker_size);
    }
}

void modules_worker_destroy(struct node_worker *worker)
{
    for (size_t i = len; i-- > 0;) {
        destroy(&worker->states[list[i]->slot], list[i]->worker_destroy);
    }
}

enum err modules_start(struct node *node, char *why, size_t why_cap)
{
    for (size_t i = 0; i < len; i++) {
        TRY(list[i]->start != NULL ? list[i]->start(node, why, why_cap) : OK);
    }
    return OK;
}

bool modules_are_busy(struct node *node)
{
    for (size_t i = 0; i < len; i++) {
        if (list[i]->is_busy != NULL && list[i]->is_busy(node)) {
            return true;
        }
    }
    return false;
}

void modules_worker_stop(struct node_worker *worker)
{
    for (size_t i = len; i-- > 0;) {
        if (list[i]->worker_stop != NULL) {
            list[i]->worker_stop(worker);
        }
    }
}

void modules_stop(struct node *node)
{
    for (size_t i = len; i-- > 0;) {
        if (list[i]->stop != NULL) {
            list[i]->stop(node);
        }
    }
}

void modules_stopped(struct node *node)
{
    for (size_t i = len; i-- > 0;) {
        if (list[i]->stopped != NULL) {
            list[i]->stopped(node);
        }
    }
}

void modules_tick(struct node_worker *worker)
{
    for (size_t i = 0; i < len; i++) {
        const struct module *module = list[i];
        if (module->needs_storage && worker->node->durable == NULL) {
            continue;
        }
        if (module->worker_tick != NULL) {
            module->worker_tick(worker);
        }
        if (module->tick != NULL && worker->worker.index == 0) {
            module->tick(worker);
        }
    }
}

void modules_fast_tick(struct node_worker *worker)
{
    hooks_run(&fast_ticks, worker);
}

bool modules_need_fast_tick(struct node_worker *worker)
{
    for (size_t i = 0; i < fast_tick_needs_len; i++) {
        if (fast_tick_needs[i](worker)) {
            return true;
        }
    }
    return false;
}

void modules_turn_end(struct node_worker *worker, enum turn_phase phase)
{
    hooks_run(&turn_ends[phase], worker);
}

bool modules_resume_reads(struct node_worker *worker)
{
    bool waits = false;
    for (size_t i = 0; i < read_resumers_len; i++) {
        waits = read_resumers[i](worker) || waits;
    }
    return waits;
}

peer_handler *modules_find_handler(uint8_t type)
{
    return handlers[type];
}

const struct module_service *modules_find_service(uint32_t id)
{
    for (size_t i = 0; i < services_len; i++) {
        if (services[i].id == id) {
            return &services[i];
        }
    }
    return NULL;
}

const struct module *modules_find_facade(const struct facade *facade)
{
    for (size_t i = 0; i < len; i++) {
        if (list[i]->facade == facade) {
            return list[i];
        }
    }
    return NULL;
}

const struct socket_extension *const *modules_socket_extensions(size_t *out_len)
{
    *out_len = socket_extensions_len;
    return socket_extensions;
}

struct module *const *modules_list(void)
{
    return list;
}

void readiness_add(struct readiness *out, bool good, const char *name, const char *why)
{
    CHECK(out->len < READINESS_CHECKS);
    out->checks[out->len].name = name;
    out->checks[out->len].why = why;
    out->checks[out->len++].good = good;
    out->failing += !good;
}

const char *readiness_text(struct readiness *out, const char *format, ...)
{
    char *text = out->texts + out->texts_len;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof out->texts - out->texts_len, format, arguments);
    va_end(arguments);
    out->texts_len += strlen(text);
    out->texts_len += out->texts_len + 1 < sizeof out->texts; /* when all is used, further texts are empty */
    return text;
}
