/* Turns the tasks that a reader has found into bodies for POST /reminders.
 * Nothing is guessed or dropped in silence: a value that belfry cannot hold goes into the note, in plain words if it is
 * understood, and the task gets a remark. What a program writes for most of its tasks gets one remark for the file.
 * Notes are the same in every language, because a second import compares them. */
import { STEPS_MAX, STEP_TEXT_MAX, oneLine, titleAndNote } from "./quick_text.js"
import { say } from "../words.js"
import "./import_words.js"

export const TASKS_MAX = 2000
const NOTE_BYTES_MAX = 65536, QUOTED_MAX = 120

/** A piece of a file, short enough for a message. */
export const excerpt = text => oneLine(text.length > QUOTED_MAX ? text.slice(0, QUOTED_MAX) + "…" : text)

export function checkCount(n) {
  if (n > TASKS_MAX) throw new Error(say("importTooMany", { n, max: TASKS_MAX }))
}

/** A reader may also set `parent`, a task, which need not be imported itself; `section`; `written`, the title as
 * the file has it; and `hasLooseDate`, if another copy of the file may give it another date. */
export class Task {
  labels = []
  links = [] // addresses that the title had
  notes = []
  remarks = []
  onFile = new Map() // the values of remarks on the file, by key
  fields = {} // further members of the body

  constructor(title) {
    this.title = oneLine(title)
  }

  remark(key, values) {
    this.remarks.push(say(key, values))
  }

  /** The file gets it once, with the number of tasks and the values of the first. */
  remarkOnFile(key, values = {}) {
    this.onFile.set(key, values)
  }

  keepInNote(text, reason = "importNoField") {
    this.notes.push(text)
    this.remark(reason, { text: excerpt(text) })
  }
}

export function fileRemarksOf(tasks) {
  const remarks = new Map()
  for (const [key, values] of tasks.flatMap(task => [...task.onFile])) {
    remarks.set(key, { ...values, ...remarks.get(key), n: (remarks.get(key)?.n ?? 0) + 1 })
  }
  return [...remarks].map(([key, values]) => say(key, values))
}

const textOf = ({ title, labels }) => [title || "…", ...labels.map(one => "@" + oneLine(one).replace(/\s+/g, "_"))]
  .join(" ")
const fitsStep = task => !task.notes.some(Boolean) && task.remarks.length === 0 &&
  Object.keys(task.fields).length === 0 && [...textOf(task)].length <= STEP_TEXT_MAX

export const joinNotes = notes => notes.filter(Boolean).join("\n").replace(/[^\P{Cc}\n\t]/gu, " ").trim()

function reminderOf(task, steps) {
  const { title, content: overflow } = titleAndNote(textOf(task)), { parent, section } = task
  const content = joinNotes([overflow, ...task.notes, ...new Set(task.links),
    parent && "Parent: " + excerpt(parent.title), section && "Section: " + section])
  if (!task.title) task.remark("importNoTitle")
  if (overflow) task.remark("importLongTitle")
  if (parent) task.remark("importOwnReminder", { title: excerpt(parent.title) })
  if (new TextEncoder().encode(content).length > NOTE_BYTES_MAX) throw new Error(say("importLongNote", { title }))
  return { body: { title, ...content && { content }, ...task.fields, ...steps.length > 0 && { steps } },
    remarks: [...new Set(task.remarks)], isSubtask: Boolean(parent), hasLooseDate: task.hasLooseDate,
    writtenTitle: titleAndNote(textOf({ ...task, title: oneLine(task.written ?? task.title) })).title }
}

/** [{body, remarks, isSubtask, hasLooseDate, writtenTitle}], in the order of the tasks.
 * A subtask that is only a title becomes a step of its nearest ancestor that is a reminder, whose note gets its links.
 * It may stand before its parent, and parents may form a cycle. */
export function remindersOf(tasks) {
  const unvisited = new Set(tasks), holders = new Map(), steps = new Map()
  const visit = task => {
    if (!unvisited.delete(task)) return
    visit(task.parent)
    const holder = holders.get(task.parent), isStep = holder && fitsStep(task) && steps.get(holder).length < STEPS_MAX
    holders.set(task, isStep ? holder : task)
    if (!isStep) return void steps.set(task, [])
    steps.get(holder).push({ text: textOf(task) })
    holder.links.push(...task.links)
    if (holder !== task.parent) holder.remark("importFlattened")
  }
  tasks.forEach(visit)
  return tasks.filter(task => steps.has(task)).map(task => reminderOf(task, steps.get(task)))
}
