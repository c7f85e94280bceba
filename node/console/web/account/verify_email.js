/* Stands in for all views while the server waits for the user to verify an email address. */
import { html, useEffect } from "../preact.js"
import { Data, Email } from "./me.js"
import { call } from "../net/api.js"
import { signOut } from "../offline/outbox_dialogs.js"
import { explain, say } from "../words.js"

const POLL_MS = 5000 // the link may be opened on another device

function reloadWhenVerified() {
  const check = () => call("GET", "/users/me/email").then(({ verified }) => verified && location.reload(), () => {})
  const timer = setInterval(() => document.hidden || check(), POLL_MS)
  addEventListener("focus", check)
  return () => {
    clearInterval(timer)
    removeEventListener("focus", check)
  }
}

export function View() {
  useEffect(reloadWhenVerified, [])
  return html`<h1>belfry</h1><p class="lead" role="status">${explain({ code: "email_unverified" })}</p>
    <${Email} /><${Data} />
    <p class="buttons"><button type="button" onClick=${() => signOut(false)}>${say("signOut")}</button></p>`
}
