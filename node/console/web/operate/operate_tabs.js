/* Tabs within a page. */
import { html, useState } from "../preact.js"
import { count } from "./operate_parts.js"

/** tabs: [{name, title, total, isLate, form, show}]. `show()` runs only for the chosen tab. A `form` stays in the page
 * while its tab is hidden, so that it keeps what was typed. */
export function Tabs({ label, tabs, first = tabs[0].name }) {
  const [chosen, choose] = useState(first)
  const button = ({ name, title, total, isLate }) => html`<button type="button" key=${name} name=${name}
    aria-pressed=${name === chosen} onClick=${() => choose(name)}>${title}
    ${total !== undefined && html` <small class=${isLate ? "late" : ""}>${count(total)}</small>`}</button>`
  const panel = ({ name, title, form, show }) => html`<div key=${name} class=${"tab-panel " + name}
    hidden=${name !== chosen}><h2 class="hidden">${title}</h2>${form}${name === chosen && show?.()}</div>`
  return html`<div><div class="page-tabs" role="group" aria-label=${label}>${tabs.map(button)}</div>
    ${tabs.map(panel)}</div>`
}
