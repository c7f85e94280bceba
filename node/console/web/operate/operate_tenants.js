/* The tenants with the largest backlogs in a group. */
import { html, useState } from "../preact.js"
import { LOOK_MS } from "./operate_jobs.js"
import { Table, count, useFresh } from "./operate_parts.js"
import { explain, say } from "../words.js"

const SHOWN = 8

const row = ({ tenant, depth, waiting, in_flight, held_by }) => html`<tr key=${tenant}>
  <th scope="row"><bdi>${tenant}</bdi>${held_by && html`<small class="late">${say("at_" + held_by)}</small>`}</th>
  <td class="number">${count(depth + waiting)}</td><td class="number">${count(in_flight)}</td></tr>`

export function Tenants({ path, total }) {
  const [name, setName] = useState(""), filter = name && "&tenant=" + encodeURIComponent(name)
  const [page, problem] = useFresh(`${path}/tenants?limit=${SHOWN}${filter}`, LOOK_MS)
  const heads = [[say("tenant")], [say("depth"), "number"], [say("inFlight"), "number"]]
  return html`<section class="tenants"><h2>${say("largestTenants")}</h2>
    ${(total > SHOWN || name) && html`<input type="search" aria-label=${say("findTenant", { count: count(total) })}
      placeholder=${say("findTenant", { count: count(total) })} maxlength="128" spellcheck=${false}
      autocapitalize="none" value=${name} onInput=${event => setName(event.target.value)} />`}
    ${problem && html`<p class="error">${explain(problem)}</p>`}
    ${page?.items.length === 0 && html`<p class="hint">${say("nothingWaits")}</p>`}
    ${page?.items.length > 0 && html`<${Table} label=${say("largestTenants")} heads=${heads}>
      ${page.items.map(row)}<//>`}</section>`
}
