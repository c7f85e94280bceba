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

/** The server returns a time in UTC, with milliseconds. */
const comparable = (name, value) => (/(_at|until)$/.test(name) && /T.*[Z+-]/.test(value) && Date.parse(value)) || value;

/** attempt(changes) sends the request with these changes. */
export async function sendEdit({ target, body }, attempt) {
  const wanted = membersOf(body);
  let before, uncertain; // the 412 after an attempt that may have taken effect
  for (let tries = 0; tries < CONDITIONAL_TRIES || uncertain; tries++) {
    const current = await attempt({ method: "GET", target: target.split("?")[0], body: undefined }).catch(error => {
      if (!(error instanceof BelfryError)) throw error;
      if (error.transient || uncertain) throw Object.assign(error, { uncertain: Boolean(uncertain) });
    });
    if (!current) break; // it does not exist yet, or the caller may only write
    const found = membersOf(new TextDecoder().decode(current.bytes)), tag = current.headers.get("ETag");
    const changed = uncertain ? Object.keys(wanted).filter(name => !isSameValue(found[name], before[name])) : [];
    const isAsWanted = name => isSameValue(comparable(name, found[name]), comparable(name, wanted[name]));
    if (!changed.every(isAsWanted)) throw uncertain; // another edit came before or after this one
    if (changed.length > 0) return current;
    if (!tag || tries === CONDITIONAL_TRIES) break;
    // The server recognises the repeated completion of a series only without a condition.
    if (found.recurrence && (wanted.completed || wanted.status === "done")) break;
    try {
      before = found;
      return await attempt({ headers: { "if-match": tag.replace(/^W\//, "") } });
    } catch (error) {
      if (!(error instanceof BelfryError)) throw error;
      error.uncertain ||= Boolean(uncertain);
      if (error.status !== 412) throw error;
      if (error.uncertain) uncertain = error;
    }
  }
  return attempt();
}
