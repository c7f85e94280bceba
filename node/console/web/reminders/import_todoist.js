/* Reads Todoist's CSV, also as a spreadsheet has saved it. */
import Papa from "../papaparse.js"
import { Task, checkCount, excerpt, fileRemarksOf, remindersOf } from "./import_tasks.js"
import { ALARM_COLUMNS, hasAlarm, readAlarms } from "./import_todoist_alarms.js"
import { dateOrderOf, readDate } from "./import_todoist_dates.js"
import { commentOf, plainNote, plainTitle } from "./import_todoist_text.js"
import { say } from "../words.js"

const DELIMITERS = [",", ";", "\t", "|"], HEADER_LINES_MAX = 100
/* All other columns go into the note. */
const READ = ["TYPE", "CONTENT", "DESCRIPTION", "PRIORITY", "INDENT", "DATE", "DATE_LANG", "TIMEZONE",
  ...ALARM_COLUMNS]
const DATES = ["DATE", "DEADLINE", "REMINDER_DATE"]
const IGNORED = ["AUTHOR", "DEADLINE_LANG", "IS_COLLAPSED"]

const columnOf = cell => cell.trim().toUpperCase().replace(/[\s-]+/g, "_")
const numberOf = cell => Number(cell.normalize("NFKC").replace(",", "."))

function findHeader(lines) {
  for (const [at, line] of lines.slice(0, HEADER_LINES_MAX).entries()) {
    for (const delimiter of DELIMITERS) {
      const columns = Papa.parse(line, { delimiter }).data[0]?.map(columnOf) ?? []
      if (columns.includes("TYPE") && columns.includes("CONTENT")) return { at, delimiter, columns }
    }
  }
  throw new Error(say("importUnknownFormat"))
}

/** [{n: as a spreadsheet numbers it, type, cells: those with a value, by column}], without empty rows. */
function rowsOf(text) {
  const lines = text.split("\n"), { at, delimiter, columns } = findHeader(lines)
  const twice = READ.find(name => columns.indexOf(name) !== columns.lastIndexOf(name))
  if (twice) throw new Error(say("importColumnTwice", { name: twice }))
  const { data, errors } = Papa.parse(lines.slice(at + 1).join("\n") + "\n", { delimiter, newline: "\n" })
  if (errors.length > 0) throw new Error(say("importBadQuotes", { n: at + 2 + errors[0].row }))
  return data.flatMap((values, i) => {
    const n = at + 2 + i, cells = {}
    for (const [column, value] of values.map(one => one.trim()).entries()) {
      if (!value) continue
      if (column >= columns.length) throw new Error(say("importExtraCells", { n }))
      const name = columns[column] || "#" + (column + 1)
      cells[name] = name in cells ? `${cells[name]}, ${value}` : value
    }
    return Object.keys(cells).length > 0 ? [{ n, type: cells.TYPE?.normalize("NFKC").toLowerCase(), cells }] : []
  })
}

function taskOf(cells, dates) {
  const { CONTENT = "", DESCRIPTION, PRIORITY = "4", INDENT = "1" } = cells, { title, links } = plainTitle(CONTENT)
  const task = Object.assign(new Task(title), { links, written: CONTENT })
  const priority = numberOf(PRIORITY.replace(/^p/i, ""))
  task.notes.push(plainNote(DESCRIPTION))
  task.indent = numberOf(INDENT) || 1
  if (isNaN(numberOf(INDENT))) task.keepInNote("INDENT: " + INDENT, "importNotUnderstood")
  if ([1, 2, 3].includes(priority)) task.labels.push("p" + priority)
  else if (priority !== 4) task.keepInNote("PRIORITY: " + PRIORITY, "importNotUnderstood")
  if (cells.DATE) readDate(task, cells, dates)
  for (const [name, value] of Object.entries(cells)) {
    if (READ.includes(name) || IGNORED.includes(name) || name === "DURATION_UNIT") continue
    task.keepInNote(`${name}: ${value} ${name === "DURATION" && cells.DURATION_UNIT || ""}`.trim())
  }
  return task
}

/** As readFile() returns it. savedAt: relative dates count from then. */
export function read(text, savedAt) {
  const rows = rowsOf(text), tasks = [], unused = new Set(), alarms = new Map()
  const dates = { savedAt, order: dateOrderOf(rows.flatMap(({ cells }) => DATES.map(name => cells[name]))) }
  let ancestors = [], section = null
  checkCount(rows.filter(row => row.type === "task").length)
  for (const row of rows) {
    const { type, cells } = row, texts = [cells.CONTENT, cells.DESCRIPTION, cells.DATE].filter(Boolean).join(" · ")
    if (type === "task") {
      const task = taskOf(cells, dates)
      ancestors = [...ancestors.filter(one => one.indent < task.indent), task]
      tasks.push(Object.assign(task, { parent: ancestors.at(-2), section: section?.texts }))
      alarms.set(task, { cells, rows: hasAlarm(cells) ? [cells] : [] })
      unused.delete(section)
    } else if (type === "reminder" && ancestors.length > 0) {
      alarms.get(ancestors.at(-1)).rows.push(cells)
    } else if (type === "section") {
      ancestors = []
      unused.add(section = { ...row, texts })
    } else if (type === "note" && ancestors.length > 0) {
      ancestors.at(-1).notes.push(commentOf(cells))
    } else if (type === "note" && texts) {
      tasks.push(Object.assign(new Task(excerpt(commentOf(cells))), { written: excerpt(texts) }))
      tasks.at(-1).keepInNote(commentOf(cells), "importLoneNote")
    } else if (type !== "meta" && type !== "type") { // the project's layout, or the header again
      unused.add(row)
      ancestors = [] // its comments and subtasks are not those of the task above
    }
  }
  checkCount(tasks.length)
  for (const [task, { cells, rows }] of alarms) readAlarms(task, cells, rows, dates)
  const remarks = [...unused]
    .map(({ n, cells }) => say("importNoTask", { n, text: excerpt(Object.values(cells).join(", ")) }))
  return { count: tasks.length, reminders: remindersOf(tasks), remarks: [...fileRemarksOf(tasks), ...remarks] }
}
