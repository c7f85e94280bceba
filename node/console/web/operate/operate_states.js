/* The counts of a group's jobs by state. All pages take them from here, so that each count is one member of the API's
 * response, under the manual's name for its state, and never a sum of two states. */
import { html } from "../preact.js"
import { count, span } from "./operate_parts.js"
import { say } from "../words.js"

export const LATE_MS = 60000 // a backlog of this age is worth a look

/** By the state's name, the member that counts it. */
export const STATES = { ready: "depth", in_flight: "in_flight", waiting: "waiting", dead: "dead_letters" }

export const titleOf = state => say("jobs_" + state)
export const isLate = group => group.oldest_age_ms > LATE_MS
export const needsAttention = group => isLate(group) || group.dead_letters > 0
export const hasJobs = group => Object.values(STATES).some(member => group[member] > 0)

const toneOf = (state, n) => !(n > 0) ? "zero" : state === "dead" ? "late" : ""

/** Why the group gets no jobs, if an operator must act: a pause, or its webhook. */
function stoppageOf({ paused, paused_until, held_by }) {
  if (paused || paused_until) return say("isPaused")
  return held_by?.startsWith("webhook_") && say("at_" + held_by)
}
export const Stoppage = ({ group }) => stoppageOf(group) && html` <b class="badge late">${stoppageOf(group)}</b>`

/** "26 ready · 5 waiting · oldest 2 min" */
export function Summary({ group }) {
  const parts = [
    stoppageOf(group) && [stoppageOf(group), "late"],
    ...Object.entries(STATES).map(([state, member]) => group[member] > 0 &&
      [say("some_" + state, { n: group[member], count: count(group[member]) }), toneOf(state, group[member])]),
    group.depth > 0 && group.oldest_age_ms > 0 &&
      [say("oldestFor", { span: span(group.oldest_age_ms) }), isLate(group) ? "late" : "zero"],
  ].filter(Boolean)
  return html`<span class="job-summary">${parts.length === 0 ? html`<span class="zero">${say("noBacklog")}</span>`
    : parts.map(([text, tone], i) => html`${i > 0 && " · "}<span class=${tone}>${text}</span>`)}</span>`
}

export const headsOf = states => states.map(state => [titleOf(state), "number"])

/** A phone shows `data-label` instead of the table's head. */
export const Cells = ({ of, states }) => states.map(state => html`<td data-label=${titleOf(state)}
  class=${"number " + toneOf(state, of[STATES[state]])}>${count(of[STATES[state]])}</td>`)

const Tile = ({ title, tone, hint, children }) =>
  html`<div class=${tone}><dt>${title}</dt><dd><b>${children}</b> <small>${hint}</small></dd></div>`

/** of: undefined while the counts are unknown. isPartial: there are further groups, so the counts may be higher. */
export function Tiles({ of, isPartial, unknown = "?" }) {
  const tile = ([state, member]) => html`<${Tile} title=${titleOf(state)} tone=${toneOf(state, of?.[member])}
    hint=${say("meaning_" + state)}>${of ? count(of[member]) + (isPartial ? "+" : "") : unknown}<//>`
  return html`<dl class="tiles">${Object.entries(STATES).map(tile)}
    <${Tile} title=${say("oldest")} tone=${!of?.oldest_age_ms ? "zero" : isLate(of) ? "late" : ""}
      hint=${say("meaningOldest")}>${!of ? unknown : of.oldest_age_ms ? span(of.oldest_age_ms) : "–"}<//></dl>`
}
