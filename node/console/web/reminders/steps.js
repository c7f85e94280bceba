/* The checklist of a reminder. Each step is written by itself, so the changes of several users merge. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { random } from "../net/api.js"
import { draftOf, saveDraft } from "../offline/drafts.js"
import { atAlert, catchUp } from "./early_alerts.js"
import { Icon } from "../ui/icons.js"
import { discard, enqueue, outbox } from "../offline/outbox.js"
import { STEPS_MAX, STEP_TEXT_MAX as TEXT_MAX, linesOf, oneLine } from "./quick_text.js"
import { attempt } from "./reminder_actions.js"
import { about } from "./reminder_text.js"
import { changeOf, postpone, storedId } from "./reminder_writes.js"
import { say } from "../words.js"
import "./reminder_words.js"

/** The outbox entry that sets these fields of a step, or deletes it. A tick is meant for the open occurrence only. */
function stepChange(reminder, id, fields) {
  const body = fields && { ...fields, ..."done" in fields && reminder.recurrence && { due_at: reminder.due_at } }
  return changeOf(reminder, fields ? "PUT" : "DELETE", "/steps/" + id, body, {},
    { label: fields?.text ?? reminder.title, step: { id, ...fields ?? { isGone: true } } })
}

/** Sets one field of a step. If that reverses a change that was never sent, it removes that change instead: sending
 * both would overwrite what another user has done meanwhile. caughtUp: the entry that opened the occurrence for it. */
function setStep(reminder, id, name, value, caughtUp) {
  const waiting = () => outbox.get().filter(one => storedId(one.reminder) === storedId(reminder.id))
  const change = stepChange(reminder, id, { [name]: value }), step = reminder.steps?.find(one => one.id === id)
  const last = waiting().findLast(one => one.step ? one.step.id === id && name in one.step : "due_at" in one.expected)
  if (last?.was?.[name] !== value || last.isAttempted || last.body.due_at !== change.body.due_at) {
    return void enqueue({ ...change, caughtUp, was: step && { [name]: step[name] ?? false } })
  }
  discard(last.id)
  const before = waiting().at(-1)
  if (before && before.id === last.caughtUp && !before.isAttempted) discard(before.id)
}

export function tickStep(reminder, id, done) {
  const meant = atAlert(reminder)
  setStep(meant, id, "done", done, meant !== reminder && catchUp(meant).id)
}

/** The field for a new step, or for the text of `step`. Pasted lines become one step each. */
function StepField({ reminder, step, close }) {
  const draft = `reminder.step.${step?.id ?? ""}.${storedId(reminder.id)}`, field = useRef()
  const [error, setError] = useState(null), count = reminder.steps?.length ?? 0
  useEffect(() => {
    field.current.value ||= draftOf(draft) || step?.text || ""
    if (step || count === 0) field.current.focus()
  }, [])
  const write = texts => {
    const problem = texts.some(text => [...text].length > TEXT_MAX) ? say("stepTooLong", { n: TEXT_MAX })
      : !step && count + texts.length > STEPS_MAX && say("tooManySteps", { n: STEPS_MAX })
    setError(problem)
    if (!problem) texts.forEach(text => setStep(reminder, step?.id ?? random(), "text", text))
    return !problem
  }
  const clear = () => {
    saveDraft(draft, field.current.value = "")
    field.current.focus()
    close?.()
  }
  const submit = attempt(event => {
    event.preventDefault()
    const text = oneLine(field.current.value)
    if (!text || text === step?.text || write([text])) clear()
  })
  const paste = attempt(event => {
    const lines = linesOf(event.clipboardData.getData("text"))
    if (step || lines.length < 2) return
    event.preventDefault()
    write(lines)
  })
  const label = say(step ? "stepText" : "newStep")
  return html`<form onSubmit=${submit}>
    <input ref=${field} name="step" aria-label=${label} placeholder=${label} autocomplete="off" dir="auto"
      onInput=${({ target }) => saveDraft(draft, target.value)} onPaste=${paste}
      onKeyDown=${({ key }) => key === "Escape" && step && clear()} />
    <button class="quiet" aria-label=${say(step ? "save" : "add")}><${Icon} name=${step ? "check" : "plus"} /></button>
  </form>${error && html`<p class="error" role="alert">${error}</p>`}`
}

function Step({ reminder, step, mayEdit }) {
  const [isEdited, setEdited] = useState(false), { id, text, done } = step
  if (isEdited) return html`<${StepField} reminder=${reminder} step=${step} close=${() => setEdited(false)} />`
  const tick = attempt(({ target }) => tickStep(reminder, id, target.checked))
  const remove = ({ detail: clicks }) =>
    clicks > 1 || postpone(about({ title: text }, say("deleted")), () => stepChange(reminder, id))
  const button = (icon, label, act) =>
    html`<button type="button" class="quiet" name=${icon} aria-label=${label} onClick=${act}>
      <${Icon} name=${icon} /></button>`
  return html`<div><label><input type="checkbox" checked=${Boolean(done)} onChange=${tick} /><bdi>${text}</bdi></label>
    ${mayEdit && [button("pen", say("editStep", { text }), () => setEdited(true)),
      button("close", say("remove", { name: text }), remove)]}</div>`
}

export const View = ({ reminder, mayEdit }) => html`<div class="checklist" role="group" aria-label=${say("steps")}>
  ${atAlert(reminder).steps?.map(step =>
    html`<${Step} key=${step.id} reminder=${reminder} step=${step} mayEdit=${mayEdit} />`)}
  ${mayEdit && html`<${StepField} key="new step" reminder=${reminder} />`}</div>`
