"""Communities as tenants: their quotas."""
import subprocess

from belfry import BINARY, SLOW, NodeTest, main, wait_until

MIB = 1 << 20


class TenantsTest(NodeTest):
    def belfry(self, node, *words, status=0):
        done = subprocess.run([BINARY, *words, "--data", node.data], capture_output=True, text=True, timeout=60 * SLOW)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def administrator(self, node):
        node.signup("boss")
        self.belfry(node, "admin", "boss")
        return node.client(self.expect(node.client().post("/v1/auth/login", {"login": "boss", "password": "correct horse"}), 200).json["access_token"])

    def make(self, client, path, **body):
        return self.expect(client.post(path, body), 201).json


class Quotas(TenantsTest):
    flags = ("--quotas", "space-members=2 space-channels=2 space-messages=3 space-file-mib=1")

    def test_the_cluster_s_hold_until_a_community_has_its_own(self):
        boss = self.administrator(self.node)
        ada, ben, cat = (self.node.signup(name) for name in ("ada", "ben", "cat"))
        space = self.make(ada, "/v1/spaces", name="Garden", public=True)
        path = "/v1/spaces/" + space["id"]

        def full(answer):
            self.expect(answer, 409, "space_full")

        def used():
            return {name: use["used"] for name, use in self.expect(ada.get(path + "/quota"), 200).json.items()}

        self.expect(ben.post(path + "/join"), 200)
        invitation = "/v1/invitations/" + self.make(ada, path + "/invitations")["code"]
        one, two = (self.make(ada, path + "/channels", name=name)["id"] for name in ("one", "two"))
        messages, files = "/v1/channels/%s/messages" % one, "/v1/files?channel=" + one
        webhook = self.make(ada, "/v1/channels/%s/webhooks" % one, name="hook")["address"]
        webhook = webhook[webhook.index("/v1/"):]
        file = self.expect(ben.post(files, bytes(MIB - 1), raw=True), 201).json
        self.make(ben, messages, text="a file", files=[file["id"]])
        self.make(self.node.client(), webhook, text="by a webhook")
        last = self.make(ada, "/v1/channels/%s/messages" % two, text="the third", nonce="n")
        self.assertEqual(used(), {"members": 2, "channels": 2, "messages": 3, "file_bytes": MIB - 1})
        full(cat.post(path + "/join"))
        full(cat.post(invitation))
        full(ada.post(path + "/channels", {"name": "three"}))
        full(ada.post(messages, {"text": "more"}))
        full(self.node.client().post(webhook, {"text": "more"}))
        full(ada.post(files, b"12", raw=True))
        # what takes no room here goes on
        self.expect(ben.post(path + "/join"), 200)
        self.assertEqual(self.make(ada, "/v1/channels/%s/messages" % two, text="the third", nonce="n")["id"], last["id"])
        for _ in range(4):
            self.make(ada, "/v1/users/me/posts", text="on the wall")
        self.expect(ada.post("/v1/files", bytes(MIB + 1), raw=True), 201)
        self.expect(ada.delete("/v1/channels/%s/messages/%s" % (two, last["id"])), 204)
        self.make(ada, "/v1/channels/%s/messages" % two, text="in its place")

        self.expect(ben.get(path + "/quota"), 403)
        self.expect(ada.put(path + "/quota", {"members": 9}), 403)
        self.expect(boss.put(path + "/quota", {"members": -1}), 422)
        self.expect(boss.put("/v1/spaces/%s/quota" % one, {}), 404)
        own = self.expect(boss.put(path + "/quota", {"members": 3, "messages": 1, "file_mib": 2}), 200).json
        self.assertEqual((own["members"], own["channels"]), ({"used": 2, "limit": 3, "own": True}, {"used": 2, "limit": 2, "own": False}))
        self.expect(cat.post(invitation), 200)
        self.expect(ada.post(files, b"12", raw=True), 201)
        self.expect(ada.delete("/v1/channels/" + one), 204)
        wait_until("what was in the channel is erased", lambda: used() == {"members": 3, "channels": 1, "messages": 1, "file_bytes": 2})
        full(ada.post("/v1/channels/%s/messages" % two, {"text": "more"}))
        self.expect(boss.put(path + "/quota", {}), 200)
        self.make(ada, "/v1/channels/%s/messages" % two, text="more")
        self.assertIn("messages", self.belfry(self.node, "spaces", "quota", space["id"]))


if __name__ == "__main__":
    main()
