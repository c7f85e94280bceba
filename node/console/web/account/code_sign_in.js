/* Signing in with a code by email. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { call, enter } from "../net/api.js"
import { Field, complain, tell, useSubmit } from "../ui/parts.js"
import { explain, explainField, say } from "../words.js"
import "./credential_words.js"

const requestCode = email => call("POST", "/auth/code", { email })

function AddressForm({ onSent }) {
  const [busy, problem, submit] = useSubmit(({ email }) => requestCode(email).then(() => onSent(email)))
  return html`<form onSubmit=${submit} novalidate>
    <${Field} name="email" type="email" label=${say("email")} autocomplete="email" required
      error=${problem && explain(problem)} />
    <button disabled=${busy}>${say("sendCode")}</button></form>`
}

function CodeForm({ email }) {
  const [busy, problem, submit] = useSubmit(fields => enter("code/session", { email, ...fields }))
  const [needsFactor, setNeedsFactor] = useState(false), form = useRef()
  const isAsked = problem?.code === "second_factor_required", isWrongFactor = problem?.code === "invalid_code"
  useEffect(() => { if (isAsked) setNeedsFactor(true) }, [isAsked])
  useEffect(() => { form.current.elements[needsFactor ? "second_factor_code" : "code"].focus() }, [needsFactor])
  const codeError = problem?.code === "invalid_credentials" ? explain({ code: "invalid_code" })
    : explainField(problem, "code")
  const resend = () => requestCode(email).then(() => tell(say("useNewestCode")), complain)
  return html`<form ref=${form} onSubmit=${submit} novalidate><p role="status">${say("codeSentTo", { email })}</p>
    <${Field} name="code" label=${say("emailedCode")} error=${codeError} autocomplete="one-time-code"
      inputmode="numeric" required />
    ${needsFactor && html`<${Field} name="second_factor_code" label=${say("code")} hint=${say("codeHint")}
      error=${isWrongFactor && explain(problem)} autocomplete="one-time-code" required />`}
    ${problem && !codeError && !isAsked && !isWrongFactor &&
      html`<p class="error" role="alert">${explain(problem)}</p>`}
    <button disabled=${busy}>${say("signIn")}</button></form>
    <p><button type="button" class="quiet wide" onClick=${resend}>${say("sendNewCode")}</button></p>`
}

export function View({ back }) {
  const [email, setEmail] = useState("")
  return html`<h2>${say("signInByCode")}</h2>
    ${email ? html`<${CodeForm} email=${email} />` : html`<${AddressForm} onSent=${setEmail} />`}
    <p><button type="button" class="quiet wide"
      onClick=${email ? () => setEmail("") : back}>${say("back")}</button></p>`
}
