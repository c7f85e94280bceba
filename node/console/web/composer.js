/* Where messages are written. */
import { html, useEffect, useLayoutEffect, useRef, useState } from "./preact.js"
import { openLater } from "./dialog.js"
import { draftOf, saveDraft } from "./drafts.js"
import { Icon } from "./icons.js"
import { typing } from "./live.js"
import { Face, Name, complain } from "./parts.js"
import { Preview, plain } from "./text.js"
import { upload } from "./upload.js"
import { say } from "./words.js"

const TYPING_MS = 3000, OFFERED = 6

/** Files of the next message, which are on their way while it is written: [{name, picture?, sent?}]. */
export function useFiles(channel) {
  const [files, setFiles] = useState([])
  const uploads = useRef(new Map()) // by key: what cancels each, since others wait behind it
  useEffect(() => () => uploads.current.forEach(cancel => cancel.abort()), [])
  const remove = one => {
    uploads.current.get(one.key)?.abort()
    uploads.current.delete(one.key)
    if (one.picture) URL.revokeObjectURL(one.picture)
    setFiles(now => now.filter(other => other.key !== one.key))
  }
  const add = chosen => [...chosen].forEach(async file => {
    const one = { key: Math.random(), name: file.name, picture: file.type.startsWith("image/") ? URL.createObjectURL(file) : null }
    const cancel = new AbortController()
    uploads.current.set(one.key, cancel)
    setFiles(now => [...now, one])
    try {
      const sent = await upload(file, channel, cancel.signal)
      setFiles(now => now.map(other => other.key === one.key ? { ...other, sent } : other))
    } catch (problem) {
      if (cancel.signal.aborted) return
      remove(one)
      complain(problem)
    }
  })
  return { files, add, remove, clear: () => files.forEach(remove) }
}

const Attached = ({ files, remove }) => html`<p class="attached">${files.map(file => html`<span key=${file.key} class=${file.sent ? "" : "waits"}>
  ${file.picture ? html`<img src=${file.picture} alt="" />` : html`<${Icon} name="file" />`}<${Name}>${file.name}<//>
  <button type="button" class="quiet" aria-label=${say("remove", { name: file.name })} onClick=${() => remove(file)}><${Icon} name="close" /></button></span>`)}
  ${files.some(file => !file.sent) && html`<span role="status">${say("sending")}</span>`}</p>`

/** What can follow "@" or ":": [{label, text: what takes its place, id: of a user}]. */
async function completions(typed, people) {
  const start = typed.slice(1)
  if (typed[0] === "@") return (await people?.(start) ?? []).map(({ id, username }) => ({ id, label: username, text: "@" + username }))
  const { suggest } = await import("./emoji.js")
  return (await suggest(start)).map(([name, emoji]) => ({ label: `${emoji} :${name}:`, text: emoji }))
}

/** Puts something in place of a part of the field's text, and the cursor behind it. */
function insert(field, write, piece, from = field.selectionStart, to = field.selectionEnd) {
  field.setRangeText(piece, from, to, "end")
  field.focus()
  write(field.value)
}

/** Offers names behind an @, and emoji behind a colon. people(start) finds those that begin so: [{id, username}]. */
function useNames(field, text, write, people) {
  const [found, setFound] = useState({}), [chosen, choose] = useState(0), setNames = names => setFound({ typed, names })
  const typed = /(?:^|\s)(@[^\s@]{0,64}|:[a-z+][\w+-]{1,30})$/.exec(text.slice(0, field.current?.selectionStart ?? text.length))?.[1]
  const names = typed && typed[0] === found.typed?.[0] ? found.names : []
  useEffect(() => {
    let left = false
    choose(0)
    if (typed) completions(typed, people).then(all => left || setNames(all.slice(0, OFFERED)), () => {})
    else setNames([])
    return () => { left = true }
  }, [typed])
  const take = ({ text }) => {
    const at = field.current.selectionStart
    insert(field.current, write, text + " ", at - typed.length, at)
    setNames([])
  }
  /** True: the key was meant for the list. */
  const key = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (!names.length) return false
    if (step) choose((chosen + step + names.length) % names.length)
    else if (event.key === "Enter" || event.key === "Tab") take(names[chosen])
    else if (event.key === "Escape") setNames([])
    else return false
    event.preventDefault()
    return true
  }
  const list = names.length > 0 && html`<ul class="names" role="listbox" id="names" aria-label=${say(typed[0] === "@" ? "people" : "emoji")}>${names.map((name, i) => html`
    <li key=${name.label} id=${"name-" + i} role="option" aria-selected=${String(i === chosen)} onPointerDown=${event => { event.preventDefault(); take(name) }}>
      ${name.id && html`<${Face} name=${name.label} id=${name.id} />`}<${Name}>${name.label}<//></li>`)}</ul>`
  return [list, key, names.length > 0 ? "name-" + chosen : null]
}

