/* Queues: what waits in each group and for how long, and the page of a topic. */
import { html, useRef, useState } from "../preact.js"
import { ChatPipeline } from "./operate_chat_pipeline.js"
import { Create } from "./operate_create.js"
import { purgeTopic } from "./operate_erase.js"
import { Group } from "./operate_group.js"
import { Messages } from "./operate_job_lists.js"
import { LOOK_MS, NewGroup } from "./operate_jobs.js"
import { Figure, Outdated, Table, count, pathOf, span, useFresh } from "./operate_parts.js"
import { Schedules } from "./operate_schedules.js"
import { Cells, STATES, Stoppage, Summary, headsOf, isLate } from "./operate_states.js"
import { Tabs } from "./operate_tabs.js"
import { NewTopic, Publish, Settings } from "./operate_topic.js"
import { NewWebhook } from "./operate_webhook.js"
import { Empty, Waiting } from "../ui/parts.js"
import { goLater, route, to } from "../ui/route.js"
import { explain, say } from "../words.js"

/** Owners of topics have these views under Account (operate_own.js). */
const base = () => route.get()[0] === "me" ? ["me", "topics"] : ["operate", "queues"]
const addressOf = ({ topic, group }) => to(...base(), ...[topic, group].filter(Boolean))

/** goLater() within the queues. */
export function thenGo() {
  const go = goLater()
  return (...parts) => go(...base(), ...parts)
}

// ---- all of them ----

/** How often something happens in a second, from two looks at its counter. */
function useRates(items) {
  const looks = useRef([])
  if (items && looks.current.at(-1)?.items !== items) looks.current = [...looks.current, { items, at: Date.now() }].slice(-2)
  const [before, now] = looks.current
  return (one, counter) => {
    const earlier = now && before.items.find(other => other.topic === one.topic && other.group === one.group)
    return earlier ? count(Math.max(0, one[counter] - earlier[counter]) * 1000 / (now.at - before.at)) : "…"
  }
}

function Groups({ items, rate }) {
  const states = Object.keys(STATES), extra = text => [text, "number extra"]
  const heads = [[say("topic")], [say("group")], ...headsOf(states), [say("oldest"), "number"], extra(say("comesIn")), extra(say("isDone"))]
  const row = one => html`<tr key=${addressOf(one)}>
    <th scope="row"><a href=${addressOf({ topic: one.topic })}><bdi>${one.topic}</bdi></a></th>
    <td>${one.group ? html`<a href=${addressOf(one)}><bdi>${one.group}</bdi></a>` : html`<span class="hint">${say("nobodyReads")}</span>`}
      <${Stoppage} group=${one} /></td>
    <${Cells} of=${one} states=${states} />
    <td data-label=${say("oldest")} class=${"number " + (isLate(one) ? "late" : one.oldest_age_ms ? "" : "zero")}>${one.oldest_age_ms > 0 ? span(one.oldest_age_ms) : "–"}</td>
    <td class="number extra">${rate(one, "published")}</td><td class="number extra">${rate(one, "acked")}</td></tr>`
  return html`<${Table} label=${say("queues")} look="stacked" heads=${heads}>${items.map(row)}<//>`
}

