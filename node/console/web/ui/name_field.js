/* A field for usernames that suggests the people whom the user knows. */
import { html, useEffect, useState } from "../preact.js"
import { call } from "../net/api.js"
import { Field } from "./parts.js"

let lists = 0

/** In a list that is separated by commas, the last name is completed. path: the list that suggestions come from. */
export function NameField({ path = "/people", ...field }) {
  const [typed, setTyped] = useState(null), [names, setNames] = useState([])
  const [id] = useState(() => "known-" + ++lists)
  const [, head, start] = /^(.*,\s*)?@?(.*)$/.exec(typed ?? "")
  useEffect(() => {
    let left = false
    if (typed === null) return
    call("GET", path + "?limit=8" + (start.trim() && "&q=" + encodeURIComponent(start.trim())))
      .then(({ items }) => left || setNames(items.map(one => (head ?? "") + one.username)), () => {})
    return () => { left = true }
  }, [typed])
  const read = event => setTyped(event.target.value)
  return html`<${Field} list=${id} autocapitalize="none" spellcheck=${false} autocomplete="off" required
      onFocus=${read} onInput=${read} ...${field} />
    <datalist id=${id}>${names.map(name => html`<option key=${name} value=${name} />`)}</datalist>`
}
