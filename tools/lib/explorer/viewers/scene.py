"""An author's texts in every place where another user can meet them. Each text is a marker that names its kind."""
import re
from typing import Any

from explorer.atomicity.lab import GatedLab
from explorer.atomicity.scene import Scene
from explorer.memory import User
from explorer.operations import NATIVE, Operation, Request
from explorer.session import Session

VIEW = 0x40
LATE = "late"  # ends the markers of what is written after the change
# Kinds of markers. All are the author's, except for the reader's own two.
NAME, PROFILE, POST, REACTION, PUBLIC_REMINDER = "name", "profile", "post", "reaction", "publicreminder"
MESSAGE, SECRET, DIRECT, ASSIGNED, LISTED, PRIVATE = "message", "secret", "direct", "assigned", "listed", "private"
OWN_REACTION = "ownreaction"

Facts = dict[str, list[Any]]


class ViewedScene(Scene):
    """The owner is the author, and the guest the reader. A third user knows both, and owns their community."""

    def __init__(self, session: Session, lab: GatedLab) -> None:
        super().__init__(session, lab)
        self.author, self.reader = self.owner, self.guest
        self.third, self.stranger = self._sign_up(self.new_name()), self._sign_up(self.new_name())
        self.marker_pattern = re.compile(rf"{self.tag}is([a-z]+)|{self.author.name}")
        self._meet()
        self.channels = [self.author.id, self.third.id, self.general, self.secret, self.direct]
        self.places: list[Facts] = []  # each fills the paths of some reads
        lab.settle()

    def do(self, user: User, method: str, path: str, /, **body: Any) -> Any:
        response = self.send(method, "/v1" + path, user, **body)
        if response.status >= 300:
            self.session.monitor.give_up(f"the scene's {method} {path} fails with {response.status}")
        return response.json if response.body else None

    def marker(self, kind: str) -> str:
        return f"{self.tag}is{kind}"

    def text(self, kind: str) -> str:
        """A search for the tag finds it."""
        return f"{self.tag} {self.marker(kind)}"

    def kinds_in(self, text: str) -> set[str]:
        return {found[1] or NAME for found in self.marker_pattern.finditer(text)}

    def _meet(self) -> None:
        author, reader, third = self.author, self.reader, self.third
        self.space = self.do(third, "POST", "/spaces", name="Garden", public=True)["id"]
        channels = f"/spaces/{self.space}/channels"
        self.general = self.do(third, "POST", channels, name="general")["id"]
        self.secret = self.do(third, "POST", channels, name="secret")["id"]
        self.do(third, "PUT", f"/channels/{self.secret}/overrides/{self.space}", deny=VIEW)
        for user in author, reader:
            self.do(user, "POST", f"/spaces/{self.space}/join")
            self.do(third, "PUT", f"/channels/{self.secret}/overrides/{user.id}", allow=VIEW)
        for user in author, reader, third, self.stranger:
            self.do(user, "PATCH", "/users/me", minitwit=True)
        for follower, followed in (reader, author), (reader, third), (author, third), (third, author):
            self.do(follower, "PUT", f"/users/{followed.name}/follow")
        self.direct = self.do(author, "POST", "/direct", usernames=[reader.name])["id"]
        self.list = self.do(author, "POST", "/lists", name="Shopping")["id"]
        for user in author, reader:
            self.do(user, "PUT", f"/lists/{self.list}/members/{reader.name}")

    def _say(self, channel: str, kind: str) -> Facts:
        upload = Request(Operation(NATIVE, "POST", "/v1/files", encoding="bytes"), body=self.text(kind).encode(),
                         query={"channel": channel, "name": self.marker(kind)})
        file = self.session.monitor.send(upload, self.author.credentials[NATIVE]).json["id"]
        text = f"{self.text(kind)} @{self.reader.name}"
        message = self.do(self.author, "POST", f"/channels/{channel}/messages", text=text, files=[file])["id"]
        moderator = self.third if channel in (self.general, self.secret) else self.author
        self.do(moderator, "PUT", f"/channels/{channel}/messages/{message}/pin")
        return {"channel": [channel], "message": [message], "file": [file], "space": [self.space]}

    def _reminders(self) -> dict[str, dict[str, Any]]:
        return {PUBLIC_REMINDER: {"public": True}, ASSIGNED: {"assignee": self.reader.name},
                LISTED: {"list": self.list}, PRIVATE: {}}

    def _texts(self) -> dict[str, str]:
        return {POST: self.author.id, MESSAGE: self.general, SECRET: self.secret, DIRECT: self.direct}

    def write(self) -> None:
        author, third = self.author, self.third
        self.do(author, "PATCH", "/users/me", status=self.text(PROFILE), biography=self.text(PROFILE))
        self.places = [self._say(channel, kind) for kind, channel in self._texts().items()]
        self.post = f"/channels/{author.id}/messages/{self.places[0]['message'][0]}"
        greeting = self.do(third, "POST", "/users/me/posts", text=self.tag)["id"]
        self.greeting = f"/channels/{third.id}/messages/{greeting}"
        self.places.append({"channel": [third.id], "message": [greeting], "username": [third.name],
                            "account": [third.id], "member": [author.id]})
        self.do(author, "PUT", f"{self.greeting}/reactions/{self.marker(REACTION)}")
        for path in self.post, self.greeting:
            self.do(self.reader, "PUT", f"{path}/reactions/{self.marker(OWN_REACTION)}")
        for kind, fields in self._reminders().items():
            reminder = self.do(author, "POST", "/reminders", title=self.text(kind), **fields)["id"]
            self.places.append({"reminder": [reminder], "list": [self.list]})
        self.lab.settle()

    def write_again(self) -> None:
        """After a change, which may make any of these fail. The third user's reactions change old messages."""
        for kind, channel in self._texts().items():
            text = f"{self.text(kind + LATE)} @{self.reader.name}"
            self.send("POST", f"/v1/channels/{channel}/messages", self.author, text=text)
        for kind, fields in self._reminders().items():
            self.send("POST", "/v1/reminders", self.author, title=self.text(kind + LATE), **fields)
        self.send("PUT", f"/v1{self.greeting}/reactions/{self.marker(REACTION + LATE)}", self.author)
        self.send("PUT", f"/v1{self.post}/reactions/{self.marker(OWN_REACTION + LATE)}", self.reader)
        for place in self.places:
            if "message" in place:
                path = f"/v1/channels/{place['channel'][0]}/messages/{place['message'][0]}"
                self.send("PUT", path + "/reactions/x", self.third)
        self.lab.settle()
