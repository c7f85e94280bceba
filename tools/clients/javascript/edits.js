// Sends an edit with If-Match, so that an attempt which a node has held back cannot undo a later edit.
import { BelfryError } from "./errors.js";

const CONDITIONAL_TRIES = 4; // then the edit goes without a condition: it must not fail because others write too

function membersOf(text) {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}

const isSameValue = (a, b) => JSON.stringify(a ?? null) === JSON.stringify(b ?? null);

/** attempt(changes) sends the request with these changes. */
export async function sendEdit({ method, target, body }, attempt) {
  const wanted = membersOf(body);
  let before, mayBeDone = false;
  for (let tries = 0; tries < CONDITIONAL_TRIES; tries++) {
    const current = await attempt({ method: "GET", target: target.split("?")[0], body: undefined }).catch(error => {
      if (!(error instanceof BelfryError)) throw error;
      if (error.transient) throw Object.assign(error, { uncertain: mayBeDone });
    });
    if (!current) break; // it does not exist yet, or the caller may only write
    const found = membersOf(new TextDecoder().decode(current.bytes)), tag = current.headers.get("ETag");
    // The member has the value of this edit, or of a later one.
    const isSettled = name => isSameValue(found[name], wanted[name]) || !isSameValue(found[name], before[name]);
    if (mayBeDone && method === "PATCH" && Object.keys(wanted).every(isSettled)) return current;
    // The server recognises the repeated completion of a series only without a condition.
    if (!tag || (found.recurrence && (wanted.completed || wanted.status === "done"))) break;
    try {
      before = found;
      return await attempt({ headers: { "if-match": tag.replace(/^W\//, "") } });
    } catch (error) {
      if (!(error instanceof BelfryError)) throw error;
      error.uncertain = mayBeDone ||= error.uncertain;
      if (error.status !== 412) throw error;
    }
  }
  return attempt();
}
