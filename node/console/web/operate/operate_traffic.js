/* Charts of each node's requests, latency and errors over the last hour, day or week. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { call } from "../net/api.js"
import { Chart } from "./operate_chart.js"
import { count, span } from "./operate_parts.js"
import { Records } from "./operate_records.js"
import { complain } from "../ui/parts.js"
import { to } from "../ui/route.js"
import { say } from "../words.js"

const HOUR_MS = 3600000, LOOK_MS = 10000, STEPS_MIN = 30
/* By the API's name: [milliseconds, the logs' name] */
const RANGES = { hour: [HOUR_MS, "1h"], day: [24 * HOUR_MS, "1d"], week: [168 * HOUR_MS, "7d"] }

/** [by node: its samples by their time, the time between two]. Only new ones are requested. */
function useTraffic(range) {
  const known = useRef(new Map()), [{ stepMs }, setState] = useState({ stepMs: LOOK_MS })
  useEffect(() => {
    let newest = "", left = false
    const ask = async () => {
      const query = new URLSearchParams({ ...range !== "hour" && { range }, ...newest && { since: newest } })
      const { nodes, sample_ms } = await call("GET", "/cluster/traffic?" + query), since = Date.now() - RANGES[range][0]
      for (const { id, samples } of nodes) {
        const all = known.current.get(id) ?? new Map()
        for (const sample of samples) all.set(Date.parse(sample.at), sample)
        for (const at of all.keys()) if (at < since) all.delete(at)
        known.current.set(id, all)
        newest = samples.reduce((last, { at }) => at > last ? at : last, newest)
      }
      if (!left) setState({ stepMs: sample_ms })
    }
    ask().catch(complain)
    const timer = setInterval(() => document.hidden || ask().catch(() => {}), LOOK_MS)
    return () => {
      left = true
      clearInterval(timer)
    }
  }, [])
  return [known.current, stepMs]
}

const total = values => values.reduce((sum, value) => sum + value, 0), max = values => Math.max(0, ...values)

function Charts({ nodes, range }) {
  const [known, stepMs] = useTraffic(range), end = Date.now()
  const first = Math.min(...[...known.values()].flatMap(samples => [...samples.keys()]))
  const from = Math.max(end - RANGES[range][0], Math.min(first, end - STEPS_MIN * stepMs)) // a new cluster fills it too
  const lines = value => nodes.map(({ id }) =>
    [...known.get(id) ?? []].sort(([a], [b]) => a - b).map(([at, sample]) => [at, value(sample, at)]))
  const last = lines => lines.map(points => points.at(-1))
    .filter(point => point && end - point[0] < stepMs + 2 * LOOK_MS).map(([, value]) => value)
  const coveredMs = at => Math.max(LOOK_MS, Math.min(stepMs, end - at)) // the newest long sample is not complete
  const rates = lines((sample, at) => sample.requests * 1000 / coveredMs(at))
  const slowest = lines(sample => sample.p99_us / 1000), failed = lines(sample => sample.failed)
  const current = (lines, show) => last(lines).length > 0 ? show(last(lines)) : "?"
  const chart = { from, to: end, stepMs }
  return html`<div class="charts">
    <${Chart} ...${chart} title=${say("rate")} lines=${rates} sum=${total} none=${say("chartNoRequests")}
      now=${current(rates, values => count(total(values)))} />
    <${Chart} ...${chart} title=${say("latency")} href=${to("operate", "logs", "duration_ms>=1000")} lines=${slowest}
      sum=${max} format=${span} none=${say("chartNoRequests")}
      now=${current(slowest, values => max(values) > 0 ? span(max(values)) : "–")} />
    <${Chart} ...${chart} title=${say("failures")} href=${to("operate", "logs", "status>=500")} lines=${failed}
      sum=${total} now=${failed.flat().length > 0 ? count(total(failed.flat().map(([, value]) => value))) : "?"} />
  </div><${Records} known=${known} chart=${chart} />`
}

export function Traffic({ nodes }) {
  const [range, setRange] = useState("hour")
  const option = ([name, [, text]]) => html`<option value=${name}>${say("since_" + text)}</option>`
  return html`<div class="section-head"><h2>${say("overTime")}</h2>
    <select name="range" aria-label=${say("sinceWhen")} value=${range}
      onChange=${event => setRange(event.target.value)}>${Object.entries(RANGES).map(option)}</select></div>
    <${Charts} key=${range} nodes=${nodes} range=${range} />`
}
