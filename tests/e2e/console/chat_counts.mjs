// Compares the console's unread counts and list of chats with the server's. The last argument names the scenario.
import assert from "node:assert/strict"
import { load, page, seed, signUp, sleep } from "./chat_page.mjs"

const [{ user }, { watchAccount }, { unread, talks, markRead, setReading }] =
  await Promise.all(["api", "account_events", "unread"].map(load))
const [ada, bob, cleo] = await Promise.all(["ada", "bob", "cleo"].map(signUp))

function generator(state) {
  return count => Math.floor((state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32 * count)
}
const below = generator(Number(seed)), pick = list => list[below(list.length)]

const space = (await bob.call("POST", "/spaces", { name: "Garden", public: true })).id
const newChannel = async name => (await bob.call("POST", `/spaces/${space}/channels`, { name })).id
const newTalk = async (...users) =>
  (await bob.call("POST", "/direct", { usernames: users.map(one => one.username) })).id
const [general, other, pair] = [await newChannel("general"), await newChannel("other"), await newTalk(ada)]
await ada.call("POST", `/spaces/${space}/join`)
const setLevel = (id, level, more) => ada.call("PUT", `/channels/${id}/notifications`, { level, ...more })

async function eventually(check) {
  for (const deadline = Date.now() + 10000 * (process.env.BELFRY_SLOW ?? 1); ; await sleep(25)) {
    try {
      return await check()
    } catch (problem) {
      if (Date.now() > deadline) throw problem
    }
  }
}

const rows = counts => [...counts].map(one => [one.channel, one.space, one.unread, one.mentions].join(" ")).sort()
const agree = () => eventually(async () => {
  assert.equal(page.pending, 0)
  const [counts, chats] = await Promise.all(["/unread", "/direct?sort=last_message"].map(path => ada.call("GET", path)))
  assert.deepEqual(rows(unread.get().values()), rows(counts.items))
  assert.deepEqual(talks.get(), chats.items)
})

function open() {
  page.token = ada.token
  user.set(ada)
  return watchAccount()
}

/** The requests of the page for so many messages. */
async function costOf(channel, count) {
  let last
  page.requests.length = 0
  for (let n = 0; n < count; n++) last = await bob.say(channel, "ordinary " + n)
  await eventually(() => assert.ok(page.events.some(({ data }) => data?.id === last.id)))
  await agree()
  return page.requests
}

async function floor() {
  await setLevel(other, "nothing")
  await bob.say(general, "before")
  // Setting up has events too, which must have passed before the page opens.
  const { listen } = await load("live")
  const earlier = [await bob.say(general, "@everyone"), await bob.say(pair, "before")]
  page.token = ada.token
  const stop = listen("events?cursor=0", () => {})
  await eventually(() => assert.ok(earlier.every(({ id }) => page.events.some(({ data }) => data?.id === id))))
  stop()
  open()
  await agree()
  assert.deepEqual(page.requests.map(path => path.split("?")[0]).sort(),
    ["/v1/direct", "/v1/spaces", `/v1/spaces/${space}/channels`, "/v1/unread"])
  page.timeScale = 0.01 // so that no throttle hides requests
  for (const channel of [general, other, pair]) {
    assert.deepEqual(await costOf(channel, 100), [`/v1/channels/${channel}/read?baseline=true`])
  }
}

/** The test advances the node's clock when it reads a line. The page's clock is ahead all along. */
async function expiry() {
  const { now } = Date, until = new Date(now() + 300000)
  page.timeScale = 0.05
  await setLevel(general, "nothing", { until })
  await bob.say(pair, "before")
  open()
  await agree()
  await costOf(general, 2)
  await setLevel(pair, "nothing", { until })
  await agree()
  assert.equal(unread.get().size, 0)
  Date.now = () => now() + 400000
  await eventually(() => assert.ok(page.requests.includes(`/v1/channels/${general}/notifications`)))
  console.log("advance")
  await eventually(() => assert.equal(unread.get().size, 2))
  await agree()
}

async function random(rounds = 60) {
  const channels = [general, other, pair], messages = [], lag = generator(Number(seed))
  const text = () => pick(["plain", "plain", "plain", "plain", "for @" + ada.username, "@everyone"])
  const pathOf = ({ channel, id }) => `/channels/${channel}/messages/${id}`
  const withMessage = act => () => messages.length > 0 && act(pick(messages.slice(-6)))
  const take = message => pathOf(messages.splice(messages.indexOf(message), 1)[0])
  const post = async () => messages.push(await bob.say(pick(channels), text()))
  const often = [
    post, post, post, post, post, post, post,
    withMessage(one => bob.call("PATCH", pathOf(one), { text: text() })),
    withMessage(one => bob.call("DELETE", take(one))),
    withMessage(one => bob.call("PUT", pathOf(one) + "/reactions/x")),
    withMessage(one => ada.call("PUT", `/channels/${one.channel}/${pick(["read", "unread"])}`, { message: one.id })),
    async () => {
      const own = await ada.say(pick(channels), "own", pick([{}, { read_to: null }]))
      if (below(2)) messages.push(await bob.say(own.channel, "reply", { reply_to: own.id }))
    },
  ]
  const seldom = [
    () => setLevel(pick([space, ...channels]), pick(["all", "mentions", "nothing"])),
    () => setLevel(pick(channels), pick(["all", "all", "nothing"])),
    () => ada.call("DELETE", `/channels/${pick([space, ...channels])}/notifications`),
    () => page.socket?.terminate(),
    () => page.socket?.terminate(),
    async () => channels.length < 5 && channels.push(await (below(2) ? newTalk(ada, cleo) : newChannel("new"))),
    async () => {
      const path = pathOf(await bob.say(general, text()))
      for (const hidden of pick([[true], [true, false]])) await bob.call("PATCH", path, { hidden })
    },
    withMessage(async ({ channel, id }) => {
      setReading(channel, true)
      markRead(channel, id)
      await post()
      setReading(channel, false)
    }),
  ]
  page.delayMs = () => lag(3) ? 0 : lag(25)
  page.timeScale = 0.05
  open()
  for (let round = 0; round < rounds; round++) {
    for (let n = 0; n < 5; n++) await pick(below(6) ? often : seldom)()
    await agree()
  }
}

await { floor, expiry, random }[process.argv.at(-1)]()
process.exit()
