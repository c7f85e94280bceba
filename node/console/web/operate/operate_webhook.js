/* The webhook of a consumer group. */
import { html, useState } from "../preact.js"
import { call } from "../net/api.js"
import { past } from "../ui/dates.js"
import { confirmFirst } from "../ui/dialog.js"
import { FormButtons, changeOnly, createOnly } from "./operate_create.js"
import { LOOK_MS } from "./operate_jobs.js"
import { invalid } from "./operate_message.js"
import { pathOf, useFresh } from "./operate_parts.js"
import { Name, Refusal } from "./operate_topic.js"
import { Field, Share, Waiting, tell, useSubmit } from "../ui/parts.js"
import { explainField, say } from "../words.js"

const CONCURRENCY_DEFAULT = 10, CONCURRENCY_MAX = 256

const find = path => call("GET", path).catch(problem => problem.status === 404 ? null : Promise.reject(problem))

/** A webhook on a group that workers read would take their jobs, so that name is taken too. */
async function createWithGroup(path, body) {
  if (await find(path)) throw invalid("name", "nameIsTaken")
  return createOnly(path + "/webhook", body)
}

/** The webhook of a group. Without `group`: makes one, and with it the group. */
function WebhookForm({ topic, group, hook, saved, close }) {
  const [secret, setSecret] = useState(null)
  const shownConcurrency = hook?.concurrency ?? CONCURRENCY_DEFAULT
  const [busy, problem, submit] = useSubmit(async ({ url, concurrency, name = group }) => {
    /* An unchanged one is left out, because a cluster refuses the member until its upgrade is finished. */
    const body = { url, ...(Number(concurrency) !== shownConcurrency && { concurrency: Number(concurrency) }) }
    const path = pathOf(topic, name.trim())
    const made = await (hook ? changeOnly(path + "/webhook", { ...body, retry_ms: hook.retry_ms })
      : group ? createOnly(path + "/webhook", body, "url", "webhookExists") : createWithGroup(path, body))
    made.secret ? setSecret(made.secret) : tell(say("saved"))
    await saved()
    if (!made.secret) close?.()
  })
  const share = secret && html`<${Share} address=${secret} text=${say("webhookSecret")}
    close=${close ?? (() => setSecret(null))} />`
  if (share && close) return share
  return html`<form onSubmit=${submit}><div class="row">${!group && html`<${Name} name="name"
    label=${say("group")} required pattern=".*[^\\s.].*" error=${explainField(problem, "name")} />`}
      <${Name} name="url" type="url" label=${say("webhookUrl")} required defaultValue=${hook?.url}
        error=${explainField(problem, "url")} />
      <${Field} name="concurrency" type="number" min="1" max=${CONCURRENCY_MAX} required
        defaultValue=${shownConcurrency} label=${say("webhookConcurrency")}
        error=${explainField(problem, "concurrency")} /></div>
    <${Refusal} problem=${problem} fields=${["name", "url", "concurrency"]} />
    <${FormButtons} busy=${busy} text=${say(!group ? "create" : hook?.disabled_at ? "resumeWebhook" : "save")}
      close=${close} /></form>${share}`
}

export const NewWebhook = ({ topic, again, close }) => html`<div class="webhook">
  <p class="hint">${say("webhookHint")}</p>
  <${WebhookForm} topic=${topic} saved=${again} close=${close} /></div>`

function Webhook({ topic, group }) {
  const path = pathOf(topic, group) + "/webhook", [hook, problem, again] = useFresh(path, LOOK_MS, find)
  if (hook === undefined) return problem ? html`<${Refusal} problem=${problem} />` : html`<${Waiting} />`
  const remove = () => confirmFirst({ title: say("deleteWebhook"), done: say("deleted"),
    text: say("deleteWebhookText", { group, url: hook.url }), act: () => call("DELETE", path).then(again) })
  return html`<p class="hint">${say("webhookHint")}</p>${hook?.disabled_at && html`<p class="error">
    ${say("webhookDisabled")}</p>`}
    ${hook?.failure && html`<p class="error">${say("webhookFailed", { when: past(new Date(hook.failed_at)) })} <bdi
      lang="en">${hook.failure}</bdi></p>`}
    <${WebhookForm} topic=${topic} group=${group} hook=${hook} saved=${again} />
    ${hook && html`<p><button type="button" class="second bad" onClick=${remove}>
      ${say("deleteWebhook")}</button></p>`}`
}

export const GroupWebhook = props =>
  html`<section class="webhook"><h2>${say("groupWebhook")}</h2><${Webhook} ...${props} /></section>`
