/* The dialog that imports tasks from files: their choice, a preview, the progress, and a report. */
import { html, useEffect, useLayoutEffect, useRef, useState } from "../preact.js"
import { user } from "../net/api.js"
import { openDialog } from "../ui/dialog.js"
import { ENCODINGS, NAME_MAX, readFile } from "./import_file.js"
import { isWanted, planImport, readStored, runImport, wantedOf } from "./import_send.js"
import { checkCount } from "./import_tasks.js"
import { dress } from "../ui/later.js"
import { Field, Unreached, Waiting, tellSoon } from "../ui/parts.js"
import { When } from "./quick_entry.js"
import { to } from "../ui/route.js"
import { explain, say } from "../words.js"

const TYPING_PAUSE_MS = 300, PROGRESS_MS = 200, FILE_REMARKS_MAX = 100
const styled = dress("import.css")

const Failure = ({ problem }) => problem && html`<p class="error" role="alert" dir="auto">${explain(problem)}</p>`

/** Its rows are drawn only while it is open. With choose(tasks, whether they are wanted), each has a checkbox. */
function Group({ title, reminders, startsOpen = false, choices, choose, children }) {
  const [isOpen, setOpen] = useState(startsOpen)
  const row = task => {
    const { body } = task, wanted = choose && isWanted(task, choices)
    const remarks = wanted && task.isPresent ? task.ownRemarks : task.remarks
    return html`<li><div>${choose ? html`<label class="choice"><input type="checkbox" checked=${wanted}
          onChange=${({ target }) => choose([task], target.checked)} /><bdi>${body.title}</bdi></label>`
        : html`<p dir="auto">${body.title}</p>`}
      <p class="when"><${When} reminder=${body} />
        ${body.steps && html`<span>${say("importSteps", { n: body.steps.length })}</span>`}</p>
      ${remarks.map(text => html`<p class="hint">${text}</p>`)}</div></li>`
  }
  return reminders.length > 0 && html`<details open=${isOpen} onToggle=${({ target }) => setOpen(target.open)}>
    <summary>${say(title, { n: reminders.length })}</summary>${children}
    ${isOpen && html`<ul class="found">${reminders.map(row)}</ul>`}</details>`
}

function Plan({ plan, ...choice }) {
  const all = plan.flatMap(list => list.reminders), similar = all.filter(one => one.isSimilar)
  const missing = all.filter(one => !one.isPresent), present = all.filter(one => one.isPresent && !one.isSimilar)
  const changed = missing.filter(one => one.remarks.length > 0), same = missing.filter(one => one.remarks.length === 0)
  const hint = list => list.id ? say("importExistingList", list) : list.isShared && say("importSharedList", list)
  return html`${plan.map(hint).map(text => text && html`<p class="hint">${text}</p>`)}
    <${Group} title="importChanged" reminders=${changed} startsOpen ...${choice} />
    <${Group} title="importSimilar" reminders=${similar} startsOpen ...${choice}>
      <p class="hint">${say("importSimilarHint")}</p>
      <label class="choice"><input type="checkbox" name="similar"
        checked=${similar.every(one => isWanted(one, choice.choices))}
        onChange=${({ target }) => choice.choose(similar, target.checked)} />${say("importAddSimilar")}</label><//>
    <${Group} title="importPresent" reminders=${present} startsOpen />
    <${Group} title="importUnchanged" reminders=${same} startsOpen=${same.length === all.length} ...${choice} />`
}

function Preview({ chosen, start, close }) {
  const [files, setFiles] = useState(chosen), [{ plan, planned }, setPlan] = useState({})
  const [{ stored, problem }, setStored] = useState({}), [choices, setChoices] = useState(new Map())
  useEffect(() => { readStored().then(stored => setStored({ stored }), problem => setStored({ problem })) }, [])
  useEffect(() => {
    if (!stored) return
    const timer = setTimeout(() => setPlan({ plan: planImport(files, stored), planned: files }),
      files === chosen ? 0 : TYPING_PAUSE_MS)
    return () => clearTimeout(timer)
  }, [files, stored])
  const field = file => html`<${Field} name="name" label=${say("importListFor", { name: file.source })} required
      pattern=".*\\S.*" maxlength=${NAME_MAX} autocomplete="off" dir="auto" value=${file.name}
      onInput=${({ target }) => setFiles(files.map(one => one === file ? { ...file, name: target.value } : one))} />
    ${file.remarks.slice(0, FILE_REMARKS_MAX).map(text => html`<p class="hint">${text}</p>`)}
    ${file.remarks.length > FILE_REMARKS_MAX &&
      html`<p class="hint">${say("importMoreRows", { n: file.remarks.length - FILE_REMARKS_MAX })}</p>`}`
  const n = plan && wantedOf(plan, choices).length
  const choose = (tasks, wanted) => setChoices(new Map([...choices, ...tasks.map(({ body }) => [body, wanted])]))
  const submit = event => {
    event.preventDefault()
    start({ files, choices, total: n })
  }
  return html`<form onSubmit=${submit}>${files.map(field)}<${Failure} problem=${problem} />
    ${plan ? html`<${Plan} plan=${plan} choices=${choices} choose=${choose} />`
      : !problem && html`<${Waiting} />`}
    <p class="buttons">${plan && html`<button disabled=${n === 0 || planned !== files}>
        ${say(n > 0 ? "importStart" : "importNothing", { n })}</button>`}
      <button type="button" class="second" onClick=${close}>${say("cancel")}</button></p></form>`
}

