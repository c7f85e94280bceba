/* Queues: what waits in each group and for how long; the messages themselves; dead letters. */
import { html, useEffect, useRef, useState } from "../preact.js"
import { call } from "../net/api.js"
import { past } from "../ui/dates.js"
import { confirmFirst } from "../ui/dialog.js"
import { ChatPipeline } from "./operate_chat_pipeline.js"
import { Consumers, FindJob, GroupCharts, GroupSettings, LOOK_MS, NewGroup, PauseButton, Restrictions } from "./operate_jobs.js"
import { Message, getExact } from "./operate_message.js"
import { Table, count, span, useFresh } from "./operate_parts.js"
import { Schedules } from "./operate_schedules.js"
import { TakeJob } from "./operate_take.js"
import { GroupWebhook, NewTopic, NewWebhook, Publish, Settings, pathOf } from "./operate_topic.js"
import { Empty, Waiting, complain, tell } from "../ui/parts.js"
import { go, route, to } from "../ui/route.js"
import { explain, say } from "../words.js"

const LATE_MS = 60000 // so old, the oldest message is worth a look
const SHOWN = 20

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
  const [page, problem] = useFresh("/cluster/queues?limit=200" + (part && "&topic=" + encodeURIComponent(part)), LOOK_MS), rate = useRates(page?.items)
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
          <td class="number">${rate(one, "published")}</td><td class="number">${rate(one, "acked")}</td></tr>`)}<//>`}`
}

// ---- messages ----

function Erase({ topic, id, erased }) {
  const act = () => call("DELETE", `${pathOf(topic)}/messages/${id}?force=true`).then(erased)
  return html`<button type="button" class="quiet erase"
    onClick=${() => confirmFirst({ title: say("eraseMessage"), text: say("eraseMessageText", { id }), act })}>${say("eraseOne")}</button>`
}

/** The topic's delayed messages, or with `group` those that wait for a retry there. `known` is how many there are. */
function Delayed({ topic, group, known, again }) {
  const [page, , look] = useFresh(`${pathOf(topic)}/delayed-messages?limit=${SHOWN}` + (group ? "&group=" + encodeURIComponent(group) : ""), 4 * LOOK_MS, getExact)
  useEffect(() => { look() }, [known])
  return page?.items.length > 0 && html`<section class="delayed"><h2>${say(group ? "waitingMessages" : "delayedMessages", { count: count(known) })}</h2>
    <ol class="bodies">${page.items.map(message => html`<${Message} key=${message.id} message=${message}>
      <${Erase} topic=${topic} id=${message.id} erased=${again} /><//>`)}</ol></section>`
}

function Messages({ topic, from }) {
  const [state, setState] = useState({ items: [] })
  const load = from => getExact(`${pathOf(topic)}/messages?limit=${SHOWN}` + (from ? "&from=" + encodeURIComponent(from) : ""))
  useEffect(() => {
    let left = false
    load(from).then(page => left || setState(page), problem => left || complain(problem))
    return () => { left = true }
  }, [topic, from])
  const more = () => load(state.next_cursor).then(({ items, next_cursor }) => setState({ items: [...state.items, ...items], next_cursor }), complain)
  return state.items.length === 0 ? html`<p class="hint">${say("noMessagesKept")}</p>` : html`<ol class="bodies">${state.items.map(message => html`<${Message} key=${message.id} message=${message}>
      <${Erase} topic=${topic} id=${message.id} erased=${() => setState(now => ({ ...now, items: now.items.filter(one => one !== message) }))} /><//>`)}</ol>
    ${state.next_cursor && html`<button type="button" class="second" onClick=${more}>${say("showMore")}</button>`}`
}

function DeadLetters({ path, count: known, again }) {
  const [page, , look] = useFresh(`${path}/dead-letters?limit=${SHOWN}`, 4 * LOOK_MS, getExact)
  useEffect(() => { look() }, [known])
  const redrive = (body, n) => call("POST", path + "/dead-letters/redrive", body).then(() => {
    again()
    look()
    tell(say("redriven", { n }))
  }, complain)
  const drop = () => tell(say("deadDropped"), () => {}, () => call("DELETE", path + "/dead-letters").then(again, complain))
  const dropOne = id => confirmFirst({ title: say("dropOneDead"), text: say("dropOneDeadText", { id }), act: () => call("DELETE", `${path}/dead-letters/${id}`).then(again) })
  return page?.items.length > 0 && html`<section><h2>${say("deadLetters")}</h2>
    <p class="buttons"><button type="button" onClick=${() => redrive({ max: known }, known)}>${say("redriveAll")}</button>
      <button type="button" class="second" onClick=${drop}>${say("dropDead")}</button></p>
    <ol class="bodies">${page.items.map(message => html`<${Message} key=${message.id} message=${message}>
      <button type="button" class="quiet" onClick=${() => redrive({ ids: [message.id] }, 1)}>${say("redrive")}</button>
      <button type="button" class="quiet drop" onClick=${() => dropOne(message.id)}>${say("eraseOne")}</button><//>`)}</ol></section>`
}

// ---- one of them ----

const Figure = ({ name, children, late }) => html`<div class=${late ? "late" : ""}><dt>${name}</dt><dd>${children}</dd></div>`

function Group({ topic, name }) {
  const path = pathOf(topic, name), [group, problem, again] = useFresh(path, LOOK_MS), [shown, setShown] = useState(null)
  const [consumers, refusal, lookAtConsumers] = useFresh(path + "/consumers", LOOK_MS), upgrading = refusal?.code === "upgrading"
  useEffect(() => { if (group && !shown) setShown(group.oldest_id ?? "") }, [group]) // else the messages would run away under the reader
  if (!group) return problem ? html`<${Empty} title=${explain(problem)} />` : html`<${Waiting} />`
  const purge = () => tell(say("purged"), () => {}, () => call("POST", path + "/seek", { to: "end" }).then(again, complain))
  const changed = () => {
    again()
    lookAtConsumers()
  }
  const remove = () => tell(say("groupDeleted"), () => {}, () => call("DELETE", path).then(() => go(...base()), complain))
  return html`<dl class="figures"><${Figure} name=${say("depth")}>${count(group.depth)}<//>
      <${Figure} name=${say("oldest")} late=${group.oldest_age_ms > LATE_MS}>${group.oldest_age_ms ? span(group.oldest_age_ms) : "–"}<//>
      <${Figure} name=${say("inFlight")}>${count(group.in_flight)}<//><${Figure} name=${say("deadLetters")} late=${group.dead_letters > 0}>${count(group.dead_letters)}<//>
      <${Figure} name=${say("doneEver")}>${count(group.acked)}<//><${Figure} name=${say("lastActive")}>${past(new Date(group.active_at))}<//></dl>
    ${group.busy_key !== undefined && html`<p class="hint">${say("busyKey", { n: group.parked })} <bdi>${group.busy_key}</bdi></p>`}
    <${Restrictions} group=${group} /><${GroupCharts} group=${group} />
    <p class="buttons">${!upgrading && html`<${PauseButton} path=${path} group=${group} again=${again} />`}
      <button type="button" class="second" disabled=${group.depth === 0} onClick=${purge}>${say("purge")}</button>
      <button type="button" class="second" onClick=${remove}>${say("deleteGroup")}</button></p>
    ${upgrading ? html`<p class="hint upgrading">${say("jobsUpgrading")}</p>` : html`<${GroupSettings} path=${path} group=${group} again=${again} /><${FindJob} path=${path} />`}
    <${GroupWebhook} topic=${topic} group=${name} />
    ${consumers && html`<${TakeJob} path=${path} changed=${changed} /><${Consumers} page=${consumers} />`}
    ${group.waiting > 0 && html`<${Delayed} topic=${topic} group=${name} known=${group.waiting} again=${again} />`}
    <${DeadLetters} path=${path} count=${group.dead_letters} again=${again} />
    <section><h2>${say("oldestMessages")}</h2>${shown ? html`<${Messages} topic=${topic} from=${shown} />` : html`<p class="hint">${say("nothingWaits")}</p>`}</section>`
}

function Topic({ name }) {
  const [topic, problem, again] = useFresh(pathOf(name), LOOK_MS), [groups, , lookAtGroups] = useFresh(pathOf(name) + "/groups", LOOK_MS)
  const [sent, setSent] = useState(0)
  const published = () => {
    again()
    lookAtGroups()
    setSent(sent + 1)
  }
  if (!topic) return problem ? html`<${Empty} title=${explain(problem)} />` : html`<${Waiting} />`
  const purge = () => confirmFirst({ title: say("eraseAll"), text: say("eraseAllText"), act: () => call("POST", pathOf(name) + "/purge").then(published) })
  return html`<dl class="figures"><${Figure} name=${say("kept")}>${count(topic.messages)}<//><${Figure} name=${say("publishedEver")}>${count(topic.published)}<//></dl>
    ${groups?.items.length > 0 ? html`<ul class="lines">${groups.items.map(one => html`<li key=${one.group}><a href=${addressOf({ topic: name, group: one.group })}>
        <span class="gist">${say("group")} <b><bdi>${one.group}</bdi></b></span> <span>${backlogOf(one)}</span></a></li>`)}</ul>`
      : html`<p class="hint">${say("nobodyReads")}</p>`}
    <${Settings} topic=${topic} again=${again} gone=${() => go(...base())} /><${Publish} topic=${name} published=${published} />
    <${NewGroup} pathOf=${group => pathOf(name, group)} again=${lookAtGroups} /><${NewWebhook} topic=${name} again=${lookAtGroups} />
    <p class="buttons"><button type="button" class="second erase-all" disabled=${topic.messages + topic.delayed === 0} onClick=${purge}>${say("eraseAll")}</button></p>
    <${Schedules} topic=${name} />
    ${topic.delayed > 0 && html`<${Delayed} topic=${name} known=${topic.delayed} again=${again} />`}
    <section><h2>${say("oldestMessages")}</h2><${Messages} key=${sent} topic=${name} /></section>`
}

export function Queues({ at: [topic, group] }) {
  return !topic ? html`<${All} />` : html`<p class="path"><a href=${addressOf({})}>${say(base()[0] === "me" ? "ownTopics" : "queues")}</a> / ${group ? html`<a href=${addressOf({ topic })}><bdi>${topic}</bdi></a> / <bdi>${group}</bdi>` : html`<bdi>${topic}</bdi>`}</p>
    ${group ? html`<${Group} key=${topic + "/" + group} topic=${topic} name=${group} />` : html`<${Topic} key=${topic} name=${topic} />`}`
}
