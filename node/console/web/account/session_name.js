/* Names a session by the browser and system in its User-Agent, and by its address. */
import { html } from "../preact.js"
import { say } from "../words.js"
import "./session_words.js"

/* The first that matches counts: most browsers also claim to be Chrome and Safari, and Android to be Linux. */
const BROWSERS = [[/Edg(?:e|A|iOS)?\//, "Edge"], [/OPR\//, "Opera"], [/SamsungBrowser\//, "Samsung Internet"],
  [/Firefox\/|FxiOS\//, "Firefox"], [/Chrom(?:e|ium)\/|CriOS\//, "Chrome"], [/AppleWebKit\//, "Safari"]]
const SYSTEMS = [[/iPhone/, "iPhone"], [/iPad/, "iPad"], [/Android/, "Android"], [/CrOS/, "ChromeOS"],
  [/Windows/, "Windows"], [/Macintosh/, "macOS"], [/Linux/, "Linux"]]

/** "Firefox on Windows"; of another program its first word, such as "curl/8.5.0". */
function clientOf(agent) {
  const [browser, system] = [BROWSERS, SYSTEMS].map(all => all.find(([pattern]) => pattern.test(agent))?.[1])
  return browser && system ? say("browserOn", { browser, system }) : browser ?? agent.split(" ")[0].slice(0, 40)
}

export const SessionName = ({ session: { user_agent, remote, current, expired } }) => html`<span class="session">
  ${user_agent && html`<bdi title=${user_agent}>${clientOf(user_agent)}</bdi> `}
  ${current && html`<strong>(${say("thisSession")})</strong>`}${(user_agent || current) && html`<br />`}
  <small>${remote}${expired && " · " + say("sessionExpired")}</small></span>`
