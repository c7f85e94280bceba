/* Queues: what waits in each group and for how long, and the page of a topic. */
import { html, useRef, useState } from "../preact.js"
import { call } from "../net/api.js"
import { confirmFirst } from "../ui/dialog.js"
import { ChatPipeline } from "./operate_chat_pipeline.js"
import { Group } from "./operate_group.js"
import { Messages } from "./operate_job_lists.js"
import { LOOK_MS, NewGroup } from "./operate_jobs.js"
import { Figure, Table, count, span, useFresh } from "./operate_parts.js"
import { LATE_MS } from "./operate_reasons.js"
import { Schedules } from "./operate_schedules.js"
import { Tabs } from "./operate_tabs.js"
import { NewTopic, NewWebhook, Publish, Settings, pathOf } from "./operate_topic.js"
import { Empty, Waiting } from "../ui/parts.js"
import { go, route, to } from "../ui/route.js"
import { explain, say } from "../words.js"

/** Owners of topics have these views under Account (operate_own.js). */
const base = () => route.get()[0] === "me" ? ["me", "topics"] : ["operate", "queues"]
const addressOf = ({ topic, group }) => to(...base(), ...[topic, group].filter(Boolean))

/** "3 waiting, the oldest for 2 min · 1 dead letter" */
const backlogOf = ({ depth, in_flight, waiting, dead_letters, oldest_age_ms, paused }) => [
  paused && say("isPaused"),
  depth > 0 && say(oldest_age_ms ? "waitsFor" : "waits", { n: depth, count: count(depth), span: span(oldest_age_ms ?? 0) }),
  in_flight + waiting > 0 && say("areInFlight", { count: count(in_flight + waiting) }),
  dead_letters > 0 && say("areDead", { n: dead_letters, count: count(dead_letters) }),
].filter(Boolean).join(" · ") || say("noBacklog")

// ---- all of them ----

/** The few that wait longest. */
export function Backlogs({ limit }) {
  const [page, problem] = useFresh("/cluster/queues?limit=" + limit, 2 * LOOK_MS)
  if (!page) return problem ? html`<p class="error">${explain(problem)}</p>` : html`<${Waiting} />`
  const waiting = page.items.filter(one => one.depth + one.in_flight + one.waiting + one.dead_letters > 0)
  return waiting.length === 0 ? html`<p class="hint">${say("nothingWaits")}</p>` : html`<ul class="lines">${waiting.map(one => html`
    <li key=${addressOf(one)}><a href=${addressOf(one)}><span class="gist"><bdi>${one.topic}</bdi>${one.group && html` · <bdi>${one.group}</bdi>`}</span>
      <span class=${one.oldest_age_ms > LATE_MS || one.dead_letters > 0 ? "late" : ""}>${backlogOf(one)}</span></a></li>`)}</ul>`
}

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

function All() {
  const [part, setPart] = useState("")
  const [page, problem, , more] = useFresh("/cluster/queues?limit=200" + (part && "&topic=" + encodeURIComponent(part)), LOOK_MS), rate = useRates(page?.items)
  const number = text => [text, "number"]
  return html`<div class="search"><input type="search" aria-label=${say("findTopic")} placeholder=${say("findTopic")} value=${part} maxlength="200" spellcheck=${false} autocapitalize="none" onInput=${event => setPart(event.target.value)} /></div>
    <${NewTopic} open=${name => go(...base(), name)} /><${ChatPipeline} />
    ${!page ? problem ? html`<p class="error" role="alert">${explain(problem)}</p>` : html`<${Waiting} />`
      : page.items.length === 0 ? html`<${Empty} title=${say("noTopics")}><p>${say("noTopicsNext")}</p><//>` : html`
      <${Table} label=${say("queues")} heads=${[[say("topic")], [say("group")], number(say("depth")), number(say("oldest")), number(say("inFlight")), number(say("deadLetters")), number(say("comesIn")), number(say("isDone"))]}>
        ${page.items.map(one => html`<tr key=${addressOf(one)}>
          <th scope="row"><a href=${addressOf(one)}><bdi>${one.topic}</bdi></a></th><td>${one.group ? html`<bdi>${one.group}</bdi>` : html`<span class="hint">${say("nobodyReads")}</span>`}</td>
          <td class="number">${count(one.depth)}</td><td class=${"number " + (one.oldest_age_ms > LATE_MS ? "late" : "")}>${one.oldest_age_ms > 0 && span(one.oldest_age_ms)}</td>
          <td class="number">${count(one.in_flight + one.waiting)}</td><td class=${"number " + (one.dead_letters > 0 ? "late" : "")}>${count(one.dead_letters)}</td>
          <td class="number">${rate(one, "published")}</td><td class="number">${rate(one, "acked")}</td></tr>`)}<//>${more}`}`
}

