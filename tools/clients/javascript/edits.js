// Sends an edit with a condition, so that an attempt which a node has held back cannot undo a later edit.
// Invariant: when a call succeeds, none of its attempts can still take effect. So an edit that can have no condition is
// sent only once.
import { BelfryError } from "./errors.js";
import { backoffMs, sleep } from "./timing.js";

const CONFLICTS_MIN = 4; // so many 412s are outlasted even without time for retries
const REPEAT_MS = 180_000; // the two minutes in which a node ignores a repeated completion, and slack for its clock
const OCCURRENCE = ["completed", "status", "due_at"]; // after a completion, a series shows those of its next occurrence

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

function completesOccurrence(wanted, found) {
  return found.recurrence && !wanted.whole_series && (wanted.completed || wanted.status === "done");
}

/** Whether an edit whose attempt got no response is stored. Throws `uncertain` if another came before or after it. */
function isStored(wanted, before, found, uncertain) {
  const hasMovedOn = completesOccurrence(wanted, found) && (found.completed_at ?? "") > (before.completed_at ?? "");
  const names = Object.keys(wanted).filter(name =>
    hasMovedOn ? name in found && !OCCURRENCE.includes(name) : !isSameValue(found[name], before[name]));
  if (!names.every(name => isSameValue(comparable(name, found[name]), comparable(name, wanted[name])))) throw uncertain;
  return hasMovedOn || names.length > 0;
}

/** None if the resource has no tag, or if the edit may repeat a completion, as a second user's click does: with a
 * condition, the server would complete the next occurrence. */
function conditionOf(wanted, found, { status, headers }) {
  if (status === 404) return { "if-none-match": "*" };
  const tag = headers?.get("ETag"), isOld = Date.parse(headers?.get("Date")) - Date.parse(found.updated_at) > REPEAT_MS;
  const mayRepeat = completesOccurrence(wanted, found) && found.completed_at && !isOld;
  return tag && !mayRepeat ? { "if-match": tag.replace(/^W\//, "") } : undefined;
}

/** attempt(changes) sends the request with these changes. A conflict with other writers is retried for `retryForMs`. */
export async function sendEdit({ target, body, signal, endsAt = Infinity }, attempt, retryForMs) {
  const wanted = membersOf(body), retryUntil = performance.now() + retryForMs;
  let before, uncertain; // the 412 after an attempt that may have taken effect
  for (let conflicts = 0; ; conflicts++) {
    const current = await attempt({ method: "GET", target: target.split("?")[0], body: undefined }).catch(error => {
      if (!(error instanceof BelfryError)) throw error;
      if (error.transient || uncertain) throw Object.assign(error, { uncertain: Boolean(uncertain) });
      return { status: error.status };
    });
    const found = membersOf(new TextDecoder().decode(current.bytes)), headers = conditionOf(wanted, found, current);
    if (uncertain && isStored(wanted, before, found, uncertain)) return current;
    try {
      before = found;
      return await attempt(headers ? { headers } : { retry: "once" });
    } catch (error) {
      if (!(error instanceof BelfryError)) throw error;
      error.uncertain ||= Boolean(uncertain);
      const pauseMs = backoffMs(conflicts), until = Math.min(endsAt, conflicts < CONFLICTS_MIN ? Infinity : retryUntil);
      if (error.status !== 412 || performance.now() + pauseMs > until) throw error;
      if (error.uncertain) uncertain = error;
      await sleep(pauseMs, signal);
    }
  }
}
