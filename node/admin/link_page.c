#include "node/admin/link_page.h"

#include "node/api/responses/html.h"

#define CONTENT                                                                                                       \
    "<h1><img src=/favicon.ico alt=''>belfry</h1>\n"                                                                  \
    "<form hidden>\n"                                                                                                 \
    "<p><label><span>New password:</span> <input name=new type=password minlength=8 required "                        \
    "autocomplete=new-password></label>\n"                                                                            \
    "<fieldset><legend>Why do you need a new password?</legend>\n"                                                    \
    "<p><label><input name=revoke type=radio value=no required> I only forgot it</label>\n"                           \
    "<p><label><input name=revoke type=radio value=yes> Somebody else may have had access: also revoke my API keys, " \
    "linked identities, calendar feed, webhooks, invitations, schedules and scripts</label>\n"                        \
    "</fieldset>\n"                                                                                                   \
    "<div hidden><p><label><input name=unused type=checkbox> I have never used the account: make this its new "       \
    "password</label>\n"                                                                                              \
    "<p><small>If you did not create this account or ask for this address, close this page.</small></div>\n"          \
    "<p><button></button>\n"                                                                                          \
    "</form>\n"                                                                                                       \
    "<p id=said role=status>This page needs JavaScript, and a link from an email.\n"

/* A verification link first tries the browser's session, whose access cookie may need renewing. Only if the server
 * wants more does the page ask for the password. The page's referrer policy would make some browsers hide its origin,
 * without which cookies do not count. */
static const char script[] =
    "const [what, token] = location.hash.slice(1).split('='), form = document.forms[0]\n"
    "const field = form.elements.new, button = form.querySelector('button'), said = document.querySelector('#said')\n"
    "const {revoke, unused} = form.elements, row = field.closest('p')\n"
    "const links = {\n"
    "  password: {button: 'Set password', done: 'You have a new password. Sign in with it.', send: reset},\n"
    "  invitation: {button: 'Accept invitation', send: accept,\n"
    "    done: 'Your account is ready. Sign in with your email address and this password.'},\n"
    "  email: {button: 'Confirm email address', done: 'Thank you: the address is yours.', send: verify}}\n"
    "const link = Object.hasOwn(links, what) && links[what]\n"
    "if (link && token) {\n"
    "  history.replaceState(null, '', location.pathname)\n"
    "  button.textContent = link.button\n"
    "  if (what !== 'password') form.querySelector('fieldset').remove()\n"
    "  if (what === 'email') {\n"
    "    row.hidden = true\n"
    "    row.querySelector('span').textContent = 'Password:'\n"
    "    Object.assign(field, {required: false, minLength: 0, autocomplete: 'current-password'})\n"
    "  }\n"
    "  said.textContent = ''\n"
    "  form.hidden = false\n"
    "}\n"
    "for (const choice of form.querySelectorAll('[type=checkbox], [type=radio]')) choice.style.width = 'auto'\n"
    "unused.onchange = () => { field.autocomplete = unused.checked ? 'new-password' : 'current-password' }\n"
    "async function post(path, fields) {\n"
    "  const body = fields && JSON.stringify(fields), headers = body && {'Content-Type': 'application/json'}\n"
    "  const response = await fetch('/v1/auth/' + path, {method: 'POST', headers, body, referrerPolicy: "
    "'same-origin'})\n"
    "  return response.ok ? null : response.json()\n"
    "}\n"
    "function reset() {\n"
    "  return post('password', {token, new: field.value, revoke_credentials: revoke.value === 'yes' || undefined})\n"
    "}\n"
    "function accept() {\n"
    "  return post('email', {token, new: field.value})\n"
    "}\n"
    "async function verify() {\n"
    "  if (field.value) return post('email', {token, [unused.checked ? 'new' : 'password']: field.value})\n"
    "  const needsProof = problem => problem?.errors?.[0].pointer === '/password'\n"
    "  let problem = await post('email', {token})\n"
    "  if (needsProof(problem) && !await post('cookie')) problem = await post('email', {token})\n"
    "  if (needsProof(problem)) {\n"
    "    row.hidden = unused.closest('div').hidden = false\n"
    "    field.focus()\n"
    "  }\n"
    "  return problem\n"
    "}\n"
    "form.onsubmit = async event => {\n"
    "  event.preventDefault()\n"
    "  button.disabled = true\n"
    "  const problem = await link.send().catch(() => ({detail: 'The server cannot be reached. Try again.'}))\n"
    "  button.disabled = false\n"
    "  form.hidden = !problem || problem.code === 'invalid_link'\n"
    "  said.textContent = !problem ? link.done :\n"
    "    form.hidden ? 'This link has expired or was already used. Request a new one.' :\n"
    "    problem.errors?.[0].detail ?? problem.detail ?? problem.title\n"
    "}\n";

int link_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    (void)node;
    (void)request;
    out->kept_s = PAGE_KEPT_SHORTLY;
    return html_script_page(out, "belfry", CONTENT, script);
}
