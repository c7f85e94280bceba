/* Dialogs about a community: inviting, nicknames, banning, leaving, handing it over and deleting it. */
import { html, useState } from "../preact.js"
import { call, user } from "../net/api.js"
import { DialogForm, confirmFirst, openDialog } from "../ui/dialog.js"
import { NameField } from "../ui/name_field.js"
import { forgetNames } from "../chat/names.js"
import { Field, Share, complain, tell, useOptions, useSubmit } from "../ui/parts.js"
import { to } from "../ui/route.js"
import { allOf } from "../chat/unread.js"
import { explain, say } from "../words.js"
import "./community_words.js"

const HOUR_MS = 3600000

/** A choice of periods in hours, whose first option is none. */
const Period = ({ none, ...field }) => html`<${Field} as="select" name="hours" ...${field}>
  <option value="">${none}</option>
  ${[1, 24, 168].map(hours => html`<option value=${hours}>${say("period_" + hours)}</option>`)}<//>`

function InviteUser({ space }) {
  const [sent, setSent] = useState(null)
  const [busy, problem, submit] = useSubmit(async ({ invitee }, form) => {
    const username = invitee.trim().replace(/^@/, "")
    setSent((await call("POST", `/spaces/${space.id}/invitations`, { username })).invitee)
    form.reset()
  })
  const error = problem?.errors?.[0].code === "no_such_user" ? say("noSuchUser")
    : problem?.status === 409 ? say("alreadyMember") : problem && explain(problem)
  return html`<form class="begin invitee" onSubmit=${submit}>
      <${NameField} name="invitee" label=${say("inviteUser")} error=${error} />
      <button disabled=${busy}>${say("invite")}</button></form>
    <p class="hint" role="status" dir="auto">${sent && !problem && say("invited", { name: sent })}</p>`
}

function Invite({ space, close }) {
  const [made, setMade] = useState(null), mayAdmit = useOptions().signup === "invite" && user.get().role === "admin"
  const act = async ({ hours, uses, signup }) => setMade(await call("POST", `/spaces/${space.id}/invitations`, {
    ...(hours && { expires_at: new Date(Date.now() + hours * HOUR_MS) }), ...(uses && { max_uses: Number(uses) }),
    ...(mayAdmit && signup && { signup: true }),
  }))
  if (made) {
    return html`<${Share} address=${`${location.origin}/${to("spaces", "join", made.code)}`}
      text=${say(made.signup === false ? "inviteMembersOnly" : "invitation")} close=${close} />`
  }
  return html`<${InviteUser} space=${space} /><h3>${say("inviteByLink")}</h3>
    <${DialogForm} act=${act} button=${say("makeAddress")} close=${close} stays>
    <${Period} label=${say("inviteExpires")} none=${say("noLimit")} />
    <${Field} name="uses" type="number" min="1" max="100000" label=${say("inviteUses")} placeholder=${say("noLimit")} />
    ${mayAdmit && html`<label class="choice"><input type="checkbox" name="signup" defaultChecked />
      ${say("inviteNewUsers")}</label>`}
  <//>`
}

export const invite = space => openDialog(say("invite"), Invite, { space })

export const setNickname = (space, member, done) => openDialog(say("nickname"), DialogForm, {
  button: say("save"),
  act: async ({ nickname }) => {
    await call("PATCH", `/spaces/${space.id}/members/${member.id}`, { nickname: nickname.trim() || null })
    forgetNames(space.id, member)
    await done?.()
  },
  children: html`<${Field} name="nickname" label=${say("nicknameOf", { name: member.username })} maxlength="100"
    defaultValue=${member.nickname} hint=${say("nicknameHint")} dir="auto" />`,
})

export const setOwnNickname = space => call("GET", `/spaces/${space.id}/members?ids=${user.get().id}`)
  .then(({ items: [member] }) => setNickname(space, member), complain)

export function ban(space, { id, username: name }, done) {
  const path = `/spaces/${space.id}/bans/${id}`
  confirmFirst({
    title: say("ban"), text: say("banText", { name }), done: say("banned", { name }),
    children: html`<${Field} name="reason" label=${say("banReason")} maxlength="200" />
      <${Period} label=${say("banDeletes")} none=${say("banDeletesNothing")} />`,
    act: async ({ reason, hours }) => {
      await call("PUT", path, reason ? { reason } : {})
      if (hours) await call("DELETE", `${path}/messages?hours=${hours}`)
      await done()
    },
  })
}

export const deleteCommunity = ({ id, name }) => confirmFirst({
  title: say("deleteCommunity"), text: say("deleteCommunityText", { name }), done: say("deleted"),
  children: html`<${Field} name="name" label=${say("typeItsName")} autocomplete="off" required />`,
  act: async typed => {
    if (typed.name.trim() !== name.trim()) throw new Error(say("notItsName"))
    await call("DELETE", "/spaces/" + id)
  },
  leadsTo: ["spaces"],
})

export function handOver(space, done) {
  const members = `/spaces/${space.id}/members`
  confirmFirst({
    title: say("handOver"), text: say("handOverText"),
    children: html`<${NameField} name="owner" path=${members} label=${say("newOwner")} />`,
    act: async ({ owner }) => {
      const name = owner.trim().replace(/^@/, ""), found = await allOf(`${members}?q=${encodeURIComponent(name)}`)
      const member = found.find(one => one.username.toLowerCase() === name.toLowerCase())
      if (!member) throw new Error(say("noSuchMember"))
      await call("PUT", `/spaces/${space.id}/owner`, { member: member.id })
      await done()
      tell(say("handedOver", { name: member.username }))
    },
  })
}

/** What only the owner can do. */
export const OwnerButtons = ({ space, done }) => html`<p class="buttons">
  ${space.members > 1 && html`<button type="button" class="second" onClick=${() => handOver(space, done)}>
    ${say("handOver")}</button>`}
  <button type="button" class="second bad" onClick=${() => deleteCommunity(space)}>
    ${say("deleteCommunity")}</button></p>`

const OwnerStays = ({ space, done }) => html`<p>${say(space.members > 1 ? "ownerStays" : "ownerAlone")}</p>
  <${OwnerButtons} space=${space} done=${done} />`

export function leave(space, done) {
  if (space.owner === user.get().username) return openDialog(say("leave"), OwnerStays, { space, done })
  confirmFirst({
    title: say("leave"), text: say(space.public ? "leavePublic" : "leavePrivate", space), done: say("left"),
    act: () => call("DELETE", `/spaces/${space.id}/members/me`), leadsTo: ["spaces"],
  })
}
