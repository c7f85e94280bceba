import { html, useEffect, useLayoutEffect, useRef, useState } from "./preact.js"
import { Problem } from "./api.js"
import { repeatInWords } from "./dates.js"
import { openDialog } from "./dialog.js"
import { entryOf, update } from "./outbox.js"
import { Field, useSubmit } from "./parts.js"
import { changesOf, fieldsOf } from "./reminder_changes.js"
import { changeReminder, outcomeOf } from "./reminder_writes.js"
import { explain, explainField, say } from "./words.js"
import "./reminder_words.js"

const RULES = ["FREQ=DAILY", "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR", "FREQ=WEEKLY", "FREQ=WEEKLY;INTERVAL=2", "FREQ=MONTHLY", "FREQ=YEARLY"]

/** Calls chosen() when the dialog closes, with the body to send, or without if the user cancels. */
function WhichOccurrences({ one, all, count, chosen, close }) {
  const choice = useRef()
  useLayoutEffect(() => () => chosen(choice.current), [])
  const button = (name, body, text) => html`<button type="button" name=${name}
    onClick=${() => { choice.current = body; close() }}>${text}</button>`
  return html`<p>${say(one ? "whichOccurrences" : "onlyWholeSeries")}</p>
    ${count > 1 && html`<p class="hint">${say("countRestarts", { n: count })}</p>`}
    <p class="buttons">${one && button("one", one, say("thisOccurrence"))}${button("all", all, say("allOccurrences"))}
      <button type="button" class="second" onClick=${close}>${say("cancel")}</button></p>`
}

async function bodyOf(reminder, fields) {
  const { one, all, asks } = changesOf(reminder, fields), count = /COUNT=(\d+)/.exec(reminder.recurrence)?.[1]
  return asks ? new Promise(chosen => openDialog(say("changeSeries"), WhichOccurrences, { one, all, count, chosen })) : all
}

export function View({ reminder: current, close }) {
  const [reminder] = useState(current) // what the fields began with: others' changes since are not undone
  const [busy, problem, submit] = useSubmit(async (fields, { elements }) => {
    if (elements.day.validity.badInput || elements.time.validity.badInput) throw new Problem({ detail: say("incompleteDate") })
    const body = await bodyOf(reminder, fields)
    if (!body) return
    if (Object.keys(body).length > 0) {
      const entry = changeReminder(reminder, "PATCH", "", body, {}) // the row must not move yet: that closes the editor
      await outcomeOf(entry)
      if (entryOf(entry.id)) update(entry.id, { expected: { ...body, ..."due_at" in body && { snoozed_until: null } } })
    }
    close()
  })
  const form = useRef(), { day, time } = fieldsOf(reminder)
  const rules = reminder.recurrence && !RULES.includes(reminder.recurrence) ? [reminder.recurrence, ...RULES] : RULES
  useEffect(() => form.current.elements.title.focus(), [])
  const key = event => event.key === "Escape" && close()
  return html`<form ref=${form} onSubmit=${submit} onKeyDown=${key} novalidate>
    <${Field} name="title" label=${say("what")} defaultValue=${reminder.title} maxlength="200" error=${explainField(problem, "title")} />
    <div class="row">
      <${Field} name="day" type="date" label=${say("day")} defaultValue=${day} error=${explainField(problem, "due_at")} />
      <${Field} name="time" type="time" label=${say("time")} defaultValue=${time} />
      <${Field} as="select" name="recurrence" label=${say("repeat")} error=${explainField(problem, "recurrence")}>
        <option value="">${say("never")}</option>
        ${rules.map(rule => html`<option value=${rule} defaultSelected=${rule === reminder.recurrence}>${repeatInWords(rule)}</option>`)}
      <//>
    </div>
    <${Field} name="assignee" label=${say("assignTo")} placeholder=${say("username")} defaultValue=${reminder.assignee} autocomplete="off" autocapitalize="none"
      error=${explainField(problem, "assignee")} />
    <${Field} as="textarea" name="content" label=${say("note")} rows="3" dir="auto" defaultValue=${reminder.content} />
    ${problem && !problem.errors && html`<p class="error" role="alert">${explain(problem)}</p>`}
    <p class="buttons"><button disabled=${busy}>${say("save")}</button>
      <button type="button" class="second" onClick=${close}>${say("cancel")}</button></p>
  </form>`
}
