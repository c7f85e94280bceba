// Signs up, creates a reminder and works off a job with orval's client. Prints the job's id.
import * as api from "./client"

declare const process: { env: Record<string, string> }

// The client's URLs are relative, as for a page that belfry's origin serves.
const send = fetch
globalThis.fetch = (path, options) => send(process.env.BELFRY_URL + path, options)

async function main(): Promise<void> {
  const session = await api.signUp({ username: "typescript", password: "correct horse" })
  if (session.status !== 201) throw new Error(JSON.stringify(session.data))
  const user = { headers: { Authorization: "Bearer " + session.data.access_token } }
  await api.createReminder({ title: "Buy milk" }, undefined, user)
  await api.putTopic("typescript", {}, user)
  await api.publishMessages("typescript", { messages: [{ body: { number: 21 } }] }, undefined, user)
  const received = await api.receiveMessages("typescript", "workers", { wait_ms: 20000 }, user)
  if (received.status !== 200) throw new Error(JSON.stringify(received.data))
  const [{ id, body, receipt }] = received.data.messages
  const result = { doubled: 2 * (body as { number: number }).number }
  await api.ackMessages("typescript", "workers", { acks: [{ receipt, result }] }, user)
  console.log(id)
}

main()
