"""The console's libraries under its content security policy: Markdown, the emoji picker and short codes."""
import pytest

from browser import BrowserTest

pytestmark = [pytest.mark.release, pytest.mark.needs("browser")]

ID = "00000000-0000-7000-8000-000000000001"
LOAD = "name => import(document.querySelector('script').src.replace('main', name))"
# Draws each text as a message; returns its HTML without the attributes that all links have.
DRAW = """async (texts, id) => {
    const [{html, render}, {Text}, {user}] = await Promise.all(["preact", "text", "api"].map(%s))
    user.get = () => ({id: "nobody"})
    const draw = text => {
        const box = document.createElement("div")
        render(html`<${Text} message=${{text, mentions: [{id, username: "a_b_c"}]}} whole=${true} />`, box)
        return box.firstChild.innerHTML.replace(/ (title|target|rel|class|tabindex)="[^"]*"/g, "")
    }
    while (!draw("*loaded*").includes("<em>")) await new Promise(done => setTimeout(done, 20))
    return texts.map(draw)
}""" % LOAD
RAFT = "https://en.wikipedia.org/wiki/Raft_(algorithm)"
MARKDOWN = [
    (RAFT, f'<p><a href="{RAFT}">{RAFT}</a></p>'),
    ("(see https://example.org/a_b_c).",
     '<p>(see <a href="https://example.org/a_b_c">https://example.org/a_b_c</a>).</p>'),
    ("```js\nlet a = *b*\n```", "<pre><small>js\n</small><code>let a = *b*</code></pre>"),
    ("[text](https://example.org/)", '<p><a href="https://example.org/">text</a></p>'),
    ("- a\n- b", "<ul><li>a</li><li>b</li></ul>"),
    ("1. a\n2. b", '<ol start="1"><li>a</li><li>b</li></ol>'),
    ("0. a", '<ol start="0"><li>a</li></ol>'),
    ("3. a\n4. b", '<ol start="3"><li>a</li><li>b</li></ol>'),
    ("_a_ **b** ~~c~~\n`d`", "<p><em>a</em> <strong>b</strong> <s>c</s>\n<code>d</code></p>"),
    ("> question\nanswer", "<blockquote><p>question</p></blockquote><p>answer</p>"),
    (f"**hi <@{ID}>**", "<p><strong>hi <span><bdi>@a_b_c</bdi></span></strong></p>"),
    ("2*3*4 in snake_case_name of README.md", "<p>2*3*4 in snake_case_name of README.md</p>"),
    ("-", "-"),
    ("<b>x</b> &lt;", "<p>&lt;b&gt;x&lt;/b&gt; &amp;lt;</p>"),
    ("![x](https://example.org/x.png)", '<p>!<a href="https://example.org/x.png">x</a></p>'),
    ("[x](javascript:alert(1)) [y](data:text/html,a) [z](/v1)",
     "<p>[x](javascript:alert(1)) [y](data:text/html,a) [z](/v1)</p>"),
    *((text, f"<p>{text}</p>") for text in (
        "**/node_modules/**", "f***ing sh*t",
        r"\\nas\team\_drafts\.env", "pkg/__main__.py", "__init__", r"C:\_old\*.*", r"^\d+\.\d+$", r"¯\_(ツ)_/¯",
        "src/*.c and lib/*.h", "x**2 + y**2", "_notes_.txt", "if a_b:\n    c", "one\\\ntwo", r"dir\_drafts")),
    (r"\*a\* \_\_b\_\_ \@ada **and/or** __two words__",
     "<p>*a* __b__ @ada <strong>and/or</strong> <strong>two words</strong></p>"),
    *((">" + rest, f"<p>&gt;{rest}</p>") for rest in ("= 5", "5 items", ":(")),
    ("3. yes\n7. no\n8. maybe", '<ol start="3"><li>yes</li><li value="7">no</li><li>maybe</li></ol>'),
    ("2) b", '<ol start="2"><li style="list-style: outside &quot;2) &quot;;">b</li></ol>'),
    ("```see this\nline\n```", "<pre><code>see this\nline</code></pre>"),
    ("(www.example.org/a).", '<p>(<a href="https://www.example.org/a">www.example.org/a</a>).</p>'),
    ("[www.example.org](https://example.com/)",
     '<p><bdi>www.example.org</bdi> (<a href="https://example.com/">https://example.com/</a>)</p>'),
    ("> " * 500 + " deep", "&gt; " * 500 + " deep"),
]
PICKER = "document.querySelector('emoji-picker')?.shadowRoot"


