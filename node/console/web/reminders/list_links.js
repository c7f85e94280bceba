/* The way to the views and lists of reminders: a sidebar, or on a narrow screen a dialog. */
import { html } from "../preact.js"
import { Count } from "../chat/unread.js"
import { dueOf, later, midnight } from "../ui/dates.js"
import { openDialog, openLater } from "../ui/dialog.js"
import { Icon } from "../ui/icons.js"
import { useLists } from "./lists.js"
import { Face, Menu, Name } from "../ui/parts.js"
import { usersOf } from "./relation.js"
import { to } from "../ui/route.js"
import { store } from "../ui/store.js"
import { list as joined, say } from "../words.js"

/** [icon, name], by the second part of the address. */
export const VIEWS = { inbox: ["inbox", "inbox"], today: ["calendar", "today"], "": ["bell", "allReminders"],
  assigned: ["person", "assignedToMe"], public: ["home", "publicReminders"] }
const FACES_MAX = 4

export const isDueToday = reminder => dueOf(reminder)?.at < midnight(later(new Date(), 1))

/** By the name of a view or the id of a list (list_counts.js). */
export const counts = store({})

const open = (name, list) => () => openLater(import("./list_dialogs.js"), name, list)

/** current: the name of a view, or the id of a list. */
export function ListLinks({ current, close }) {
  const numbers = counts.use()
  const link = (key, icon, text, ...parts) => html`<a key=${key} href=${to("reminders", ...parts)} onClick=${close}
    aria-current=${key === current ? "page" : null}><${Icon} name=${icon} />${text}
    ${numbers[key] && html`<small>${numbers[key]}</small>`}</a>`
  const entry = list => {
    const name = html`<${Name}>${list.name}<//>`
    const shared = list.members?.length > 0 && html`<span class="hidden">${say("sharedList")}</span>`
    return list.role !== "invited" ? link(list.id, shared ? "people" : "list", [name, shared], "list", list.id)
      : html`<button type="button" onClick=${open("answerInvitation", list)}>
        <${Icon} name="people" />${name}<b class="count">${say("join")}</b></button>`
  }
  return html`<div class="list-links">
    ${Object.entries(VIEWS).map(([view, [icon, name]]) => link(view, icon, say(name), view))}<hr />
    ${useLists().map(entry)}
    <button type="button" onClick=${open("createList")}><${Icon} name="plus" />${say("newList")}</button>
    <button type="button" name="import" onClick=${() => openLater(import("./import_dialog.js"), "offerImport")}>
      <${Icon} name="file" />${say("importTasks")}</button></div>`
}

export const ListsButton = ({ current }) => html`<button type="button" name="lists" class="quiet" aria-haspopup="dialog"
  aria-label=${say("lists")} onClick=${() => openDialog(say("lists"), ListLinks, { current })}>
  <${Icon} name="list" /><${Count} place="reminders/lists" /></button>`

export function ListMembers({ list }) {
  const users = usersOf(list)
  return users.length > 1 && html`<button type="button" class="quiet list-members" aria-haspopup="dialog"
    title=${say("members")} onClick=${open("showMembers", list)}>
    ${users.slice(0, FACES_MAX).map(({ id, username }) => html`<${Face} name=${username} id=${id} />`)}
    <${Name}>${joined(users.map(one => one.username))}<//></button>`
}

export function ListMenu({ list }) {
  const isOwner = list.role === "owner"
  return html`<${Menu} label=${say("settings")} icon="more" actions=${[
    [say(isOwner ? "share" : "members"), open("showMembers", list)], [say("calendar"), open("showFeed", list)],
    ...(isOwner ? ["renameList", "deleteList"] : ["leaveList"]).map(name => [say(name), open(name, list)])]} />`
}
