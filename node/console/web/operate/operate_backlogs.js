/* The queue on the cluster's page: the jobs of all groups, and the groups that most need a look. */
import { html } from "../preact.js"
import { useFresh } from "./operate_parts.js"
import { STATES, Summary, Tiles, hasJobs, needsAttention } from "./operate_states.js"
import { Waiting } from "../ui/parts.js"
import { to } from "../ui/route.js"
import { explain, say } from "../words.js"

const LOOK_MS = 10000, GROUPS_MAX = 200, SHOWN = 5

/** {page, problem}. Counts that could not be renewed are unknown. The API lists a group whose jobs are all waiting or
 * in flight among the idle ones, so a short page would miss it. */
export function useBacklogs() {
  const [page, problem] = useFresh("/cluster/queues?limit=" + GROUPS_MAX, LOOK_MS)
  return problem ? { problem } : { page }
}

function totalOf(groups) {
  const sum = member => [member, groups.reduce((n, group) => n + group[member], 0)]
  return { ...Object.fromEntries(Object.values(STATES).map(sum)),
    oldest_age_ms: Math.max(0, ...groups.map(group => group.oldest_age_ms)) }
}

export const Totals = ({ page, problem }) => html`<section class="totals"><h2>${say("allJobs")}</h2>
  <${Tiles} of=${page && totalOf(page.items)} isPartial=${Boolean(page?.next_cursor)} unknown=${problem ? "?" : "…"} />
</section>`

function Groups({ items }) {
  const busy = items.filter(hasJobs).sort((a, b) => needsAttention(b) - needsAttention(a))
  if (busy.length === 0) return html`<p class="hint">${say(items.length > 0 ? "allJobsFinished" : "noTopicsYet")}</p>`
  const row = ({ topic, group }, i) => html`<li key=${topic + "/" + group}>
    <a href=${to("operate", "queues", ...[topic, group].filter(Boolean))}>
      <span class="gist"><bdi>${topic}</bdi>${group && html` · <bdi>${group}</bdi>`}</span>
      <${Summary} group=${busy[i]} /></a></li>`
  return html`<ul class="lines groups">${busy.slice(0, SHOWN).map(row)}</ul>
    ${busy.length > SHOWN && html`<p><a href=${to("operate", "queues")}>${say("showAll")}</a></p>`}`
}

export const Backlogs = ({ page, problem }) => html`<section class="card backlogs">
  <h2><a href=${to("operate", "queues")}>${say("backlogs")}</a></h2>
  ${problem ? html`<p class="error">${explain(problem)}</p>` : page ? html`<${Groups} items=${page.items} />`
    : html`<${Waiting} />`}</section>`
