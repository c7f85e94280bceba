/* The open reminders that users have made public, to read. */
import { html } from "../preact.js"
import { Icon } from "../ui/icons.js"
import { Empty, Waiting } from "../ui/parts.js"
import { useList } from "../ui/paged_list.js"
import { When } from "./quick_entry.js"
import { Links, marked } from "./reminder_text.js"
import { explain, say } from "../words.js"
import "./reminder_words.js"

function Pages({ words }) {
  const query = new URLSearchParams({ scope: "public", completed: false, sort: "due", ...words && { q: words } })
  const [page, problem, , more] = useList("/reminders?" + query)
  if (!page) return problem ? html`<${Empty} title=${explain(problem)} />` : html`<${Waiting} />`
  if (page.items.length === 0 && !more) return html`<${Empty} title=${say(words ? "nothingFound" : "noReminders")} />`
  return html`<ul class="reminders public">${page.items.map(one => html`<li key=${one.id}><div class="summary">
      <div class="what"><span class="title" dir="auto">${marked(one.title, words)}</span>
        <span class="note" dir="auto">${marked(one.content, words)}</span>
        <span class="when"><${When} reminder=${one} /><bdi><${Icon} name="person" />${one.created_by}</bdi></span></div>
      <${Links} note=${one.title + " " + one.content} /></div></li>`)}</ul>
    ${more}`
}

export const View = ({ words }) =>
  html`<p class="hint">${say("publicRemindersHint")}</p><${Pages} key=${words} words=${words} />`
