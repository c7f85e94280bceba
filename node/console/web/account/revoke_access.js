/* The action that ends every way in but the present one. */
import { html } from "../preact.js"
import { call } from "../net/api.js"
import { confirmFirst } from "../ui/dialog.js"
import { Field } from "../ui/parts.js"
import { say } from "../words.js"
import "./credential_words.js"

export const reword = (code, text) => problem => { throw problem.code === code ? new Error(text) : problem }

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