function All() {
  const [part, setPart] = useState("")
  const [page, problem, , more] = useFresh("/cluster/queues?limit=200" + (part && "&topic=" + encodeURIComponent(part)), LOOK_MS), rate = useRates(page?.items)
  return html`<div class="search"><input type="search" aria-label=${say("findTopic")} placeholder=${say("findTopic")} value=${part} maxlength="200" spellcheck=${false} autocapitalize="none" onInput=${event => setPart(event.target.value)} />
      <${NewTopic} open=${thenGo()} /></div>
    ${page && html`<${Outdated} problem=${problem} />`}
    ${!page ? problem ? html`<p class="error" role="alert">${explain(problem)}</p>` : html`<${Waiting} />`
      : page.items.length > 0 ? html`<${Groups} items=${page.items} rate=${rate} />${more}`
        : part ? html`<${Empty} title=${say("noMatchingTopics")} />` : html`<${Empty} title=${say("noTopics")}><p>${say("noTopicsNext")}</p><//>`}
    <${ChatPipeline} />`
}

// ---- one of them ----

/** The way to a page, and what can be done there. */
const Head = ({ topic, group, children }) => html`<div class="section-head"><h2 class="path">
    <a href=${addressOf({})}>${say(base()[0] === "me" ? "ownTopics" : "queues")}</a> / ${group ? html`<a href=${addressOf({ topic })}><bdi>${topic}</bdi></a> / <bdi>${group}</bdi>` : html`<bdi>${topic}</bdi>`}</h2>
  ${children}</div>`

function TopicGroups({ topic, groups: [page, problem, again, more] }) {
  const row = one => html`<li key=${one.group}><a href=${addressOf({ topic, group: one.group })}>
      <span class="gist"><bdi>${one.group}</bdi></span> <${Summary} group=${one} /></a>
    ${one.held_by && html`<p class="late held">${say("held_" + one.held_by)}</p>`}</li>`
  return html`<section class="card topic-groups"><div class="section-head"><h2>${say("consumerGroups")}</h2><p class="buttons">
      <${Create} name="new-group" title=${say("newGroup")} Form=${NewGroup} pathOf=${group => pathOf(topic, group)} again=${again} />
      <${Create} name="new-webhook" title=${say("newWebhook")} Form=${NewWebhook} topic=${topic} again=${again} /></p></div>
    ${!page ? problem ? html`<p class="error">${explain(problem)}</p>` : html`<${Waiting} />`
      : page.items.length > 0 ? html`<ul class="lines groups">${page.items.map(row)}</ul>${more}` : html`<p class="hint">${say("noGroupsYet")}</p>`}</section>`
}

function Topic({ name }) {
  const [topic, problem, again] = useFresh(pathOf(name), LOOK_MS), groups = useFresh(pathOf(name) + "/groups", LOOK_MS), [, , lookAtGroups] = groups
  const [sent, setSent] = useState(0), leave = thenGo()
  const published = () => {
    again()
    lookAtGroups()
    setSent(n => n + 1)
  }
  if (!topic) return html`<${Head} topic=${name} />${problem ? html`<${Empty} title=${explain(problem)} />` : html`<${Waiting} />`}`
  const purge = () => purgeTopic(name, published)
  const list = (path, total, empty) => html`<${Messages} key=${sent} topic=${name} list=${path} version=${total} again=${again} empty=${empty} />`
  const tabs = [
    { name: "retained", title: say("topicMessages"), total: topic.messages, show: () => list("/messages", topic.messages, "noMessagesKept") },
    { name: "jobs-delayed", title: say("delayedJobs"), total: topic.delayed, show: () => list("/delayed-messages", topic.delayed, "noDelayedMessages") },
    { name: "setup", title: say("settings"), form: html`<${Settings} topic=${topic} again=${again} gone=${() => leave()} />
      <p class="buttons removal"><button type="button" class="second erase-all" disabled=${topic.messages + topic.delayed === 0} onClick=${purge}>${say("eraseAll")}</button></p>` },
  ]
  return html`<${Head} topic=${name}><${Create} isMain name="publish" title=${say("testMessage")} Form=${Publish} topic=${name} published=${published} /><//>
    <${Outdated} problem=${problem} />
    <dl class="figures"><${Figure} name=${say("kept")}>${count(topic.messages)}<//><${Figure} name=${say("publishedEver")}>${count(topic.published)}<//></dl>
    <${TopicGroups} topic=${name} groups=${groups} />
    <div class="beside"><${Tabs} label=${say("topic")} tabs=${tabs} /><div class="aside"><${Schedules} topic=${name} /></div></div>`
}

export function Queues({ at: [topic, group] }) {
  const leave = thenGo()
  return !topic ? html`<${All} />` : !group ? html`<${Topic} key=${topic} name=${topic} />`
    : html`<${Head} topic=${topic} group=${group} /><${Group} key=${topic + "/" + group} topic=${topic} name=${group} gone=${() => leave()} />`
}
