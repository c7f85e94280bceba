/* Managing a topic: making one, its settings and permissions, a test message, and the webhooks of its groups. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { Problem, call, random } from "../net/api.js"
import { past } from "../ui/dates.js"
import { Create, FormButtons } from "./operate_create.js"
import { FORMATS, checkDigits, contentOf } from "./operate_message.js"
import { Field, Share, Waiting, complain, tell, useSubmit } from "../ui/parts.js"
import { explain, explainField, say } from "../words.js"

/* [setting, text, milliseconds of the unit that the form shows] */
const NUMBERS = [
  ["visibility_ms", "visibilitySeconds", 1000],
  ["max_attempts", "maxAttempts", 1],
  ["retention_ms", "retentionHours", 3600000],
  ["result_retention_ms", "resultHours", 3600000],
  ["max_messages", "maxMessages", 1],
  ["dedup_window_ms", "dedupSeconds", 1000],
  ["backoff_ms", "backoffSeconds", 1000],
  ["backoff_jitter_percent", "jitterPercent", 1],
]
const PERMISSIONS = [
  ["publish", "mayPublish"],
  ["consume", "mayConsume"],
]

export const pathOf = (topic, group) =>
  `/topics/${encodeURIComponent(topic)}` + (group ? `/groups/${encodeURIComponent(group)}` : "")

/** In the server's words, which name the setting and the cause. */
export const Refusal = ({ problem, fields = [] }) =>
  problem &&
  !fields.some(name => explainField(problem, name)) &&
  html`<p class="error" role="alert">${problem.errors?.[0]?.detail ?? explain(problem)}</p>`

export const Name = props => html`<${Field} autocomplete="off" autocapitalize="none" spellcheck=${false} ...${props} />`

function TopicForm({ open, close }) {
  const [busy, problem, submit] = useSubmit(async ({ topic, partitions }) => {
    await call("PUT", pathOf(topic.trim()), { partitions: Number(partitions) }, { "If-None-Match": "*" }).catch(
      refusal => {
        throw [403, 412].includes(refusal.status) ? new Problem({ code: "taken", detail: say("topicExists") }) : refusal
      },
    )
    open(topic.trim())
  })
  return html`<form class="new-topic" onSubmit=${submit}>
    <div class="row"><${Name} name="topic" label=${say("name")} required pattern=".*[^\\s.].*" />
      <${Field} name="partitions" type="number" min="1" required defaultValue="1" label=${say("partitionCount")}
        hint=${say("cannotChange")} /></div>
    <${Refusal} problem=${problem} /><${FormButtons} busy=${busy} close=${close} /></form>`
}

export const NewTopic = ({ open }) =>
  html`<${Create} isMain name="new-topic" title=${say("newTopic")} Form=${TopicForm} open=${open} />`

/** What the user has changed: a setting that someone else has changed meanwhile stays. */
function changes(topic, fields) {
  const wanted = { overflow: fields.overflow }
  for (const [name, , unit] of NUMBERS) wanted[name] = Math.round(Number(fields[name]) * unit)
  for (const [name] of PERMISSIONS)
    wanted[name] = fields[name]
      .split(",")
      .map(one => one.trim())
      .filter(Boolean)
  const differs = ([name, value]) => String(value) !== String(topic[name] ?? 0)
  return Object.fromEntries(Object.entries(wanted).filter(differs))
}

export function Settings({ topic: current, again, gone }) {
  const [topic, setTopic] = useState(current),
    path = pathOf(topic.name),
    [sure, setSure] = useState(false)
  const [busy, problem, submit] = useSubmit(async fields => {
    const wanted = changes(topic, fields)
    await call("PATCH", path, wanted)
    setTopic({ ...topic, ...wanted })
    again()
    tell(say("saved"))
  })
  return html`<section class="topic-settings"><h2>${say("topicSettings")}</h2><form onSubmit=${submit}>
    <div class="settings">${NUMBERS.map(
      ([
        name,
        text,
        unit,
      ]) => html`<${Field} key=${name} name=${name} type="number" min="0" step=${unit > 1 ? "any" : 1} required
        label=${say(text)} defaultValue=${(topic[name] ?? 0) / unit} error=${explainField(problem, name)} />`,
    )}
      <${Field} as="select" name="overflow" label=${say("whenFull")}>${["reject", "drop_oldest"].map(
        value => html`
        <option value=${value} defaultSelected=${value === topic.overflow}>${say("overflow_" + value)}</option>`,
      )}<//>
      ${PERMISSIONS.map(
        ([
          name,
          text,
        ]) => html`<${Name} key=${name} name=${name} label=${say(text)} defaultValue=${topic[name].join(", ")}
        hint=${say("permissionHint")} error=${explainField(problem, name)} />`,
      )}</div>
    <${Refusal} problem=${problem} fields=${[...NUMBERS, ...PERMISSIONS].map(([name]) => name)} />
    <p class="buttons"><button disabled=${busy}>${say("save")}</button>
      <button type="button" class="second bad" onBlur=${() => setSure(false)}
        onClick=${event => (sure && event.detail < 2 ? call("DELETE", path).then(gone, complain) : setSure(true))}>
        ${say(sure ? "reallyDeleteTopic" : "deleteTopic")}</button></p></form></section>`
}

