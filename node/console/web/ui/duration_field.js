/* For how long a mute or do-not-disturb lasts. */
import { html } from "../preact.js"
import { dueInWords } from "./dates.js"
import { Field } from "./parts.js"
import { locale, say } from "../words.js"
import "../notifications/ring_words.js"

const UNIT_MS = { minute: 60000, hour: 3600000, week: 604800000 }
const DURATIONS = [[15, "minute"], [1, "hour"], [8, "hour"], [24, "hour"], [1, "week"]]

export const DurationField = () => html`<${Field} as="select" name="duration" label=${say("durationLabel")}>
  <option value="">${say("durationOpen")}</option>
  ${DURATIONS.map(([count, unit]) => html`<option value=${count * UNIT_MS[unit]}>
    ${count.toLocaleString(locale, { style: "unit", unit, unitDisplay: "long" })}</option>`)}<//>`

/** The `until` of the API for that field's value. */
export const untilOf = duration => duration ? new Date(Date.now() + Number(duration)).toISOString() : undefined

/** Adds the end, if there is one, to the name of a state. */
export const withEnd = (state, until) =>
  until ? say("durationUntil", { state, when: dueInWords({ at: new Date(until) }) }) : state
