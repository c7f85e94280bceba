// Converts documents to and from JSON without loss: a value either arrives, or is refused before it is sent.

const UNSAFE_DIGITS = /(?:^|[:,[])\s*-?\d{16}/, STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const MARK = `${Math.random()}${Math.random()}n`; // begins a string that stands for a number, which JSON would change
const MARKED = new RegExp(`"${MARK}([^"]*)"`, "g");
const FETCH_BODIES = /^((Shared)?ArrayBuffer|Blob|File|FormData)$/;
const LISTS = ["messages", "items", "acks", "children"];
const CHUNK_BYTES = 8_192, DEPTH_MAX = 64;

/** The members of a request or response that can have a `body`. */
function messagesOf(document) {
  return [document, document?.message, ...LISTS.flatMap(name => document?.[name] ?? [])];
}

function kindOf(value) {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** JSON does not call those of a class, which show its private fields. */
function hasGetters(value) {
  return Object.values(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(value))).some(member => member.get);
}

/** Whether JSON would turn the value into null, leave it out, or miss its content: NaN, a Set, a Promise, an Error. */
function wouldBeLost(value) {
  if (typeof value === "number") return !Number.isFinite(value);
  if (typeof value !== "object") return typeof value === "function" || typeof value === "symbol";
  if (value === null || Array.isArray(value)) return false;
  const kind = kindOf(value);
  if (kind === "Number") return !Number.isFinite(Number(value));
  if (kind === "Object") return !isPlain(value) && Object.keys(value).length === 0 && hasGetters(value);
  if (["String", "Boolean"].includes(kind) || (kind === "Map" && value.size === 0)) return false;
  return kind === "Error" || Symbol.iterator in value || Object.keys(value).length === 0;
}

function refuseUndefined(index) {
  throw new TypeError(`the item ${index} of a list (undefined) would arrive as null: use null, or leave it out`);
}

/** A replacer, so it gets what `toJSON` has returned. */
function checkValue(name, value) {
  if (typeof value === "bigint") return MARK + value;
  const isInvalidDate = value === null && kindOf(this[name]) === "Date";
  if (isInvalidDate || wouldBeLost(value)) {
    const kind = isInvalidDate || typeof value === "number" ? this[name] : kindOf(value);
    const place = Array.isArray(this) ? `the item ${name} of a list` : name || "the value";
    throw new TypeError(`${place} (${kind}) would not arrive: convert it to a JSON value`
      + (name === "body" ? ", or send a Uint8Array with the option exactBodies" : ""));
  }
  return typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER ? MARK + numberText(value) : value;
}

function checkMember(name, value) {
  return value === undefined && Array.isArray(this) ? refuseUndefined(name) : checkValue.call(this, name, value);
}

/** In a handler's result, undefined stands for no result, as in what Promise.all returns. A list gets null for it. */
function stringify(value, isResult = false) {
  const text = JSON.stringify(value, isResult ? checkValue : checkMember);
  return text?.includes(MARK) ? text.replace(MARKED, "$1") : text;
}

/** For a request that takes bytes: fetch would send any other object as "[object Object]". */
export function requireBytes(body) {
  if (typeof body !== "object" || ArrayBuffer.isView(body) || FETCH_BODIES.test(kindOf(body))) return;
  if (!String(body).startsWith("[object ")) return;
  throw new TypeError(`body (${kindOf(body)}) cannot be sent: pass a Uint8Array, a Blob or a string`);
}

function bytesOf(value) {
  if (value instanceof ArrayBuffer) return new Uint8Array(value);
  return value?.[Symbol.toStringTag] === "Uint8Array" ? value : undefined;
}

function toBase64(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    text += String.fromCharCode.apply(null, bytes.subarray(at, at + CHUNK_BYTES));
  }
  return btoa(text);
}

function fromBase64(base64) {
  const text = atob(base64), bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

/** A large Number gets an exponent, so that it does not arrive as a BigInt. */
function numberText(number) {
  if (Object.is(number, -0)) return "-0.0";
  return Math.abs(number) > Number.MAX_SAFE_INTEGER ? number.toExponential() : String(number);
}

function isPlain(value) {
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** `place` is the path inside a message's body. Outside of one it is undefined, and the rules of Json apply. */
function write(value, place, depth, isResult) {
  if (depth > DEPTH_MAX) throw new TypeError("the value is circular, or nested too deeply");
  if (typeof value === "bigint") return String(value);
  if (Number.isFinite(value)) return numberText(value);
  if (value === null || typeof value === "string" || typeof value === "boolean") return JSON.stringify(value);
  if (Array.isArray(value)) {
    return `[${Array.from(value, (item, at) => write(item, place && `${place}[${at}]`, depth + 1, isResult)
      ?? (isResult ? "null" : refuseUndefined(at)))}]`;
  }
  if (typeof value === "object" && isPlain(value) && (place || !value.toJSON)) {
    return writeObject(value, place, depth, isResult);
  }
  if (!place) return stringify(value, isResult);
  const kind = typeof value === "number" ? value : value?.constructor?.name ?? typeof value;
  throw new TypeError(`${place} (${kind}) would not arrive unchanged: send JSON values, BigInt, or bytes as the body`);
}

function writeObject(object, place, depth, isResult) {
  const bytes = !place && bytesOf(object.body);
  const members = Object.entries(bytes ? { ...object, body: toBase64(bytes), encoding: "base64" } : object);
  const texts = members.filter(([, value]) => value !== undefined).map(([name, value]) => {
    const inner = place ? `${place}.${name}` : name === "body" ? name : undefined;
    return `${JSON.stringify(name)}:${write(value, inner, depth + 1, isResult) ?? "null"}`;
  });
  return `{${texts}}`;
}

/** Node 18 and 20 do not show a number's text to a reviver, so large integers pass through JSON.parse as strings. */
function parseIntegers(text) {
  if (!UNSAFE_DIGITS.test(text)) return JSON.parse(text);
  const isLarge = token => /^-?\d{16,}$/.test(token) && !Number.isSafeInteger(Number(token));
  return JSON.parse(text.replace(STRING_OR_NUMBER, token => isLarge(token) ? `"${MARK}${token}"` : token),
    (_, value) => typeof value === "string" && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value);
}

/** Has the two functions of JSON. An integer that a Number cannot hold safely is a BigInt, in both directions. */
export const Json = { stringify, parse: parseIntegers };

/** For exactBodies: a message's body may be bytes, and must not change even its type, as a Date would. */
export const ExactJson = {
  stringify: (value, isResult = false) => write(value, undefined, 0, isResult),

  parse(text) {
    const document = parseIntegers(text);
    for (const message of messagesOf(document)) {
      if (message?.encoding === "base64") message.body = fromBase64(message.body);
    }
    return document;
  },
};
