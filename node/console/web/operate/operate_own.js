/* The topics that the user owns, for someone who is no administrator: under Account, with the operators' views of a
 * topic. */
import "./operate_words.js"
import { html } from "../preact.js"
import { user } from "../net/api.js"
import { ignoreSecondClick } from "../ui/dialog.js"
import { dress } from "../ui/later.js"
import { Table, count, usePages } from "./operate_parts.js"
import { Queues, thenGo } from "./operate_queues.js"
import { NewTopic, useMayCreateTopics } from "./operate_topic.js"
import { Empty } from "../ui/parts.js"
import { route, to } from "../ui/route.js"
import { say } from "../words.js"

await dress("operate.css")

function Own() {
  const { items, footer } = usePages("/topics"),
    { id, role } = user.get(),
    mayCreate = useMayCreateTopics()
  const mayOpen = topic => role === "admin" || topic.owner === id // the list also has topics that name the user
  return html`${mayCreate ? html`<div class="search"><${NewTopic} open=${thenGo()} /></div>`
      : mayCreate === false && html`<p class="hint">${say("topicsRestricted")}</p>`}
    ${
      items?.length === 0
        ? html`<${Empty} title=${say("noTopics")}>${mayCreate && html`<p>${say("noTopicsNext")}</p>`}<//>`
        : items &&
          html`<${Table} label=${say("ownTopics")} heads=${[[say("topic")], [say("ownedBy")], [say("kept"), "number"]]}>
      ${items.map(
        topic => html`<tr key=${topic.name}><th scope="row">${mayOpen(topic) ? html`<a
          href=${to("me", "topics", topic.name)}><bdi>${topic.name}</bdi></a>` : html`<bdi>${topic.name}</bdi>`}</th>
        <td>${say(topic.owner === id ? "ownerYou" : "ownerOther")}</td><td class="number">
          ${topic.messages !== undefined && count(topic.messages)}</td></tr>`,
      )}<//>`
    }${footer}`
}

export function View() {
  const at = route.use().slice(2)
  return html`<div class="column operators" onClickCapture=${ignoreSecondClick}><h1>${say("ownTopics")}</h1>
    ${at.length > 0 ? html`<${Queues} at=${at} />` : html`<${Own} />`}</div>`
}
