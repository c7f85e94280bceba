/* Writing channel tags: completes "#", and turns "#name" into <#ID> when a message is sent. text.js shows them. */
import { channelsNear, isUnique } from "./text.js"
import { communities } from "./unread.js"
import { replaceInProse } from "./verbatim.js"

const fold = text => text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase()

/** Names that begin so, then those with such a word.
 * Of channels with one name, only the tag says which is meant. */
export function suggest(start, channel) {
  const channels = channelsNear(channel), words = text => " " + fold(text).replace(/[-_]/g, " ")
  const at = one => words(one.name).indexOf(words(start))
  return channels.filter(one => at(one) >= 0).sort((one, other) => Math.sign(at(one)) - Math.sign(at(other)))
    .map(one => ({ label: "#" + one.name, text: isUnique(one, channels) ? "#" + one.name : `<#${one.id}>` }))
}

const loaded = () => communities.get() ?? new Promise(done => {
  const stop = communities.hear(() => done(stop()))
})

/** The longest name wins, also with spaces. */
export async function withTags(text, channel) {
  await loaded()
  const near = channelsNear(channel), channels = near.filter(one => isUnique(one, near))
  if (channels.length === 0) return text
  channels.sort((one, other) => other.name.length - one.name.length)
  const names = channels.map(one => `(${one.name.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&")})`).join("|")
  const tag = new RegExp(`(?<![\\p{L}\\p{N}/&<\\\\#"'{$=.])#(?:${names})` +
    `(?![\\p{L}\\p{N}\\p{M}]|[-_./][\\p{L}\\p{N}])`, "giu")
  const replace = (all, ...groups) => `<#${channels[groups.findIndex(name => name !== undefined)].id}>`
  return replaceInProse(text, tag, replace)
}
