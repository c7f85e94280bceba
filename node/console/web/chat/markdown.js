/* Markdown as chats use it. markdown-it parses; its tokens become elements, so no HTML is ever made from a string. */
import { html } from "../preact.js"
import { withFencesOnOwnLines } from "./fences.js"
import { dress } from "../ui/later.js"
import { isEmphasis, parser } from "./markdown_syntax.js"

await dress("markdown.css")

const DEEPEST = 20 // levels of elements; what is nested deeper is shown without its markup
const CONTEXT = 16 // characters before a mark that decide whether it is one
const HOST_CHARS = 253
const EMPHASES = ["strong", "em", "s"]
const ELEMENTS = [...EMPHASES, "p", "blockquote", "ul", "ol", "li", "a", "table", "thead", "tbody", "tr", "th", "td"]

const linkTo = (href, title) =>
  ({ href, title: title ? `${href}\n${title}` : href, target: "_blank", rel: "noopener noreferrer nofollow" })

/** A list item has the number or sign that was typed. expected: the number that the browser would give it. */
function itemAttributes({ info, markup }, expected) {
  const isUsual = info ? markup === "." && /^(0|[1-9]\d?)$/.test(info) : markup !== "+"
  if (!isUsual) return { style: { listStyle: `"${info}${markup} " ${info.length > 2 ? "inside" : "outside"}` } }
  return info && Number(info) !== expected ? { value: info } : {}
}

function attributes(token, parent) {
  if (token.tag === "ol") return { start: token.attrGet("start") ?? 1 }
  if (token.tag === "table") return { tabindex: 0 } // it may scroll
  if (token.attrGet("style")) return { style: { textAlign: token.attrGet("style").split(":")[1] } }
  if (token.tag === "li") {
    const found = itemAttributes(token, parent.next ?? Number(token.info))
    parent.next = found.style ? NaN : Number(token.info) + 1
    return found
  }
  return token.tag === "a" ? linkTo(token.attrGet("href"), token.attrGet("title")) : {}
}

