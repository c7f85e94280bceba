/* Messages outside their channel: search results, mentions and pins. Each names its place, and leads there. */
import { html, useEffect, useMemo, useState } from "../preact.js"
import { dayInWords } from "../ui/dates.js"
import { Message } from "./message.js"
import { Empty, Name, Waiting, complain } from "../ui/parts.js"
import { nextPage, parseQuery } from "./search.js"
import { matcher } from "./search_marks.js"
import { title } from "./talks.js"
import { channelOf } from "./text.js"
import { communities, talks } from "./unread.js"
import { explain, say } from "../words.js"
import "./chat_words.js"

function Place({ message }) {
  const spaces = communities.use(), channel = channelOf(message.channel)
  const talk = talks.use()?.find(one => one.id === message.channel)
  if (channel) {
    const space = spaces.find(one => one.id === channel.space)
    return html`<${Name}>${"#" + channel.name}<//> · <${Name}>${space.name}<//> · `
  }
  return talk && html`<${Name}>${title(talk)}<//> · `
}

const marker = query => {
  const split = matcher(parseQuery(query).q)
  return text => split(text).map((part, i) => i % 2 === 1 ? html`<mark>${part}</mark>` : part)
}

function explainQuery(problem) {
  const code = problem.errors?.[0].code
  return code === "no_words" ? say("searchWords") : explain(problem)
}

/** query: of a search. address(message): where it is in its channel. */
export function View({ path, query, address, empty }) {
  const [state, setState] = useState({}), change = how => setState(now => ({ ...now, list: how(now.list) }))
  const drop = id => change(list => list.filter(one => one.id !== id))
  const put = message => change(list => list.map(one => one.id === message.id ? message : one))
  const mark = useMemo(() => query && marker(query), [query])
  const load = async cursor => {
    const page = await nextPage(path, query, cursor)
    setState(now => ({ list: [...(cursor ? now.list : []), ...page.items], cursor: page.cursor }))
  }
  useEffect(() => { load().catch(problem => setState({ problem })) }, [path])
  const { list, cursor, problem } = state
  if (problem) return html`<${Empty} title=${explainQuery(problem)} />`
  if (!list) return html`<${Waiting} />`
  if (list.length === 0 && !cursor) {
    const filter = query && parseQuery(query).unknownDay
    return html`<${Empty} title=${filter ? say("unknownDay", { filter }) : empty} />`
  }
  const row = message => html`<li key=${message.id}>
    <a class="day" href=${address(message)} title=${say("show")}>
      <p><${Place} message=${message} />${dayInWords(new Date(message.created_at))}</p></a>
    <${Message} message=${{ ...message, mark }} first=${true}
      tools=${{ put, drop, space: channelOf(message.channel)?.space }} /></li>`
  return html`<ol class="posts">${list.map(row)}</ol>${cursor && html`
    <button type="button" class="second" onClick=${() => load(cursor).catch(complain)}>${say("showMore")}</button>`}`
}
