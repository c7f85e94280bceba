/* Markdown as chats use it. markdown-it parses; its tokens become elements, so no HTML is ever made from a string. */
import MarkdownIt from "./markdown_it.js"
import { html } from "./preact.js"

const DEEPEST = 20 // levels of elements; what is nested deeper is shown without its markup
const WORD = 256 // characters on each side of a backslash that can make it a part of a path
const ELEMENTS = ["p", "blockquote", "ul", "ol", "li", "strong", "em", "s", "a"]

/* Without HTML, images, headings and tables. Indented lines, "&amp;" and "[1]: …" stay as typed. */
const parser = new MarkdownIt("zero", { linkify: true }).enable([
  "blockquote",
  "fence",
  "list",
  "escape",
  "backticks",
  "emphasis",
  "strikethrough",
  "link",
  "autolink",
  "linkify",
])
parser.validateLink = address => /^(?:https?:\/\/|mailto:)/i.test(address)
parser.normalizeLinkText = text => text // a link shows its host as it was typed
parser.linkify.set({ fuzzyLink: false, fuzzyEmail: false }) // README.md is no address
// A quote ends with its last ">": the next line is the reply.
parser.block.ruler.push("end_of_quote", (state, first, last, probing) => probing, { alt: ["blockquote"] })

// A backslash that a user has typed escapes only markup, and nothing in a path or a regular expression.
parser.inline.ruler.before("escape", "backslash", (state, silent) => {
  const { src, pos } = state
  if (src[pos] !== "\\" || state.env.isGenerated) return false
  const before = /\S*$/.exec(src.slice(Math.max(0, pos - WORD), pos))[0], after = /^\S*/.exec(src.substr(pos, WORD))[0]
  const isPath = /\\[\p{L}\p{N}\\]|[:.]\\[_*]\w|\//u.test(before + after) ||
    /[a-z\d]\\.[a-z\d]/i.test(before.slice(-1) + after.slice(0, 3))
  if (/^\\[*_`~>[\]@#+-]/.test(after) && !isPath) return false
  if (!silent) state.pending += "\\"
  state.pos++
  return true
})

const linkTo = href => ({ href, title: href, target: "_blank", rel: "noopener noreferrer nofollow" })

/** A list item has the number or sign that was typed. expected: the number that the browser would give it. */
function itemAttributes({ info, markup }, expected) {
  const isUsual = info ? markup === "." && /^(0|[1-9]\d?)$/.test(info) : markup !== "+"
  if (!isUsual) return { style: { listStyle: `"${info}${markup} " ${info.length > 2 ? "inside" : "outside"}` } }
  return info && Number(info) !== expected ? { value: info } : {}
}

function attributes(token, parent) {
  if (token.tag === "ol") return { start: token.attrGet("start") ?? 1 }
  if (token.tag === "li") {
    const found = itemAttributes(token, parent.next ?? Number(token.info))
    parent.next = found.style ? NaN : Number(token.info) + 1
    return found
  }
  return token.tag === "a" ? linkTo(token.attrGet("href")) : {}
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
    const head = /^[\w+#-]{0,12}$/.test(token.info.trim()) ? "" : token.info + "\n" // it names no language
    return html`<pre tabindex="0"><code>${words(head + token.content.replace(/\n$/, ""))}</code></pre>`
  }
  if (token.type === "code_inline") return html`<code>${words(token.content)}</code>`
  return inLink ? words(token.content) : withHosts(token.content, words)
}

/** Whether the emphasis between these two tokens is a part of a formula, a path or a name: 2*3*4, a/_b_.c, __init__. */
function isLiteral(tokens, from, to) {
  const { tag, markup } = tokens[from], text = i => tokens[i]?.type === "text" ? tokens[i].content : ""
  if (!["em", "strong", "s"].includes(tag)) return false
  return /[a-z\d/\\]\**$/i.test(text(from - 1)) || /^[./\\]\w/.test(text(to + 1)) ||
    (text(from + 1).startsWith("/") && text(to - 1).endsWith("/")) ||
    (markup === "__" && to === from + 2 && /^\w+$/.test(text(from + 1)))
}

function element({ token, children }, depth, parent) {
  if (token.hidden || depth > DEEPEST || !ELEMENTS.includes(token.tag)) return children.flat()
  return html`<${token.tag} ...${attributes(token, parent)}>${children}<//>`
}

function tree(tokens, words) {
  const open = [{ children: [] }]
  tokens.forEach((token, at) => {
    if (token.nesting > 0) return open.push({ token, at, children: [] })
    const closed = token.nesting < 0 && open.pop(), parent = open.at(-1)
    if (!closed) parent.children.push(leaf(token, words, open.some(one => one.token?.tag === "a")))
    else if (isLiteral(tokens, closed.at, at)) parent.children.push([token.markup, closed.children, token.markup])
    else parent.children.push(element(closed, open.length, parent))
  })
  return open[0].children
}

/** The elements of a text. words(text) draws what has no markup. isGenerated: a program has written it, so all of
 * Markdown's escapes apply. */
export function draw(text, words, isGenerated) {
  const tokens = parser.parse(text, { isGenerated }), lines = text.split(/\r\n?|\n/)
  // An empty code block, "-" and ">" with nothing behind them, and ">= 5", ">5" or ">:(" stay as typed.
  const isLost = token => token.type === "fence" ? !token.content
    : token.type === "blockquote_open" && /^\s*>[=:\d]/.test(lines[token.map[0]])
  return tokens.some(token => token.content) && !tokens.some(isLost) && tokens.every(token => token.level < DEEPEST - 1)
    ? tree(tokens, words)
    : words(text)
}

function textOf(node) {
  if (Array.isArray(node)) return node.map(textOf).join("")
  return node?.props ? textOf(node.props.children) + (/^(?:p|li|pre)$/.test(node.type) ? " " : "") : (node ?? "")
}

/** What draw() shows, as a string. */
export const withoutMarkup = text => textOf(draw(text, part => part)).trim()
