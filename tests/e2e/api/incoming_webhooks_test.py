"""What Slack's and Discord's incoming webhooks take arrives with all its text and links, and notifies nobody whom the
sender excluded."""
import json
import re
from urllib.parse import urlencode, urlsplit

import pytest

from shared_fixtures import node_fixture

node = node_fixture("--partitions", "2", "--limits", "off")


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada")


@pytest.fixture(scope="module")
def space(ada):
    return ada.post("/v1/spaces", {"name": "Operations"}).json["id"]


class Webhook:
    def __init__(self, node, owner, channel):
        self.channel, self.tool, self.owner = "/v1/channels/" + channel, node.client(), owner
        created = owner.post(self.channel + "/webhooks", {"name": "robot"}).json
        self.id, self.path = created["id"], urlsplit(created["address"]).path

    def send(self, suffix, body, media="application/json"):
        body = json.dumps(body) if isinstance(body, dict) else body
        return self.tool.exchange("POST", self.path + suffix, body, {"Content-Type": media})

    def post(self, suffix, body, media="application/json"):
        """Returns the messages that the payload becomes."""
        before = len(self.messages())
        response = self.send(suffix, body, media)
        assert response.status in (200, 201, 204), response.text
        return self.messages()[before:]

    def text(self, suffix, body, media="application/json"):
        message, = self.post(suffix, body, media)
        return message["text"]

    def messages(self):
        items = self.owner.get(self.channel + "/messages?limit=30").json["items"]
        return [message for message in items if message["webhook"] == self.id][::-1]


@pytest.fixture(scope="module")
def channel(ada, space):
    return ada.post(f"/v1/spaces/{space}/channels", {"name": "alerts"}).json["id"]


@pytest.fixture
def webhook(node, ada, channel):
    webhook = Webhook(node, ada, channel)
    yield webhook
    assert ada.delete(f"{webhook.channel}/webhooks/{webhook.id}").status == 204


URL = "https://example.org/a"
MRKDWN = {
    "<https://ci.example.org/7|Build 7> failed: a &amp; b": "[Build 7](https://ci.example.org/7) failed: a & b",
    "*bold* _italic_ ~gone~ `a*b*` *_both_*": "**bold** _italic_ ~~gone~~ `a*b*` **_both_**",
    "*Env: *prod, *Node: * a": r"\*Env: \*prod, \*Node: * a",
    "2*3*4 snake_case __init__ [a](b)": r"2\*3\*4 snake_case \_\_init\_\_ [a]\(b)",
    "```ValueError: boom\n  at &lt;x&gt;``` then": "```\nValueError: boom\n  at <x>\n```\nthen",
    "see ```boom\nmore```": "see \n```\nboom\nmore\n```",
    "``` open": r"\`\`\` open",
    "&gt; quoted\nreply": "> quoted\nreply",
    ">>> a\nb": "> a\n> b",
    "<!here|here> <!channel> <!subteam^S1|@ops> <#C1|general> <@U1|nobody>": "@here @channel @ops #general @nobody",
    f"<!date^1392734382^{{date}}^{URL}|Feb 18> <!date^1392734382^{{date}}>": f"[Feb 18]({URL}) 2014-02-18 14:39:42 UTC",
    f"<{URL}> (<{URL}>) {URL}/_b_": f"{URL} (<{URL}>) {URL}/_b_",
    f"*<{URL} (1)|[FIRING] a*b>*": rf"**[\[FIRING\] a\*b]({URL}%20%281%29)**",
    "<mailto:a@example.org|Mail> <slack://open|App> <nil>": "[Mail](mailto:a@example.org) App (slack://open) <nil>",
    f"`<{URL}>`": f"`{URL}`",
}


@pytest.mark.parametrize("text", MRKDWN, ids=range(len(MRKDWN)))
def test_mrkdwn(webhook, text):
    assert webhook.text("/slack", {"text": text}) == MRKDWN[text]


