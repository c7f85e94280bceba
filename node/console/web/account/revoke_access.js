/* The account's linked identities, and the action that ends every way in but the present one. */
import { html } from "../preact.js"
import { call } from "../net/api.js"
import { inFull, past } from "../ui/dates.js"
import { confirmFirst } from "../ui/dialog.js"
import { Field } from "../ui/parts.js"
import { useList } from "../ui/paged_list.js"
import { say } from "../words.js"
import "./credential_words.js"

const reword = (code, text) => problem => { throw problem.code === code ? new Error(text) : problem }

export function Identities() {
  const [all, , reload] = useList("/users/me/identities")
  const unlink = ({ id, name }) => confirmFirst({
    title: say("unlinkIdentity"), text: say("unlinkingIdentity", { name }),
    act: () => call("DELETE", "/users/me/identities/" + id).then(reload, reword("conflict", say("lastIdentity"))),
  })
  return all?.items.length > 0 && html`<section class="card"><h2>${say("linkedIdentities")}</h2>
    <ul class="sessions">${all.items.map(one => html`<li key=${one.id}><bdi>${one.name}</bdi>
      <time datetime=${one.created_at}
        title=${inFull(new Date(one.created_at))}>${past(new Date(one.created_at))}</time>
      <button type="button" class="second" onClick=${() => unlink(one)}>${say("unlinkIdentity")}</button></li>`)}
    </ul></section>`
}

const revoke = ({ password, new: next }) => next
  ? call("PUT", "/users/me/password", { old: password, new: next, revoke_credentials: true })
  : call("POST", "/users/me/credentials/revoke", { password })

export function RevokeAccess({ onRevoked }) {
  const confirm = () => confirmFirst({
    title: say("revokeAccess"), text: say("revokingAccess"), done: say("accessRevoked"),
    act: fields => revoke(fields).then(onRevoked, reword("invalid_credentials", say("wrongPassword"))),
    children: html`<${Field} name="password" type="password" label=${say("password")} hint=${say("passwordIfAny")}
        autocomplete="current-password" />
      <${Field} name="new" type="password" label=${say("newPassword")} hint=${say("newPasswordIfKnown")}
        autocomplete="new-password" />`,
  })
  return html`<section class="card"><h2>${say("secureAccount")}</h2><p class="hint">${say("secureAccountHint")}</p>
    <button type="button" class="second bad" onClick=${confirm}>${say("revokeAccess")}</button></section>`
}
