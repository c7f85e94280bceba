#include "node/admin/link_page.h"

#include "actors/features.h"
#include "node/api/responses/html.h"
#include "node/core/upgrade.h"

#define CONTENT(state)                                                                                                \
    "<h1><img src=/favicon.ico alt=''>belfry</h1>\n"                                                                  \
    "<form hidden>\n"                                                                                                 \
    "<p><label>New password: <input name=new type=password minlength=8 required autocomplete=new-password></label>\n" \
    "<fieldset " state "><legend>Why do you need a new password?</legend>\n"                                          \
    "<p><label><input name=revoke type=radio value=no required> I only forgot it</label>\n"                           \
    "<p><label><input name=revoke type=radio value=yes> Somebody else may have had access: also revoke my API keys, " \
    "linked identities, calendar feed, webhooks, invitations, schedules and scripts</label>\n"                        \
    "</fieldset>\n"                                                                                                   \
    "<p><button></button>\n"                                                                                          \
    "</form>\n"                                                                                                       \
    "<p id=said>This page needs JavaScript, and a link from an email.\n"

static const char script[] =
    "const [what, token] = location.hash.slice(1).split('='), form = document.forms[0]\n"
    "const field = form.elements.new, button = form.querySelector('button'), said = document.querySelector('#said')\n"
    "const revoke = form.elements.revoke\n"
    "const links = {\n"
    "  password: {path: '/v1/auth/password', button: 'Set password', done: 'You have a new password. Sign in with "
    "it.'},\n"
    "  email: {path: '/v1/auth/email', button: 'Confirm email address', done: 'Thank you: the address is "
    "yours.'}}\n"
    "const link = Object.hasOwn(links, what) && links[what]\n"
    "if (link && token) {\n"
    "  history.replaceState(null, '', location.pathname)\n"
    "  button.textContent = link.button\n"
    "  if (what === 'email') for (const part of [field.closest('p'), form.querySelector('fieldset')]) part.remove()\n"
    "  said.textContent = ''\n"
    "  form.hidden = false\n"
    "}\n"
    "form.onsubmit = async event => {\n"
    "  event.preventDefault()\n"
    "  const reset = {token, new: field.value, revoke_credentials: revoke.value === 'yes' || undefined}\n"
    "  const body = JSON.stringify(what === 'email' ? {token} : reset)\n"
    "  button.disabled = true\n"
    "  const request = {method: 'POST', headers: {'Content-Type': 'application/json'}, body}\n"
    "  const answer = await fetch(link.path, request).catch(() => null)\n"
    "  button.disabled = false\n"
    "  form.hidden = answer !== null && (answer.ok || answer.status === 401)\n"
    "  said.textContent = answer === null ? 'The server cannot be reached. Try again.' : answer.ok ? link.done :\n"
    "    answer.status === 401 ? 'This link has expired or was already used. Request a new one.' :\n"
    "    await answer.json().then(problem => problem.errors?.[0].detail ?? problem.detail ?? problem.title)\n"
    "}\n";

int link_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    bool can_revoke = upgrade_is_unknown(node) || upgrade_version(node) >= CREDENTIALS_SINCE;
    (void)request;
    out->kept_s = PAGE_KEPT_SHORTLY;
    return html_script_page(out, "belfry", can_revoke ? CONTENT("") : CONTENT("disabled"), script);
}