COMMANDS = r"""rm *.log *.tmp
cp ~/a ~/b
cron */5 * * * * failed
*/15 */2 * * 1-5 rm /tmp/sess*
0 0 * * * tar czf ~/b.tgz ~/docs/* && rm ~/docs/*~
OnCalendar=*-*-* 04:00:00
rm *.log core*
rm *~ .*~ *.sw?
ls */*.c */*/*.h *.* *test*.py */test*
mv logs/*.gz old/*.gz /var/*/cache/*
cp *_test.go *_mock.go pkg/*
ls app-*-prod-* test_*_slow_* {*.c,*.h} /tmp/*cache*
eslint **/*.js src/**/*.ts
find . -name '*.o' -o -name "*.a" -o -path '*/build/*'
PATH=~/bin:~/go/bin rsync ~ada/x host:~/y
cp ~ada/x ~
git diff HEAD~2 HEAD~ took ~5 min (~300 s)
case $1 in *.c) echo "$*";; *) echo ${a[*]} ${f##*/} ${f%.*};; esac
sed 's/.*foo.*/x/; s/[a-z]*-[0-9]*//' \*a\*
*nginx*|*caddy*) [[ $a == *"$b"* || $a == *" -x "* || $a == *[!0-9]* ]]
sed 's/a: *\([0-9]*\)//; s/ *b.*$//'
curl -H 'Accept: */*' -d '{"publish":["*"],"consume":["*"]}'
GET logs-*,metrics-* for *.example.org,*.example.com
LISTEN *:22 *:* and *:80 0.0.0.0:*
sort <in.txt | uniq >out.txt 2>&1
cat <in.txt|wc -l >n
usage: service <start|stop> <name>
SELECT count(*), sum(a*b), (a+b)*(c+d)*(e) FROM t HAVING count(*) > 1
SELECT a.*, b.* FROM a, b /* all */ /*+ INDEX(a) */ /*x*/
SELECT *, 2 * 3 FROM t WHERE a ~* 'x' AND b !~* 'y' AND c LIKE '_a %_'
SELECT 1 WHERE a < 1 || b > 2 AND c <> 3 AND d <@ e AND f @> g ORDER BY h <#> i
GRANT ALL ON *.* TO ada; GRANT ALL ON db.* TO bob
up{job=~"a.*",env!~"b.*",zone=~"c"}
int main(int *argc, char **argv, void *(*f)(void *))
def f(*args, _a, _ , **kwargs)
<!DOCTYPE html> <!-- note --> <# note #> <a:Body></a:Body> <t:1st>
>>>>>>> main
the last line"""


@pytest.mark.parametrize("suffix, member", (("", "text"), ("/slack", "text"), ("", "content")))
def test_commands_keep_their_characters(webhook, suffix, member):
    text = webhook.text(suffix, {"username": "ci", member: COMMANDS})
    shown = re.sub(r"\\([\\*_~(>])", r"\1", text) if suffix else text
    assert shown.splitlines() == COMMANDS.splitlines()


@pytest.mark.parametrize("suffix", ("", "/slack"))
def test_prose_keeps_its_emphasis(webhook, suffix):
    text = ("*Env:* prod, *Done.* *Yes!* (*a b*), *+5%* *[FIRING:1]* *:fire: hot* *été* *完了* *#12*. *$5* ~old~ "
            'env=*prod* [ci]*failed* *3*/*5* *GET /users* *`a`* *"b"* _*c*_ *~d~* *e*: *v1.2*-rc')
    assert webhook.text(suffix, {"username": "ci", "text": text}) == text.replace("*", "**").replace("~", "~~")


def test_emphasis_beside_patterns(webhook):
    payload = {"username": "ci", "text": "rm *tmp *failed* for '*a*'"}
    assert webhook.text("", payload) == "rm *tmp **failed** for '*a*'"
    assert webhook.text("/slack", payload) == r"rm \*tmp **failed** for '**a**'"


def plain(text):
    return {"type": "plain_text", "text": text}


def rich(*sections):
    return {"type": "rich_text", "elements": list(sections)}


def spans(*elements, kind="section"):
    return {"type": "rich_text_" + kind,
            "elements": [{"type": "text", "text": e} if isinstance(e, str) else e for e in elements]}


def styled(text, **style):
    return {"type": "text", "text": text, "style": style}