/** editLast: the user wants to change what he wrote last. */
export function Composer({ channel, send, answers, stopAnswering, attached, people, editLast }) {
  const [text, setText] = useState(() => draftOf(channel)), [isReady, setReady] = useState(false)
  const field = useRef(), said = useRef(0), { files } = attached, waits = files.some(file => !file.sent)
  const write = next => {
    setText(next)
    saveDraft(channel, next)
    if (next && Date.now() - said.current > TYPING_MS) {
      said.current = Date.now()
      typing(channel)
    }
  }
  const [names, nameKey, active] = useNames(field, text, write, people)
  useEffect(() => { if (!matchMedia("(pointer: coarse)").matches || answers) field.current.focus() }, [channel, answers])
  useLayoutEffect(() => {
    field.current.style.height = "auto"
    field.current.style.height = field.current.scrollHeight + "px"
  }, [text])
  const go = event => {
    event?.preventDefault()
    if (!text.trim() && files.length === 0) return
    setReady(waits) // it goes as soon as its files are there
    if (waits) return
    send({ text, ...(answers && { reply_to: answers.id }), ...(files.length > 0 && { files: files.map(file => file.sent) }) })
    write("")
    said.current = 0
    attached.clear()
    stopAnswering()
  }
  useEffect(() => { if (isReady && !waits) go() }, [isReady, waits])
  const key = event => {
    if (nameKey(event)) return
    if (event.key === "Enter" && !event.shiftKey && !event.isComposing && !matchMedia("(pointer: coarse)").matches) go(event)
    if (event.key === "Escape") stopAnswering()
    if (event.key === "ArrowUp" && !text && editLast()) event.preventDefault()
  }
  const paste = event => {
    if (event.clipboardData.files.length === 0) return
    event.preventDefault()
    attached.add(event.clipboardData.files)
  }
  return html`<form class="composer" onSubmit=${go}>${names}
    ${answers && html`<p class="answers"><${Icon} name="back" /><${Name}>${answers.author}<//>: <bdi><${Preview} text=${plain(answers)} /></bdi>
      <button type="button" class="quiet" aria-label=${say("cancel")} onClick=${stopAnswering}><${Icon} name="close" /></button></p>`}
    ${files.length > 0 && html`<${Attached} files=${files} remove=${attached.remove} />`}
    <label class="quiet button" title=${say("attach")}><${Icon} name="picture" /><span class="hidden">${say("attach")}</span>
      <input type="file" class="hidden" multiple onChange=${event => { attached.add(event.target.files); event.target.value = "" }} /></label>
    <textarea ref=${field} rows="1" dir="auto" value=${text} aria-label=${say("write")} placeholder=${say("write")} aria-controls=${names ? "names" : null}
      aria-activedescendant=${active} onInput=${event => write(event.target.value)} onKeyDown=${key} onPaste=${paste}></textarea>
    <button type="button" class="quiet emoji" aria-label=${say("emoji")} title=${say("emoji")}
      onClick=${() => openLater(import("./message_dialogs.js"), "pickEmoji", emoji => insert(field.current, write, emoji))}><${Icon} name="smile" /></button>
    <button aria-label=${say("send")} disabled=${isReady}><${Icon} name="send" /></button>
  </form>`
}
