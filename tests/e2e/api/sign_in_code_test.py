"""Sign-in with a code by email."""
import concurrent.futures

import pytest

from clients_support import App
from credential_site import Owner, credential_site, next_mailed
from harness.client import expect
from harness.hooks import advance, settle


@pytest.fixture(scope="module")
def site():
    with credential_site("--email-sign-in") as made:
        yield made


def sign_in(user, code, **more):
    return user.site.post("code/session", email=user.address, code=code, **more)


def test_a_code_works_once_and_only_for_its_account(site):
    ada, bob = Owner(site), Owner(site)
    code, _ = ada.code(), bob.code()
    expect(sign_in(bob, code), 401)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        responses = sorted(pool.map(lambda _: sign_in(ada, code), range(4)), key=lambda response: response.status)
    assert [response.status for response in responses] == [200, 401, 401, 401]
    assert expect(site.post("refresh", refresh_token=responses[0].json["refresh_token"]), 200)["user"]["id"] == ada.id
    assert code not in site.log_text()


def test_the_newest_code_works_as_it_is_pasted_for_ten_minutes(site):
    ada = Owner(site)
    older, code = ada.code(), ada.code()
    advance(site, minutes=9)
    expect(sign_in(ada, older), 401)
    expect(site.post("code/session", email=f" {ada.address.upper()}", code=f"{code[:4]} {code[4:]}\u00a0"), 200)
    for separator in " \r\n", "-":
        expect(sign_in(ada, ada.code() + separator), 200)
    code = ada.code()
    advance(site, minutes=10)
    expect(sign_in(ada, code), 401)


def test_five_guesses_end_a_code_also_across_a_restart(site):
    ada = Owner(site)
    code = ada.code()
    assert [sign_in(ada, "0").status for _ in range(5)] == [401] * 5
    site.stop()
    site.start("--email-sign-in")
    expect(sign_in(ada, code), 401)
    code = ada.code()
    assert [sign_in(ada, guess).status for guess in (*"0000", code)] == [401] * 4 + [200]


def test_a_code_skips_no_second_factor(site):
    ada = Owner(site)
    recovery, code = ada.enrol(), ada.code()
    assert sign_in(ada, "0", second_factor_code=recovery[0]).code == sign_in(ada, "0").code == "invalid_credentials"
    assert sign_in(ada, code).code == "second_factor_required"
    expect(sign_in(ada, code, second_factor_code=recovery[0]), 200)
    code = ada.code()
    assert [sign_in(ada, code, second_factor_code=recovery[0]).code for _ in range(5)] == ["invalid_code"] * 5
    assert sign_in(ada, code, second_factor_code=recovery[1]).code == "invalid_credentials"


def test_no_response_reveals_who_gets_a_code(site):
    site.directory.add_user("grace")
    grace = site.client(site.sign_in_by_ldap("grace").json["access_token"])
    token = next_mailed(site.smtp, "grace@example.org", r"#email=([\w-]+)",
                        lambda: grace.put("/v1/users/me/email", {"email": "grace@example.org"}))
    expect(grace.post("/v1/auth/email", {"token": token}), 204)
    ada, others = Owner(site), ["nobody@example.org", "grace@example.org", Owner(site, verifies=False).address]
    for address in others:
        expect(site.post("code", email=address), 204)
    ada.code()
    settle(site)
    assert [text for address in others for text in site.smtp.texts(address) if b"sign-in code" in text] == []
    problems = [expect(site.post("code/session", email=address, code="0"), 401) for address in (ada.address, *others)]
    assert len({(problem["code"], problem["detail"]) for problem in problems}) == 1
    assert [site.post("code", email=others[0]).status for _ in range(10)] == [204] * 9 + [429]
    expect(site.post("forgot", email=others[0]), 204)


@pytest.mark.real_time("it runs the clients' programs")
@pytest.mark.parametrize("language", ["python", pytest.param("js", marks=pytest.mark.needs("node"))])
def test_the_clients_sign_in_with_a_code(site, tmp_path, language):
    ada = Owner(site)
    shown = App.from_sources(tmp_path).run(language, [f"http://127.0.0.1:{site.port}"], js="""
        const body = { email: process.env.EMAIL, code: process.env.CODE };
        const session = await new Belfry({ nodes }).api.logInByCode({ body });
        show((await new Belfry({ nodes, refreshToken: session.refresh_token }).api.getMe()).id);
    """, python="""
        session = Belfry(nodes).api.log_in_by_code({"email": os.environ["EMAIL"], "code": os.environ["CODE"]})
        show(Belfry(nodes, refresh_token=session["refresh_token"]).api.get_me()["id"])
    """, EMAIL=ada.address, CODE=ada.code())
    assert shown == [[ada.id]]
