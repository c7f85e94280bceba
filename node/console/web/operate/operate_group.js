/* The page of a consumer group. */
import { html, useState } from "../preact.js"
import { past } from "../ui/dates.js"
import { deleteGroup, purgeGroup } from "./operate_erase.js"
import { FindJob } from "./operate_find_job.js"
import { GroupCharts } from "./operate_group_charts.js"
import { DeadLetters, Messages } from "./operate_job_lists.js"
import { Consumers, GroupSettings, LOOK_MS, PauseButton } from "./operate_jobs.js"
import { Figure, Outdated, count, pathOf, useFresh } from "./operate_parts.js"
import { Reasons } from "./operate_reasons.js"
import { STATES, Tiles, hasJobs, titleOf } from "./operate_states.js"
import { Tabs } from "./operate_tabs.js"
import { TakeJob } from "./operate_take.js"
import { Tenant } from "./operate_tenant.js"
import { TenantSettingsList, Tenants } from "./operate_tenants.js"
import { GroupWebhook } from "./operate_webhook.js"
import { Empty, Waiting } from "../ui/parts.js"
import { explain, say } from "../words.js"

function jobTabs(topic, group, delayed, again) {
  const { group: name, dead_letters, delivered, acked } = group
  const ofTopic = (list, version) => html`<${Messages} topic=${topic} list=${list} version=${version} again=${again} />`
  const ofState = (state, more) => ({ name: state, title: titleOf(state), total: group[STATES[state]],
    show: () => html`<${Messages} topic=${topic} group=${name} list=${"/jobs?state=" + state}
      version=${`${group[STATES[state]]} ${delivered}`} again=${again} ...${more} />` })
  return [
    ofState("ready"),
    ofState("in_flight"),
    ofState("waiting"),
    { name: "delayed", title: say("delayedJobs"), total: delayed, show: () => ofTopic("/delayed-messages", delayed) },
    { name: "dead", title: titleOf("dead"), total: dead_letters, isLate: dead_letters > 0,
      show: () => html`<${DeadLetters} topic=${topic} group=${name} total=${dead_letters} again=${again} />` },
    ofState("done", { version: acked, empty: "noDoneJobs" }),
  ].map(tab => ({ ...tab, name: "jobs-" + tab.name }))
}

const Removal = ({ topic, group, again, gone }) => html`<p class="buttons removal">
  <button type="button" class="second" disabled=${!hasJobs(group)}
    onClick=${() => purgeGroup(topic, group.group, again)}>${say("purge")}</button>
  <button type="button" class="second bad" onClick=${() => deleteGroup(topic, group.group, gone)}>
    ${say("deleteGroup")}</button></p>`

export function Group({ topic, name, gone }) {
  const path = pathOf(topic, name), [group, problem, readGroup] = useFresh(path, LOOK_MS)
  const [consumers, , readConsumers, moreConsumers] = useFresh(path + "/consumers", LOOK_MS)
  const [counts, , readTopic] = useFresh(pathOf(topic), LOOK_MS)
  const [chosen, setChosen] = useState(null), choose = tenant => setChosen({ path, tenant })
  if (!group) return problem ? html`<${Empty} title=${explain(problem)} />` : html`<${Waiting} />`
  const again = () => Promise.all([readGroup(), readConsumers(), readTopic()])
  if (chosen?.path === path) {
    return html`<${Tenant} topic=${topic} group=${name} tenant=${chosen.tenant} changed=${again}
      close=${() => setChosen(null)} />`
  }
  const delayed = counts?.delayed, shared = { path, group, again }
  const tabs = [...jobTabs(topic, group, delayed, again), {
    name: "setup", title: say("settings"), form: html`<${GroupSettings} ...${shared} />`,
    show: () => html`<${TenantSettingsList} path=${path} choose=${choose} />
      <${GroupWebhook} topic=${topic} group=${name} />
      <${Removal} topic=${topic} ...${shared} gone=${gone} />`,
  }]
  return html`${problem ? html`<${Outdated} problem=${problem} />`
      : html`<${Reasons} group=${group} delayed=${delayed} />`}
    <${Tiles} of=${group} />
    <div class="group-head"><dl class="figures">
        <${Figure} name=${say("doneEver")}>${count(group.acked)}<//>
        <${Figure} name=${say("lastActive")}>${past(new Date(group.active_at))}<//></dl>
      <${PauseButton} ...${shared} /></div>
    <${GroupCharts} path=${path} group=${group} />
    <div class="beside"><${Tabs} label=${say("jobsByState")} tabs=${tabs} first=${tabs.find(tab => tab.total)?.name} />
      <div class="aside">
        ${group.tenants > 0 && html`<${Tenants} path=${path} total=${group.tenants} choose=${choose} />`}
        ${consumers && html`<${Consumers} page=${consumers} />${moreConsumers}`}
        <${FindJob} topic=${topic} group=${name} changed=${again} />
        ${consumers && html`<${TakeJob} path=${path} changed=${again} />`}</div></div>`
}
