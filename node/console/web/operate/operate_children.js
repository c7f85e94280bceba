/* The dead children of one job, and the button that redrives only them and their dead descendants. */
import { html, useState } from "../preact.js"
import { call } from "../net/api.js"
import { pathOf } from "./operate_parts.js"
import { Refusal } from "./operate_topic.js"
import { tell, useSubmit } from "../ui/parts.js"
import { say } from "../words.js"

const SHOWN = 20, DEPTH_MAX = 32

/** Reads the child first: a topic that was created again may have another job under its id. A child whose own children
 * have failed would only die again, so they go first. Resolves to whether the child may yet succeed. */
async function repairChild({ topic, group, id }, parentId, depth, counts) {
  const path = pathOf(topic, group)
  const child = await call("GET", `${path}/jobs/${id}`).catch(problem => {
    if (problem.code !== "not_found") throw problem
  })
  if (child?.parent?.id !== parentId) return false
  if (child.finished && child.state !== "dead") return child.state === "done"
  if (await repairChildren(child, depth, counts)) {
    counts.postponed++
    return true
  }
  if (child.state !== "dead") return true
  const { count } = await call("POST", path + "/dead-letters/redrive", { ids: [id] })
  counts.redriven += count
  return count > 0
}

/** Resolves to whether one of the job's dead children may yet succeed. */
async function repairChildren({ id, dead_children: dead = [] }, depth, counts) {
  if (depth === DEPTH_MAX && dead.length > 0) {
    counts.tooDeep = dead[0]
    return true
  }
  let isInRepair = false
  for (const child of dead) isInRepair = await repairChild(child, id, depth + 1, counts) || isInRepair
  return isInRepair
}

export function DeadChildren({ job }) {
  const { state, dead_children: dead } = job, [rest, setRest] = useState({})
  const [busy, problem, submit] = useSubmit(async () => {
    const counts = { redriven: 0, postponed: 0 }
    await repairChildren(job, 0, counts)
    setRest(counts)
    tell(say("redriven", { n: counts.redriven }))
  })
  const hint = rest.tooDeep ? say("repairDeeper", rest.tooDeep)
    : rest.postponed > 0 ? say("repairAgain", { n: rest.postponed }) : state === "dead" && say("repairHint")
  return html`<li class="dead-children"><form onSubmit=${submit}>
    <p><b>${say("deadChildren", { n: dead.length })}</b></p>
    ${dead.slice(0, SHOWN).map(child => html`<p><small>${say("childIn", child)}</small></p>`)}
    ${dead.length > SHOWN && html`<p>…</p>`}
    <${Refusal} problem=${problem} /><button class="second" disabled=${busy}>${say("redriveChildren")}</button>
    ${hint && html`<p class="hint" role="status">${hint}</p>`}</form></li>`
}
