/* Offers one reminder for each line that was pasted into quick entry. */
import { html } from "../preact.js"
import { openDialog } from "../ui/dialog.js"
import { listOf, usableLists } from "./lists.js"
import { remove } from "../offline/outbox.js"
import { tell } from "../ui/parts.js"
import { bodyOf, understandWithList } from "./quick.js"
import { When } from "./quick_entry.js"
import { linesOf } from "./quick_text.js"
import { attempt, create, deleteNow } from "./reminder_actions.js"
import { createReminder } from "./reminder_writes.js"
import { takeBack } from "./undo_guard.js"
import { say } from "../words.js"
import "./reminder_words.js"

const LINES_MAX = 100

/** All of them, or none if the outbox has no room. Views show the newest first, so the last line goes first. */
function createAll(bodies, lines) {
  const entries = []
  try {
    for (let i = bodies.length - 1; i >= 0; i--) entries.push(createReminder(bodies[i], lines[i]))
  } catch (problem) {
    remove(entries.map(one => one.id))
    throw problem
  }
  tell(say("addedSeveral", { n: entries.length }), attempt(() => entries.forEach(entry =>
    takeBack([entry], () => deleteNow({ content: "", ...entry.body, id: entry.id, isNew: true })))))
}

function Lines({ text, defaults, added, close }) {
  const lines = linesOf(text), fits = lines.length <= LINES_MAX
  const bodies = lines.slice(0, fits ? undefined : 1)
    .map(line => ({ ...defaults, ...bodyOf(understandWithList(line, usableLists(), new Date(), defaults.list)) }))
  const content = [bodies[0].content, text.trim().replace(/^.*[\r\n]+/, "")].filter(Boolean).join("\n")
  const choose = act => attempt(() => {
    act()
    added()
    close()
  })
  return html`${fits ? html`<ul class="found">${bodies.map(body => html`<li><div><p dir="auto">${body.title}</p>
      <p class="when"><${When} reminder=${body} /><bdi>${listOf(body.list)?.name}</bdi>
        ${body.assignee && html`<bdi>@${body.assignee}</bdi>`}</p></div></li>`)}</ul>`
    : html`<p>${say("tooManyLines", { n: LINES_MAX })}</p>`}
    <p class="buttons">${fits && html`<button type="button" onClick=${choose(() => createAll(bodies, lines))}>
        ${say("addSeveral", { n: lines.length })}</button>`}
      <button type="button" class="second"
        onClick=${choose(() => create({ ...bodies[0], content }, text, say("added")))}>${say("addAsOne")}</button></p>`
}

/** defaults: the members that the open view gives a new reminder. */
export const offerLines = (text, defaults, added) => openDialog(say("pastedLines"), Lines, { text, defaults, added })
