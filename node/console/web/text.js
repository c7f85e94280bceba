/* Texts of messages: Markdown and mentions. Everything becomes text and elements, never HTML from a string. */
import { html } from "./preact.js"
import { user } from "./api.js"
import { Name } from "./parts.js"
import { store } from "./store.js"
import { say } from "./words.js"

const LONG = 1500 // characters; the rest is shown when asked for
const NAME = /<@([0-9a-f-]{36})>/
const MARKUP = /[*_`~[\\]|:\/\/|www\.|<[^@]|^\s*(?:[>+-]|\d+[.)])/im // other texts need no parser

/** markdown.js; null while it is not here. */
const parser = store(null)
let loading = null
function loadParser() {
  loading ??= import("./markdown.js").then(parser.set, problem => console.error(problem)) // texts stay as they were typed
}

/** A text with its mentions. */
const withNames = (text, names) => text.split(NAME).map((part, i) => i % 2 === 0 ? part
  : html`<span class=${part === user.get().id ? "at me" : "at"}><${Name}>${"@" + (names[part] ?? say("somebody"))}<//></span>`)

const namesIn = message => Object.fromEntries((message.mentions ?? []).map(one => [one.id, one.username]))

export function Text({ message, whole, showWhole }) {
  const { text } = message, cut = !whole && text.length > LONG
  const shown = cut ? text.slice(0, LONG) + "…" : text, names = namesIn(message), markdown = parser.use(), marked = MARKUP.test(shown)
  if (marked) loadParser()
  return html`<div class="text" dir="auto">${marked && markdown ? markdown.draw(shown, part => withNames(part, names), !!message.webhook) : withNames(shown, names)}
    ${cut && html`<button type="button" class="quiet wide" onClick=${showWhole}>${say("showAll")}</button>`}</div>`
}

/** The beginning of a text, without markup. */
export function Preview({ text }) {
  const shown = text.slice(0, LONG), markdown = parser.use(), marked = MARKUP.test(shown)
  if (marked) loadParser()
  return (marked && markdown ? markdown.withoutMarkup(shown) : shown).slice(0, 200)
}

/** The text as its author typed it, with names in place of ids. */
export const plain = message => message.text.replace(new RegExp(NAME, "g"), (all, id) => "@" + (namesIn(message)[id] ?? say("somebody")))
