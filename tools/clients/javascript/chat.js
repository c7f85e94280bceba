// Selects the messages that a bot should see, and reads those that its stream has lost from their channel's history.
import { BelfryError, isForeign } from "./errors.js";

const MESSAGE_EVENTS = ["message.created", "message.direct", "message.mentioned"], RECENT_MESSAGES = 10_000;
const LOST = "Messages may be missing: the events after the cursor have expired, or a restore has undone them. "
  + "The newest cursor is past this gap: start again with it to get the messages that are kept";

/** Oldest first. A channel that the bot cannot view is silent, as it is in the stream. */
async function* history(api, { id, after, until }, limits) {
  for (let from = { after }; from;) {
    const page = await api.listChannelMessages({ id, ...from }, limits).catch(error => {
      if (![403, 404].includes(error?.status) || isForeign(error)) throw error;
      return { items: [] };
    });
    const missed = page.items.filter(message => message.id <= until);
    yield* missed.reverse();
    from = missed.length === page.items.length && page.next_cursor && { cursor: page.next_cursor };
  }
}

/** The stream's cursor passes a gap only when all that can be read of it has been yielded. It also passes a loss,
 * before the error: else a bot that saves its cursor would fail at each start. */
async function* allMessages(client, options, limits) {
  for await (const { event, data, cursor } of client.events(options)) {
    if (MESSAGE_EVENTS.includes(event)) yield data;
    if (event !== "stream.gap") continue;
    for (const channel of data.channels ?? []) yield* history(client.api, channel, limits);
    if (data.messages_kept) continue;
    await options.onCursor?.(cursor);
    throw new BelfryError(410, { code: "events_lost", detail: LOST });
  }
}

export async function* messages(client, options) {
  const { signal } = options, limits = { retryForMs: Infinity, signal };
  const recent = new Set(); // a mention in a followed channel comes twice
  try {
    const me = await client.api.getMe({}, limits);
    for await (const message of allMessages(client, options, limits)) {
      if (signal?.aborted) return;
      const key = `${message.channel} ${message.id}`;
      if (message.author_id === me.id || message.automatic || recent.has(key)) continue;
      if (recent.add(key).size > RECENT_MESSAGES) recent.delete(recent.values().next().value);
      yield message;
    }
  } catch (error) {
    if (!signal?.aborted || error !== signal.reason) throw error;
  }
}
