/* Texts that are not sent yet, by a name such as a channel's id. They outlast a reload and an expired session, but not
 * a sign-out: the next user of this browser must not find them. */
import { hasSession, keeper, user } from "../net/api.js"

const PREFIX = "belfry.draft."
const keyOf = name => `${PREFIX}${user.get()?.id}.${name}`

export const draftOf = name => localStorage.getItem(keyOf(name)) ?? ""

/** The drafts whose names begin so. */
export const draftsLike = start =>
  Object.keys(localStorage).filter(key => key.startsWith(keyOf(start))).map(key => localStorage.getItem(key))

export function saveDraft(name, text) {
  try {
    if (text && hasSession()) localStorage.setItem(keyOf(name), text)
    else localStorage.removeItem(keyOf(name))
  } catch {
    // The storage is full. The text is still in its field.
  }
}

/** Replaces an id in the names and texts of the drafts about reminders. */
export function renameDrafts(before, after) {
  for (const key of Object.keys(localStorage).filter(key => key.startsWith(keyOf("reminder.")))) {
    const name = key.slice(keyOf("").length), text = draftOf(name)
    saveDraft(name, "")
    saveDraft(name.replace(before, after), text.replaceAll(before, after))
  }
}

function prune() {
  const account = keeper()
  if (account === null) return
  Object.keys(localStorage).filter(key => key.startsWith(PREFIX) && !key.startsWith(`${PREFIX}${account}.`))
    .forEach(key => localStorage.removeItem(key))
}
prune()
user.hear(prune)
