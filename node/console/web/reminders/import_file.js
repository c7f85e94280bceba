/* Decodes a file of tasks, and hands it to the reader of its format, which loads on demand with its library. */
import { oneLine } from "./quick_text.js"
import { say } from "../words.js"
import "./import_words.js"

const MIB_MAX = 5
export const NAME_MAX = 100
const CALENDAR = /^\s*BEGIN:V(?:CALENDAR|TODO)\b/i

function decodeAs(encoding, bytes) {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return null
  }
}

/** Some programs fold a calendar's line within a character (RFC 5545, 3.1). */
function unfolded(bytes) {
  const text = Array.from(bytes, byte => String.fromCharCode(byte)).join("")
  return Uint8Array.from(text.replace(/\r?\n[ \t]/g, ""), one => one.charCodeAt(0))
}

function decode(bytes) {
  const utf16 = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2)]
  const text = decodeAs(utf16 ?? "utf-8", bytes)
  if (text !== null || utf16) return { text }
  const legacy = decodeAs("windows-1252", bytes), joined = CALENDAR.test(legacy) && decodeAs("utf-8", unfolded(bytes))
  return joined ? { text: joined } : { text: legacy, isLegacy: true }
}

/** {name: for its list, count: of tasks, reminders: [{body, remarks}], remarks: on the whole file}.
 * Throws an Error that names the cause if the file is unreadable or past a limit. */
export async function readFile(file) {
  if (file.size > MIB_MAX * 2 ** 20) throw new Error(say("importTooLarge", { n: MIB_MAX }))
  const { text, isLegacy } = decode(new Uint8Array(await file.arrayBuffer()))
  if (text?.startsWith("PK\x03\x04")) throw new Error(say("importArchive"))
  if (text === null || text.includes("\0")) throw new Error(say("importNotText"))
  if (!text.trim()) throw new Error(say("importEmpty"))
  const { read } = await (CALENDAR.test(text) ? import("./import_ical.js") : import("./import_todoist.js"))
  const found = read(text.replace(/\r{0,2}\n|\r/g, "\n"), new Date(file.lastModified))
  const name = oneLine(found.name ?? "") || oneLine(file.name.replace(/(?: \[\w{8,}\])?\.\w+$/, ""))
  if (isLegacy) found.remarks.unshift(say("importLegacyText"))
  return { ...found, name: [...name].slice(0, NAME_MAX).join("") }
}
