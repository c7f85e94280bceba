/* A community's audit log. */
import { html, useEffect, useState } from "../preact.js"
import { call } from "../net/api.js"
import { inFull, past } from "../ui/dates.js"
import { Empty, Name, Waiting } from "../ui/parts.js"
import { explain, knows, say } from "../words.js"
import "./community_words.js"

function Line({ line: { action, by, target, detail, created_at } }) {
  const key = "audit_" + action.replace(".", "_"), at = new Date(created_at)
  return html`<li><div><b><${Name}>${by ?? say("deletedUser")}<//></b> ${knows(key) ? say(key) : action}
      <p class="hint" dir="auto">${[target, detail].filter(Boolean).join(" · ")}</p></div>
    <time datetime=${created_at} title=${inFull(at)}>${past(at)}</time></li>`
}

export function View({ space }) {
  const [{ lines, cursor, problem }, setState] = useState({})
  const query = new URLSearchParams({ limit: 50, ...(cursor && { cursor }) })
  const load = () => call("GET", `/spaces/${space.id}/audit?${query}`)
    .then(({ items, next_cursor }) => setState({ lines: [...lines ?? [], ...items], cursor: next_cursor }),
      problem => setState({ problem }))
  useEffect(() => { load() }, [])
  if (problem) return html`<${Empty} title=${explain(problem)} />`
  if (!lines) return html`<${Waiting} />`
  if (lines.length === 0 && !cursor) return html`<${Empty} title=${say("noAuditLines")} />`
  return html`<ol class="found audit">${lines.map(line => html`<${Line} key=${line.id} line=${line} />`)}</ol>
    ${cursor && html`<p><button type="button" class="second" onClick=${load}>${say("showMore")}</button></p>`}`
}
