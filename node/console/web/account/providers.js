/* Signing in by somebody else who knows the user (docs/reference/accounts.md, "Single sign-on"). */
import { html, useEffect, useState } from "../preact.js"
import { call, enter } from "../net/api.js"
import { Field, complain, tell } from "../ui/parts.js"
import { explain, say } from "../words.js"

const KEPT = "belfry.provider" // in sessionStorage, while the user is at the provider's page
const NEEDS_CODE = ["second_factor_required", "invalid_code"], NEEDS_INVITATION = ["invitation_required", "invalid_invitation"]

/** [{provider: "oidc" or "ldap", name}] */
export function useProviders() {
  const [all, setAll] = useState([])
  useEffect(() => { call("GET", "/auth/providers").then(({ items }) => setAll(items), () => {}) }, []) // without them there is the password
  return all
}

/** An authorization code works once, so the code of a second factor or of an invitation takes another trip to the provider. */
async function leaveFor(codes) {
  const { url, ...secrets } = await call("POST", "/auth/oidc")
  sessionStorage.setItem(KEPT, JSON.stringify({ ...secrets, ...codes, hash: location.hash }))
  location.assign(url)
}

/** The provider has sent the browser back. */
async function comeBack() {
  const query = new URLSearchParams(location.search), kept = JSON.parse(sessionStorage.getItem(KEPT))
  if (!query.has("state")) return
  sessionStorage.removeItem(KEPT)
  history.replaceState(null, "", "/")
  if (kept?.hash) location.hash = kept.hash // where he wanted to go
  if (kept?.state !== query.get("state") || !query.has("code")) return tell(say("notSignedIn"))
  await enter("oidc/session", { code: query.get("code"), nonce: kept.nonce, verifier: kept.verifier, second_factor_code: kept.second_factor_code, invitation: kept.invitation })
}

export function Providers({ all, invitation }) {
  const [refusal, setRefusal] = useState(null)
  useEffect(() => { comeBack().catch(problem => [...NEEDS_CODE, ...NEEDS_INVITATION].includes(problem.code) ? setRefusal(problem) : complain(problem)) }, [])
  useEffect(() => { document.querySelector("[name=second_factor_code]")?.focus() }, [refusal, all])
  const withCode = event => {
    event.preventDefault()
    leaveFor(Object.fromEntries(new FormData(event.currentTarget))).catch(complain)
  }
  return all.filter(({ provider }) => provider === "oidc").map(({ name }) => refusal ? html`<form onSubmit=${withCode}>
    ${NEEDS_INVITATION.includes(refusal.code) ? html`<${Field} name="invitation" label=${say("signupCode")} error=${explain(refusal)}
      autocomplete="off" autocapitalize="none" spellcheck=${false} required />` : html`
    <${Field} name="second_factor_code" label=${say("code")} hint=${say("codeHint")} error=${refusal.code === "invalid_code" ? explain(refusal) : null}
      autocomplete="one-time-code" inputmode="numeric" required />`}
    <button>${say("signInBy", { name })}</button></form>` : html`
    <p class="buttons"><button type="button" class="second" onClick=${() => leaveFor({ invitation }).catch(complain)}>${say("signInBy", { name })}</button></p>`)
}
