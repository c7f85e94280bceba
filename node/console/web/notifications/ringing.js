/* The reminders that ring, in a bar above every view. Loading this module puts the bar there. */
import { html, render } from "../preact.js"
import { reached, user } from "../net/api.js"
import { dueInWords, dueOf } from "../ui/dates.js"
import { Icon } from "../ui/icons.js"
import { dress } from "../ui/later.js"
import { outbox } from "../offline/outbox.js"
import { complain } from "../ui/parts.js"
import { Links } from "../reminders/reminder_text.js"
import { dismissReminder, finishReminder, snoozeReminder } from "../reminders/reminder_writes.js"
import { ringing } from "./ring.js"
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
  const act = write => () => Promise.resolve().then(write).catch(complain)
  const isAssigned = assignee === user.get()?.username && created_by !== assignee
  const from = isAssigned && " · " + say("ringingFrom", { name: created_by })
  return html`<li><${Icon} name="bell" />
    <p id=${"ringing-" + id}><strong dir="auto">${title}</strong>
      <small>${dueInWords(dueOf(reminder))}${from}</small></p><${Links} note=${content} />
    <span role="group" aria-labelledby=${"ringing-" + id}>
      <button type="button" name="done" disabled=${busy}
        onClick=${act(() => finishReminder(reminder))}>${say("ringingDone")}</button>
      <button type="button" name="snooze" class="second" disabled=${busy}
        onClick=${act(() => snoozeReminder(reminder, { for_ms: SNOOZE_MS }))}>${say("ringingSnooze")}</button>
      <button type="button" name="dismiss" class="quiet" disabled=${busy} aria-label=${say("ringingDismiss")}
        title=${say("ringingDismiss")} onClick=${act(() => dismissReminder(reminder))}>
        <${Icon} name="close" /></button></span></li>`
}

function Bar() {
  const all = [...ringing.use().values()].reverse()
  return all.length > 0 && html`<section class="ringing" aria-label=${say("ringingReminders")}>
    ${all.length > 1 && html`<p class="total">${say("ringingCount", { n: all.length })}</p>`}
    <div role="alert"><ul>${all.map(one => html`<${Ringing} key=${one.id} reminder=${one} />`)}</ul></div></section>`
}

dress("ringing.css").then(() => {
  const place = document.createElement("div")
  document.querySelector("#page").before(place)
  render(html`<${Bar} />`, place)
})
