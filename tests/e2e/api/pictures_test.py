"""What a client can ask before it shows a picture or promises an email."""
import contextlib

from console_users import User
from harness import Node, free_ports

GIF = bytes.fromhex("47494638396101000100800000000000ffffff21f90401000000002c00000000010001000002024401003b")


def upload(user, subject, picture):
    path = f"/v1/files?name=x.gif&picture={picture}&channel={subject}"
    return user.node.client(user.token).post(path, GIF, raw=True).json["id"]


def test_pictures_are_named_to_those_who_may_see_them(node):
    ada, bob = User(node, "ada"), User(node, "bob")
    space = ada.call("POST", "/spaces", {"name": "private"})["id"]
    assert bob.call("GET", "/pictures/" + ada.id) == {}
    profile, icon = upload(ada, ada.id, "profile"), upload(ada, space, "icon")
    assert bob.call("GET", "/pictures/" + bob.call("GET", "/users/" + ada.name)["id"]) == {"profile": profile}
    assert ada.call("GET", "/pictures/" + space) == {"icon": icon}
    assert bob.call("GET", "/pictures/" + space) == {}
    ada.call("DELETE", "/files/" + profile)
    assert bob.call("GET", "/pictures/" + ada.id) == {}
    assert node.client().get("/v1/auth/options").json["email_delivery"] is False


def test_a_node_with_a_mail_server_says_so():
    with contextlib.closing(Node("--public-url", "https://belfry.example", "--mail-from", "bell@belfry.example",
                                 "--smtp-url", f"smtp://127.0.0.1:{free_ports(1)[0]}")) as node:
        assert node.start().client().get("/v1/auth/options").json["email_delivery"] is True
