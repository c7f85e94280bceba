/* A group's backlog and rates: the server's last hour, continued with this page's own samples. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { call } from "../net/api.js"
import { Chart } from "./operate_chart.js"
import { LOOK_MS } from "./operate_jobs.js"
import { count } from "./operate_parts.js"
import { say } from "../words.js"

const MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS, SHORTEST_MS = 5 * MINUTE_MS

/** [{at, depth, acked, failed}], by the browser's clock, with rates per second. A hidden page takes no samples, so
 * this is read again when it returns. */
function useHistory(path) {
  const [history, setHistory] = useState([])
  useEffect(() => {
    const read = () => call("GET", path + "/history").then(({ date, sample_ms, samples }) => {
      const shift = Date.now() - Date.parse(date), seconds = sample_ms / 1000
      setHistory(samples.map(({ at, depth, acked, failed }) =>
        ({ at: Date.parse(at) + shift, depth, acked: acked / seconds, failed: failed / seconds })))
    }, () => {}) // the charts then begin now
    const readIfVisible = () => document.hidden || read()
    read()
    document.addEventListener("visibilitychange", readIfVisible)
    return () => document.removeEventListener("visibilitychange", readIfVisible)
  }, [path])
  return history
}

function useOwnSamples(group) {
  const kept = useRef([])
  if (kept.current.at(-1)?.group !== group) {
    const at = Date.now(), earlier = kept.current.filter(one => at - one.at < HOUR_MS && at - one.at > LOOK_MS / 5)
    const before = earlier.at(-1)
    const rate = counter => before && Math.max(0, counter(group) - counter(before.group)) * 1000 / (at - before.at)
    kept.current = [...earlier,
      { group, at, depth: group.depth, acked: rate(one => one.acked), failed: rate(one => one.redelivered + one.died) }]
  }
  return kept.current
}

export function GroupCharts({ path, group }) {
  const history = useHistory(path), own = useOwnSamples(group)
  const joint = history.at(-1)?.at ?? 0, to = Math.max(own.at(-1).at, joint)
  const samples = [...history, ...own.filter(one => one.at > joint)].filter(one => to - one.at <= HOUR_MS)
  const chart = (title, name) => {
    const points = samples.filter(one => one[name] !== undefined).map(one => [one.at, one[name]])
    return html`<${Chart} title=${say(title)} lines=${[points]} from=${Math.min(samples[0].at, to - SHORTEST_MS)}
      to=${to} stepMs=${MINUTE_MS} sum=${values => Math.max(...values)}
      now=${points.length > (name === "depth" ? 0 : 1) ? count(points.at(-1)[1]) : "…"} />`
  }
  return html`<div class="charts of-group">
    ${chart("jobs_ready", "depth")}${chart("isDone", "acked")}${chart("failsRate", "failed")}</div>`
}
