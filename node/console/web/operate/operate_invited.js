/* Invites a user by email, and resends or revokes the invitation. */
import { html, useEffect, useState } from "../preact.js"
import { call } from "../net/api.js"
import { confirmFirst, ignoreSecondClick } from "../ui/dialog.js"
import { keepDigits } from "../ui/exact_json.js"
import { FormButtons } from "./operate_create.js"
import { invalid } from "./operate_message.js"
import { Refusal } from "./operate_topic.js"
import { Field, complain, tell, useSubmit } from "../ui/parts.js"
import { explainField, say } from "../words.js"
import "./operate_invited_words.js"

function claimsOf(text) {
  try {
    return text.trim() ? JSON.parse(text, keepDigits) : undefined
  } catch {
    throw invalid("claims", "notJson")
  }
}

export function NewInvitee({ add, close }) {
  const [taken, setTaken] = useState(null) // the address that was refused
  const [busy, problem, submit] = useSubmit(async ({ email, claims, new_account }, form) => {
    const body = { email, claims: claimsOf(claims), ...new_account && email === taken && { new_account: true } }
    add(await call("POST", "/users", body).catch(refusal => {
      if (refusal.code === "email_taken") setTaken(email)
      if (!form.isConnected) complain(refusal)
      throw refusal
    }))
    tell(say("inviteSent"))
    close()
  })
  return html`<form onSubmit=${submit}>
    <${Field} name="email" type="email" label=${say("email")} hint=${say("inviteByEmailHint")} autocomplete="off"
      required error=${explainField(problem, "email")} />
    <${Field} as="textarea" name="claims" label=${say("inviteClaims")} hint=${say("inviteClaimsHint")}
      spellcheck=${false} error=${explainField(problem, "claims")} />
    <${Refusal} problem=${problem} fields=${["email", "claims"]} />
    ${taken && html`<label class="choice"><input type="checkbox" name="new_account" />
      ${say("inviteAnyway")}</label>`}
    <${FormButtons} busy=${busy} text=${say("inviteSend")} close=${close} /></form>`
}

/** send(method) makes the request. If another account holds the address, only the details name it. */
export function Invitation({ account, send, drop }) {
  const [address, setAddress] = useState(account.email), name = address ?? account.username
  useEffect(() => {
    call("GET", "/accounts/" + account.id).then(details => setAddress(details.invited_email), complain)
  }, [])
  const resend = () => send("POST").then(() => tell(say("inviteSent")), complain)
  const revoke = () => confirmFirst({ title: say("inviteRevoke"), text: say("inviteRevokeText", { name }),
    done: say("wasDeleted", { name }), act: () => send("DELETE").then(drop) })
  return html`<p class="hint invited-to">${address && say("inviteWentTo", { address })}</p>
    <div class="buttons" onClickCapture=${ignoreSecondClick}>
      <button type="button" class="second" onClick=${resend}>${say("inviteResend")}</button>
      <button type="button" class="second" onClick=${revoke}>${say("inviteRevoke")}</button></div>`
}
