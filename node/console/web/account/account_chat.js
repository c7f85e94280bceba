/* The account's settings for chat: the username, who may start a conversation, and the auto-reply. */
import { html, useEffect, useState } from "../preact.js"
import { call, user } from "../net/api.js"
import { DialogForm, openDialog } from "../ui/dialog.js"
import { Field, Waiting, complain, tell, useLoaded, useSubmit } from "../ui/parts.js"
import { explain, say } from "../words.js"
import "../chat/chat_words.js"

export const changeUsername = () => openDialog(say("changeUsername"), DialogForm, {
  button: say("save"),
  act: async ({ username }) => user.set(await call("PUT", "/users/me/username", { username })),
  children: html`<${Field} name="username" label=${say("username")} defaultValue=${user.get().username} required
    hint=${say("usernameHint")} autocapitalize="none" spellcheck=${false} />`,
})

export function Privacy() {
  const path = "/users/me/privacy", [now, problem, again] = useLoaded(path)
  const choose = ({ target }) => call("PUT", path, { direct_messages: target.value })
    .then(() => tell(say("saved")), complain).then(again)
  const options = ["everyone", "communities", "friends"].map(name => html`
    <option value=${name} selected=${name === now?.direct_messages}>${say("privacy_" + name)}</option>`)
  return html`<section class="card"><h2>${say("privacy")}</h2>
    ${problem ? html`<p class="error">${explain(problem)}</p>` : !now ? html`<${Waiting} />` : html`
      <${Field} as="select" name="direct_messages" label=${say("whoMayChat")} onChange=${choose}>${options}<//>`}
  </section>`
}

export function AutoReply() {
  const path = "/users/me/auto-reply", [now, setNow] = useState(null)
  useEffect(() => {
    call("GET", path).then(setNow, problem => problem.status === 404 ? setNow({}) : complain(problem))
  }, [])
  const [busy, problem, submit] = useSubmit(async ({ text }) => {
    setNow(await call("PUT", path, { text, enabled: true }))
    tell(say("saved"))
  })
  const turnOff = () => call("PUT", path, { text: now.text, enabled: false }).then(setNow, complain)
  const isOn = now?.text && now.enabled !== false
  return html`<form class="card auto-reply" onSubmit=${submit}><h2>${say("autoReply")}</h2>
    ${!now ? html`<${Waiting} />` : html`<p class="hint">${say(isOn ? "autoReplyOn" : "autoReplyOff")}</p>
      <${Field} as="textarea" name="text" rows="2" dir="auto" label=${say("autoReplyText")} required
        defaultValue=${now.text} error=${problem && explain(problem)} />
      <p class="buttons"><button disabled=${busy}>${say(isOn ? "save" : "autoReplyStart")}</button>
        ${isOn && html`<button type="button" class="second" onClick=${turnOff}>
          ${say("autoReplyStop")}</button>`}</p>`}
  </form>`
}
