/* The topics that the chat facade's messages pass: show and set. */
import { html, useState } from "../preact.js"
import { call } from "../net/api.js"
import { Table, count, useFresh } from "./operate_parts.js"
import { Field, Waiting, tell, useSubmit } from "../ui/parts.js"
import { to } from "../ui/route.js"
import { explain, say } from "../words.js"
import "./operate_chat_pipeline_words.js"

const PATH = "/cluster/chat-pipeline", REFRESH_MS = 2000

const Stage = ({ stage, role }) => html`<tr>
  <th scope="row"><a href=${to("operate", "queues", stage.topic)}><bdi>${stage.topic}</bdi></a></th>
  <td class=${stage.problem ? "late" : ""}>${stage.problem ? say("stageUnusable") : role}</td>
  <td class="number">${count(stage.waiting)}</td>
  <td class=${"number " + (stage.dead_letters > 0 ? "late" : "")}>${count(stage.dead_letters)}</td></tr>`

const Stages = ({ pipeline: { stages, removed, delivery } }) => html`<${Table} label=${say("chatPipeline")}
    heads=${[[say("topic")], [say("stage")], [say("stageUnfinished"), "number"], [say("jobs_dead"), "number"]]}>
  ${stages.map((stage, i) => html`<${Stage} key=${stage.topic} stage=${stage} role=${i + 1} />`)}
  ${removed.map(stage => html`<${Stage} key=${stage.topic} stage=${stage} role=${say("stageRemoved")} />`)}
  <${Stage} stage=${delivery} role=${say("stageDelivery")} /><//>`

function Form() {
  const [pipeline, loadProblem, again] = useFresh(PATH, REFRESH_MS)
  const [busy, problem, submit] = useSubmit(async fields => {
    const topics = fields.pipeline_topics.split(/[\s,]+/).filter(Boolean), strict = Boolean(fields.strict)
    await call("PUT", PATH, { topics, ...strict !== Boolean(pipeline.strict) && { strict } })
    await again()
    tell(say("saved"))
  })
  if (!pipeline && !loadProblem) return html`<${Waiting} />`
  if (!pipeline) return html`<p class="error" role="alert">${explain(loadProblem)}</p>`
  const topics = pipeline.stages.map(stage => stage.topic).join(", ")
  const [refused] = problem?.errors ?? []
  const refusal = refused?.code === "topic_unsuitable" ? say("stageUnsuitable", { topic: refused.detail.split(":")[0] })
    : refused ? say("stagesInvalid") : problem && explain(problem)
  return html`<form onSubmit=${submit}>
    ${pipeline.incomplete && html`<p class="error" role="status">${say("pipelineIncomplete")}</p>`}
    <${Field} key=${topics} name="pipeline_topics" label=${say("pipelineTopics")} hint=${say("pipelineHint")}
      defaultValue=${topics} error=${refusal} autocomplete="off" autocapitalize="none" spellcheck=${false} />
    <label class="choice"><input key=${String(pipeline.strict)} type="checkbox" name="strict"
      defaultChecked=${pipeline.strict} /><span>${say("pipelineStrict")}</span></label>
    <p class="buttons"><button disabled=${busy}>${say("save")}</button></p></form>
    ${pipeline.delivery && html`<${Stages} pipeline=${pipeline} />`}`
}

export function ChatPipeline() {
  const [isOpen, setOpen] = useState(false)
  return html`<details class="card chat-pipeline" onToggle=${event => setOpen(event.currentTarget.open)}>
    <summary>${say("chatPipeline")}</summary>${isOpen && html`<${Form} />`}</details>`
}
