/* Who is online. */
import { useEffect, useState } from "../preact.js"
import { listen } from "../net/live.js"

/** The states of up to 100 members of a community or a conversation, by id. */
export function usePresence(space, members) {
  const [states, setStates] = useState(new Map()), ids = members?.map(member => member.id).join()
  useEffect(() => ids ? listen(`presence?space=${space}&users=${ids}`, (event, data) => {
    if (event === "presence") setStates(now => new Map([...now, ...data.users.map(one => [one.id, one.state])]))
  }) : undefined, [space, ids])
  return states
}