/** Text in which www.example.org is a link. */
const withHosts = (text, words) => text.split(/(?<![^\s("'])(www\.[^\s.]+\.\S+)/i).flatMap((part, i) => {
  const host = i % 2 === 1 && parser.linkify.matchAtStart("https://" + part)?.raw.slice("https://".length)
  if (!host) return [words(part)]
  return [html`<a ...${linkTo(parser.normalizeLink("https://" + host))}>${host}</a>`, words(part.slice(host.length))]
})

function leaf(token, words, inLink) {
  if (token.type === "inline") return tree(token.children, words)
  if (token.type === "fence") {
    // One word after the fence may name a language, or be the code's first line. As a label it suits both.
    const head = token.info.trim() && token.info + "\n", isLabel = /^[\w+#-]{1,12}$/.test(head.trim())
    const code = (isLabel ? "" : head) + token.content.replace(/\n$/, "")
    return html`<pre tabindex="0">${isLabel && html`<small>${words(head)}</small>`}<code>${words(code)}</code></pre>`
  }
  if (token.type === "code_inline") return html`<code>${words(token.content)}</code>`
  return inLink ? words(token.content) : withHosts(token.content, words)
}

/** Whether the marks at these two tokens are shown as typed. */
function isLiteral(tokens, from, to, inside) {
  const { tag, markup } = tokens[from], text = i => tokens[i]?.type === "text" ? tokens[i].content : ""
  return EMPHASES.includes(tag) && !isEmphasis(markup, text(from - 1).slice(-CONTEXT), inside, text(to + 1))
}

/** Whether a link's label is blank, or has a word like an address other than its target or a parent of that. */
function hidesTarget(label, href) {
  const seen = label.normalize("NFKC").replace(/\p{Default_Ignorable_Code_Point}/gu, "").trim()
  const bare = address =>
    parser.normalizeLink(address).toLowerCase().replace(/^(?:https?:\/\/|mailto:)?(?:www\.)?|\/$/g, "")
  const isAddress = word => /:\/\/|\bwww\.|^(?:[^\s/]+\.\p{L}{2,}|\d+(?:\.\d+){3})\.?(?:[:/?#]\S*)?$/iu.test(word)
  const isTarget = word => ["/", "?", "#"].some(end => (bare(href) + end).startsWith(bare(word) + end))
  const words = seen.split(/\s+/).filter(word => !isTarget(word)).join(" ").match(/[\p{L}\d]\S*[\p{L}\d]/gu) ?? []
  return !seen || words.some(word => isAddress(word) && !isTarget(word))
}

/** A link's label with the letters and dots that touch it: [bank](…)[.example](…) reads as one address. */
function withNeighbours(line, from, to) {
  const border = /[^\p{L}\p{N}\p{M}\p{Default_Ignorable_Code_Point}.-]/u
  const split = (start, end) => line.substring(start, end).normalize("NFKC").split(border)
  return split(from - HOST_CHARS, from).at(-1) + line.slice(from, to) + split(to, to + HOST_CHARS)[0]
}

/** line: the text of the whole paragraph, in which the element's begins at `from`. */
function element({ token, children, text, from }, depth, parent, line) {
  if (token.hidden || depth > DEEPEST || !ELEMENTS.includes(token.tag)) return children.flat()
  const href = token.attrGet("href"), tag = token.tag === "th" && !text ? "td" : token.tag
  if (href === "") return ["[", children, "]()"] // handlers[name]()
  const labels = href && !token.markup ? [text, withNeighbours(line, from, from + text.length)] : []
  if (labels.some(label => hidesTarget(label, href))) {
    return html`<bdi>${children}</bdi> (<a ...${attributes(token)}>${href}</a>)`
  }
  const drawn = html`<${tag} ...${attributes(token, parent)}>${token.meta?.indent}${children}<//>`
  return token.markup === "autolink" && href.startsWith("mailto:") ? ["<", drawn, ">"] : drawn
}

function tree(tokens, words) {
  const open = [{ children: [], text: "" }], line = tokens.map(token => token.content).join("")
  let offset = 0
  tokens.forEach((token, at) => {
    offset += token.content.length
    if (token.nesting > 0) return open.push({ token, at, from: offset, children: [], text: "" })
    const closed = token.nesting < 0 && open.pop(), parent = open.at(-1)
    parent.text += closed ? closed.text : token.content
    if (!closed) parent.children.push(leaf(token, words, open.some(one => one.token?.tag === "a")))
    else if (isLiteral(tokens, closed.at, at, closed.text)) {
      parent.children.push([token.markup, closed.children, token.markup])
    } else parent.children.push(element(closed, open.length, parent, line))
  })
  return open[0].children
}

/** The elements of a text. words(text) draws what has no markup. isGenerated: a program has written it, so all of
 * Markdown's escapes apply. */
export function draw(text, words, isGenerated) {
  const source = withFencesOnOwnLines(text)
  const tokens = parser.parse(source, { isGenerated }), lines = source.split(/\r\n?|\n/)
  for (const token of tokens) { // Markdown drops the indentation of a paragraph's first line
    if (token.type !== "paragraph_open" || token.level > 0) continue
    token.meta = { indent: /^\s+/.exec(lines[token.map[0]])?.[0] }
  }
  // An empty code block, and "-" and ">" with nothing behind them, stay as typed.
  const isLost = token => token.type === "fence" && !token.content
  return tokens.some(token => token.content) && !tokens.some(isLost) && tokens.every(token => token.level < DEEPEST - 1)
    ? tree(tokens, words)
    : words(text)
}

function textOf(node) {
  if (Array.isArray(node)) return node.map(textOf).join("")
  return node?.props ? textOf(node.props.children) + (/^(?:p|li|pre|th|td)$/.test(node.type) ? " " : "") : (node || "")
}

/** What draw() shows, as a string. */
export const withoutMarkup = text => textOf(draw(text, part => part)).trim()