/** Imports while it is shown. It plans again, because the preview may be old. */
function Progress({ files, choices, total, close }) {
  const [report, setReport] = useState({ total, stored: 0, remarked: [] }), button = useRef()
  useLayoutEffect(() => {
    const closed = new AbortController(), { signal } = closed, account = user.get().id
    let shownAt = 0
    const show = next => {
      if (Date.now() - shownAt < PROGRESS_MS) return
      shownAt = Date.now()
      setReport(next)
    }
    const run = stored => runImport(planImport(files, stored), choices, show, signal)
    readStored().then(run, problem => ({ ...report, problem })).then(last => {
      if (!signal.aborted) setReport({ ...last, hasEnded: true })
      else if (user.get()?.id === account) tellSoon(say("importStopped", last))
    })
    button.current.focus()
    return () => closed.abort()
  }, [])
  const { stored, hasEnded, problem, remarked, list } = report
  const outcome = problem ? "importStopped" : stored < report.total ? "importPartly" : "importDone"
  return html`<p role="status">${hasEnded ? say(outcome, { ...report, n: stored }) : say("importRunning")}</p>
    ${!hasEnded && html`<label>${say("importProgress", report)}<progress max=${report.total} value=${stored} /></label>
      <${Unreached} />`}
    <${Failure} problem=${problem} /><${Group} title="importRemarked" reminders=${remarked} startsOpen />
    <p class="buttons">${hasEnded && list && html`
        <a class="button" href=${to("reminders", "list", list)} onClick=${close}>${say("importShowList")}</a>`}
      <button type="button" class="second" ref=${button} onClick=${close}>
        ${say(hasEnded ? "close" : "importStop")}</button></p>`
}

/** One unreadable file refuses them all. encodings: by file, of those that are not UTF-8. It gains the file that needs
 * one, so that a choice never applies to the other files. */
async function readAll(chosen, encodings) {
  const files = []
  for (const file of chosen) {
    const found = await readFile(file, encodings.get(file)).catch(error => {
      if (error.needsEncoding && !encodings.has(file)) encodings.set(file, undefined)
      throw new Error(`${file.name}: ${error.message}`)
    })
    files.push({ ...found, source: file.name })
    checkCount(files.reduce((sum, one) => sum + one.count, 0))
  }
  return files
}

const EncodingMenu = ({ file, encoding = "", declare }) => html`<${Field} as="select" name="encoding" value=${encoding}
    label=${say("importEncodingOf", { name: file.name })} hint=${say("importEncodingHint")}
    onChange=${({ target }) => declare(target.value)}>
  <option value="" disabled></option>${ENCODINGS.map(one => html`<option value=${one}>${one}</option>`)}<//>`

function Import({ close }) {
  const [{ isReading, chosen, encodings, files, choices, problem, total }, setState] = useState({}), turn = useRef(0)
  const read = async (chosen, encodings, input) => {
    const own = ++turn.current
    setState({ isReading: true, chosen, encodings })
    const next = await readAll(chosen, encodings).then(files => ({ files }), problem => ({ problem }))
    if (own !== turn.current) return
    if (next.problem && input) input.value = "" // or choosing the corrected file would be no change
    setState({ ...next, chosen, encodings })
  }
  const choose = ({ target }) => read([...target.files], new Map(), target)
  const menu = ([file, encoding]) => html`<${EncodingMenu} ...${{ file, encoding }}
    declare=${one => read(chosen, new Map(encodings).set(file, one))} />`
  if (total) return html`<div class="import"><${Progress} ...${{ files, choices, total, close }} /></div>`
  return html`<div class="import"><${Field} type="file" multiple accept=".ics,.ical,.csv,.tsv,.txt" onChange=${choose}
      label=${say("importFiles")} hint=${!files && say("importHint")} />
    <${Failure} problem=${problem} />${[...encodings ?? []].map(menu)}${isReading && html`<${Waiting} />`}
    ${files?.length > 0 && html`<${Preview} key=${turn.current} chosen=${files} close=${close}
      start=${setState} />`}</div>`
}

export const offerImport = () => styled.then(() => openDialog(say("importTasks"), Import, {}))
