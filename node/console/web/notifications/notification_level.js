/* The dialog for the notification level of a chat, a channel or a community, which also mutes it for a time. */
import { html, useState } from "../preact.js"
import { call } from "../net/api.js"
import { DialogForm, openDialog } from "../ui/dialog.js"
import { DurationField, untilOf, withEnd } from "../ui/duration_field.js"
import { complain, tell } from "../ui/parts.js"
import { say } from "../words.js"

const LEVELS = ["all", "mentions", "nothing"]

/** own: the setting for this very place, if there is one; effective: the one that holds; fallback: the name of the
 * choice to have none. */
function Levels({ path, own, effective, fallback, close }) {
  const [chosen, choose] = useState(own?.level ?? "")
  const act = async ({ level, duration }) => {
    const until = untilOf(duration), afterwards = until && (own?.until ? own.afterwards : own?.level)
    await (level ? call("PUT", path, { level, until, afterwards }) : call("DELETE", path))
    tell(say("saved"))
  }
  const choice = (level, text) => html`<label class="choice"><input type="radio" name="level" value=${level}
    checked=${level === chosen} onChange=${() => choose(level)} /> ${text}</label>`
  const isRestricted = effective.until || effective.level !== "all"
  const state = withEnd(say("level_" + effective.level), effective.until)
  return html`<${DialogForm} act=${act} button=${say("save")} close=${close}>
    ${isRestricted && html`<p class="hint">${say("levelNow", { state })}</p>`}
    <fieldset><legend>${say("levelLegend")}</legend>
      ${fallback && choice("", fallback)}${LEVELS.map(level => choice(level, say("level_" + level)))}</fieldset>
    ${chosen && html`<${DurationField} />`}<//>`
}

export async function chooseLevel(id, space) {
  const path = `/${id === space ? "spaces" : "channels"}/${id}/notifications`
  try {
    const [effective, settings] = await Promise.all([call("GET", path),
      space && call("GET", `/spaces/${space}/notification-settings`)])
    const own = space ? settings.items.find(one => one.about === id) : effective
    const fallback = space && say(id === space ? "levelDefault" : "levelInherited")
    openDialog(say("pushTitle"), Levels, { path, own, effective, fallback })
  } catch (problem) {
    complain(problem)
  }
}
