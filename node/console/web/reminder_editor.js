import { html, useEffect, useRef } from "./preact.js"
import { dayFrom, dueOf, isoDay, isoTime, monthlyOn, repeatInWords, zone } from "./dates.js"
import { Field, useSubmit } from "./parts.js"
import { explain, explainField, say } from "./words.js"

const RULES = ["FREQ=DAILY", "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR", "FREQ=WEEKLY", "FREQ=WEEKLY;INTERVAL=2", "FREQ=MONTHLY", "FREQ=YEARLY"]

/** For the fields: {day: "2030-01-31", time: "09:00" or ""}, and back. */
const toFields = due => ({ day: due ? isoDay(due.at) : "", time: due && !due.allDay ? isoTime(due.at) : "" })
const fromFields = ({ day, time }) => !day ? null : time ? new Date(day + "T" + time).toISOString() : day

/** What the user has changed, as PATCH takes it. */
function changes(reminder, { title, content, day, time, recurrence, assignee }) {
  const before = toFields(dueOf({ ...reminder, snoozed_until: undefined })), changed = {}
  if (title !== reminder.title) changed.title = title
  if (content !== reminder.content) changed.content = content
  if (day !== before.day || time !== before.time) Object.assign(changed, { due_at: fromFields({ day, time }), time_zone: day ? zone : null })
  if (recurrence !== (reminder.recurrence ?? "")) changed.recurrence = recurrence || null
  if (changed.recurrence === "FREQ=MONTHLY") changed.recurrence += monthlyOn(dayFrom(day).getDate())
  if (assignee.trim() !== (reminder.assignee ?? "")) changed.assignee = assignee.trim().replace(/^@/, "") || null
  return changed
}

export function Editor({ reminder, save, close }) {
  const [busy, problem, submit] = useSubmit(fields => save(changes(reminder, fields)))
  const form = useRef(), { day, time } = toFields(dueOf({ ...reminder, snoozed_until: undefined }))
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
