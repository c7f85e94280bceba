// Turns an error into a text that others may read: with its causes and its place, and without credentials.

const REASON_BYTES = 1_024, ERRORS_MAX = 8, SEPARATOR = "; caused by ", SECRET_LENGTH_MIN = 8;
const FRAMES_MAX = 5, FRAMES_MARK = "; at ";
// A line of a stack in V8, or in Firefox and Safari.
const FRAME = /^(?: +at (?:async )?(?:(.+?) \()?|([^@\s]*)@)(.+):(\d+):\d+\)?$/;
const FOREIGN_FILE = /^node:|[/\\](belfry-client|clients[/\\]javascript)[/\\]/;
const NAME = "(?:password|secret|token|api[_-]?key|authorization)";
const CREDENTIALS = [
  /(\b(?:Bearer|Basic) )(?![a-z]+\.?(?:[\s,:]|$))[\w.~+/=-]{8,}/g,
  /(:\/\/)[^/\s]+(?=@)/g,
  new RegExp(`(${NAME}=)[^&\\s]+`, "gi"),
  new RegExp(`(${NAME}["']: ?["'])[^"']+`, "gi"),
];

export function redacted(text, secrets = []) {
  for (const secret of secrets) {
    if (secret?.length >= SECRET_LENGTH_MIN) text = text.replaceAll(secret, "***");
  }
  return CREDENTIALS.reduce((result, pattern) => result.replace(pattern, "$1***"), text);
}

function textOf(error) {
  try {
    const text = String(error);
    return text === "[object Object]" ? JSON.stringify(error) : text;
  } catch {
    return typeof error?.message === "string" ? error.message : "a value that has no text";
  }
}

/** The error, its causes, and the members of an AggregateError. */
export function chainOf(error) {
  const chain = new Set([error]);
  for (const link of chain) {
    for (const inner of [link?.cause, ...(link instanceof AggregateError ? link.errors : [])]) {
      if (inner != null && chain.size < ERRORS_MAX) chain.add(inner);
    }
  }
  return [...chain];
}

/** The innermost frames, and the outermost, which is the handler's. Those of Node and of this client are left out. */
function framesOf(error) {
  const stack = typeof error?.stack === "string" ? error.stack.replace(error.message, "") : "";
  const frames = stack.split("\n").map(line => FRAME.exec(line)).filter(frame => frame && !FOREIGN_FILE.test(frame[3]));
  frames.splice(FRAMES_MAX - 1, frames.length - FRAMES_MAX);
  return frames.map(([, name, otherName, file, line]) =>
    `${name || otherName || "<anonymous>"} (${file.split(/[/\\]/).slice(-2).join("/")}:${line})`).join(", ");
}

/** The `reason` of a failed job. Long texts are cut, so that each cause and the frames keep their share. */
export function reasonOf(error, secrets) {
  const chain = chainOf(error), frames = chain.map(framesOf).find(Boolean);
  const texts = chain.map((link, at) => (at > 0 ? SEPARATOR : "") + textOf(link));
  const parts = [...texts, ...(frames ? [FRAMES_MARK + frames] : [])].map(text => ({
    bytes: new TextEncoder().encode(redacted(text, secrets).replaceAll("\0", " ")),
  }));
  let room = REASON_BYTES, count = parts.length;
  for (const part of [...parts].sort((a, b) => a.bytes.length - b.bytes.length)) {
    part.bytes = part.bytes.subarray(0, Math.floor(room / count--));
    room -= part.bytes.length;
  }
  const decode = ({ bytes }) => new TextDecoder().decode(bytes, { stream: true }); // drops a character that is cut
  return parts.map(decode).join("") || undefined;
}
