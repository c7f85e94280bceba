/* Ctrl+K: to any place by a few letters of its name, and a new reminder from everywhere. */
import { html, useEffect, useRef, useState } from "./preact.js"
import { dueInWords, dueOf } from "./ui/dates.js"
import { Icon } from "./ui/icons.js"
import { complain, tell } from "./ui/parts.js"
import { usableLists } from "./reminders/lists.js"
import { createReminder } from "./reminders/reminder_writes.js"
import { go } from "./ui/route.js"
import { placeOfMessage, title } from "./chat/talks.js"
import { authorOf, plain } from "./chat/text.js"
import { communities, talks } from "./chat/unread.js"
import { say } from "./words.js"

const SHOWN = 8, MESSAGES = 4
const PAUSE_MS = 250 // in typing, before messages are searched

async function remind(text) {
  const { bodyOf, understandWithList } = await import("./reminders/quick.js"), reminder = understandWithList(text, usableLists())
  createReminder(bodyOf(reminder), text)
  tell(reminder.unclear || reminder.offer ? say("savedWithoutDate") : say("reminderMade", { title: reminder.title }) + (reminder.due_at ? " · " + dueInWords(dueOf(reminder)) : ""))
}

/** [[icon, text, act], …]. Messages come last, because they come late. */
function choices(places, spaces, messages, typed) {
  const channels = space => space.channels.filter(channel => channel.type !== "folder")
    .map(channel => [channel.type === "voice" ? "voice" : "hash", `${channel.name} · ${space.name}`, () => go("spaces", space.id, channel.id)])
  const all = [
    ...places.map(([place, icon, name]) => [icon, say(name), () => go(place)]),
    ...usableLists().map(list => ["list", list.name, () => go("reminders", "list", list.id)]),
    ...(talks.get() ?? []).map(talk => ["talk", title(talk), () => go("talks", talk.id)]),
    ...spaces.map(space => ["people", space.name, () => go("spaces", space.id)]),
    ...spaces.flatMap(channels),
  ]
  const fitting = all.filter(([, name]) => name.toLowerCase().includes(typed.replace(/^[#@]/, "").toLowerCase())).slice(0, SHOWN)
  return !typed ? fitting : [...fitting, ["bell", say("remindMe", { text: typed }), () => remind(typed).catch(complain)],
    ["person", say("personNamed", { name: typed }), () => go("home", typed)],
    ["search", say("searchFor", { text: typed }), () => go("talks", "search", typed)],
    ...messages.map(message => ["talk", `${authorOf(message) ?? say("deletedUser")}: ${plain(message).slice(0, 200) || message.files?.[0].name}`, () => go(...placeOfMessage(message))])]
}

/** The newest messages with these words. */
function useMessagesWith(typed) {
  const [found, setFound] = useState({})
  useEffect(() => {
    let left = false
    const search = async () => {
      const { nextPage } = await import("./chat/search.js")
      const { items } = await nextPage("/search?limit=" + MESSAGES, typed, null, () => !left)
      if (!left) setFound({ typed, items })
    }
    const timer = /[\p{L}\p{N}]{2}/u.test(typed) && setTimeout(() => search().catch(() => {}), PAUSE_MS) // without them it still leads elsewhere
    return () => {
      left = true
      clearTimeout(timer)
    }
  }, [typed])
  return found.typed === typed ? found.items : []
}

function Choices({ places, close }) {
  const [text, setText] = useState(""), [at, setAt] = useState(0), box = useRef()
  useEffect(() => box.current.showModal(), [])
  const found = choices(places, communities.use() ?? [], useMessagesWith(text.trim()), text.trim())
  const take = ([, , act]) => {
    box.current.close()
    act()
  }
  const key = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step) setAt((at + step + found.length) % found.length)
    else if (event.key === "Enter") take(found[at])
    else return
    event.preventDefault()
  }
  return html`<dialog class="jump" ref=${box} onClose=${close} onClick=${event => event.target === box.current && box.current.close()} aria-label=${say("jump")}>
    <input autofocus role="combobox" aria-expanded="true" aria-controls="jumps" aria-activedescendant=${"jump-" + at} aria-label=${say("jump")} placeholder=${say("jump")}
      value=${text} maxlength="200" autocomplete="off" onInput=${event => { setText(event.target.value); setAt(0) }} onKeyDown=${key} />
    <ul role="listbox" id="jumps" aria-label=${say("places")}>${found.map((one, i) => html`<li key=${i} id=${"jump-" + i} role="option" aria-selected=${String(i === at)} onClick=${() => take(one)}>
      <${Icon} name=${one[0]} /><bdi class="name">${one[1]}</bdi></li>`)}</ul></dialog>`
}

/** places: as in main.js. */
export function Jump({ places }) {
  const [open, setOpen] = useState(false)
  useEffect(() => {
    const key = event => {
      if (event.key.toLowerCase() !== "k" || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.altKey) return
      event.preventDefault()
      setOpen(true)
    }
    addEventListener("keydown", key)
    return () => removeEventListener("keydown", key)
  }, [])
  return html`<button type="button" class="quiet jump" title="Ctrl+K" onClick=${() => setOpen(true)}><${Icon} name="search" /><span>${say("jump")}</span></button>
    ${open && html`<${Choices} places=${places} close=${() => setOpen(false)} />`}`
}
