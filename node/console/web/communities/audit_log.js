/* A community's audit log. */
import { html } from "../preact.js"
import { inFull, past } from "../ui/dates.js"
import { Empty, Name, Waiting } from "../ui/parts.js"
import { useList } from "../ui/paged_list.js"
import { explain, knows, say } from "../words.js"
import "./community_words.js"

function Line({ line: { action, by, target, detail, created_at } }) {
  const key = "audit_" + action.replace(".", "_"), at = new Date(created_at)
  return html`<li><div><b><${Name}>${by ?? say("deletedUser")}<//></b> ${knows(key) ? say(key) : action}
      <p class="hint" dir="auto">${[target, detail].filter(Boolean).join(" · ")}</p></div>
    <time datetime=${created_at} title=${inFull(at)}>${past(at)}</time></li>`
}

export function View({ space }) {
  const [page, problem, , more] = useList(`/spaces/${space.id}/audit?limit=50`), lines = page?.items
  if (problem) return html`<${Empty} title=${explain(problem)} />`
  if (!lines) return html`<${Waiting} />`
  if (lines.length === 0 && !more) return html`<${Empty} title=${say("noAuditLines")} />`
  return html`<ol class="found audit">${lines.map(line => html`<${Line} key=${line.id} line=${line} />`)}</ol>
    ${more && html`<p>${more}</p>`}`
}
