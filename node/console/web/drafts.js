/* Unsent messages. They outlast a reload, but not the session: the next user of this browser must not find them. */
import { hasSession, user } from "./api.js"

const PREFIX = "belfry.draft."
const keyOf = channel => `${PREFIX}${user.get()?.id}.${channel}`

export const draftOf = channel => localStorage.getItem(keyOf(channel)) ?? ""

export function saveDraft(channel, text) {
  try {
    if (text && hasSession()) localStorage.setItem(keyOf(channel), text)
    else localStorage.removeItem(keyOf(channel))
  } catch {
    // The storage is full. The text is still in its field.
  }
}

function prune() {
  const isKept = key => hasSession() && (!user.get() || key.startsWith(keyOf("")))
  Object.keys(localStorage).filter(key => key.startsWith(PREFIX) && !isKept(key))
    .forEach(key => localStorage.removeItem(key))
}
prune()
user.hear(prune)
