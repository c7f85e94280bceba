/* The reminders that ring, in a bar above every view. Loading this module puts the bar there. */
import { html, render } from "../preact.js"
import { reached, user } from "../net/api.js"
import { dueInWords, dueOf } from "../ui/dates.js"
import { Icon } from "../ui/icons.js"
import { dress } from "../ui/later.js"
import { outbox } from "../offline/outbox.js"
import { lastChange } from "../reminders/lists.js"
import { about, attempt, finish, snooze } from "../reminders/reminder_actions.js"
import { Links } from "../reminders/reminder_text.js"
import { dismissalOf, postpone, postponed } from "../reminders/reminder_writes.js"
import { ringing } from "./ring.js"
import { store } from "../ui/store.js"
import { say } from "../words.js"
import "./ring_words.js"

const SNOOZE_MS = 600000, CHIME_HZ = 880, CHIME_S = 1
let chimes = false

/** Browsers allow sound only after the user has done something on the page. */
export function chime() {
  if (chimes || !navigator.userActivation?.hasBeenActive) return
  chimes = true
  const audio = new AudioContext()
  const tone = new OscillatorNode(audio, { frequency: CHIME_HZ }), volume = new GainNode(audio)
  volume.gain.setValueAtTime(0.15, 0).exponentialRampToValueAtTime(0.001, CHIME_S)
  tone.connect(volume).connect(audio.destination)
  tone.start()
  setTimeout(() => audio.close().then(() => { chimes = false }), CHIME_S * 1000)
}

/** It leaves the bar when its event comes, in all tabs alike. */
function Ringing({ reminder }) {
  const { id, title, content, created_by, assignee } = reminder
  const isReached = reached.use()
  const busy = outbox.use().some(entry => entry.reminder === id && !entry.problem) && isReached
  const act = write => attempt(event => event.detail > 1 || write()) // a double click would also hit the next row
  const dismiss = () => {
    const entry = dismissalOf(reminder)
    postpone(about(reminder, say("ringingDismissed")), () => entry)
  }
  const isAssigned = assignee === user.get()?.username && created_by !== assignee
  const from = isAssigned && " · " + say("ringingFrom", { name: created_by })
  return html`<li><${Icon} name="bell" />
    <p id=${"ringing-" + id}><strong dir="auto">${title}</strong>
      <small>${dueInWords(dueOf(reminder))}${from}</small></p><${Links} note=${title + " " + content} />
    <span role="group" aria-labelledby=${"ringing-" + id}>
      <button type="button" name="done" disabled=${busy}
        onClick=${act(() => finish(reminder))}>${say("ringingDone")}</button>
      <button type="button" name="snooze" class="second" disabled=${busy}
        onClick=${act(() => snooze(reminder, { for_ms: SNOOZE_MS }))}>${say("ringingSnooze")}</button>
      <button type="button" name="dismiss" class="quiet" disabled=${busy} aria-label=${say("ringingDismiss")}
        title=${say("ringingDismiss")} onClick=${act(dismiss)}>
        <${Icon} name="close" /></button></span></li>`
}

/** Early alerts. Each stays in this tab until it is closed, or its occurrence rings, moves or is done. */
const upcoming = store([])
const UPCOMING_MAX = 10
const closeUpcoming = id => upcoming.set(upcoming.get().filter(one => one.id !== id))
lastChange.hear(() => {
  const { id, reminder } = lastChange.get(), due_at = upcoming.get().find(one => one.id === id)?.due_at
  const isAhead = reminder?.recurrence ? reminder.due_at <= due_at : reminder?.due_at === due_at
  if (due_at && (!isAhead || reminder.completed)) closeUpcoming(id)
})
ringing.hear(() => upcoming.set(upcoming.get().filter(one => ringing.get().get(one.id)?.due_at !== one.due_at)))
user.hear(() => user.get() || upcoming.set([]))

export function showUpcoming(reminder) {
  closeUpcoming(reminder.id)
  upcoming.set([reminder, ...upcoming.get()].slice(0, UPCOMING_MAX))
  if (document.hasFocus()) chime()
}

const Upcoming = ({ reminder }) => html`<li class="upcoming"><${Icon} name="clock" />
  <p><strong dir="auto">${reminder.title}</strong>
    <small>${say("dueSoon", { when: dueInWords(dueOf(reminder)) })}</small></p>
  <button type="button" class="quiet" aria-label=${say("close")} onClick=${() => closeUpcoming(reminder.id)}>
    <${Icon} name="close" /></button></li>`

function Bar() {
  const waiting = [postponed.use(), ...outbox.use()].filter(entry => entry?.expected?.fired_at && !entry.problem)
  const isDismissed = ({ id, fired_at, ringsAt }) => waiting.some(({ reminder, expected }) =>
    reminder === id && new Date(ringsAt ?? fired_at) <= new Date(expected.fired_at))
  const all = [...ringing.use().values()].filter(one => !isDismissed(one)).reverse(), soon = upcoming.use()
  return all.length + soon.length > 0 && html`<section class="ringing" aria-label=${say("ringingReminders")}>
    ${all.length > 1 && html`<p class="total">${say("ringingCount", { n: all.length })}</p>`}
    <div role="alert"><ul>${all.map(one => html`<${Ringing} key=${one.id} reminder=${one} />`)}
      ${soon.map(one => html`<${Upcoming} reminder=${one} />`)}</ul></div></section>`
}

dress("ringing.css").then(() => {
  const place = document.createElement("div")
  document.querySelector("#page").before(place)
  render(html`<${Bar} />`, place)
})
