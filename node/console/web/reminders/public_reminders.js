/* The open reminders that users have made public, to read. */
import { html, useEffect, useState } from "../preact.js"
import { call } from "../net/api.js"
import { Icon } from "../ui/icons.js"
import { Empty, Waiting, complain } from "../ui/parts.js"
import { When } from "./quick_entry.js"
import { Links, marked } from "./reminder_text.js"
import { say } from "../words.js"
import "./reminder_words.js"

function Pages({ words }) {
  const [page, setPage] = useState(null)
  const load = () => call("GET", "/reminders?" + new URLSearchParams({ scope: "public", completed: false, sort: "due",
    ...words && { q: words }, ...page && { cursor: page.next_cursor } }))
    .then(next => setPage({ ...next, items: [...page?.items ?? [], ...next.items] }), complain)
  useEffect(() => void load(), [])
  if (!page) return html`<${Waiting} />`
  if (page.items.length === 0) return html`<${Empty} title=${say(words ? "nothingFound" : "noReminders")} />`
  return html`<ul class="reminders public">${page.items.map(one => html`<li key=${one.id}><div class="summary">
      <div class="what"><span class="title" dir="auto">${marked(one.title, words)}</span>
        <span class="note" dir="auto">${marked(one.content, words)}</span>
        <span class="when"><${When} reminder=${one} /><bdi><${Icon} name="person" />${one.created_by}</bdi></span></div>
      <${Links} note=${one.title + " " + one.content} /></div></li>`)}</ul>
    ${page.next_cursor && html`<button type="button" class="second" onClick=${load}>${say("showMore")}</button>`}`
}

export const View = ({ words }) =>
  html`<p class="hint">${say("publicRemindersHint")}</p><${Pages} key=${words} words=${words} />`
