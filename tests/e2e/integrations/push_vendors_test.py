"""Web Push by the rules of FCM, Apple, Mozilla and WNS, and what the operator sees of refusals."""
import contextlib
import json
import subprocess

import pytest
from harness import Node, settings, wait
from harness.hooks import advance, settle
from push_device import FLAGS, Device
from push_vendors import VENDORS, Apple, Fcm, Mozilla, Wns
from shared_fixtures import node_fixture
from strict_receivers import reply

CONTACT = "mailto:admin@example.org"

node = node_fixture(*FLAGS, "--public-url", "https://localhost", "--push-contact", CONTACT)
each_vendor = pytest.mark.parametrize("vendor", VENDORS)


@pytest.fixture
def devices(node):
    with contextlib.ExitStack() as stack:
        yield lambda vendor: stack.enter_context(contextlib.closing(Device(node, service=vendor)))


@each_vendor
def test_an_offline_device_gets_a_reminder_and_ten_messages_in_order(devices, vendor):
    phone, friend = devices(vendor), devices(vendor)
    chat = friend.call("POST", "/direct", {"usernames": [phone.name]})["id"]
    phone.remind("pills", content="pills")
    phone.wait_for("pills")
    texts = [f"message {number}" for number in range(10)]
    for text in texts:
        friend.say(chat, text)
    phone.bodies_until(texts[-1])
    assert [payload["body"] for payload in phone.service.stored()] == ["pills", *texts]
    assert {(post.headers["Urgency"], post.headers["Topic"]) for post in phone.service.posts} == {("high", None)}
    assert phone.service.claims["sub"] == CONTACT


@each_vendor
def test_throttling_pauses_and_expiry_ends_a_subscription(node, devices, vendor):
    phone = devices(vendor)
    phone.service.replies += [vendor.throttled, vendor.default, vendor.gone]
    phone.remind("first")
    wait("the pause is noted", phone.failure)
    advance(node, minutes=16)
    wait("it is sent again", lambda: settle(node) or len(phone.service.posts) == 2)
    phone.remind("second")
    wait("the subscription ends", lambda: phone.subscriptions() == [])


@pytest.mark.parametrize("vendor", (Fcm, Apple, Mozilla))
def test_a_subscription_of_another_key_ends(devices, vendor):
    phone = devices(vendor)
    phone.service.server_key = "another"
    phone.remind("never")
    wait("the subscription ends", lambda: phone.subscriptions() == [])


def test_a_token_is_reused_and_renewed_before_it_expires(node, devices):
    phone = devices(Apple)
    for number, hours in enumerate((0, 1, 13)):
        advance(node, hours=hours)
        phone.remind(str(number))
        phone.wait_for(str(number))
    first, second, third = (post.headers["Authorization"] for post in phone.service.posts)
    assert first == second != third


def test_firefox_on_android_gets_a_brief_message(devices):
    phone = devices(Mozilla)
    phone.service.BRIDGED_BYTES = 1000
    phone.remind("😀" * 200, content="😀" * 200)
    assert phone.wait_for("😀" * 40) == ["😀" * 40]


def test_users_see_a_vendors_reason_but_not_what_another_server_says(devices):
    edge, other = devices(Wns), devices(Fcm)
    edge.service.server_key = "another"
    other.service.default = reply(400, b"a private page")
    for device in edge, other:
        device.remind("refused")
    status = "the push service responded with status "
    assert wait("the refusal is noted", edge.failure) == status + "401: JWT Authentication Failed"
    assert wait("the refusal is noted", other.failure) == status + "400"


def test_the_operator_sees_that_apple_refuses_a_token_without_a_contact():
    with contextlib.closing(Node(*FLAGS)) as node, contextlib.closing(Device(node.start(), service=Apple)) as phone:
        assert node.metrics().value("belfry_push_refused_total", service="apple") == 0  # so the first one alerts
        for title in "first", "second":
            phone.remind(title)
        wait("both are counted", lambda: node.metrics().value("belfry_push_refused_total", service="other") == 2)
        assert node.metrics().value("belfry_push_responses_total", service="other", status=403) == 2
        assert wait("the refusal is noted", phone.failure) == "the push service responded with status 403: BadJwtToken"
        node.stop()
        line, = (json.loads(line) for line in node.log_text().splitlines() if "push service refused" in line)
        assert (line["level"], line["status"], line["reason"]) == ("warn", 403, "BadJwtToken")
        assert "--push-contact" in line["advice"] and line["service"] + phone.service.path == phone.service.url


@pytest.mark.parametrize("contact", ("admin@example.org", "mailto: admin@example.org", "http://example.org", "https:"))
def test_a_contact_that_services_refuse_is_a_bad_setting(contact):
    done = subprocess.run([settings.BINARY, "serve", "--print-config", "--push-contact", contact],
                          capture_output=True, text=True)
    cause = "is not a URL" if contact == "https:" else "is neither mailto:ADDRESS nor https://NAME"
    assert done.returncode != 0 and cause in done.stderr
