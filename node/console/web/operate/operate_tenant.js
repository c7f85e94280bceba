/* One tenant in a group: its jobs, its own limits, its pause, and erasing its jobs. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { call } from "../net/api.js"
import { purgeTenant } from "./operate_erase.js"
import { DeadLetters, Messages } from "./operate_job_lists.js"
import { LOOK_MS, PauseButton, isPaused } from "./operate_jobs.js"
import { pathOf, useFresh } from "./operate_parts.js"
import { STATES, titleOf } from "./operate_states.js"
import { Tabs } from "./operate_tabs.js"
import { Refusal } from "./operate_topic.js"
import { Field, tell, useSubmit } from "../ui/parts.js"
import { explain, explainField, say } from "../words.js"

/* [setting, text, milliseconds of the unit that the form shows] */
const LIMITS = [
  ["max_in_flight", "maxInFlight", 1],
  ["rate_limit", "rateLimit", 1],
  ["rate_window_ms", "rateWindowSeconds", 1000],
  ["max_backlog", "maxBacklog", 1],
]

function Limits({ path, settings, again }) {
  const [busy, problem, submit] = useSubmit(async fields => {
    const given = LIMITS.filter(([name]) => fields[name] !== "")
    await call("PUT", path + "&replace=true",
      Object.fromEntries(given.map(([name, , unit]) => [name, Math.round(Number(fields[name]) * unit)])))
    again()
    tell(say("saved"))
  })
  const number = ([name, text, unit]) => html`<${Field} name=${name} type="number" min="0" step=${unit > 1 ? "any" : 1}
    label=${say(text)} defaultValue=${name in settings ? settings[name] / unit : ""}
    error=${explainField(problem, name)} />`
  return html`<section><h2>${say("settings")}</h2><form onSubmit=${submit}>
    <p class="hint">${say("tenantLimitsHint")}</p>${LIMITS.map(number)}
    <${Refusal} problem=${problem} fields=${LIMITS.map(([name]) => name)} />
    <button disabled=${busy}>${say("save")}</button></form></section>`
}

/** counts: undefined while they are unknown. */
function jobTabs({ topic, group, tenant, filter, again }, counts) {
  const shared = { topic, again, version: `${counts?.depth} ${counts?.in_flight} ${counts?.waiting}` }
  const ofState = name => ({ name, title: titleOf(name), total: counts?.[STATES[name]],
    show: () => html`<${Messages} ...${shared} group=${group} list=${`/jobs?state=${name}&${filter}`} />` })
  return [
    ...["ready", "in_flight", "waiting"].map(ofState),
    { name: "delayed", title: say("delayedJobs"),
      show: () => html`<${Messages} ...${shared} list=${"/delayed-messages?" + filter} />` },
    { name: "dead", title: titleOf("dead"),
      show: () => html`<${DeadLetters} topic=${topic} group=${group} tenant=${tenant} again=${again} />` },
    ofState("done"),
  ].map(tab => ({ ...tab, name: "jobs-" + tab.name }))
}

export function Tenant({ topic, group, tenant, changed, close }) {
  const path = pathOf(topic, group), filter = "tenant=" + encodeURIComponent(tenant)
  const settingsPath = `${path}/tenant-settings?${filter}`, heading = useRef(null), [purges, setPurges] = useState(0)
  const [own, problem, readSettings] = useFresh(settingsPath, LOOK_MS)
  const [listed, , readCounts] = useFresh(`${path}/tenants?${filter}`, LOOK_MS)
  useEffect(() => { heading.current.focus() }, [tenant])
  const settings = own?.items[0] ?? {}, counts = listed && { depth: 0, in_flight: 0, waiting: 0, ...listed.items[0] }
  const hold = isPaused(settings) ? "tenant_paused" : counts?.held_by
  const again = () => Promise.all([readSettings(), readCounts(), changed()])
  const purge = () => purgeTenant(topic, tenant, () => again().then(() => setPurges(purges + 1)))
  return html`<div class="tenant"><div class="group-head">
      <h2 ref=${heading} tabindex="-1">${say("tenant")} <bdi>${tenant}</bdi></h2>
      <p class="buttons"><button type="button" class="second" onClick=${close}>${say("allTenants")}</button>
        ${own && html`<${PauseButton} path=${path} group=${settings} body=${{ tenant }} again=${again} />`}</p></div>
    ${problem && html`<p class="error" role="alert">${explain(problem)}</p>`}
    ${hold && html`<p class="late" role="status">${say("held_" + hold)}</p>`}
    <div class="beside">
      <${Tabs} key=${purges} label=${say("jobsByState")}
        tabs=${jobTabs({ topic, group, tenant, filter, again }, counts)} />
      <div class="aside">${own && html`<${Limits} path=${settingsPath} settings=${settings} again=${again} />`}
        <p class="buttons removal">
          <button type="button" class="second bad" onClick=${purge}>${say("purgeTenant")}</button></p>
      </div></div></div>`
}
