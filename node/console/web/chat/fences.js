/* In a chat, three backticks open or close a code block wherever they stand. Markdown, and the server's rule for
 * mentions, want each fence on a line of its own. This adds the line breaks that make them agree. */
const CODE = new RegExp([
  /(?<!`)(?<fence>`{3,})(?!`)(?<body>[^]*?)(?<close>\k<fence>`*)(?<gap>[ \t]*)/,
  /^ {0,3}~~~ ?\w*\n[^]*?(?:^ {0,3}~~~|(?![^]))/, // backticks in this and the next two are no fences
  /(?<!`)(?<ticks>``?)(?!`).*?(?<!`)\k<ticks>(?!`)/,
  /\\`/,
].map(part => part.source).join("|"), "gm")
const CONTAINERS = /^[ \t>]*(?:(?:[*+-]|\d+[.)]) +)?$/ // what precedes a block in a quote or a list

export const withFencesOnOwnLines = text => text.replace(CODE, (all, ...match) => {
  const [at, , { fence, body, close, gap }] = match.slice(-3)
  if (!body?.trim()) return all
  const before = text.slice(text.lastIndexOf("\n", at) + 1, at), [first, ...lines] = body.split("\n")
  if (lines.length === 0 && /^\s*[>|]/.test(before)) return all // a block would end the quote or the table
  const margin = before.replace(/[^\s>]/g, " ")
  const isInPlace = CONTAINERS.test(before) && lines.every(line => line.startsWith(margin) || line === margin.trimEnd())
  const newline = "\n" + (isInPlace ? margin : "")
  const endsWithCode = lines.length === 0 || !/^ {0,3}$/.test(lines.at(-1).slice(newline.length - 1))
  const startsWithCode = first.includes("`") || lines.length === (endsWithCode ? 0 : 1)
  const isFollowed = /[^\r\n]/.test(text.charAt(at + all.length))
  return [!isInPlace && newline, fence, startsWithCode && newline, body, endsWithCode && newline, close,
    isFollowed ? newline : gap].filter(Boolean).join("")
})
