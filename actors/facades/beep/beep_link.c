/* The page that the links in emails open. What a link is for stands behind a #, which browsers send to no server. */
#include "actors/facades/beep/beep.h"

/* Beep's client sends only the token, which is not enough without a session (actors/auth/email_proof.h). */
static const char asking_page[] =
    "<!doctype html><html lang=\"en\"><title>Beep</title>\n"
    "<meta name=\"viewport\" content=\"width=device-width\">\n"
    "<style>body{font:16px/1.5 sans-serif;max-width:32em;margin:2em auto;padding:0 1em}</style>\n"
    "<h1>Confirm your email address</h1>\n"
    "<form hidden><p>If you did not create this account or ask for this address, close this page.\n"
    "<p><label>Password, unless you are signed in here: <input name=\"password\" type=\"password\"></label>\n"
    "<p><label><input name=\"forgot\" type=\"checkbox\"> I have never used the account: make this its new "
    "password</label>\n"
    "<p><button>Confirm email address</button></form>\n"
    "<p id=\"said\" role=\"status\"></p><p id=\"next\" hidden><a href=\"/\">Open Beep</a></p>\n"
    "<script>\n"
    "const [what, token] = location.hash.slice(1).split(\"=\")\n"
    "const form = document.forms[0], {password, forgot} = form.elements\n"
    "if (what === \"password\") location.replace(\"/authentication/reset-password/\" + encodeURIComponent(token))\n"
    "else history.replaceState(null, \"\", location.pathname)\n"
    "form.hidden = what !== \"email\"\n"
    "form.onsubmit = async event => {\n"
    "  event.preventDefault()\n"
    "  const body = JSON.stringify({token, [forgot.checked ? \"newPassword\" : \"password\"]: password.value})\n"
    "  const request = {method: \"POST\", headers: {\"Content-Type\": \"application/json\"}, body}\n"
    "  const response = await fetch(\"/authentication/verify\", request).catch(() => null)\n"
    "  const result = await response?.json().catch(() => null)\n"
    "  document.querySelector(\"#said\").textContent = result?.message ?? \"The server cannot be reached.\"\n"
    "  form.hidden = Boolean(response?.ok)\n"
    "  document.querySelector(\"#next\").hidden = !form.hidden\n"
    "}\n"
    "</script></html>\n";

static enum err show_page(struct procedure *p)
{
    facade_text(p->reply, 200, "text/html; charset=utf-8", asking_page);
    /* A password is typed here. */
    buf_add_lit(&p->reply->headers, "Content-Security-Policy: frame-ancestors 'none'\r\n");
    return OK;
}

const struct step beep_link_steps[] = {{"page", show_page, false}, {0}};
