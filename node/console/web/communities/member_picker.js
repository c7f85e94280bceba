/* Check boxes for the members that a private channel admits, with a search for more. */
import { html, useEffect, useState } from "../preact.js"
import { call } from "../net/api.js"
import { displayName } from "../chat/names.js"
import { Field, Name, complain, useLoaded } from "../ui/parts.js"
import { say } from "../words.js"
import "./community_words.js"

const OFFERED = 5

/** first: the ids of those who are checked at first. Each box has the name `role`, and `data-member`. */
export function MemberPicker({ space, first }) {
  const path = `/spaces/${space}/members?names=true`, [asked, ask] = useState("")
  const [found] = useLoaded(`${path}&limit=${OFFERED}` + (asked && "&q=" + encodeURIComponent(asked)))
  const [kept, setKept] = useState([]), [checked, setChecked] = useState(first) // kept: listed whatever is searched
  useEffect(() => {
    if (first.length === 0) return
    call("GET", `${path}&ids=${first}`).then(({ items }) => setKept(now => [...items, ...now]), complain)
  }, [])
  const toggle = member => ({ target }) => {
    setKept(now => [...now, member])
    setChecked(now => target.checked ? [...now, member.id] : now.filter(id => id !== member.id))
  }
  const members = new Map([...kept, ...found?.items ?? []].map(member => [member.id, member]))
  const box = member => html`<label class="choice" key=${member.id}>
    <input type="checkbox" name="role" value=${member.id} data-member checked=${checked.includes(member.id)}
      onChange=${toggle(member)} /> <${Name}>${displayName(member)}<//>
    ${displayName(member) !== member.username && html` <small><${Name}>${"@" + member.username}<//></small>`}</label>`
  return html`<${Field} type="search" name="member" label=${say("findMember")} maxlength="100" autocomplete="off"
      onInput=${({ target }) => ask(target.value.trim().replace(/^@/, ""))}
      onKeyDown=${event => event.key === "Enter" && event.preventDefault()} />
    ${[...members.values()].map(box)}`
}
