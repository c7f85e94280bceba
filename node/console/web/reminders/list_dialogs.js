/* Dialogs that create, share, join, leave and delete a list. Their requests share the outbox lane of reminders. */
import { html, useEffect, useState } from "../preact.js"
import { call, user } from "../net/api.js"
import { allOf } from "../chat/unread.js"
import { DialogForm, confirmFirst, openDialog } from "../ui/dialog.js"
import { listOf, useLists } from "./lists.js"
import { NameField } from "../ui/name_field.js"
import { enqueue } from "../offline/outbox.js"
import { Face, Field, Name, Share, Waiting, useLoaded, useSubmit } from "../ui/parts.js"
import { oneLine } from "./quick_text.js"
import { relationOf } from "./relation.js"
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
  button, act: fields => act({ name: oneLine(fields.name) }),
  children: html`<${Field} name="name" label=${say("name")} defaultValue=${name} required autocomplete="off" />`,
})

export const createList = () => askName(say("newList"), say("create"), "", async body => {
  const { id } = await write(undefined, "POST", "", { ...body, role: "owner", owner: user.get().username }, body)
  go("reminders", "list", storedId(id))
})

export const renameList = list =>
  askName(say("renameList"), say("save"), list.name, body => write(list, "PATCH", "", body, body))

/** Says how many open reminders with a time stop ringing for whom: for the account that leaves, or else because the
 * list is deleted. Assignments outlast a deletion. */
function Silenced({ list, leaver }) {
  const [open, setOpen] = useState(), counts = new Map()
  useEffect(() => {
    allOf(`/reminders?limit=100&list=${storedId(list.id)}&completed=false&sort=due`).then(setOpen, () => setOpen(null))
  }, [])
  if (!open) return open === null ? html`<p>${say("mayStopRinging")}</p>` : html`<${Waiting} />`
  for (const { ringsFor, assignee } of open.filter(one => one.due_at).map(relationOf)) {
    const lost = ringsFor.find(one => leaver ? one.id === leaver : one !== assignee && one !== user.get())
    const name = lost === user.get() ? say("ringsYou") : lost?.username
    if (lost) counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return [...counts].map(([name, n]) => html`<p dir="auto"><strong>${say("stopsRinging", { n, name })}</strong></p>`)
}

export const deleteList = list => confirmFirst({ title: say("deleteList"), text: say("deleteListText", list),
  children: list.members?.length > 0 && html`<${Silenced} list=${list} />`,
  act: () => write(list, "DELETE", "", { isGone: true }), leadsTo: ["reminders"] })

export const leaveList = list => confirmFirst({ title: say("leaveList"), text: say("leaveListText", list),
  children: html`<${Silenced} list=${list} leaver=${user.get().id} />`,
  act: () => leave(list), leadsTo: ["reminders"] })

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
  const remove = (name, account) => confirmFirst({ title: say("remove", { name }),
    text: say("removeFromListText", { name }),
    children: account && html`<${Silenced} list=${list} leaver=${account} />`,
    act: () => write(list, "DELETE", memberPath(name), { members: without(name) }) })
  const row = ({ id, username, status }) => html`<li key=${username}><${Face} name=${username} id=${id} />
    <div><${Name}>${username}<//> <small>${status !== "member" && say(status ? "listInvited" : "owner")}</small></div>
    ${isOwner && status && html`<button type="button" class="second" aria-label=${say("remove", { name: username })}
      onClick=${() => remove(username, id)}>${say("removeFromList")}</button>`}</li>`
  return html`<p class="hint">${say("membersMay")}</p>
    <ul class="found">${[{ id: list.owner_id, username: list.owner }, ...members].map(row)}</ul>
    ${isOwner && html`<form class="begin" onSubmit=${invite}><${NameField} name="username" label=${say("username")}
        error=${problem && (problem.status === 404 ? say("noSuchUser") : explain(problem))} />
      <button disabled=${busy}>${say("invite")}</button></form>`}`
}

export const showMembers = list => openDialog(list.name, Members, { id: list.id })

function Feed({ list, close }) {
  const path = `/lists/${storedId(list.id)}/feed`, [existing, absent, again] = useLoaded(path)
  const [address, setAddress] = useState(null)
  const [isCreating, refusal, create] = useSubmit(() => // it revokes a link only after it has said so
    call("POST", path, undefined, existing ? {} : { "If-None-Match": "*" }).then(
      ({ url }) => setAddress(new URL(url, location.origin).href),
      problem => problem.status === 412 ? again() : Promise.reject(problem)))
  const revoke = () => confirmFirst({ title: say("listFeedRevoke"), text: say("listFeedRevokeText", list),
    done: say("ended"), act: () => call("DELETE", path) })
  if (address) return html`<${Share} address=${address} text=${say("listFeedHint")} close=${close} />`
  if (!existing && !absent) return html`<${Waiting} />`
  return html`<p>${say("listFeedHint")}</p>${existing && html`<p>${say("listFeedExists")}</p>`}
    ${refusal && html`<p class="error" role="alert">${explain(refusal)}</p>`}
    <div class="buttons"><form onSubmit=${create}><button disabled=${isCreating}>${say("listFeedNew")}</button></form>
      ${existing && html`<button type="button" class="second" onClick=${revoke}>${say("listFeedRevoke")}</button>`}
    </div>`
}

export const showFeed = list => openDialog(say("calendar"), Feed, { list })
