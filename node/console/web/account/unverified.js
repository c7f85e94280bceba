/* A bar above the views while the account's address is unverified: until then, it gets no password reset. */
import { html, useEffect } from "../preact.js"
import { useLoaded } from "../ui/parts.js"
import { to } from "../ui/route.js"
import { say } from "../words.js"
import "./unverified_words.js"

export function Unverified() {
  const [state, , reload] = useLoaded("/users/me/email")
  const isShown = Boolean((state?.email ?? state?.wanted) && !state.verified)
  useEffect(() => {
    if (!isShown) return
    addEventListener("focus", reload) // the link may be opened in another window
    return () => removeEventListener("focus", reload)
  }, [isShown])
  return isShown && html`<p class="unreached account-notice unverified">${say("addressUnverified")}
    <a href=${to("me", "profile")}>${say("resendOrCorrect")}</a></p>`
}
