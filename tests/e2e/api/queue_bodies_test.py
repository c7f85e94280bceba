"""A message's body reaches its consumers as it was published, whatever its numbers."""
from harness.client import expect

from topics import Topic

WIDE = ["18446744073709551615", "10000000000000000000", "1e19", "-9223372036854775809", "1E+400", "9" * 400 + ".5",
        '{"id":18446744073709551615,"ratio":0.10,"text":"1e999 \\" 1e999","list":[-1e999,7]}']


def publish(topic, body, rest=""):
    text = f'{{"messages":[{{"body": {body}, "priority": 7{rest}}}]}}'
    return topic.owner.request("POST", topic.path + "/messages", text.encode(), {"Content-Type": "application/json"},
                               raw=True)


def test_numbers_of_any_size_keep_their_text(node):
    topic = Topic(node.signup("ada"), backoff_ms=0)
    for body in WIDE:
        expect(publish(topic, body), 201)
        for verb in ("nack", "ack"):
            response = topic.owner.post(topic.path + "/groups/g/receive", {})
            assert f'"body":{body},"priority":7,' in response.text
            topic.settle(verb, response.json["messages"][0])
    for invalid in ("01e999", "1e999e", "1.e999", "-", "1e"):
        assert expect(publish(topic, f"[1e999,{invalid}]"), 400)["code"] == "invalid_json"
    refused = expect(publish(topic, "1", ',"delay_ms":18446744073709551615'), 422)
    assert refused["errors"][0]["pointer"] == "/messages/0/delay_ms"
    assert topic.get()["published"] == len(WIDE)