SLACK = {
    "**Deploy \\*1\\***\nit **is done** [here](https://example.org/a) 👋:ship: `x`": {"text": "summary", "blocks": [
        {"type": "header", "text": plain("Deploy *1* ")},
        rich(spans("it ", styled("is", bold=True), styled(" done ", bold=True),
                   {"type": "link", "url": URL, "text": "here"}, " ",
                   {"type": "emoji", "name": "wave", "unicode": "1f44b"}, {"type": "emoji", "name": "ship"}, " ",
                   styled("x", code=True)))]},
    "3. a\n4. b\n\n> c\n````\n```d\n````": {"blocks": [rich(
        {"type": "rich_text_list", "style": "ordered", "offset": 2, "elements": [spans("a"), spans("b")]},
        spans("c", kind="quote"), spans("```d", kind="preformatted"))]},
    f"a\n[Open]({URL})\n[Run]({URL})\nApprove\n[graph]({URL})\n[Demo]({URL})\nx | y\n**m**": {"blocks": [
        {"type": "section", "text": plain("a"), "accessory": {"type": "button", "text": plain("Open"), "url": URL}},
        {"type": "actions", "elements": [{"type": "overflow", "options": [{"text": plain("Run"), "url": URL}]},
                                         {"type": "button", "text": plain("Approve"), "value": "1"}]},
        {"type": "image", "image_url": URL, "alt_text": "graph"},
        {"type": "video", "title": plain("Demo"), "video_url": URL},
        {"type": "table", "rows": [[{"type": "raw_text", "text": "x"}, rich(spans("y"))]]},
        {"type": "markdown", "text": "**m**"}]},
    "summary": {"text": "summary", "blocks": [{"type": "divider"}]},
    f"[ci]({URL})\n**[\\[FIRING:1\\] Disk]({URL}?q=a%20b)**\nowner: \nok: true\n[Silence]({URL})\n<{URL}>":
        {"attachments": [{"author_name": "ci", "author_link": URL, "title": "[FIRING:1] Disk ", "image_url": URL,
                          "title_link": URL + "?q=a b", "actions": [{"type": "button", "text": "Silence", "url": URL}],
                          "fields": [{"title": "owner", "value": None}, {"title": "ok", "value": True}]}]},
    "\\*as sent\\*": {"text": "*as sent*", "mrkdwn": False},
    "a\nb: c": {"fallback": "no", "pretext": "a", "fields": [{"title": "b", "value": "c"}]},
}


@pytest.mark.parametrize("text", SLACK, ids=range(len(SLACK)))
def test_slack_payloads(webhook, text):
    assert webhook.text("/slack", SLACK[text]) == text


DISCORD = {
    "**a** :ok: /ban 2021-04-20 21:20:30 UTC @1 \n```py\nb\n```\nc \n```\nError: d\ne\n```":
        {"content": "**a** <:ok:12> </ban:3> <t:1618953630:R> <@&1> ```py\nb``` c ```Error: d\ne```"},
    f"[ci]({URL})\n**[Disk]({URL})**\nfull\n<{URL}>\n2026-01-02 03:04:05 UTC": {"content": None, "embeds": [
        {"author": {"name": "ci", "url": URL}, "title": "Disk ", "url": URL, "timestamp": "2026-01-02T04:04:05+01:00",
         "fields": [{"name": "\u200b", "value": "full"}], "image": {"url": URL},
         "thumbnail": {"url": "attachment://a.png"}}]},
    f"a\n[Open]({URL})\n[graph]({URL})": {"flags": 1 << 15, "components": [{"type": 17, "components": [
        {"type": 9, "components": [{"type": 10, "content": "a"}],
         "accessory": {"type": 2, "label": "Open", "url": URL}},
        {"type": 12, "items": [{"media": {"url": URL}, "description": "graph"}]}]}]},
    "**Lunch?**\n- yes": {"poll": {"question": {"text": "Lunch?"}, "answers": [{"poll_media": {"text": "yes"}}]}},
}


@pytest.mark.parametrize("text", DISCORD, ids=range(len(DISCORD)))
def test_discord_payloads(webhook, text):
    assert webhook.text("/discord", DISCORD[text]) == text


def section(text, **members):
    return {"blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": text, **members}}]}


