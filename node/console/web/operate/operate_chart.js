/* Lines over time, drawn as SVG: one for each node. */
import { html, useState } from "../preact.js"
import { dueInWords, timeInWords } from "../ui/dates.js"
import { count } from "./operate_parts.js"
import { say } from "../words.js"

const WIDTH = 600, HEIGHT = 120, HALF_DAY_MS = 43200000

/** The next number that begins with 1, 2 or 5. */
function above(value) {
  const size = 10 ** Math.floor(Math.log10(value))
  return [1, 2, 5, 10].find(first => first * size >= value) * size
}

/** The line is broken where samples are missing, as they are while a node does not run. */
function path(points, x, y, stepMs) {
  let last = -Infinity, drawn = ""
  for (const [at, value] of points) {
    drawn += (at - last > 1.5 * stepMs ? "M" : "L") + x(at).toFixed(1) + " " + y(value).toFixed(1)
    if (at - last > 1.5 * stepMs) drawn += "h.1" // a single sample is a dot
    last = at
  }
  return drawn
}

/** lines: for each node [[milliseconds, value], …], oldest first. sum: what the nodes make together at a moment. href: where to look further.
 * none: what it means if all values are zero. */
export function Chart({ title, href, lines, from, to, stepMs, now, sum, none = say("chartNone"), format = count }) {
  const [at, setAt] = useState(null)
  const label = time => to - from > HALF_DAY_MS ? dueInWords({ at: new Date(time) }) : timeInWords(new Date(time))
  const x = time => (time - from) / (to - from) * WIDTH
  const most = above(Math.max(1, ...lines.flat().map(([, value]) => value))), y = value => HEIGHT - value / most * (HEIGHT - 4) - 2
  const point = event => {
    const { left, width } = event.currentTarget.getBoundingClientRect()
    setAt(from + Math.round((event.clientX - left) / width * (to - from) / stepMs) * stepMs)
  }
  const isNew = lines.every(points => points.length < 2)
  const why = isNew ? say("chartNew") : lines.flat().every(([, value]) => value === 0) && none
  const there = at && lines.flatMap(points => points.filter(([time]) => Math.abs(time - at) < stepMs / 2).map(([, value]) => value))
  return html`<figure class="chart">
    <figcaption>${href ? html`<a href=${href}>${title}</a>` : html`<span>${title}</span>`} <strong>${there?.length ? html`<small>${label(at)}</small> ${format(sum(there))}` : now}</strong></figcaption>
    <div onPointerMove=${point} onPointerLeave=${() => setAt(null)}>
      <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label=${title + ": " + now}>
        <path class="grid" d="M0 2H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT - 2}H${WIDTH}" />
        ${lines.map((points, n) => html`<path class=${"line-" + n % 6} d=${path(points, x, y, stepMs)} />`)}
        ${there?.length > 0 && html`<path class="cursor" d="M${x(at)} 0V${HEIGHT}" />`}
      </svg>${why ? html`<small class="why">${why}</small>` : html`<small class="top">${format(most)}</small>`}
    </div>
    <p class="axis"><small>${label(from)}</small><small>${label(to)}</small></p>
  </figure>`
}