// ---- one of them ----

function Topic({ name }) {
  const [topic, problem, again] = useFresh(pathOf(name), LOOK_MS), [groups, , lookAtGroups, moreGroups] = useFresh(pathOf(name) + "/groups", LOOK_MS)
  const [sent, setSent] = useState(0)
  const published = () => {
    again()
    lookAtGroups()
    setSent(sent + 1)
  }
  if (!topic) return problem ? html`<${Empty} title=${explain(problem)} />` : html`<${Waiting} />`
  const purge = () => confirmFirst({ title: say("eraseAll"), text: say("eraseAllText"), act: () => call("POST", pathOf(name) + "/purge").then(published) })
  const list = (path, total) => html`<${Messages} key=${sent} topic=${name} list=${path} version=${total} again=${again} empty="noMessagesKept" />`
  const tabs = [
    { name: "retained", title: say("topicMessages"), total: topic.messages, show: () => list("/messages", topic.messages) },
    { name: "jobs-delayed", title: say("delayedJobs"), total: topic.delayed, show: () => list("/delayed-messages", topic.delayed) },
    { name: "add-group", title: say("newGroup"),
      form: html`<${NewGroup} pathOf=${group => pathOf(name, group)} again=${lookAtGroups} /><${NewWebhook} topic=${name} again=${lookAtGroups} />` },
    { name: "setup", title: say("settings"), form: html`<${Settings} topic=${topic} again=${again} gone=${() => go(...base())} />
      <p class="buttons removal"><button type="button" class="second erase-all" disabled=${topic.messages + topic.delayed === 0} onClick=${purge}>${say("eraseAll")}</button></p>` },
  ]
  return html`<dl class="figures"><${Figure} name=${say("kept")}>${count(topic.messages)}<//><${Figure} name=${say("publishedEver")}>${count(topic.published)}<//></dl>
    ${groups?.items.length > 0 ? html`<ul class="lines">${groups.items.map(one => html`<li key=${one.group}><a href=${addressOf({ topic: name, group: one.group })}>
        <span class="gist">${say("group")} <b><bdi>${one.group}</bdi></b></span> <span>${backlogOf(one)}</span></a>
        ${one.held_by && html`<p class="late held">${say("held_" + one.held_by)}</p>`}</li>`)}</ul>${moreGroups}`
      : html`<p class="hint">${say("nobodyReads")}</p>`}
    <div class="beside halves"><${Tabs} label=${say("topic")} tabs=${tabs} />
      <div class="aside"><${Schedules} topic=${name} /><${Publish} topic=${name} published=${published} /></div></div>`
}

export function Queues({ at: [topic, group] }) {
  return !topic ? html`<${All} />` : html`<p class="path"><a href=${addressOf({})}>${say(base()[0] === "me" ? "ownTopics" : "queues")}</a> / ${group ? html`<a href=${addressOf({ topic })}><bdi>${topic}</bdi></a> / <bdi>${group}</bdi>` : html`<bdi>${topic}</bdi>`}</p>
    ${group ? html`<${Group} key=${topic + "/" + group} topic=${topic} name=${group} gone=${() => go(...base())} />` : html`<${Topic} key=${topic} name=${topic} />`}`
}
