/* What quick entry reads besides a schedule: a list, a member, several lines, and more than a title holds. */

const TITLE_MAX = 200
export const STEPS_MAX = 100, STEP_TEXT_MAX = 200
export const LINKS = /https?:\/\/\S+/g
const BULLET = /^(?:(?:[-*+•]|\d+[.)])\s+)?(?:\[ ?\]\s+)?/

/** The server refuses control characters in a one-line text, such as the tabs between a spreadsheet's cells. */
export const oneLine = text => text.replace(/[\p{Cc}\u2028\u2029]+/gu, " ").trim()

/** The lines of a pasted text, without their bullets. */
export const linesOf = text => text.split(/[\r\n]+/).map(line => oneLine(line).replace(BULLET, "")).filter(Boolean)

const fits = text => [...text].length <= TITLE_MAX

/** {title, content?}. A text that is too long for a title loses nothing: its links go into the note, or all of it. */
export function titleAndNote(typed) {
  const text = oneLine(typed)
  if (fits(text)) return { title: text }
  const words = text.replace(LINKS, "").replace(/\s+/g, " ").trim()
  if (!words) return { title: text.split("/")[2].slice(0, TITLE_MAX) || "…", content: text }
  if (fits(words)) return { title: words, content: text.match(LINKS).join("\n") }
  return { title: [...words].slice(0, TITLE_MAX - 1).join("").replace(/ \S{0,30}$/, "") + "…", content: text }
}

/** {id, start, end} of the first sign, such as "#", that one of these names follows: [{id, name}, …].
 * A name may have spaces: the longest counts. `sensitivity` is that of Intl.Collator. */
function findTag(text, sign, candidates, sensitivity) {
  const longestFirst = [...candidates].sort((a, b) => b.name.length - a.name.length)
  for (const { index: start } of text.matchAll(new RegExp("(?<!\\S)" + sign, "g"))) {
    const rest = text.slice(start + 1)
    const found = longestFirst.find(({ name }) => /^[.,;:!?]?(?:\s|$)/.test(rest.slice(name.length)) &&
      name.localeCompare(rest.slice(0, name.length), undefined, { sensitivity }) === 0)
    if (found) return { id: found.id, start, end: start + 1 + found.name.length }
  }
  return null
}

export const findList = (text, lists) => findTag(text, "#", lists, "base")

/** Its id is the username of the list's owner, or of a member who has joined. */
export function findMember(text, { owner, members = [] } = {}) {
  const names = [owner, ...members.filter(one => one.status === "member").map(one => one.username)]
  return findTag(text, "@", names.filter(Boolean).map(name => ({ id: name, name })), "accent")
}
