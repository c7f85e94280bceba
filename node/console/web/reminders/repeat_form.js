/* The reminder editor's form for a custom repeat. */
import { html } from "../preact.js"
import { dayName } from "../ui/dates.js"
import { Field } from "../ui/parts.js"
import { ALL_DAYS, FREQUENCIES, WORKING_DAYS, skipsShortMonths } from "./repeat_rule.js"
import { say } from "../words.js"

const DATE = "(0?[1-9]|[12][0-9]|3[01])", DAYS = ALL_DAYS.split(",")

/** repeat: as repeatOf() gives it. The fields have constraints, for reportValidity(). */
export function RepeatForm({ repeat, setRepeat }) {
  const { frequency, weekdays, nth, end } = repeat
  const set = (name, value) => setRepeat({ ...repeat, [name]: value, ...name === "dates" && { isClamped: true } })
  const bound = name => ({ name, value: repeat[name], onInput: ({ target }) => set(name, target.value) })
  const select = (name, label, options) => html`<${Field} key=${name} as="select" label=${label} ...${bound(name)}>
    ${options.map(([value, text]) => html`<option value=${value}>${text}</option>`)}<//>`
  const number = (name, label) =>
    html`<${Field} type="number" min="1" max="999" required label=${label} ...${bound(name)} />`
  const weekday = day => html`<label class="choice"><input type="checkbox" name=${day}
    checked=${weekdays.includes(day)} required=${weekdays.length === 0}
    onInput=${({ target }) => set("weekdays",
      DAYS.filter(one => one === day ? target.checked : weekdays.includes(one)))}
    /> ${dayName(day)}</label>`
  const positions = [...say("ordinals").split(" "), say("repeatLast")]
    .map((word, i) => [i < 4 ? i + 1 : -1, say("repeatNth", { nth: word })])
  const kindsOfDay = [[ALL_DAYS, say("repeatUnit_DAILY", { n: 1 })], [WORKING_DAYS, say("workingDay")],
    ...DAYS.map(day => [day, dayName(day)])]
  return html`<fieldset class="custom-repeat" aria-label=${say("repeat")}>
    ${!repeat.isExact && html`<p class="hint">${say("repeatInexact")}</p>`}
    <div class="row">${number("interval", say("repeatEvery"))}
      ${select("frequency", say("repeatUnit"),
        FREQUENCIES.map(one => [one, say("repeatUnit_" + one, { n: Number(repeat.interval) })]))}</div>
    ${frequency === "WEEKLY" && html`<fieldset class="row" aria-label=${say("repeatOn")}>${DAYS.map(weekday)}<//>`}
    ${frequency === "MONTHLY" && html`<div class="row">
      ${select("nth", say("repeatOn"), [["", say("repeatOnDates")], ...positions])}
      ${nth ? select("among", say("repeatDay"), kindsOfDay) : html`<${Field} label=${say("repeatDates")} required
        pattern=${` *${DATE}([ ,]+${DATE})* *`} hint=${skipsShortMonths(repeat) && say("repeatDatesHint") || null}
        ...${bound("dates")} />`}</div>`}
    <div class="row">
      ${select("end", say("repeatEnds"),
        [["", say("never")], ["until", say("repeatEndsOn")], ["count", say("repeatEndsAfter")]])}
      ${end === "count" && number("count", say("repeatCount"))}
      ${end === "until" && html`<${Field} type="date" required label=${say("repeatUntil")} ...${bound("until")} />`}
    </div></fieldset>`
}
