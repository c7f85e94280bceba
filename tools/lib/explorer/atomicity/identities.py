"""An OpenID Connect issuer and an LDAP directory that know any user, and the fields with which one signs in there."""
from collections.abc import Callable
from pathlib import Path
from typing import Any

import mock_directory
import mock_issuer

SIGN_IN_PATHS = {"oidc": "/v1/auth/oidc/session", "ldap": "/v1/auth/ldap"}


def provider_of(path: str) -> str | None:
    return next((name for name in SIGN_IN_PATHS if path in (SIGN_IN_PATHS[name], "/v1/users/me/identities/" + name)),
                None)


def _secret_file(name: str, secret: str) -> str:
    Path(name).touch(0o600)
    Path(name).write_text(secret + "\n")
    return name


class Providers:
    def __init__(self) -> None:
        self.issuer, self.directory = mock_issuer.Issuer(), mock_directory.MockDirectory()
        self.logins: set[str] = set()
        self.flags = {
            "--public-url": mock_issuer.REDIRECT, "--oidc-issuer": self.issuer.url,
            "--oidc-client-id": mock_issuer.CLIENT,
            "--oidc-client-secret-file": _secret_file("oidc.secret", mock_issuer.SECRET),
            "--ldap-url": self.directory.url, "--ldap-base": mock_directory.BASE, "--ldap-attribute": "samaccountname",
            "--ldap-user": mock_directory.SEARCHER,
            "--ldap-password-file": _secret_file("ldap.secret", mock_directory.SEARCHER_PASSWORD),
        }

    def proof(self, provider: str, subject: str, now: float, begin: Callable[[], Any]) -> dict[str, str]:
        """`begin` returns the response of POST /v1/auth/oidc."""
        if provider == "ldap":
            if subject not in self.logins:
                self.logins.add(subject)
                self.directory.add_user(subject)
            return {"login": subject, "password": "secret"}
        begun = begin()
        self.issuer.token_claims = {"iat": now, "exp": now + 600}
        claims = {"preferred_username": subject, "email": subject + "@example.org", "email_verified": True}
        return {"code": self.issuer.authorize(begun["url"], subject, claims), "nonce": begun["nonce"],
                "verifier": begun["verifier"]}
