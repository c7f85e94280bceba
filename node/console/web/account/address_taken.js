/* A first sign-in at the provider has met an account with the same address, and has made nothing. */
import { html } from "../preact.js"
import { say } from "../words.js"
import "./credential_words.js"

/** separate() repeats the sign-in, and asks for a new account. */
export const View = ({ name, separate }) => html`<div role="alert"><p><strong>${say("addressTaken")}</strong></p>
    <p>${say("signInThenLink", { name })}</p></div>
  <p class="hint">${say("notYourAccount")}</p>
  <p class="buttons"><button type="button" class="second" onClick=${separate}>${say("separateAccount")}</button></p>`
