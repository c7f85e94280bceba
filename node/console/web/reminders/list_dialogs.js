/* Dialogs that create, share, join, leave and delete a list. Their requests share the outbox lane of reminders. */
import { html } from "../preact.js"
import { user } from "../net/api.js"
import { DialogForm, confirmFirst, openDialog } from "../ui/dialog.js"
import { listOf, useLists } from "./lists.js"
import { NameField } from "../ui/name_field.js"
import { enqueue } from "../offline/outbox.js"
import { Face, Field, Name, useSubmit } from "../ui/parts.js"
import { outcomeOf, storedId } from "./reminder_writes.js"
import { go } from "../ui/route.js"
import { explain, say } from "../words.js"
import "./reminder_words.js"

/** `expected` has the members that the list shows while the request waits. */
async function write(list, method, action, expected, body) {
  const id = list && storedId(list.id)
  const entry = enqueue({ kind: "list", lane: "reminders", label: (body ?? list).name, list: id, amends: id,
    method, path: list ? `/lists/${id}${action}` : "/lists", body, expected })
  await outcomeOf(entry)
  return entry
}

const memberPath = username => "/members/" + encodeURIComponent(username)
const leave = list => write(list, "DELETE", memberPath(user.get().username), { isGone: true })

const askName = (title, button, name, act) => openDialog(title, DialogForm, {
  button, act: fields => act({ name: fields.name.trim() }),
  children: html`<${Field} name="name" label=${say("name")} defaultValue=${name} required autocomplete="off" />`,
})

export const createList = () => askName(say("newList"), say("create"), "", async body => {
  const { id } = await write(undefined, "POST", "", { ...body, role: "owner", owner: user.get().username }, body)
  go("reminders", "list", storedId(id))
})

export const renameList = list =>
  askName(say("renameList"), say("save"), list.name, body => write(list, "PATCH", "", body, body))

export const deleteList = list => confirmFirst({ title: say("deleteList"), text: say("deleteListText", list),
  act: () => write(list, "DELETE", "", { isGone: true }).then(() => go("reminders")) })

export const leaveList = list => confirmFirst({ title: say("leaveList"), text: say("leaveListText", list),
  act: () => leave(list).then(() => go("reminders")) })

function Invitation({ list, close }) {
  const [isJoining, refusal, join] = useSubmit(async () => {
    await write(list, "PUT", memberPath(user.get().username), { role: "member" })
    close()
    go("reminders", "list", list.id)
  })
  const [isDeclining, problem, decline] = useSubmit(() => leave(list).then(close))
  return html`<p dir="auto">${say("invitedToList", list)}</p><p class="hint">${say("membersMay")}</p>
    ${(refusal ?? problem) && html`<p class="error" role="alert">${explain(refusal ?? problem)}</p>`}
    <div class="buttons"><form onSubmit=${join}><button disabled=${isJoining}>${say("join")}</button></form>
      <form onSubmit=${decline}><button class="second" disabled=${isDeclining}>${say("declineReminder")}</button></form>
    </div>`
}

export const answerInvitation = list => openDialog(list.name, Invitation, { list })

function Members({ id }) {
  useLists()
  const list = listOf(id), members = list?.members ?? [], isOwner = list?.role === "owner"
  const without = username => members.filter(one => one.username !== username)
  const [busy, problem, invite] = useSubmit(async (fields, form) => {
    const username = fields.username.trim().replace(/^@/, "")
    await write(list, "PUT", memberPath(username), { members: [...without(username), { username, status: "invited" }] })
    form.reset()
  })
  if (!list) return html`<p>${say("listGone")}</p>`
  const remove = name => confirmFirst({ title: say("remove", { name }), text: say("removeFromListText", { name }),
    act: () => write(list, "DELETE", memberPath(name), { members: without(name) }) })
  const row = ({ id, username, status }) => html`<li key=${username}><${Face} name=${username} id=${id} />
    <div><${Name}>${username}<//> <small>${status !== "member" && say(status ? "listInvited" : "owner")}</small></div>
    ${isOwner && status && html`<button type="button" class="second" aria-label=${say("remove", { name: username })}
      onClick=${() => remove(username)}>${say("removeFromList")}</button>`}</li>`
  return html`<p class="hint">${say("membersMay")}</p>
    <ul class="found">${[{ username: list.owner }, ...members].map(row)}</ul>
    ${isOwner && html`<form class="begin" onSubmit=${invite}><${NameField} name="username" label=${say("username")}
        error=${problem && (problem.status === 404 ? say("noSuchUser") : explain(problem))} />
      <button disabled=${busy}>${say("invite")}</button></form>`}`
}

export const showMembers = list => openDialog(list.name, Members, { id: list.id })