@pytest.mark.parametrize("suffix, payload, notifies", (
    ("/slack", {"text": "<@ada>"}, True),
    ("/slack", {"text": "<@U1|ada>"}, True),
    ("/slack", {"text": "@ada", "link_names": 1}, True),
    ("/slack", section("@ada"), True),
    ("/slack", {"blocks": [rich(spans({"type": "user", "user_id": "ada"}))]}, True),
    ("/slack", {"text": "@ada ＠ada"}, False),
    ("/slack", {"text": "&lt;@ada&gt; <!subteam^S1|@ada>", "link_names": True}, False),
    ("/slack", section("@ada", verbatim=True), False),
    ("/slack", section("@ada <@ada>", type="plain_text"), False),
    ("/slack", {"blocks": [rich(spans("@ada"))]}, False),
    ("/discord", {"content": "<@!ada>"}, True),
    ("/discord", {"content": "@ada", "allowed_mentions": {"parse": ["users"]}}, True),
    ("/discord", {"content": "<@ID>", "allowed_mentions": {"users": ["ID"]}}, True),
    ("/discord", {"content": "@ada ＠ada <@ada> <@ID>", "allowed_mentions": {"parse": ["roles"], "users": ["1"]}},
     False),
    ("/discord", {"content": "<@ada>", "flags": 4096, "allowed_mentions": {"users": ["ada"]}}, False),
    ("/discord", {"embeds": [{"description": "@ada <@ID>"}]}, False),
    ("", {"text": "@ada", "username": "ci"}, True),
    ("", {"text": "<@ada>", "username": "ci"}, True),
    ("", {"embeds": [{"description": "@ada"}]}, True),
    ("", {"text": "@ada", "link_names": False}, False),
    ("", {"content": "@ada", "allowed_mentions": {"parse": []}}, False),
))
def test_who_is_notified(webhook, ada, suffix, payload, notifies):
    message, = webhook.post(suffix, json.dumps(payload).replace("ID", ada.user["id"]))
    inbox = [item["id"] for item in ada.get("/v1/inbox").json["items"]]
    assert (message["id"] in inbox) == notifies
    if notifies:
        assert message["text"] == f"<@{ada.user['id']}>"
    else:
        assert "@ada" in message["text"] and message["text"].isprintable()


@pytest.mark.parametrize("suffix", ("", "/slack"))
def test_a_large_incident_is_split(webhook, suffix):
    lines = [f"Alert {n}: " + "disque plein é " * 20 + f"[graph]({URL}/{n})" for n in range(80)]
    text = "\n".join(line.replace(f"[graph]({URL}/{n})", f"<{URL}/{n}|graph>") for n, line in enumerate(lines))
    payload = {"attachments": [{"text": text}], "nonce": "incident" + suffix}
    messages = webhook.post(suffix, payload)
    assert len(messages) == 2 and "\n".join(message["text"] for message in messages) == "\n".join(lines)
    assert webhook.post(suffix, payload) == []


def test_code_goes_on_in_the_next_part_and_the_rest_is_cut(webhook):
    texts = [message["text"] for message in webhook.post("/slack", {"text": "```" + "語" * 60_000 + "```"})]
    assert len(texts) == 10 and all(text.startswith("```\n語") for text in texts)
    assert all(text.endswith("語\n```") for text in texts[:-1]) and texts[-1].endswith("語\n```\n[…]")


@pytest.mark.parametrize("suffix, status", (
    ("/discord", 204), ("/discord?wait=false", 204), ("/discord?wait=0&thread_id=1&with_components=true", 204),
    ("/discord?wait=True", 200), ("/discord?wait=1", 200), ("", 200), ("?wait=True", 200), ("?wait=1", 200)))
def test_discords_responses(webhook, suffix, status):
    response = webhook.send(suffix, {"content": "hi"})
    assert (response.status, response.json["text"] if response.body else None) == (status, {200: "hi"}.get(status))


def test_openapi_describes_both_addresses(webhook):
    assert webhook.tool.post(webhook.path + "/slack", {"text": "a", "username": "ci"}).status == 200
    assert webhook.tool.post(webhook.path + "/discord", {"content": "a", "username": "ci"}).status == 204
    assert webhook.tool.post(webhook.path + "/discord?wait=true", {"content": "a"}).json["text"] == "a"


