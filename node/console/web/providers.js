/* Signing in by somebody else who knows the user (docs/reference/accounts.md, "Single sign-on"). */
import { html, useEffect, useState } from "./preact.js"
import { call, enter } from "./api.js"
import { complain, tell } from "./parts.js"
import { say } from "./words.js"

const KEPT = "belfry.provider" // in sessionStorage, while the user is at the provider's page

/** [{provider: "oidc" or "ldap", name}] */
export function useProviders() {
  const [all, setAll] = useState([])
  useEffect(() => { call("GET", "/auth/providers").then(({ items }) => setAll(items), () => {}) }, []) // without them there is the password
  return all
}

async function leaveFor() {
  const { url, ...secrets } = await call("POST", "/auth/oidc")
  sessionStorage.setItem(KEPT, JSON.stringify({ ...secrets, hash: location.hash }))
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
  await enter("oidc/session", { code: query.get("code"), nonce: kept.nonce, verifier: kept.verifier })
}

export function Providers({ all }) {
  useEffect(() => { comeBack().catch(complain) }, [])
  return all.filter(({ provider }) => provider === "oidc").map(({ name }) => html`
    <p class="buttons"><button type="button" class="second" onClick=${() => leaveFor().catch(complain)}>${say("signInBy", { name })}</button></p>`)
}
