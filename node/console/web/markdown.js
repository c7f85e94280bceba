/* Markdown as chats use it. markdown-it parses; its tokens become elements, so no HTML is ever made from a string. */
import MarkdownIt from "./markdown_it.js"
import { html } from "./preact.js"

const DEEPEST = 20 // levels of elements; what is nested deeper is shown without its markup
const ELEMENTS = ["p", "blockquote", "ul", "ol", "li", "strong", "em", "s", "a"]

/* Without HTML, images, headings and tables. Indented lines, "&amp;" and "[1]: …" stay as typed. */
const parser = new MarkdownIt("zero", { linkify: true }).enable([
  "blockquote",
  "fence",
  "list",
  "newline",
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

function attributes(token) {
  if (token.tag === "ol") return { start: token.attrGet("start") ?? 1 }
  const href = token.attrGet("href")
  return href ? { href, title: href, target: "_blank", rel: "noopener noreferrer nofollow" } : {}
}

function leaf(token, words) {
  if (token.type === "inline") return tree(token.children, words)
  if (token.type === "fence")
    return html`<pre tabindex="0"><code>${words(token.content.replace(/\n$/, ""))}</code></pre>`
  if (token.type === "code_inline") return html`<code>${words(token.content)}</code>`
  return token.tag === "br" ? "\n" : words(token.content)
}

function element({ token, children, inWord }, depth) {
  if (inWord) return [token.markup, children, token.markup] // 2*3*4
  if (token.hidden || depth > DEEPEST || !ELEMENTS.includes(token.tag)) return children.flat()
  return html`<${token.tag} ...${attributes(token)}>${children}<//>`
}

function tree(tokens, words) {
  const open = [{ children: [] }]
  tokens.forEach((token, i) => {
    if (token.nesting > 0)
      return open.push({
        token,
        children: [],
        inWord: token.tag === "em" && /[a-z\d]$/i.test(tokens[i - 1]?.content ?? ""),
      })
    const made = token.nesting < 0 ? element(open.pop(), open.length) : leaf(token, words)
    open.at(-1).children.push(made)
  })
  return open[0].children
}

/** The elements of a text. words(text) draws what has no markup. */
export function draw(text, words) {
  const tokens = parser.parse(text, {})
  // An empty code block, or "-" and ">" with nothing behind them, stay as typed.
  const isLost = token => token.type === "fence" && !token.content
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