@pytest.mark.parametrize("unit", ("*a ", "(*a", "<", "<a|*", "`", "```", "_*~a", "&", "\\", ">>>\n"))
def test_unclosed_markup_of_the_largest_size_is_read(webhook, unit):
    """A search that began anew at each mark would take hours."""
    text = unit * (900_000 // len(json.dumps(unit)[1:-1]))
    for suffix, member in ("/slack", "text"), ("/discord", "content"):
        assert webhook.send("x" + suffix, {member: "a " + text}).status == 404


def test_forms_and_careless_json(webhook):
    form = "application/x-www-form-urlencoded"
    assert webhook.send("/slack", urlencode({"payload": '{"text": "*a*"}'}), form).text == "ok"
    assert webhook.text("/slack", b'\n{"text": "a\nb \\ud83d \\ud83d\\ude00 \xc3"}', form) == "a\nb \ufffd 😀 \ufffd"
    image = b'--b\r\nContent-Disposition: form-data; name="files[0]"; filename="a.png"\r\n\r\n' + bytes(1_200_000)
    payload = b'\r\n--b\r\nContent-Disposition: form-data; name="payload_json"\r\n\r\n{"content": "hi"}'
    media, end = "multipart/form-data; boundary=b", b"\r\n--b--\r\n"
    assert webhook.text("", image + payload + end, media) == "hi"
    assert webhook.text("/discord", image + payload + end, media) == "hi\n(file not stored: a.png)"
    assert webhook.text("/discord", image + end, media) == "(file not stored: a.png)"


def test_the_plain_address_keeps_markdown(webhook):
    text = f"**a** [b]({URL}) ~~c~~ 2*3\n```py\nd\n```"
    assert webhook.text("", {"text": text, "username": "ci"}) == text
    assert webhook.text("", {"text": "*a* ```b\nc```", "username": "ci"}) == "**a** \n```\nb\nc\n```"
    assert webhook.text("", {"blocks": [rich(spans("a"))]}) == "a"
    assert webhook.text("", {"text": f"*a* <{URL}|b>"}) == f"*a* <{URL}|b>"


RETRY = [{"type": "actions", "elements": [{"type": "button", "text": plain("Retry")}]}]


@pytest.mark.parametrize("payload, text", (
    ({"text": "failed", "blocks": RETRY}, "failed\nRetry"),
    ({"text": "failed", "blocks": [{"type": "image", "title": plain("graph"), "image_url": URL}]}, "failed\ngraph"),
    ({"text": "summary", **section("failed")}, "failed"),
    ({"attachments": [{"fallback": "down", "author_name": "ci"}]}, "ci\ndown"),
    ({"attachments": [{"fallback": "summary", "title": "down"}]}, "**down**"),
    ({"attachments": [{"text": "down"}], "components": []}, "down"),
    (section(f"**a** <{URL}|b>", type="plain_text"), f"**a** [b]({URL})"),
))
def test_the_plain_address_loses_nothing_that_release_0_2_0_stored(webhook, payload, text):
    assert webhook.text("", payload) == text


@pytest.mark.parametrize("nonce, code", (("n" * 65, "too_long"), ("a\nb", "control_characters")))
def test_a_bad_nonce_is_the_only_error(webhook, nonce, code):
    errors = webhook.send("", {"content": "a", "nonce": nonce}).json["errors"]
    assert [(error["pointer"], error["code"]) for error in errors] == [("/nonce", code)]


@pytest.mark.parametrize("suffix", ("", "/slack", "/discord"))
def test_too_much_json_is_told_its_limit(webhook, suffix):
    assert "1048576 bytes" in webhook.send(suffix, {"text": "a" * (1 << 20)}).json["detail"]


@pytest.mark.parametrize("suffix, pointer", (("/slack", "/text"), ("/discord", "/content")))
def test_refusals(webhook, suffix, pointer):
    assert webhook.send(suffix, {"username": "ci"}).json["errors"][0]["pointer"] == pointer
    assert webhook.send(suffix, '{"text": ').status == 400
    assert webhook.send(suffix, "hello", "text/plain").status == 415
    assert webhook.send(suffix, {"text": "a" * (1 << 20)}).status == 413
    assert webhook.send("x" + suffix, {"text": "a", "content": "a"}).status == 404
    assert webhook.messages() == []
