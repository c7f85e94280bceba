/* The settings that are in force on the node that serves this page, and a test of its email. */
import { html, useState } from "../preact.js"
import { Problem, call } from "../net/api.js"
import { Table, nameOf, nodesOf, useFresh } from "./operate_parts.js"
import { Name, Refusal } from "./operate_topic.js"
import { Empty, Waiting, useEmailDelivery, useSubmit } from "../ui/parts.js"
import { explain, explainField, say } from "../words.js"

const LOOK_MS = 15000

function TestMail() {
  const [result, setResult] = useState(null), sendsMail = useEmailDelivery()
  const [busy, problem, submit] = useSubmit(async ({ to }) => {
    setResult(null)
    setResult(await call("POST", "/mails/test", { to }, {}, { mayRepeat: () => false }).catch(refusal => {
      throw refusal.code === "timeout" ? new Problem({ detail: say("testMailSilent") }) : refusal
    }))
  })
  if (sendsMail === undefined) return html`<${Waiting} />`
  return html`<form class="card test-mail" onSubmit=${submit}><h2>${say("testMail")}</h2>${!sendsMail
    ? html`<p>${say("noSmtp")}</p>`
    : html`<${Name} name="to" type="email" required label=${say("testMailTo")} error=${explainField(problem, "to")} />
      <${Refusal} problem=${problem} fields=${["to"]} />
      <p role="status" class=${result?.failure ? "error" : ""}>${result?.accepted ? say("testMailAccepted")
        : result && html`${say("testMailRefused")} <bdi lang="en">${result.failure}</bdi>`}</p>
      <button disabled=${busy}>${say("send")}</button>`}</form>`
}

export function NodeSettings() {
  const [page, problem] = useFresh("/cluster/settings", LOOK_MS)
  const [cluster, clusterProblem] = useFresh("/cluster", LOOK_MS)
  const [part, setPart] = useState(""), [showsAll, setShowsAll] = useState(false)
  if (!page) return problem ? html`<p class="error" role="alert">${explain(problem)}</p>` : html`<${Waiting} />`
  if (!cluster && !clusterProblem) return html`<${Waiting} />`
  const node = cluster && nodesOf(cluster).find(one => one.id === page.node) || { id: page.node }
  const isShown = one =>
    part ? `${one.name} ${one.description}`.toLowerCase().includes(part) : showsAll || !one.is_default
  const shown = page.settings.filter(isShown)
  const row = ({ name, value, description, is_default, reloadable }) => html`<tr key=${name + value}>
    <th scope="row" class="code">${name}</th>
    <td class="setting"><bdi class="code">${value}</bdi>
      ${is_default && html` <span class="badge">${say("settingDefault")}</span>`}
      ${reloadable && html` <span class="badge">${say("settingReloads")}</span>`}
      <br /><small lang="en">${description}</small></td></tr>`
  return html`<p class="hint">${say("settingsHint", { name: nameOf(node) })}</p>
    <div class="search"><input type="search" aria-label=${say("findSetting")} placeholder=${say("findSetting")}
        spellcheck=${false} autocapitalize="none"
        onInput=${event => setPart(event.target.value.trim().toLowerCase())} />
      <label class="choice"><input type="checkbox" onChange=${event => setShowsAll(event.target.checked)} />
        ${say("showDefaults")}</label></div>
    ${shown.length === 0 ? html`<${Empty} title=${say(part ? "noMatchingSettings" : "onlyDefaults")} />`
      : html`<${Table} label=${say("settings")} look="setting-table" heads=${[[say("name")], [say("settingValue")]]}>
        ${shown.map(row)}<//>`}
    <${TestMail} />`
}
