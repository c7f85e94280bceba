/* Applies --password-policy. zxcvbn estimates the guesses that a password takes, from common passwords, names, English
 * words, dates and keyboard patterns. It knows only ASCII, so it gets the password and the hints projected to that. */
#include "node/modules/hashing/password_policy.h"

#include <sodium.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <zxcvbn.h>

#include "actors/auth/limits.h"
#include "node/base/text.h"
#include "node/base/unicode.h"
#include "node/exec/call.h"

enum { STRENGTH_BITS_MIN = 27 }; /* 10^8 guesses: zxcvbn's score 3 of 4 */

extern struct module password_policy_module;

static atomic_bool *is_strict(const struct node *node)
{
    return module_state(node, &password_policy_module);
}

static void reload(struct node *node, const struct config *config)
{
    atomic_store(is_strict(node), strcmp(config->password_policy, "basic") != 0);
}

static void run(struct node *node)
{
    reload(node, &node->config);
}

struct password_hints password_hints_of(const struct password_choice *choice)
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

static bool is_short(struct bytes password)
{
    return text_chars(password) < LIMIT_PASSWORD_CHARS_MIN;
}

const char *password_advice(struct bytes password)
{
    _Static_assert(LIMIT_PASSWORD_CHARS_MIN == 8, "the advice names it");
    return is_short(password) ? "This password is easy to guess: use at least 8 characters"
                              : "This password is easy to guess: use several unrelated words";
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
    unicode_project_to_ascii(password, judged, PASSWORD_JUDGED_BYTES);
    bool is_weak = is_short(password) || judged[0] == 0 || ZxcvbnMatch(judged, words, NULL) < STRENGTH_BITS_MIN;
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
