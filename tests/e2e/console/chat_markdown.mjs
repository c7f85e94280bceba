// Code blocks and links, as the console draws and sends them.
import assert from "node:assert/strict"
import { load, signUp } from "./chat_page.mjs"

const [{ draw }, { withFencesOnOwnLines }] = await Promise.all(["markdown", "fences"].map(load))
const outline = node => Array.isArray(node) ? node.map(outline).join("")
  : node?.props ? `${node.type}(${outline(node.props.children)})` : node || ""
const shown = text => outline(draw(text, part => part))

for (const [text, expected] of Object.entries({
  "```SELECT\n* FROM t\n```": "pre(small(SELECT\n)code(* FROM t))",
  "```SELECT\n  count(*)```\nslow?": "pre(small(SELECT\n)code(  count(*)))p(slow?)",
  "see ```a b\n\nc``` and ```d```.": "p(see)pre(code(a b\n\nc))p(and)pre(code(d))p(.)",
  "```ls -l\n```": "pre(code(ls -l))",
  "```a `b`\nc```": "pre(code(a `b`\nc))",
  "```\n    a\n    ```\nb": "pre(code(    a\n    ))p(b)",
  "````\n```\na```\n````": "pre(code(```\na```))",
  "~~~\n```a```\n~~~": "pre(code(```a```))",
  "` ``` ` and ` ``` `": "p(code(```) and code(```))",
  "> ```\n> a```": "blockquote(pre(code(a)))",
  "> a ```b``` c": "blockquote(p(a code(b) c))",
  "- a\n  ```\n  b\n  ```\n- c": "ul(li(apre(code(b)))li(c))",
  "type ``` first": "p(type ``` first)",
  "```\nopen": "pre(code(open))",
})) {
  assert.equal(shown(text), expected)
  assert.equal(withFencesOnOwnLines(withFencesOnOwnLines(text)), withFencesOnOwnLines(text))
}

const [ada, bob] = await Promise.all(["ada", "bob"].map(signUp))
for (const opening of ["```", "```\n", "```SELECT\n", "see ```", "see ```a\n"]) {
  for (const closing of ["``` ", "```\n", "\n``` ", "\n```\n", "````\n"]) {
    const text = `${opening}x @${ada.username} y${closing}@${bob.username} slow?`
    const { mentions } = await ada.say(ada.id, withFencesOnOwnLines(text))
    assert.deepEqual(mentions?.map(one => one.id), [bob.id], text)
    assert.ok(shown(text).endsWith(`y))p(@${bob.username} slow?)`), text)
  }
}

const url = "http://b.example", showsTarget = text => shown(text.replaceAll("URL", url)).includes(url)
for (const text of ["[bank](URL)[.example](URL)", "[bank](URL).example", "bank.[example](URL)",
  "[bank](URL)\u200b[．](URL)[example](URL)", "[**bank**](URL)`.`[example](URL)"]) assert.ok(showsTarget(text), text)
for (const text of ["[one](URL) [two](URL).", "[b](URL)[.example](URL)", "see:[b.example](URL), a.example"]) {
  assert.ok(!showsTarget(text), text)
}
assert.ok(JSON.stringify(draw(`[a](${url} "The title")`, part => part)).includes(`"title":"${url}\\nThe title"`))
process.exit()
