/* Dialogs about a message: who reacted, a reminder, and the emoji picker. */
import { html, useEffect, useState } from "../preact.js"
import { call } from "../net/api.js"
import { dueInWords, later as daysLater, zone } from "../ui/dates.js"
import { DialogForm, confirmFirst, openDialog } from "../ui/dialog.js"
import { later } from "../ui/later.js"
import { Face, Name, Waiting, tell } from "../ui/parts.js"
import { useRefresh } from "../ui/paged_list.js"
import { createReminder } from "../reminders/reminder_writes.js"
import { authorOf, plain } from "./text.js"
import { allOf } from "./unread.js"
import { explain, say } from "../words.js"
import "./chat_words.js"

const HOUR_MS = 3600000, TITLE_CHARACTERS = 200
const Picker = later(() => import("./emoji.js"))

export const pickEmoji = pick => openDialog(say("emoji"), ({ close }) => html`<${Picker} close=${close}
  pick=${emoji => { close(); pick(emoji) }} />`, {})

/** moderates: the user may remove the reactions of others. */
function Reactors({ path, moderates }) {
  const [all, setAll] = useState(null), [problem, setProblem] = useState(null)
  const load = () => allOf(path + "/reactions?limit=200").then(setAll, setProblem)
  useEffect(() => { load() }, [])
  useRefresh(() => allOf(path + "/reactions?limit=200").then(setAll))
  const remove = (title, text, filter = "") => () =>
    confirmFirst({ title, text, act: () => call("DELETE", path + "/reactions" + filter) })
  const removeOne = (emoji, account, name = say("deletedUser")) =>
    remove(say("removeIt"), say("removeReactionText", { emoji, name }), "?" + new URLSearchParams({ emoji, account }))
  const removeAll = remove(say("removeReactions"), say("removeReactionsText", { n: all?.length }))
  const row = ({ emoji, account, username }) => html`<li key=${emoji + account}>
    <${Face} name=${username ?? "?"} id=${account} /><div><${Name}>${username ?? say("deletedUser")}<//></div>
    <${Name}>${emoji}<//>${moderates && html`<button type="button" class="second"
      onClick=${removeOne(emoji, account, username)}>${say("removeIt")}</button>`}</li>`
  return html`${problem && html`<p class="error" role="alert">${explain(problem)}</p>`}
    ${!all ? !problem && html`<${Waiting} />` : all.length === 0 ? html`<p class="hint">${say("noReactions")}</p>`
      : html`<ul class="found">${all.map(row)}</ul>`}
    ${moderates && all?.length > 0 && html`<p class="buttons">
      <button type="button" class="second bad" onClick=${removeAll}>${say("removeReactions")}</button></p>`}`
}

export const showReactors = (path, moderates) => openDialog(say("reactions"), Reactors, { path, moderates })

function morning(days) {
  const at = daysLater(new Date(), days)
  at.setHours(9, 0)
  return at
}

const TIMES = {
  in10Minutes: () => new Date(Date.now() + HOUR_MS / 6),
  in1Hour: () => new Date(Date.now() + HOUR_MS),
  tomorrowMorning: () => morning(1),
  inAWeek: () => morning(7),
}

/** One line, without characters that a title cannot have. */
function titleOf(message) {
  const text = plain(message) || message.files?.[0]?.name
  const line = [authorOf(message), text].filter(Boolean).join(": ").replace(/[\p{Cc}\s]+/gu, " ").trim()
  return [...line].slice(0, TITLE_CHARACTERS).join("")
}

export function remindOf(message, link) {
  const act = async ({ when }) => {
    const at = TIMES[when]()
    createReminder({ title: titleOf(message), content: link, due_at: at.toISOString(), time_zone: zone })
    tell(say("reminderSet", { when: dueInWords({ at }) }))
  }
  const choices = Object.keys(TIMES).map(name => html`<label class="choice">
    <input type="radio" name="when" value=${name} defaultChecked=${name === "in1Hour"} /> ${say(name)}</label>`)
  openDialog(say("remindOfThis"), DialogForm, { act, button: say("create"), children: html`
    <p class="hint" dir="auto">${titleOf(message)}</p>
    <fieldset aria-label=${say("remindWhen")}>${choices}</fieldset>` })
}
