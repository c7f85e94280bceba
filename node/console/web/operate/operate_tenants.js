/* The tenants with the largest backlogs in a group, and those with their own settings. */
import { html, useState } from "../preact.js"
import { LOOK_MS, isPaused } from "./operate_jobs.js"
import { Table, count, useFresh, usePages } from "./operate_parts.js"
import { Cells, headsOf } from "./operate_states.js"
import { Name } from "./operate_topic.js"
import { useSubmit } from "../ui/parts.js"
import { explain, say } from "../words.js"

const SHOWN = 8, COUNTED = ["ready", "in_flight", "waiting"]

const Opener = ({ tenant, choose }) =>
  html`<button type="button" class="quiet" onClick=${() => choose(tenant)}><bdi>${tenant}</bdi></button>`

const row = ({ tenant, held_by, ...counts }, choose) => html`<tr key=${tenant}>
  <th scope="row"><${Opener} tenant=${tenant} choose=${choose} />
    ${held_by && html`<small class="late">${say("at_" + held_by)}</small>`}</th>
  <${Cells} of=${counts} states=${COUNTED} /></tr>`

export function Tenants({ path, total, choose }) {
  const [name, setName] = useState(""), filter = name && "&tenant=" + encodeURIComponent(name)
  const [page, problem] = useFresh(`${path}/tenants?limit=${SHOWN}${filter}`, LOOK_MS)
  const heads = [[say("tenant")], ...headsOf(COUNTED)]
  return html`<section class="tenants"><h2>${say("largestTenants")}</h2>
    ${(total > SHOWN || name) && html`<input type="search" aria-label=${say("findTenant", { count: count(total) })}
      placeholder=${say("findTenant", { count: count(total) })} maxlength="128" spellcheck=${false}
      autocapitalize="none" value=${name} onInput=${event => setName(event.target.value)} />`}
    ${problem && html`<p class="error">${explain(problem)}</p>`}
    ${page?.items.length === 0 && html`<p class="hint">${say("noTenantJobs")}</p>`}
    ${page?.items.length > 0 && html`<${Table} label=${say("largestTenants")} heads=${heads}>
      ${page.items.map(one => row(one, choose))}<//>`}</section>`
}

/** Opens any tenant, also one without jobs. */
export function TenantSettingsList({ path, choose }) {
  const { items, footer } = usePages(path + "/tenant-settings")
  const [, , submit] = useSubmit(async ({ tenant }) => choose(tenant))
  return html`<section class="tenants tenant-settings"><h2>${say("tenantsWithSettings")}</h2>
    ${items?.map(one => html`<p key=${one.tenant}><${Opener} tenant=${one.tenant} choose=${choose} />
      ${isPaused(one) && html` <small class="late">${say("at_tenant_paused")}</small>`}</p>`)}${footer}
    <form onSubmit=${submit}><${Name} name="tenant" label=${say("tenant")} required maxlength="128" />
      <button class="second">${say("openTenant")}</button></form></section>`
}
