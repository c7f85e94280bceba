/* Configures markdown-it for a chat, where users paste code and paths without backticks: what is not clearly Markdown
 * stays as typed. */
import MarkdownIt from "../markdown_it.js"

const WORD = 256 // characters on each side of a backslash that can make it a part of a path

/* Without HTML, images and headings. Indented lines, "&amp;" and "[1]: …" stay as typed. */
export const parser = new MarkdownIt("zero", { linkify: true })
  .enable(["escape", "backticks", "emphasis", "strikethrough", "link", "autolink", "linkify"])
parser.validateLink = address => /^(?:https?:\/\/|mailto:)/i.test(address)
parser.normalizeLinkText = text => text // a link shows its host as it was typed
parser.linkify.set({ fuzzyLink: false, fuzzyEmail: false }) // README.md is no address

// ---- blocks ----

const lineAt = (state, line) => state.src.slice(state.bMarks[line] + state.tShift[line], state.eMarks[line])
const cellCount = line => line.trim().replace(/^\||\|$/g, "").split(/(?<!\\)\|/).length

/** Enables a block rule for the first lines that match. alt: the blocks that it can interrupt. */
function enableBlock(name, firstLine, alt) {
  const [rule] = new MarkdownIt("zero").enable(name).block.ruler.getRules("")
  const guarded = (state, line, ...rest) => firstLine.test(lineAt(state, line)) && rule(state, line, ...rest)
  parser.enable(name).block.ruler.at(name, guarded, { alt })
}
// Not a prompt, a redirection, a comparison or a smiley: ">>> a", ">/dev/null", ">= 5", ">:(".
enableBlock("blockquote", /^>(?:[\s\p{L}*_`[“«<]|$)/u, ["paragraph", "list"])
// Not a line of a crontab, or "- - -".
enableBlock("list", /^(?![*+-]\s+[*+-](?:\s|$)|\*(?:\s+[\d*][\d*/,-]*){3}\s)/, ["paragraph"])
// Not a compiler's underline: "~~~~^~~".
enableBlock("fence", /^(?:`|~~~ ?\w*\s*$)/, ["paragraph", "list"])
parser.enable("table")

// A quote ends with its last ">": the next line is the reply. A table, which consults the same rules, ends before a
// line with another number of cells, because Markdown drops the surplus.
parser.block.ruler.push("end_of_block", (state, line, last, isProbing) => {
  if (!isProbing || state.parentType !== "table") return isProbing
  return !lineAt(state, line).includes("|") || cellCount(lineAt(state, line)) !== cellCount(lineAt(state, line - 1))
}, { alt: ["blockquote"] })

// ---- marks within a line ----

/** Whether the backslash at `pos` stands before a mark that could be markup there, outside a path or a pattern. */
function isEscape(src, pos) {
  const before = src.slice(Math.max(0, pos - WORD), pos).split(/\s/).at(-1)
  const [after] = /^\S*/.exec(src.substr(pos, WORD))
  const isPath = /\\[\p{L}\p{N}\\]|[:.]\\[_*]\w|\/|\\\*\.\w/u.test(before + after) ||
    /[a-z\d]\\.[a-z\d]/i.test(before.slice(-1) + after.slice(0, 3))
  const mark = after[1]
  if (isPath || !mark) return false
  if ((pos === 0 || src[pos - 1] === "\n") && ">*+-".includes(mark)) return true
  if ("@#".includes(mark)) return /^..[\p{L}\p{N}]/u.test(after)
  if ("[]".includes(mark)) return /\]\((?:http|mailto)/i.test(src)
  return "*_`~".includes(mark) && /[\p{L}\p{N}]/u.test(before + after) && src.indexOf(mark) !== src.lastIndexOf(mark)
}

parser.inline.ruler.before("escape", "backslash", (state, silent) => {
  if (state.src[state.pos] !== "\\" || state.env.isGenerated || isEscape(state.src, state.pos)) return false
  if (!silent) state.pending += "\\"
  state.pos++
  return true
})

/** Whether a pair of marks clearly encloses words, given the texts around and between them. */
export function isEmphasis(mark, before, inside, after) {
  // A formula, a path or a name: 2*3*4, a/_b_.c, __init__.
  if (/[a-z\d/\\]\**$/i.test(before) || /^[./\\]\w/.test(after) || /^\/.*\/$/s.test(inside)) return false
  if (mark === "__" && /^\w+$|^\w+[(.,]\S/.test(inside)) return false
  // Two marks that belong to their surroundings: count(*), sum(*).
  if (!/[\p{L}\p{N}\p{So}]/u.test(inside) || /^[)\]},;]|[([{=]$/.test(inside)) return false
  if (/["']$/.test(before) && inside[0] === before.at(-1)) return false
  if (mark.length > 1) return true
  if (/\w\([^)]{0,200}$/.test(inside)) return false // _count(self, round_
  // Single marks are common in code, so they must stand as words do in a sentence: not a.*, "*a*" or f(*a*).
  return /(?:^|[\s\P{ASCII}])[(["']?$|\p{L}[-']$/u.test(before) &&
    /^[)\]"'.,:;!?]*(?:$|[\s\P{ASCII}])|^[-']\p{L}/u.test(after) && !/^(["'])\1$/.test(before.slice(-1) + after[0]) &&
    /^(?:[(["'@#]?[\p{L}\p{N}\P{ASCII}]|<[@#]|\$\d)/u.test(inside) &&
    !/[/\\|_-]$|\s\W$(?<![!?:\P{ASCII}])|=/u.test(inside)
}
