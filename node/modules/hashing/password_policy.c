/* Applies --password-policy. zxcvbn estimates the guesses that a password takes, from common passwords, names, English
 * words, dates and keyboard patterns. It knows only ASCII, so it gets the password and the hints projected to that. */
#include "node/modules/hashing/password_policy.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <zxcvbn.h>

#include "actors/auth/limits.h"
#include "actors/facades/facade.h"
#include "node/base/text.h"
#include "node/base/unicode.h"
#include "node/core/module.h"
#include "node/loop/job_pool.h"

enum { STRENGTH_BITS_MIN = 27 };     /* 10^8 guesses: zxcvbn's score 3 of 4 */
enum { PASSWORD_JUDGED_BYTES = 32 }; /* the estimate's cost grows much faster than the length */
enum { PASSWORD_HINTS = 6 };
enum { WAITING_MAX = 4 * LIMIT_COMPUTE_QUEUE }; /* a burst that several nodes' hashers have room for */
enum { CORES_PER_THREAD = 4 };

enum policy { POLICY_BASIC, POLICY_STANDARD, POLICY_STRICT };

struct password_policy {
    _Atomic enum policy policy;
    struct job_queue *queue;
};

/* Words that somebody who guesses this user's password would try first. */
struct password_hints {
    char words[PASSWORD_HINTS][PASSWORD_JUDGED_BYTES + 1];
};

struct judgement {
    struct job job;
    atomic_bool is_abandoned; /* then `call` and `asked` are gone */
    struct call *call;
    struct password_job *asked;
    password_accepted *accepted;
    char password[PASSWORD_JUDGED_BYTES + 1];
    struct password_hints hints;
    bool is_weak;
};

extern struct module password_policy_module;

static struct password_policy *policy_of(const struct node *node)
{
    return module_state(node, &password_policy_module);
}

bool password_policy_applies(const struct call *call, const struct password_job *job)
{
    enum policy policy = atomic_load(&policy_of(call->worker->node)->policy);
    if (job->choice.pointer == NULL || policy == POLICY_BASIC) {
        return false;
    }
    const struct facade *facade = call->facade == NULL ? NULL : facade_find(bytes_str(call->facade));
    return policy == POLICY_STRICT || facade == NULL || !facade->takes_weak_passwords;
}

static struct password_hints hints_of(const struct password_choice *choice)
{
    struct bytes domain = choice->email, mailbox = domain.len > 0 ? bytes_cut(&domain, '@') : domain;
    const struct bytes known[PASSWORD_HINTS] = {BYTES_LIT("belfry"), choice->username, choice->email, mailbox,
                                                choice->first_name,  choice->last_name};
    struct password_hints hints = {0};
    for (size_t i = 0; i < PASSWORD_HINTS; i++) {
        unicode_project_to_ascii(known[i], hints.words[i], PASSWORD_JUDGED_BYTES);
    }
    return hints;
}

/* On a thread of the pool. */
static void estimate(struct job *job)
{
    struct judgement *judgement = container_of(job, struct judgement, job);
    const char *words[PASSWORD_HINTS + 1] = {0};
    for (size_t i = 0, len = 0; i < PASSWORD_HINTS; i++) {
        if (judgement->hints.words[i][0] != 0) {
            words[len++] = judgement->hints.words[i];
        }
    }
    judgement->is_weak = atomic_load(&judgement->is_abandoned) || judgement->password[0] == 0 ||
                         ZxcvbnMatch(judgement->password, words, NULL) < STRENGTH_BITS_MIN;
}

static void abandon(void *job)
{
    atomic_store(&((struct judgement *)job)->is_abandoned, true);
}

static void judgement_free(struct judgement *judgement)
{
    sodium_memzero(judgement->password, sizeof judgement->password);
    free(judgement);
}

static enum err refuse(struct call *call, const struct password_job *job, const char *advice)
{
    return reply_invalid(&call->reply, job->choice.pointer, "weak_password", advice);
}

static void conclude(struct job *job)
{
    struct judgement *judgement = container_of(job, struct judgement, job);
    struct call *call = judgement->call;
    if (!atomic_load(&judgement->is_abandoned)) {
        call_release(call, abandon);
        if (judgement->is_weak) {
            call_resume(call,
                        refuse(call, judgement->asked, "This password is easy to guess: use several unrelated words"));
        } else {
            judgement->accepted(call, judgement->asked);
        }
    }
    judgement_free(judgement);
}

void password_policy_judge(struct call *call, struct password_job *job, password_accepted *accepted)
{
    _Static_assert(LIMIT_PASSWORD_CHARS_MIN == 8, "the advice names it");
    if (text_chars(job->password) < LIMIT_PASSWORD_CHARS_MIN) {
        call->refused = refuse(call, job, "This password is easy to guess: use at least 8 characters");
        return;
    }
    struct judgement *judgement = mem_alloc(sizeof *judgement);
    *judgement = (struct judgement){.job = {.worker = &call->worker->worker, .work = estimate, .done = conclude},
                                    .call = call,
                                    .asked = job,
                                    .accepted = accepted,
                                    .hints = hints_of(&job->choice)};
    unicode_project_to_ascii(job->password, judgement->password, PASSWORD_JUDGED_BYTES);
    if (!job_submit(policy_of(call->worker->node)->queue, &judgement->job)) {
        judgement_free(judgement);
        judgement = NULL;
    }
    call_await_job(call, judgement, abandon, LIMIT_COMPUTE_MS);
}

/* ---- the module ---- */

static void reload(struct node *node, const struct config *config)
{
    const char *name = config->password_policy;
    enum policy policy = strcmp(name, "strict") == 0 ? POLICY_STRICT : POLICY_STANDARD;
    atomic_store(&policy_of(node)->policy, strcmp(name, "basic") == 0 ? POLICY_BASIC : policy);
}

static void run(struct node *node)
{
    unsigned threads = (config_cores() + CORES_PER_THREAD - 1) / CORES_PER_THREAD;
    policy_of(node)->queue = job_queue_new(node->jobs, &(struct job_kind){"password check", threads, WAITING_MAX});
    reload(node, &node->config);
}

static void stop(struct node *node)
{
    if (policy_of(node)->queue != NULL) {
        job_queue_free(policy_of(node)->queue);
    }
}

struct module password_policy_module = {
    .size = sizeof(struct password_policy), .run = run, .stop = stop, .reload = reload};
