/* A failover drill that can be watched: every node restarts, one after the other, as `belfry restart --all` does it, while this
 * page writes on. What is drawn are the page's own writes, and where it had to wait. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { call, renew } from "../net/api.js"
import { Dot, count, nameOf, nodesOf, span } from "./operate_parts.js"
import { complain } from "../ui/parts.js"
import { explain, say } from "../words.js"

const BETWEEN_MS = 40, ANSWER_MS = 2000, LOOK_MS = 200, OTHERS_MS = 30000, BACK_MS = 300000, LEAST_MS = 10000 // the drawing shows so much from the start on
const WIDTH = 1000, HEIGHT = 160

const pause = ms => new Promise(done => setTimeout(done, ms))
const now = () => performance.now()

// ---- the page's own writes ----

/** One attempt, without the patience of other calls: the drill measures it. */
async function attempt(method, path, body, headers) {
  await renew()
  const answer = await fetch("/v1" + path, { method, headers: { "Content-Type": "application/json", ...headers }, body: JSON.stringify(body), cache: "no-store", signal: AbortSignal.timeout(ANSWER_MS) })
  if (!answer.ok && answer.status !== 404 && answer.status !== 412) throw new Error(`${method} ${path}: ${answer.status}`)
  return { isGone: answer.status === 404, isRefused: answer.status === 412, content: (await answer.json()).content, tag: answer.headers.get("ETag")?.replace(/^W\//, "") }
}

async function retry(...request) {
  for (const end = now() + BACK_MS; ; await pause(BETWEEN_MS)) {
    try {
      return await attempt(...request)
    } catch (problem) {
      if (now() > end) throw problem
    }
  }
}

/** Changes a reminder again and again, and reads each write before the next one. A write's time is that of all its attempts, and of the read before it.
 * With If-Match, no write hides the loss of the one that was read, and an attempt that arrives twice or late changes nothing.
 * A refused write was not acknowledged: an earlier attempt has made it, or the user has edited the reminder. */
async function write(run) {
  const { id } = await call("POST", "/reminders", { title: say("drillReminder"), content: "0" }), path = "/reminders/" + id
  for (let last = 0, wasRefused = false; ; last++) {
    const from = now(), { isGone, content, tag } = await retry("GET", path)
    if (wasRefused && content === String(last - 1)) {
      last--
      run.writes.pop()
    } else if (content !== String(last)) run.lost++
    if (isGone) return
    if (run.over) break
    wasRefused = (await retry("PATCH", path, { content: String(last + 1) }, tag && { "If-Match": tag })).isRefused
    run.writes.push({ from, to: now() })
    await pause(BETWEEN_MS)
  }
  await call("DELETE", path)
}

// ---- the restarts ----

async function until(condition, ms) {
  for (const end = now() + ms; now() < end; await pause(LOOK_MS)) {
    const { nodes } = await call("GET", "/cluster"), found = condition(nodes)
    if (found) return found
  }
  return null
}

/** Tells the node to restart as soon as all others are ready; returns what was known of it. */
async function send(id) {
  for (const end = now() + OTHERS_MS; now() < end;) {
    const before = await until(nodes => nodes.every(node => node.id === id ? node.since : node.state === "up") && nodes.find(node => node.id === id), end - now())
    const goes = before && await call("POST", `/cluster/nodes/${id}/restart`).catch(problem => {
      if (problem.status !== 409) throw problem // another node has gone in between
    })
    if (goes) return before
  }
  throw new Error(say("othersMissing"))
}

async function restart(run, id) {
  const before = await send(id), away = { id, from: now() }
  run.away.push(away)
  const back = await until(nodes => nodes.find(node => node.id === id && node.state === "up" && node.since !== before.since), BACK_MS)
  if (!back) throw new Error(say("notBack", { name: nameOf(run.nodes.find(node => node.id === id)) }))
  away.to = now()
}

async function drill(run) {
  const writing = write(run)
  writing.catch(() => {}) // it is waited for below
  try {
    await pause(1000)
    for (const { id } of run.nodes) if (!run.stopped) await restart(run, id)
    await pause(1000)
  } finally {
    run.over = true
  }
  await writing
}

// ---- what there is to see ----

const longest = run => Math.max(0, ...run.writes.map(({ from, to }) => to - from))

function Drawing({ run, to }) {
  const all = Math.max(LEAST_MS, to - run.from), x = time => (time - run.from) / all * WIDTH
  const most = Math.max(200, longest(run)), y = ms => ms / most * (HEIGHT - 10)
  return html`<figure class="chart drill"><figcaption>${say("drillWrites")} <strong>${say("longestPause", { span: span(longest(run)) })}</strong></figcaption>
    <div><svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label=${say("longestPause", { span: span(longest(run)) })}>
        ${run.away.map(({ id, from, to: back = to }) => html`<rect class=${"line-" + run.nodes.findIndex(node => node.id === id) % 6} x=${x(from)} width=${Math.max(1, x(back) - x(from))} height=${HEIGHT} />`)}
        <path class="writes" d=${run.writes.map(({ from, to }) => `M${x(from).toFixed(1)} ${HEIGHT}v-${Math.max(2, y(to - from)).toFixed(1)}H${x(to).toFixed(1)}V${HEIGHT}`).join("")} />
      </svg><small class="top">${span(most)}</small></div>
    <p class="axis"><small>0</small><small>${span(all)}</small></p></figure>
    <ul class="nodes">${run.nodes.map((node, n) => {
      const away = run.away.find(({ id }) => id === node.id)
      return html`<li><${Dot} n=${n} /><bdi>${nameOf(node)}</bdi> ${!away ? say("waitsItsTurn") : away.to ? say("backAfter", { span: span(away.to - away.from) }) : say("restarting")}</li>`
    })}</ul>`
}

export function Drill() {
  const [run, setRun] = useState(null), [, drawn] = useState(0), current = useRef(null)
  const goes = run && !run.ended
  const begin = async () => {
    const nodes = nodesOf(await call("GET", "/cluster"))
    const next = current.current = { nodes, from: now(), writes: [], away: [], lost: 0 }
    setRun(next)
    await drill(next).catch(problem => { next.problem = problem })
    next.ended = now()
    drawn(next.ended)
  }
  useEffect(() => {
    if (!goes) return
    const timer = setInterval(() => drawn(now()), LOOK_MS)
    return () => clearInterval(timer)
  }, [goes])
  useEffect(() => () => { if (current.current) current.current.stopped = current.current.over = true }, []) // who leaves the view ends the drill behind the node at hand
  return html`<section class="card drill-start"><h2>${say("drillTitle")}</h2><p class="lead">${say("drillLead")}</p>
    <p class="buttons">${goes ? html`<button type="button" class="second" disabled=${run.stopped} onClick=${() => { run.stopped = true }}>${say("stopDrill")}</button>`
      : html`<button type="button" onClick=${() => begin().catch(complain)}>${say(run ? "drillAgain" : "startDrill")}</button>`}</p></section>
    <div role="status">${run?.ended && (run.problem && !run.lost ? html`<p class="error">${run.problem.code ? explain(run.problem) : run.problem.message}</p>`
      : html`<p class=${run.lost ? "banner bad" : "banner good"}>${say(run.lost ? "drillBad" : "drillGood", { lost: count(run.lost), n: run.away.length, count: count(run.writes.length), span: span(longest(run)) })}</p>`)}</div>
    ${run && html`<${Drawing} run=${run} to=${run.ended ?? now()} />`}`
}
