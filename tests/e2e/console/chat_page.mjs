// Enough of a browser to run the console's modules in Node.js against a real node.
import { createRequire } from "node:module"

export const [folder, origin, packages, seed] = process.argv.slice(2)
const Socket = createRequire(packages + "/")("ws"), { fetch, setTimeout, setInterval } = globalThis
export const sleep = ms => new Promise(done => setTimeout(done, ms))
export const load = name => import(`${folder}/${name}.js`)

/** requests: the page's, of which `pending` are under way. delayMs(): of a request, a response or an event.
 * timeScale: of the page's timers below two seconds. */
export const page = { token: "", requests: [], pending: 0, events: [], delayMs: () => 0, timeScale: 100 }

const authorization = token => ({ Authorization: "Bearer " + token })
const ignore = () => {}

class WebSocket extends Socket {
  #delivered = Promise.resolve()

  constructor(url, protocol) {
    super(url, protocol, { headers: authorization(page.token) })
    page.socket = this.on("error", ignore)
  }

  set onmessage(hear) {
    this.on("message", data => {
      const arrived = sleep(page.delayMs())
      this.#delivered = this.#delivered.then(() => arrived).then(() => {
        page.events.push(JSON.parse(data))
        hear({ data })
      })
    })
  }
}

for (const [name, value] of Object.entries({
  WebSocket,
  window: globalThis,
  addEventListener: ignore,
  removeEventListener: ignore,
  BroadcastChannel: class { postMessage() {} },
  localStorage: { getItem: () => null, setItem: ignore, removeItem: ignore },
  location: { origin, hash: "" },
  navigator: { languages: ["en"] },
  document: { cookie: "belfry_until=9999999999999", addEventListener: ignore, hasFocus: () => true,
    createElement: () => ({}), head: { append: link => link.onload() } },
  setTimeout: (run, ms, ...more) => setTimeout(run, ms < 2000 ? ms * page.timeScale : ms, ...more),
  setInterval: (run, ms) => setInterval(run, ms <= 5000 ? 50 : ms),
  async fetch(path, init) {
    page.requests.push(path)
    page.pending++
    await sleep(page.delayMs())
    const headers = { ...init.headers, ...authorization(page.token) }
    const response = await fetch(origin + path, { ...init, headers }), text = await response.text()
    await sleep(page.delayMs())
    page.pending--
    return Object.assign(response, { text: () => text })
  },
})) {
  Object.defineProperty(globalThis, name, { value })
}

/** A new account, whose call() is that of another device. */
export async function signUp(name) {
  const username = name + process.pid
  let token = null
  const call = async (method, path, body) => {
    const headers = { "Content-Type": "application/json", ...token && authorization(token) }
    const response = await fetch(`${origin}/v1${path}`, { method, headers, body: JSON.stringify(body) })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${text}`)
    return text && JSON.parse(text)
  }
  token = (await call("POST", "/auth/signup", { username, password: "correct horse" })).access_token
  const say = (channel, text, more) => call("POST", `/channels/${channel}/messages`, { text, ...more })
  return { ...await call("GET", "/users/me"), token, call, say }
}
