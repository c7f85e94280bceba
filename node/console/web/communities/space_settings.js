/* What those who look after a community can change: its name, roles, invitations and bans. */
import { html, useState } from "../preact.js"
import { call, user } from "../net/api.js"
import { OwnerButtons } from "./community_dialogs.js"
import { dueInWords, past } from "../ui/dates.js"
import { confirmFirst } from "../ui/dialog.js"
import { Field, Name, Waiting, complain, tell, useSubmit } from "../ui/parts.js"
import { useList } from "../ui/paged_list.js"
import { ALL, CHANGE, CHANNELS, INVITE, MANAGE_ROLES, NICKNAMES, OWN_NICKNAME, THROW_OUT, VIEW, WEBHOOKS, WRITE, may } from "./permissions.js"
import { PictureField } from "../ui/picture_field.js"
import { explain, say } from "../words.js"
import "./community_words.js"

const RIGHTS = [[ALL, "all"], [CHANGE, "change"], [MANAGE_ROLES, "roles"], [INVITE, "invite"], [CHANNELS, "channels"], [WEBHOOKS, "webhooks"], [VIEW, "view"], [WRITE, "write"], [0x800, "attach"],
  [0x4000, "react"], [0x2000, "everyone"], [0x400, "messages"], [OWN_NICKNAME, "nickname"], [NICKNAMES, "nicknames"], [THROW_OUT, "ban"]]

function About({ space, again }) {
  const [busy, problem, submit] = useSubmit(async ({ name, description, open, emoji }) => {
    await call("PATCH", "/spaces/" + space.id, { name, description, public: open === "on",
      ...(!!emoji !== (space.reactions === "emoji") && { reactions: emoji ? "emoji" : "any" }) })
    await again()
    tell(say("saved"))
  })
  return html`<form class="card" onSubmit=${submit}><${PictureField} id=${space.id} name=${space.name} kind="icon" />
    <${Field} name="name" label=${say("name")} defaultValue=${space.name} maxlength="100" required error=${problem && explain(problem)} />
    <${Field} as="textarea" name="description" label=${say("description")} defaultValue=${space.description ?? ""} rows="2" dir="auto" />
    <label class="choice"><input type="checkbox" name="open" defaultChecked=${space.public} /> ${say("publicSpace")}</label>
    <label class="choice"><input type="checkbox" name="emoji" defaultChecked=${space.reactions === "emoji"} /> ${say("onlyEmoji")}</label>
    <button disabled=${busy}>${say("save")}</button></form>`
}

function Role({ space, role, again }) {
  const [open, setOpen] = useState(false), path = `/spaces/${space}/roles/${role.id}`, isEverybody = role.id === space
  const [busy, problem, submit] = useSubmit(async (fields, form) => {
    const permissions = [...form.querySelectorAll("[type=checkbox]")].reduce((sum, box) => box.checked ? sum | box.value : sum & ~box.value, role.permissions)
    await call("PATCH", path, { permissions, ...(!isEverybody && { name: fields.name }) })
    setOpen(false)
    again()
  })
  const remove = () => confirmFirst({ title: say("delete"), text: say("deleteRoleText", role), done: say("deleted"), act: () => call("DELETE", path).then(again) })
  if (!open) return html`<li><div><${Name}>${isEverybody ? say("allMembers") : role.name}<//></div><button type="button" class="second" onClick=${() => setOpen(true)}>${say("change")}</button>
    ${!isEverybody && html`<button type="button" class="second" onClick=${remove}>${say("delete")}</button>`}</li>`
  return html`<li><form class="role" onSubmit=${submit}>${!isEverybody && html`<${Field} name="name" label=${say("name")} defaultValue=${role.name} maxlength="100" required />`}
    <fieldset><legend>${say("rights")}</legend>${RIGHTS.map(([number, name]) => html`<label class="choice" key=${name}>
      <input type="checkbox" value=${number} defaultChecked=${(role.permissions & number) !== 0} /> ${say("may_" + name)}</label>`)}</fieldset>
    ${problem && html`<p class="error" role="alert">${explain(problem)}</p>`}
    <p class="buttons"><button disabled=${busy}>${say("save")}</button><button type="button" class="second" onClick=${() => setOpen(false)}>${say("cancel")}</button></p></form></li>`
}

function Roles({ space }) {
  const [roles, , again] = useList(`/spaces/${space}/roles`)
  const [busy, problem, submit] = useSubmit(async ({ name }, form) => {
    await call("POST", `/spaces/${space}/roles`, { name })
    form.reset()
    await again()
  })
  return html`<section class="card"><h2>${say("roles")}</h2>${!roles ? html`<${Waiting} />` : html`
    <ul class="found">${roles.items.map(role => html`<${Role} key=${role.id} space=${space} role=${role} again=${again} />`)}</ul>`}
    <form class="begin" onSubmit=${submit}><${Field} name="name" label=${say("newRole")} maxlength="100" required error=${problem && explain(problem)} /><button disabled=${busy}>${say("create")}</button></form></section>`
}

/** A list whose entries can only be ended: invitations, bans. */
function Ends({ path, title, hint, name, end, text }) {
  const [all, , again, more] = useList(path + "?limit=200")
  const remove = one => confirmFirst({ title: end, text, children: html`<div>${name(one)}</div>`, done: say("ended"),
    act: () => call("DELETE", `${path}/${one.id}`).then(() => again()) })
  return html`<section class="card"><h2>${title}</h2>${!all ? html`<${Waiting} />` : all.items.length === 0 && !more ? html`<p class="hint">${hint}</p>` : html`
    <ul class="found">${all.items.map(one => html`<li key=${one.id}><div>${name(one)}</div><button type="button" class="second" onClick=${() => remove(one)}>${end}</button></li>`)}</ul>${more}`}</section>`
}

const limitsOf = ({ max_uses, expires_at, invitee }) => [max_uses && !invitee && say("inviteLimit", { n: max_uses }), expires_at && say("inviteUntil", { when: dueInWords({ at: new Date(expires_at) }) })]
  .filter(Boolean).join(", ")

export function View({ space, again }) {
  const path = "/spaces/" + space.id
  return html`${may(space, CHANGE) && html`<${About} space=${space} again=${again} />`}
    ${may(space, MANAGE_ROLES) && html`<${Roles} space=${space.id} />`}
    ${may(space, INVITE) && html`<${Ends} path=${path + "/invitations"} title=${say("invitations")} hint=${say("noInvitations")} end=${say("end")} text=${say("revokeInvitationText")}
      name=${one => html`${one.invitee ? html`<${Name}>${one.invitee}<//>` : say("invitationUsed", { n: one.uses, when: past(new Date(one.created_at)) })}<p class="hint">${limitsOf(one)}</p>`} />`}
    ${may(space, THROW_OUT) && html`<${Ends} path=${path + "/bans"} title=${say("bans")} hint=${say("noBans")} end=${say("letIn")} text=${say("liftBanText")}
      name=${one => html`<${Name}>${one.username}<//><p class="hint" dir="auto">${one.reason}</p>`} />`}
    ${space.owner === user.get().username && html`<section class="card"><h2>${say("ownership")}</h2><${OwnerButtons} space=${space} done=${again} /></section>`}`
}
