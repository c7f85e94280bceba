/* Todoist's reminders, which are alarms here. Each is a row below its task, with the columns REMINDER_…. */
import { MINUTE_MS, keepAlarm, keepLaterAlarms, keepPlace, ringsAt, setAlert } from "./import_alarms.js"
import { Task } from "./import_tasks.js"
import { readDate } from "./import_todoist_dates.js"

export const ALARM_COLUMNS = ["REMINDER_TYPE", "REMINDER_OFFSET", "REMINDER_DATE", "REMINDER_DATE_LANG"]

const THOUSANDS = /[,.' ](?=\d{3}\b)/g // as a spreadsheet groups digits; an offset has no fraction

export const hasAlarm = cells => Boolean(cells.REMINDER_TYPE ?? cells.REMINDER_OFFSET ?? cells.REMINDER_DATE)

const typeOf = ({ REMINDER_TYPE, REMINDER_DATE }) =>
  REMINDER_TYPE?.normalize("NFKC").toLowerCase() ?? (REMINDER_DATE ? "absolute" : "relative")

/** {due_at, time_zone, recurrence?} of an absolute row, or no fields. Its remarks go to the task. */
function scheduleOf(task, taskCells, cells, dates) {
  const alarm = Object.assign(new Task(""), { notes: task.notes, remarks: task.remarks, onFile: task.onFile })
  readDate(alarm, { DATE: cells.REMINDER_DATE, DATE_LANG: cells.REMINDER_DATE_LANG ?? taskCells.DATE_LANG,
    TIMEZONE: cells.TIMEZONE ?? taskCells.TIMEZONE }, dates, "REMINDER_DATE")
  return alarm.fields
}

/** rows: the cells of each of its reminders. dates: as for readDate(). */
export function readAlarms(task, taskCells, rows, dates) {
  const offsets = [], schedules = []
  for (const cells of rows) {
    const type = typeOf(cells), minutes = cells.REMINDER_OFFSET?.normalize("NFKC").replace(THOUSANDS, "")
    if (type === "location") {
      keepPlace(task, cells.CONTENT !== taskCells.CONTENT && cells.CONTENT)
    } else if (type === "relative" && /^\d{1,9}(?:[.,]0{1,2})?$/.test(minutes)) {
      offsets.push(parseInt(minutes) * MINUTE_MS)
    } else if (type === "absolute" && cells.REMINDER_DATE) {
      schedules.push({ text: cells.REMINDER_DATE, fields: scheduleOf(task, taskCells, cells, dates) })
    } else {
      const values = ALARM_COLUMNS.map(name => cells[name]).filter(Boolean)
      task.keepInNote("Alarm: " + (values.join(", ") || cells.CONTENT || "?"), "importNotUnderstood")
    }
  }
  const dated = schedules.filter(one => one.fields.due_at).sort((a, b) => ringsAt(a.fields) - ringsAt(b.fields))
  const hasDate = Boolean(task.fields.due_at)
  if (!hasDate && dated.length > 0) task.fields = dated.shift().fields
  for (const one of dated) if (one.fields.recurrence) task.keepInNote("Alarm: " + one.text, "importAlarm")
  const times = dated.filter(one => !one.fields.recurrence).map(one => ringsAt(one.fields))
  if (hasDate) return setAlert(task, [...times, ...offsets.map(ms => ringsAt(task.fields) - ms)])
  keepLaterAlarms(task, times)
  for (const ms of offsets) if (ms > 0) keepAlarm(task, ms, "importNoField")
}
