/* Runs each question to an identity provider as a job of the pool. */
#include "node/outbound/provider.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/base/clock.h"
#include "node/base/wipe.h"

enum { THREADS = 4, WAITING_MAX = 64 };

/* Each provider has its own queue, so one that hangs does not hold up the other. */
struct providers {
    struct job_queue *oidc_queue, *ldap_queue;
    struct oidc *oidc[THREADS]; /* by slot */
    struct directory *directory;
    atomic_bool stopping;
};

/* ---- one question ---- */

static const char *text_of(const struct buf *buf)
{
    return buf->len == 0 ? "" : (const char *)buf->ptr;
}

/* The whole text, with any zero bytes in it, but without the one that closes it. */
static struct bytes bytes_in(const struct buf *buf)
{
    return buf->len == 0 ? BYTES_NONE : bytes_of(buf->ptr, buf->len - 1);
}

static void answer(struct job *job)
{
    struct provider_ask *ask = container_of(job, struct provider_ask, job);
    struct providers *providers = ask->providers;
    struct oidc *oidc = providers->oidc[job->slot];
    if (providers->stopping) {
        ask->end = PROVIDER_FAILS;
        (void)snprintf(ask->why, sizeof ask->why, "this node is shutting down");
        return;
    }
    switch (ask->question) {
    case ASK_ADDRESS:
        ask->end = oidc_begin(oidc, text_of(&ask->state), text_of(&ask->nonce), text_of(&ask->verifier),
                              text_of(&ask->redirect), &ask->url, ask->why);
        buf_add_bytes(&ask->person.issuer, oidc_issuer_name(oidc));
        break;
    case ASK_CODE:
        ask->end = oidc_finish(oidc, text_of(&ask->code), text_of(&ask->nonce), text_of(&ask->verifier),
                               text_of(&ask->redirect), ask->now_s, &ask->person, ask->why);
        break;
    case ASK_PASSWORD:
        ask->end = directory_ask(providers->directory,
                                 &(struct directory_sign_in){.login = bytes_in(&ask->login),
                                                             .password = bytes_in(&ask->password),
                                                             .since_ms = ask->since_ms,
                                                             .log = job->worker->log},
                                 &ask->person, ask->why);
        break;
    }
}

struct providers *providers_new(struct job_pool *pool, const struct oidc_settings *oidc,
                                const struct directory_settings *directory)
{
    struct providers *providers = mem_zalloc(sizeof *providers);
    providers->oidc_queue = job_queue_new(pool, &(struct job_kind){"oidc", THREADS, WAITING_MAX});
    providers->ldap_queue = job_queue_new(pool, &(struct job_kind){"ldap", THREADS, WAITING_MAX});
    providers->directory = directory_new(directory);
    for (unsigned i = 0; i < THREADS; i++) {
        providers->oidc[i] = oidc_new(oidc);
    }
    return providers;
}

void providers_free(struct providers *providers)
{
    providers->stopping = true;
    directory_stop(providers->directory);
    job_queue_free(providers->oidc_queue);
    job_queue_free(providers->ldap_queue);
    for (unsigned i = 0; i < THREADS; i++) {
        oidc_free(providers->oidc[i]);
    }
    directory_free(providers->directory);
    free(providers);
}

bool providers_ask(struct providers *providers, struct provider_ask *ask)
{
    ask->job.work = answer;
    ask->providers = providers;
    ask->since_ms = clock_boot_ms(clock_system());
    return job_submit(ask->question == ASK_PASSWORD ? providers->ldap_queue : providers->oidc_queue, &ask->job);
}

void provider_ask_free(struct provider_ask *ask)
{
    struct buf *const texts[] = {&ask->state, &ask->nonce,    &ask->verifier, &ask->code,
                                 &ask->login, &ask->password, &ask->url,      &ask->redirect};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        buf_wipe(texts[i]);
    }
    person_close(&ask->person);
    free(ask);
}
