/* Todoist's texts are Markdown, and a reminder's are plain. */
import { clockText } from "./import_alarms.js"

const LABEL = /(?:[^[\]\n]|\[[^[\]\n]{0,200}\]){1,500}/
const ADDRESS = /[a-z][a-z\d+.-]{1,30}:(?:[^\s()]|\([^\s()]{0,200}\)){1,4000}/
const LINK = new RegExp(`\\[(${LABEL.source})\\]\\((${ADDRESS.source})\\)`, "gi")
const BOLD = /(?<!\S)\*\*([^\s*](?:[^*\n]{0,500}[^\s*])?)\*\*(?![\p{L}\d*])/gu
const ATTACHMENT = /\[\[file (\{.{1,4000}?\})\]\]/g
const TIMESTAMP = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d[\d:.]*(?:Z|[+-]\d\d:?\d\d)$/i

/** {title, links: the addresses that it had} */
export function plainTitle(text) {
  const links = []
  const title = text.replace(LINK, (_, label, address) => {
    if (label !== address) links.push(address)
    return label
  })
  return { title: title.replace(BOLD, "$1"), links }
}

function attachmentOf(written, json) {
  try {
    const { file_name, file_url } = JSON.parse(json)
    return file_url ? [file_name, file_url].filter(Boolean).join(" ") : written
  } catch {
    return written
  }
}

export const plainNote = (text = "") => text.replace(ATTACHMENT, attachmentOf)
  .replace(LINK, (_, label, address) => label === address ? address : `${label} (${address})`)
  .replace(BOLD, "$1").trim()

/** A comment, with the day on which it was written. */
export function commentOf({ CONTENT, DESCRIPTION, DATE = "" }) {
  const at = TIMESTAMP.test(DATE) && Date.parse(DATE)
  const day = at > 0 ? clockText(at).slice(0, 10) : DATE.replace(/^(\d{4}-\d\d-\d\d)[T ]\d[\d:.]*$/, "$1")
  return [plainNote(CONTENT), plainNote(DESCRIPTION), day].filter(Boolean).join(" · ")
}