export function Publish({ topic, published, close }) {
  const isChosen = useRef(false)
  const guess = ({ target: { form, value } }) => {
    if (!isChosen.current) form.elements.format.value = /^\s*[[{]/.test(value) ? "json" : "text"
  }
  const [busy, problem, submit] = useSubmit(async ({ key, unique_id, ...fields }) => {
    const content = contentOf(fields)
    if (fields.format === "json") checkDigits(content.body)
    const { ids } = await call("POST", pathOf(topic) + "/messages", {
      messages: [{ ...content, ...(unique_id ? { unique_id } : { dedup_id: random() }), ...(key && { key }) }],
    })
    close()
    tell(say("publishedAs", { id: ids[0] }))
    published()
  })
  return html`<form class="publish" onSubmit=${submit}>
    <${Field} as="textarea" name="body" rows="3" required label=${say("messageBody")} hint=${say("testMessageHint")}
      spellcheck=${false} onInput=${guess} error=${explainField(problem, "message/body")} />
    <${Field} as="select" name="format" label=${say("bodyFormat")}
        onChange=${() => (isChosen.current = true)}>${FORMATS.map(
          name => html`<option value=${name}>${say("format_" + name)}</option>`,
        )}<//>
    <div class="row"><${Name} name="key" label=${say("keyIfWanted")} />
      <${Name} name="unique_id" label=${say("uniqueIdIfWanted")} /></div>
    <${Refusal} problem=${problem} fields=${["message/body"]} />
    <${FormButtons} busy=${busy} text=${say("publish")} close=${close} /></form>`
}

/** The webhook of a group. Without `group`: makes one, and with it the group. */
function WebhookForm({ topic, group, hook, saved, close }) {
  const [secret, setSecret] = useState(null)
  const [busy, problem, submit] = useSubmit(async ({ url, name = group }) => {
    const made = await call("PUT", pathOf(topic, name.trim()) + "/webhook", {
      url,
      ...(hook && { retry_ms: hook.retry_ms }),
    })
    made.secret ? setSecret(made.secret) : tell(say("saved"))
    saved(made)
    if (!made.secret) close?.()
  })
  const share = secret && html`<${Share} address=${secret} text=${say("webhookSecret")}
    close=${close ?? (() => setSecret(null))} />`
  if (share && close) return share
  return html`<form onSubmit=${submit}><div class="row">${!group && html`<${Name} name="name"
    label=${say("group")} required pattern=".*[^\\s.].*" />`}
      <${Name} name="url" type="url" label=${say("webhookUrl")} required defaultValue=${hook?.url}
        error=${explainField(problem, "url")} /></div>
    <${Refusal} problem=${problem} fields=${["url"]} />
    <${FormButtons} busy=${busy} text=${say(!group ? "create" : hook?.disabled_at ? "resumeWebhook" : "save")}
      close=${close} /></form>${share}`
}

export const NewWebhook = ({ topic, again, close }) => html`<div class="webhook">
  <p class="hint">${say("webhookHint")}</p>
  <${WebhookForm} topic=${topic} saved=${again} close=${close} /></div>`

function Webhook({ topic, group }) {
  const path = pathOf(topic, group) + "/webhook",
    [hook, setHook] = useState()
  useEffect(() => {
    call("GET", path).then(setHook, problem => (problem.status === 404 ? setHook(null) : complain(problem)))
  }, [])
  if (hook === undefined) return html`<${Waiting} />`
  return html`<p class="hint">${say("webhookHint")}</p>${hook?.disabled_at && html`<p class="error">
    ${say("webhookDisabled")}</p>`}
    ${hook?.failure && html`<p class="error">${say("webhookFailed", { when: past(new Date(hook.failed_at)) })} <bdi
      lang="en">${hook.failure}</bdi></p>`}
    <${WebhookForm} topic=${topic} group=${group} hook=${hook} saved=${setHook} />
    ${hook && html`<p><button type="button" class="second bad"
      onClick=${() => call("DELETE", path).then(() => setHook(null), complain)}>${say("deleteWebhook")}</button></p>`}`
}

export const GroupWebhook = props =>
  html`<section class="webhook"><h2>${say("groupWebhook")}</h2><${Webhook} ...${props} /></section>`
