/* Dialogs about the outbox: its list, which also has what no view shows any more, and the warning at sign-out. */
import { html } from "../preact.js"
import { leave } from "../net/api.js"
import { ConflictChoice } from "./conflict_choice.js"
import { confirmFirst, openDialog, openLater } from "../ui/dialog.js"
import { discard, entryOf, outbox, retry } from "./outbox.js"
import { complain, copy } from "../ui/parts.js"
import { to } from "../ui/route.js"
import { unsentOf } from "./unsent.js"
import { explain, list, say } from "../words.js"
import "./outbox_words.js"
import "../reminders/reminder_words.js" // the names of refused fields

const SHOWN_CHARACTERS = 120

/** Whether it is an edit of a reminder, or a new one that has only what was typed in one line. */
function isEditable({ id, kind, method, shown, body, reminder }) {
  if (kind !== "reminder") return false
  if (reminder) return method === "PATCH" && shown && !("completed" in body)
  return !body.content && !outbox.get().some(one => one.amends === id)
}

function Entry({ entry, close }) {
  const { id, kind, problem, channel, needs = [] } = entry
  const label = problem?.theirs ? entry.label.split("\n")[0] : entry.label // a conflict shows the rest itself
  const button = (text, act) => html`<button type="button" class="second" onClick=${act}>${text}</button>`
  const edit = () => {
    close()
    openLater(import("../reminders/refused_edits.js"), "editRefused", entry)
  }
  return html`<li><div>
    <p dir="auto">${label ? label.slice(0, SHOWN_CHARACTERS) : list(needs.map(file => entryOf(file)?.label ?? ""))}</p>
    <p class=${problem ? "error" : "hint"}>
      ${problem ? explain(problem) : say(kind === "file" ? "inDraft" : "stillWaiting")}</p>
    ${problem?.theirs ? html`<${ConflictChoice} entry=${entry} />` : html`
    <p class="buttons">${problem && button(say("tryAgain"), () => retry(id))}
      ${problem && isEditable(entry) && button(say("edit"), edit)}
      ${label && kind !== "file" && button(say("copy"), () => copy(label))}${button(say("discard"), () => discard(id))}
      ${channel && html`<a class="second button" href=${entry.address ?? to("spaces", "at", channel)}>
        ${say("openChannel")}</a>`}</p>`}</div></li>`
}

function Entries({ close }) {
  const all = outbox.use(), needed = all.flatMap(one => one.needs ?? [])
  const shown = all.filter(one => !needed.includes(one.id))
  return shown.length === 0 ? html`<p class="hint">${say("outboxEmpty")}</p>`
    : html`<ul class="found">
      ${shown.map(entry => html`<${Entry} key=${entry.id} entry=${entry} close=${close} />`)}</ul>`
}

export const showOutbox = () => openDialog(say("outboxTitle"), Entries, {})

/** Signs out, but asks first if that discards something. */
export function signOut(everywhere) {
  const n = unsentOf(outbox.get()).length, act = () => leave(everywhere)
  if (n === 0) act().catch(complain)
  else confirmFirst({ title: say("signOut"), text: say("signOutUnsent", { n }), act })
}
