/* Keeps replacements, such as emoji and channel tags, out of a message's code and addresses. */
const VERBATIM = new RegExp([
  /(`{3,}|^ {0,3}~{3,})[^]*?(?:\1|(?![^]))/, // a block, which may lack its end
  /(``?)[^`](?:.|\n(?!\n))*?\2/,
  /^(?: {4}|\t)(?![ \t]*(?:[*+-]|\d+\.) ).*/, // an indented line, unless it is an item of a list
  /#(?:include|import) *[<"][\w./+-]+[>"]|^ *#(?:define|undef|if|ifn?def) +[A-Z_]{2}/, // C's preprocessor
  /(?<!\S)[^\s`]+:\/\/\S+/,
].map(part => part.source).join("|"), "gm")

/** Like text.replace(pattern, replace), for a pattern without named groups. */
export function replaceInProse(text, pattern, replace) {
  const prose = text.replace(VERBATIM, all => " ".repeat(all.length))
  return text.replace(pattern, (...match) => prose[match.at(-2)] === " " ? match[0] : replace(...match))
}
