/* A bar above the views while the account has a generated username, which other users would see. */
import { html } from "../preact.js"
import { say } from "../words.js"
import { changeUsername } from "./account_chat.js"
import "./generated_name_words.js"

export const GeneratedName = () => html`<p class="unreached account-notice generated-name">${say("usernameGenerated")}
  <button type="button" class="quiet" onClick=${changeUsername}>${say("chooseUsername")}</button></p>`
