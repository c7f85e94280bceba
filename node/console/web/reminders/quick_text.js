/* What quick entry reads in a text besides its schedule: a list's name, several lines, and more than a title holds. */

const TITLE_MAX = 200
export const LINKS = /https?:\/\/\S+/g
const BULLET = /^(?:(?:[-*+•]|\d+[.)])\s+)?(?:\[ ?\]\s+)?/

/** The lines of a pasted text, without their bullets. */
export const linesOf = text => text.split(/[\r\n]+/).map(line => line.trim().replace(BULLET, "")).filter(Boolean)

const fits = text => [...text].length <= TITLE_MAX

/** {title, content?}. A text that is too long for a title loses nothing: its links go into the note, or all of it. */
export function titleAndNote(text) {
  if (fits(text)) return { title: text }
  const words = text.replace(LINKS, "").replace(/\s+/g, " ").trim()
  if (!words) return { title: text.split("/")[2].slice(0, TITLE_MAX) || "…", content: text }
  if (fits(words)) return { title: words, content: text.match(LINKS).join("\n") }
  return { title: [...words].slice(0, TITLE_MAX - 1).join("").replace(/ \S{0,30}$/, "") + "…", content: text }
}

/** {list, start, end} of the first "#name" that names one of the lists. A name may have spaces: the longest counts. */
export function findList(text, lists) {
  const longestFirst = [...lists].sort((a, b) => b.name.length - a.name.length)
  for (const { index: start } of text.matchAll(/(?<!\S)#/g)) {
    const rest = text.slice(start + 1)
    const list = longestFirst.find(({ name }) => /^[.,;:!?]?(?:\s|$)/.test(rest.slice(name.length)) &&
      name.localeCompare(rest.slice(0, name.length), undefined, { sensitivity: "base" }) === 0)
    if (list) return { list: list.id, start, end: start + 1 + list.name.length }
  }
  return null
}
