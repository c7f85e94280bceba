/* The way to the views and lists of reminders: a sidebar, or on a narrow screen a dialog. */
import { html } from "../preact.js"
import { Count } from "../chat/unread.js"
import { openDialog, openLater } from "../ui/dialog.js"
import { Icon } from "../ui/icons.js"
import { useLists } from "./lists.js"
import { Menu, Name } from "../ui/parts.js"
import { to } from "../ui/route.js"
import { say } from "../words.js"

/** [icon, name], by the second part of the address. */
export const VIEWS = { today: ["calendar", "today"], "": ["bell", "allReminders"], assigned: ["person", "assignedToMe"],
  public: ["home", "publicReminders"] }

const open = (name, list) => () => openLater(import("./list_dialogs.js"), name, list)

/** current: the name of a view, or the id of a list. */
export function ListLinks({ current, close }) {
  const link = (key, icon, text, ...parts) => html`<a key=${key} href=${to("reminders", ...parts)} onClick=${close}
    aria-current=${key === current ? "page" : null}><${Icon} name=${icon} />${text}</a>`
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
    <button type="button" onClick=${open("createList")}><${Icon} name="plus" />${say("newList")}</button></div>`
}

export const ListsButton = ({ current }) => html`<button type="button" name="lists" class="quiet" aria-haspopup="dialog"
  aria-label=${say("lists")} onClick=${() => openDialog(say("lists"), ListLinks, { current })}>
  <${Icon} name="list" /><${Count} place="reminders/lists" /></button>`

export function ListMenu({ list }) {
  const isOwner = list.role === "owner"
  return html`<${Menu} label=${say("settings")} icon="more" actions=${[
    [say(isOwner ? "share" : "members"), open("showMembers", list)],
    ...(isOwner ? ["renameList", "deleteList"] : ["leaveList"]).map(name => [say(name), open(name, list)])]} />`
}
