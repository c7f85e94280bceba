/* Says why a group's jobs are not running, and why some were dropped. */
import { html } from "../preact.js"
import { past } from "../ui/dates.js"
import { isPaused } from "./operate_jobs.js"
import { count, exactSpan } from "./operate_parts.js"
import { LATE_MS, isLate } from "./operate_states.js"
import { say } from "../words.js"

/** [whether it needs attention, a sentence] */
function verdictOf(group, delayed) {
  const hold = isPaused(group) ? "paused" : group.held_by
  if (hold) return [true, say("held_" + hold)]
  if (group.depth > 0 && group.in_flight === 0 && Date.now() - Date.parse(group.active_at) > LATE_MS) {
    return [true, say("workersSilent", { when: past(new Date(group.active_at)) })]
  }
  if (group.held_tenants > 0) return [true, say("tenantsHeld", { n: group.held_tenants })]
  if (group.depth > 0) return [isLate(group), say("awaitsWorkers")]
  return [false, say(group.waiting > 0 ? "awaitsRetry" : delayed > 0 ? "awaitsTime" : "nothingWaits")]
}

/** [reason, count]. Earlier releases stored no reasons. */
function dropsOf({ dropped, dropped_by: known = {}, expired }) {
  const other = dropped - Object.values(known).reduce((sum, n) => sum + n, 0)
  return Object.entries({ ...known, expired, other }).filter(([, n]) => n > 0)
}

function limitsOf(group, prefix) {
  const [inFlight, rate, windowMs] = ["max_in_flight", "rate_limit", "rate_window_ms"].map(name => group[prefix + name])
  return [
    inFlight && say("limitedInFlight", { count: count(inFlight) }),
    rate && say("limitedRate", { count: count(rate), span: exactSpan(windowMs) }),
  ].filter(Boolean).join(" · ")
}

export function Reasons({ group, delayed }) {
  const [isBad, verdict] = verdictOf(group, delayed), drops = dropsOf(group), dead = group.dead_letters
  const [limits, tenantLimits] = ["", "tenant_"].map(prefix => limitsOf(group, prefix))
  return html`<div class=${"banner reasons " + (isBad || dead > 0 ? "bad" : "good")}>
    <p role="status"><b>${verdict}</b></p>
    ${dead > 0 && html`<p>${say("haveDied", { n: dead, count: count(dead) })}</p>`}
    ${limits && html`<p class="limits">${limits}</p>`}
    ${tenantLimits && html`<p class="limits">${say("eachTenant", { limits: tenantLimits })}</p>`}
    ${group.busy_key !== undefined && html`<p>
      ${say("busyKey", { n: group.parked, count: count(group.parked) })} <bdi>${group.busy_key}</bdi></p>`}
    ${drops.length > 0 && html`<p class="drops">${say("droppedJobs")}${" "}
      ${drops.map(([reason, n]) => `${say("drop_" + reason)} (${count(n)})`).join(" · ")}</p>`}</div>`
}
