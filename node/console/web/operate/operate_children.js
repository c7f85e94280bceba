/* The dead children of one job, and the button that redrives only them. */
import { html } from "../preact.js"
import { call } from "../net/api.js"
import { Refusal, pathOf } from "./operate_topic.js"
import { tell, useSubmit } from "../ui/parts.js"
import { say } from "../words.js"

const SHOWN = 20

/** Reads the child first: a topic that was created again may have another job under its id. Resolves to 0 or 1. */
async function redrive({ topic, group, id }, parentId) {
  const path = pathOf(topic, group)
  const child = await call("GET", `${path}/jobs/${id}`).catch(problem => {
    if (problem.code !== "not_found") throw problem
  })
  if (child?.state !== "dead" || child.parent?.id !== parentId) return 0
  return (await call("POST", path + "/dead-letters/redrive", { ids: [id] })).count
}

export function DeadChildren({ job: { id, state, dead_children: dead } }) {
  const [busy, problem, submit] = useSubmit(async () => {
    let n = 0
    for (const child of dead) n += await redrive(child, id)
    tell(say("redriven", { n }))
  })
  return html`<li class="dead-children"><form onSubmit=${submit}>
    <p><b>${say("deadChildren", { n: dead.length })}</b></p>
    ${dead.slice(0, SHOWN).map(child => html`<p><small>${say("childIn", child)}</small></p>`)}
    ${dead.length > SHOWN && html`<p>…</p>`}
    <${Refusal} problem=${problem} /><button class="second" disabled=${busy}>${say("redriveChildren")}</button>
    ${state === "dead" && html`<p class="hint">${say("repairHint")}</p>`}</form></li>`
}
