/* The reminders that ring, in a bar above every view. Loading this module puts the bar there. */
import { html, render, useRef, useState } from "../preact.js"
import { reached, user } from "../net/api.js"
import { dueInWords, dueOf } from "../ui/dates.js"
import { upcoming } from "../reminders/early_alerts.js"
import { Icon } from "../ui/icons.js"
import { dress } from "../ui/later.js"
import { outbox } from "../offline/outbox.js"
import { lastChange } from "../reminders/lists.js"
import { relationOf } from "../reminders/relation.js"
import { attempt, finish, snooze } from "../reminders/reminder_actions.js"
import { Links, about } from "../reminders/reminder_text.js"
import { dismissalOf, postpone, postponed } from "../reminders/reminder_writes.js"
import { isCut, ringing } from "./ring.js"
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

const act = write => attempt(event => event.detail > 1 || write()) // a double click would also hit the next row

/** It leaves the bar when its event comes, in all tabs alike. */
function Ringing({ reminder }) {
  const { id, title, content, list } = reminder, { author, isAuthor } = relationOf(reminder)
  const isReached = reached.use()
  const busy = outbox.use().some(entry => entry.reminder === id && !entry.problem) && isReached
  const dismiss = () => {
    const entry = dismissalOf(reminder)
    postpone(about(reminder, say("ringingDismissed")), () => entry)
  }
  const from = !isAuthor && " · " + say(list ? "ringingAuthor" : "ringingFrom", { name: author.username })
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

/* An early alert stays in this tab until it is closed, or its occurrence rings, moves or is done. */
const UPCOMING_MAX = 10
const closeUpcoming = id => upcoming.set(upcoming.get().filter(one => one.id !== id))
lastChange.hear(() => {
  const { id, reminder } = lastChange.get(), alert = upcoming.get().find(one => one.id === id)
  if (!alert) return
  const { due_at } = alert, isSameSeries = alert.recurrence && reminder?.recurrence === alert.recurrence
  const isAhead = reminder?.due_at === due_at ||
    isSameSeries && reminder.due_at < due_at && Date.parse(reminder.due_at) < Date.now()
  if (!isAhead || reminder.completed || reminder.snoozed_until || !relationOf(reminder).ringsHere) closeUpcoming(id)
  else upcoming.set(upcoming.get().map(one => one === alert ? { ...reminder, due_at } : one))
})
ringing.hear(() => upcoming.set(upcoming.get().filter(one => ringing.get().get(one.id)?.due_at !== one.due_at)))
user.hear(() => user.get() || upcoming.set([]))

export function showUpcoming(reminder) {
  closeUpcoming(reminder.id)
  upcoming.set([reminder, ...upcoming.get()].slice(0, UPCOMING_MAX))
  if (document.hasFocus()) chime()
}

const Upcoming = ({ reminder }) => html`<li class="upcoming"><${Icon} name="clock" />
  <p id=${"upcoming-" + reminder.id}><strong dir="auto">${reminder.title}</strong>
    <small>${say("dueSoon", { when: dueInWords(dueOf(reminder)) })}</small></p>
  <span role="group" aria-labelledby=${"upcoming-" + reminder.id}>
    <button type="button" name="done"
      onClick=${act(() => finish(reminder, Boolean(reminder.recurrence)))}>${say("ringingDone")}</button>
    <button type="button" class="quiet" aria-label=${say("close")} onClick=${() => closeUpcoming(reminder.id)}>
      <${Icon} name="close" /></button></span></li>`

/** The newest comes first. A phone shows only that one, until the user opens the rest. */
function Notices({ due, soon }) {
  const [isOpen, setOpen] = useState(false), order = useRef([])
  const row = (View, key, reminder) => [key, html`<${View} key=${key} reminder=${reminder} />`]
  const rows = new Map([...due.map(one => row(Ringing, one.id + one.due_at, one)),
    ...soon.map(one => row(Upcoming, one.id, one))])
  const kept = order.current.filter(key => rows.has(key))
  order.current = [...rows.keys()].filter(key => !kept.includes(key)).concat(kept)
  return html`<section class="ringing ${isOpen ? "" : "collapsed"}" aria-label=${say("ringingReminders")}>
    ${due.length > 1 && html`<p class="total">${say("ringingCount", { n: due.length + (isCut.get() ? "+" : "") })}</p>`}
    <div role="alert"><ul>${order.current.map(key => rows.get(key))}</ul></div>
    ${rows.size > 1 && html`<button type="button" name="rest" class="quiet" aria-expanded=${String(isOpen)}
      onClick=${() => setOpen(!isOpen)}>${say(isOpen ? "ringingFewer" : "ringingMore", { n: rows.size - 1 })}</button>`}
  </section>`
}

function Bar() {
  const waiting = [postponed.use(), ...outbox.use()].filter(entry => entry?.expected?.fired_at && !entry.problem)
  const isDismissed = ({ id, fired_at, ringsAt }) => waiting.some(({ reminder, expected }) =>
    reminder === id && new Date(ringsAt ?? fired_at) <= new Date(expected.fired_at))
  const isFinished = ({ id, due_at }) => outbox.get().some(({ reminder, expected, problem }) =>
    reminder === id && !problem && expected.completed && expected.due_at === due_at)
  const due = [...ringing.use().values()].filter(one => !isDismissed(one)).reverse()
  const soon = upcoming.use().filter(one => !isFinished(one))
  return due.length + soon.length > 0 && html`<${Notices} due=${due} soon=${soon} />`
}

dress("ringing.css").then(() => {
  const place = document.createElement("div")
  document.querySelector("#page").before(place)
  render(html`<${Bar} />`, place)
})