class Libraries(BrowserTest):
    def door(self):
        page = self.page("http://127.0.0.1:%d/" % self.node.port)
        page.wait("document.querySelector('form')")
        return page

    def test_markdown(self):
        drawn = self.door().js(DRAW, [text for text, _ in MARKDOWN], ID)
        self.assertEqual(drawn, [expected for _, expected in MARKDOWN])

    def test_previews_have_no_markup(self):
        shown = self.door().js("""async text => {
            const [{html, render}, {Preview}] = await Promise.all(["preact", "text"].map(%s))
            const box = document.createElement("div")
            render(html`<${Preview} text=${text} />`, box)
            while (box.querySelector(".unparsed")) await new Promise(done => setTimeout(done, 20))
            return box.innerHTML
        }""" % LOAD, "**bold** _it_ 2*3*4\n- [a](https://example.org/)\n- `*b*`")
        self.assertEqual(shown, "bold it 2*3*4 a *b*")

    def test_markup_is_invisible_until_its_parser_has_loaded(self):
        shown = self.door().js("""async () => {
            const [{html, render}, {Text}] = await Promise.all(["preact", "text"].map(%s))
            const box = document.body.appendChild(document.createElement("div"))
            const look = () => [...box.children].map(one => [one.textContent.trim(), getComputedStyle(one).opacity])
            render(["**bold**", "plain"].map(text => html`<${Text} message=${{text}} />`), box)
            const first = look()
            while (box.querySelector(".unparsed")) await new Promise(done => setTimeout(done, 20))
            return [first, look()]
        }""" % LOAD, None)
        self.assertEqual(shown, [[["**bold**", "0"], ["plain", "1"]], [["bold", "1"], ["plain", "1"]]])

    def test_short_codes(self):
        page, same = self.door(), "`:smile:` https://example.org/:smile: 10:100:00 :no_such_emoji:"
        emoji = "(%s)('emoji')" % LOAD
        self.assertEqual(page.js("text => %s.then(({withEmoji}) => withEmoji(text))" % emoji, ":smile::tada: " + same),
                         "😄🎉 " + same)
        self.assertIn(["tomato", "🍅"], page.js("%s.then(({suggest}) => suggest('toma'))" % emoji))

    def test_the_picker_works_in_both_languages_and_asks_only_this_node(self):
        """A breach of the policy fails every browser test."""
        page = self.door()
        self.addCleanup(page.js, "localStorage.clear()")
        for language, word in (("en", "tomato"), ("fr", "tomate")):
            page.js("code => localStorage.setItem('belfry.language', code)", language)
            page.open(page.js("location.href"))
            page.js("""async () => {
                const [{html, render}, {View}] = await Promise.all(["preact", "emoji"].map(%s))
                render(html`<${View} pick=${emoji => { window.picked = emoji }} />`,
                    document.body.appendChild(document.createElement("div")))
            }""" % LOAD, None)
            page.wait(PICKER + "?.querySelector('.emoji-menu button')")
            self.assertEqual(page.js("getComputedStyle(%s.querySelector('.emoji-menu')).display" % PICKER), "grid")
            page.js(PICKER + ".querySelector('input').focus()")
            page.call("Input.insertText", text=word)
            page.wait("(button => button && (button.click(), true))([...%s.querySelectorAll('[role=option]')]"
                      ".find(one => one.textContent.includes('🍅')))" % PICKER)
            self.assertEqual(page.wait("window.picked"), "🍅")
            self.assertEqual(page.js("performance.getEntriesByType('resource').map(one => one.name)"
                                     ".filter(name => !name.startsWith(location.origin))"), [])
