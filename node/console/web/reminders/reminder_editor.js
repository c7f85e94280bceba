import { html, useEffect, useLayoutEffect, useRef, useState } from "../preact.js"
import { Problem } from "../net/api.js"
import { dayFrom, repeatInWords, zone } from "../ui/dates.js"
import { openDialog } from "../ui/dialog.js"
import { Field, useSubmit } from "../ui/parts.js"
import { changesOf, fieldsOf, zoneOf } from "./reminder_changes.js"
import { changeReminder, outcomeOf } from "./reminder_writes.js"
import { RepeatForm } from "./repeat_form.js"
import { repeatOf, ruleOf } from "./repeat_rule.js"
import { showOutbox } from "../offline/unsent.js"
import { explain, explainField, say } from "../words.js"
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

/** Returns false if the user cancels. */
async function save(reminder, fields) {
  const { one, all, afterAll, asks } = changesOf(reminder, fields), count = /COUNT=(\d+)/.exec(reminder.recurrence)?.[1]
  const body = asks ? await new Promise(chosen => openDialog(say("changeSeries"), WhichOccurrences, { one, all, count, chosen })) : all
  if (!body || Object.keys(body).length === 0) return Boolean(body)
  const { whole_series, ...expected } = body, entry = changeReminder(reminder, "PATCH", "", body, expected)
  if (whole_series && afterAll) changeReminder({ ...reminder, ...expected }, "PATCH", "", afterAll, afterAll, { amends: entry.id })
  if (await outcomeOf(entry)) showOutbox()
  return true
}

function ZoneField({ own, error }) {
  const names = [...new Set([own, zone, "UTC", ...Intl.supportedValuesOf("timeZone")])]
  return html`<${Field} as="select" name="time_zone" label=${say("seriesZone")} error=${error}>
    ${names.map(name => html`<option value=${name}>${name}</option>`)}<//>`
}

export function View({ reminder, close }) {
  const form = useRef(), { day, time } = fieldsOf(reminder)
  const [rule, setRule] = useState(reminder.recurrence ?? ""), [custom, setCustom] = useState(null)
  const [busy, problem, submit] = useSubmit(async (fields, { elements }) => {
    if (elements.day.validity.badInput || elements.time.validity.badInput) throw new Problem({ detail: say("incompleteDate") })
    if (custom && !form.current.reportValidity()) return
    if (await save(reminder, { ...fields, public: "public" in fields, recurrence: rule, isCustom: Boolean(custom) })) close()
  })
  const customize = repeat => {
    setCustom(repeat)
    setRule(ruleOf(repeat))
  }
  const chooseRule = ({ target: { value } }) => {
    if (value !== "custom") {
      setCustom(null)
      return setRule(value)
    }
    const typed = form.current.elements.day.value, start = typed === day ? fieldsOf(reminder, reminder.occurrence_at).day : typed
    const repeat = repeatOf(rule, start ? dayFrom(start) : new Date(), zoneOf(reminder))
    return rule ? setCustom(repeat) : customize(repeat) // opening the form changes no rule
  }
  const rules = reminder.recurrence && !RULES.includes(reminder.recurrence) ? [reminder.recurrence, ...RULES] : RULES
  useEffect(() => form.current.elements.title.focus(), [])
  const key = event => event.key === "Escape" && close()
  return html`<form ref=${form} onSubmit=${submit} onKeyDown=${key} novalidate>
    <${Field} name="title" label=${say("what")} defaultValue=${reminder.title} maxlength="200" error=${explainField(problem, "title")} />
    <div class="row">
      <${Field} name="day" type="date" label=${say("day")} defaultValue=${day} error=${explainField(problem, "due_at")} />
      <${Field} name="time" type="time" label=${say("time")} defaultValue=${time} />
      <${Field} as="select" name="recurrence" value=${custom ? "custom" : rule} onChange=${chooseRule}
        label=${say("repeat")} error=${explainField(problem, "recurrence")}>
        <option value="">${say("never")}</option>
        ${rules.map(rule => html`<option value=${rule}>${repeatInWords(rule)}</option>`)}
        <option value="custom">${say("repeatCustom")}</option>
      <//>
    </div>
    ${custom && html`<${RepeatForm} repeat=${custom} setRepeat=${customize} />`}
    ${(rule || reminder.recurrence) && html`<${ZoneField} own=${zoneOf(reminder)} error=${explainField(problem, "time_zone")} />`}
    <div class="row">
      <${Field} name="assignee" label=${say("assignTo")} placeholder=${say("username")} defaultValue=${reminder.assignee} autocomplete="off" autocapitalize="none"
        error=${explainField(problem, "assignee")} />
      ${!reminder.completed && html`<${Field} as="select" name="status" label=${say("reminderStatus")}>
        ${["todo", "doing"].map(one => html`<option value=${one} defaultSelected=${one === reminder.status}>${say("reminderStatus_" + one)}</option>`)}
      <//>`}
    </div>
    <${Field} as="textarea" name="content" label=${say("note")} rows="3" dir="auto" defaultValue=${reminder.content} />
    <label class="choice"><input type="checkbox" name="public" defaultChecked=${reminder.public} /> ${say("publicReminder")}</label>
    ${problem && !problem.errors && html`<p class="error" role="alert">${explain(problem)}</p>`}
    <p class="buttons"><button disabled=${busy}>${say("save")}</button>
      <button type="button" class="second" onClick=${close}>${say("cancel")}</button></p>
  </form>`
}
