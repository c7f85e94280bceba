/* Applies --password-policy. zxcvbn estimates the guesses that a password takes, from common passwords, names, English
 * words, dates and keyboard patterns. */
#include "node/modules/hashing/password_policy.h"

#include <sodium.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <zxcvbn.h>

#include "node/base/text.h"
#include "node/base/wipe.h"
#include "node/exec/call.h"

enum { STRENGTH_BITS_MIN = 27 }; /* 10^8 guesses: zxcvbn's score 3 of 4 */

extern struct module password_policy_module;

static atomic_bool *is_strict(const struct node *node)
{
    return module_state(node, &password_policy_module);
}

static void reload(struct node *node, const struct config *config)
{
    atomic_store(is_strict(node), strcmp(config->password_policy, "strict") == 0);
}

static void run(struct node *node)
{
    reload(node, &node->config);
}

/* Copies the start of the text in NFKC, the form in which passwords are hashed. `out` is zeroed. */
static void copy_prefix(struct bytes text, char out[PASSWORD_JUDGED_BYTES + 1])
{
    struct buf normal = {0};
    if (text.len > 0) {
        text_normalise(text, &normal);
        memcpy(out, normal.ptr, MIN(normal.len, (size_t)PASSWORD_JUDGED_BYTES));
        buf_wipe(&normal);
    }
}

struct password_hints password_hints_of(const struct password_choice *choice)
{
    struct bytes domain = choice->email, mailbox = domain.len > 0 ? bytes_cut(&domain, '@') : domain;
    const struct bytes known[PASSWORD_HINTS] = {BYTES_LIT("belfry"), choice->username, choice->email, mailbox};
    struct password_hints hints = {0};
    for (size_t i = 0; i < PASSWORD_HINTS; i++) {
        copy_prefix(known[i], hints.words[i]);
    }
    return hints;
}

bool password_is_weak(struct bytes password, const struct password_hints *hints)
{
    char judged[PASSWORD_JUDGED_BYTES + 1] = "";
    const char *words[PASSWORD_HINTS + 1] = {0};
    for (size_t i = 0, len = 0; i < PASSWORD_HINTS; i++) {
        if (hints->words[i][0] != 0) {
            words[len++] = hints->words[i];
        }
    }
    copy_prefix(password, judged);
    bool is_weak = judged[0] == 0 || ZxcvbnMatch(judged, words, NULL) < STRENGTH_BITS_MIN;
    sodium_memzero(judged, sizeof judged);
    return is_weak;
}

bool password_policy_is_strict(const struct node *node)
{
    return atomic_load(is_strict(node));
}

static void serve_policy(struct call *call, void *request)
{
    *(bool *)request = password_policy_is_strict(call->worker->node);
}

static const struct module_service services[] = {{SERVICE_PASSWORD_POLICY, serve_policy, .pure = true}, {0}};

struct module password_policy_module = {
    .size = sizeof(atomic_bool), .run = run, .reload = reload, .services = services};
