/* Returns what the user typed to its form, after a node has refused it in the outbox. */
import { draftOf, saveDraft } from "../offline/drafts.js"
import { discard, outbox } from "../offline/outbox.js"
import { typedAgain } from "./quick_entry.js"
import { stateOf } from "./reminder_editor.js"
import { EDIT_DRAFT, storedId } from "./reminder_writes.js"
import { go } from "../ui/route.js"

/** The draft also gets the entries that wait for this one, because they are discarded with it. */
function reopenEditor(entry) {
  const id = storedId(entry.reminder), reminder = { ...entry.shown, id, isUnsent: false }
  const edits = [entry, ...outbox.get().filter(one => one.amends === entry.id)].map(one => one.expected)
  const typed = Object.assign({}, reminder, ...edits, edits.some(one => "assignee" in one) && { assignee_id: null })
  saveDraft(EDIT_DRAFT + id, JSON.stringify({ reminder, ...stateOf(typed) }))
}

export function editRefused(entry) {
  if (entry.reminder) {
    reopenEditor(entry)
  } else {
    saveDraft("reminder", [entry.label, draftOf("reminder")].filter(Boolean).join(" "))
    typedAgain.set({})
  }
  discard(entry.id)
  const list = !entry.reminder && entry.body.list
  go("reminders", ...list ? ["list", list] : [])
}
