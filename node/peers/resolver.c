#include "node/peers/resolver.h"

#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

struct name {
    char host[HOST_BYTES];
    struct resolved found;
    bool known, asking;
    int64_t used_ms, asked_ms; /* asked_ms: the begin of the last lookup */
};

struct resolver {
    pthread_mutex_t mutex;
    void (*lookup)(const char *host, struct resolved *out);
    struct name *names;
    unsigned len, refs; /* refs: one for the owner, and one for each lookup under way */
};

struct lookup {
    struct resolver *resolver;
    char host[HOST_BYTES];
};

static void ask_system(const char *host, struct resolved *out)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG}, *list = NULL;
    int failed = getaddrinfo(host, NULL, &hints, &list);
    for (const struct addrinfo *at = list; at != NULL && out->len < RESOLVER_ADDRESSES; at = at->ai_next) {
        if (at->ai_family == AF_INET || at->ai_family == AF_INET6) {
            memcpy(&out->list[out->len++], at->ai_addr, at->ai_addrlen);
        }
    }
    if (failed != 0) {
        (void)snprintf(out->why, sizeof out->why, "%s", gai_strerror(failed));
    } else {
        freeaddrinfo(list);
    }
}

struct resolver *resolver_new(void (*lookup)(const char *host, struct resolved *out))
{
    struct resolver *resolver = mem_zalloc(sizeof *resolver);
    resolver->lookup = lookup != NULL ? lookup : ask_system;
    resolver->names = mem_zalloc(RESOLVER_NAMES * sizeof *resolver->names);
    resolver->refs = 1;
    CHECK(pthread_mutex_init(&resolver->mutex, NULL) == 0);
    return resolver;
}

static void lock(struct resolver *resolver)
{
    CHECK(pthread_mutex_lock(&resolver->mutex) == 0);
}

/* Unlocks the resolver. The last one that leaves frees it. */
static void leave(struct resolver *resolver)
{
    bool last = --resolver->refs == 0;
    CHECK(pthread_mutex_unlock(&resolver->mutex) == 0);
    if (last) {
        (void)pthread_mutex_destroy(&resolver->mutex);
        free(resolver->names);
        free(resolver);
    }
}

void resolver_free(struct resolver *resolver)
{
    if (resolver != NULL) {
        lock(resolver);
        leave(resolver);
    }
}

static struct name *find(struct resolver *resolver, const char *host)
{
    for (unsigned i = 0; i < resolver->len; i++) {
        if (strcmp(resolver->names[i].host, host) == 0) {
            return &resolver->names[i];
        }
    }
    return NULL;
}

static struct name *find_or_add(struct resolver *resolver, const char *host)
{
    struct name *name = find(resolver, host);
    if (name != NULL) {
        return name;
    }
    if (resolver->len < RESOLVER_NAMES) {
        name = &resolver->names[resolver->len++];
    } else {
        name = &resolver->names[0];
        for (unsigned i = 1; i < resolver->len; i++) {
            name = resolver->names[i].used_ms < name->used_ms ? &resolver->names[i] : name;
        }
    }
    *name = (struct name){0};
    (void)snprintf(name->host, sizeof name->host, "%s", host);
    return name;
}

static void *look_up(void *ctx)
{
    struct lookup *lookup = ctx;
    struct resolver *resolver = lookup->resolver;
    struct resolved found = {0};
    resolver->lookup(lookup->host, &found);
    lock(resolver);
    struct name *name = find(resolver, lookup->host);
    if (name != NULL) {
        /* If the name server is gone, the old answer stays. */
        name->found = found.len > 0 || name->found.len == 0 ? found : name->found;
        name->known = true;
        name->asking = false;
    }
    leave(resolver);
    free(lookup);
    return NULL;
}

/* Starts a lookup. The caller holds the lock. */
static bool begin(struct resolver *resolver, const char *host)
{
    pthread_t thread;
    pthread_attr_t attributes;
    struct lookup *lookup = mem_zalloc(sizeof *lookup);
    lookup->resolver = resolver;
    (void)snprintf(lookup->host, sizeof lookup->host, "%s", host);
    CHECK(pthread_attr_init(&attributes) == 0 &&
          pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED) == 0);
    bool good = pthread_create(&thread, &attributes, look_up, lookup) == 0;
    (void)pthread_attr_destroy(&attributes);
    resolver->refs += good;
    if (!good) {
        free(lookup);
    }
    return good;
}

bool resolver_find(struct resolver *resolver, const char *host, int64_t now_ms, struct resolved *out)
{
    lock(resolver);
    struct name *name = find_or_add(resolver, host);
    name->used_ms = now_ms;
    if (!name->asking && (!name->known || now_ms - name->asked_ms >= RESOLVER_FRESH_MS)) {
        name->asked_ms = now_ms;
        name->asking = begin(resolver, host);
    }
    bool late = now_ms - name->asked_ms >= RESOLVER_LATE_MS;
    bool good = name->known && (!name->asking || late);
    *out = name->found;
    CHECK(pthread_mutex_unlock(&resolver->mutex) == 0);
    return good;
}

enum err resolver_dial(struct resolver *resolver, const char *text, unsigned attempt, int64_t now_ms,
                       struct sockaddr_storage *out, char *why, size_t why_cap)
{
    struct host_port address;
    struct resolved found;
    if (!host_port_parse(text, &address, why, why_cap)) {
        return ERR_BAD_REQUEST;
    }
    if (host_port_is_number(&address, out)) {
        return OK;
    }
    if (!resolver_find(resolver, address.host, now_ms, &found)) {
        return ERR_TIMEOUT;
    }
    if (found.len == 0) {
        (void)snprintf(why, why_cap, "cannot resolve its name (%s)", found.why);
        return ERR_NOT_FOUND;
    }
    *out = found.list[attempt % found.len];
    host_port_set_port(out, address.port);
    return OK;
}
