/* Finds a job of a group by its id, or by the application's name for it, and cancels it. */
import { html, useState } from "../preact.js"
import { Problem, call } from "../net/api.js"
import { confirmFirst } from "../ui/dialog.js"
import { JobState } from "./operate_jobs.js"
import { getExact } from "./operate_message.js"
import { pathOf } from "./operate_parts.js"
import { Name, Refusal } from "./operate_topic.js"
import { complain, tell, useSubmit } from "../ui/parts.js"
import { say } from "../words.js"

const UNFINISHED = ["delayed", "ready", "parked", "waiting", "in_flight"]
const STARTED = ["in_flight", "done", "dead", "moved"] // in the group that got furthest

async function idOf(topic, { job, unique_id, tenant, key }) {
  if (Boolean(job.trim()) === Boolean(unique_id)) throw new Problem({ detail: say("idOrName") })
  if (!unique_id) return job.trim()
  const query = Object.entries({ unique_id, tenant, key }).filter(([, value]) => value)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&")
  const { items: [message] } = await getExact(`${pathOf(topic)}/messages?${query}`)
  if (message?.unique_id !== unique_id) throw new Problem({ detail: say("noNamedJob") })
  return message.id
}

export function FindJob({ topic, group, changed }) {
  const [job, setJob] = useState(null), [isNamed, setNamed] = useState(false)
  const read = id => getExact(`${pathOf(topic, group)}/jobs/${encodeURIComponent(id)}`)
  const [busy, problem, submit] = useSubmit(async fields => {
    setJob(null)
    setNamed(Boolean(fields.unique_id))
    setJob(await read(await idOf(topic, fields)))
  })
  const act = async () => {
    const path = `${pathOf(topic)}/messages/${job.id}/cancel` + (isNamed ? "?by_name=true" : "")
    const { cancelled, state } = await call("POST", path)
    tell(say(!cancelled ? "cancelTooLate" : STARTED.includes(state) ? "startedJobCancelled" : "jobCancelled"))
    changed()
    await read(job.id).then(setJob, complain)
  }
  const cancel = () => confirmFirst({ title: say("cancelJob"), act,
    text: say(isNamed ? "cancelNamedText" : "cancelJobText", { id: job.id }) })
  return html`<section class="find-job"><h2>${say("findJob")}</h2><form onSubmit=${submit}>
    <${Name} name="job" label=${say("messageId")} pattern=" *[0-9]+-[0-9]+ *" />
    <${Name} name="unique_id" label=${say("jobName")} />
    <${Name} name="tenant" label=${say("jobNameTenant")} /><${Name} name="key" label=${say("jobNameKey")} />
    <${Refusal} problem=${problem} /><button class="second" disabled=${busy}>${say("showJob")}</button></form>
    ${job && html`<${JobState} job=${job} />`}
    ${UNFINISHED.includes(job?.state) && html`<button type="button" class="second bad cancel-job" onClick=${cancel}>
      ${say("cancelJob")}</button>`}</section>`
}
