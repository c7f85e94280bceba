/* The cluster's users, chat messages and follows over time. */
import { html } from "../preact.js"
import { Chart } from "./operate_chart.js"
import { count } from "./operate_parts.js"
import { say } from "../words.js"

/** Each node counts the partitions that it leads, so only the sum means something. A moment is left out if a node of an
 * earlier release reported without counts, or if it is so recent that a node's sample may still be on its way. */
function totals(known, member) {
  const sums = new Map(), latest = []
  for (const samples of known.values()) {
    for (const [at, sample] of samples) sums.set(at, (sums.get(at) ?? 0) + sample[member])
    latest.push(Math.max(...samples.keys()))
  }
  const [newest, before] = [...sums.keys()].sort((a, b) => b - a)
  if (latest.includes(before)) sums.delete(newest)
  return [...sums].filter(([, sum]) => !Number.isNaN(sum)).sort(([a], [b]) => a - b)
}

/** known: by node, its samples by their time. chart: the time axis. */
export function Records({ known, chart }) {
  const one = (title, member) => {
    const points = totals(known, member)
    return html`<${Chart} ...${chart} title=${title} lines=${[points]} sum=${([value]) => value}
      now=${points.length > 0 ? count(points.at(-1)[1]) : "?"} />`
  }
  return html`<div class="charts records">
    ${one(say("accounts"), "accounts")}${one(say("chatMessages"), "chat_messages")}
    ${one(say("allFollows"), "follows")}</div>`
}
