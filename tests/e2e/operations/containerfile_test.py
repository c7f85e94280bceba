"""Carries out the Containerfile's instructions without a container engine: each stage is a chroot of a bare Debian 13.

Its RUN steps install packages from the machine's apt mirror, so this suite runs outside tools/lib/testing/isolate.
"""
import json
import shlex

import pytest

from debian_trees import run
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.heavy, pytest.mark.timeout(7200)]

# npm in the tree does not have this machine's registry settings, so the console's libraries are downloaded outside.
START = r"""
git clone -q --depth 1 "file://$ROOT" context
"$ROOT/node/console/bundle" --downloads downloads
"""
SERVE = r"""
mount --bind root/var/lib/belfry root/var/lib/belfry
mount -o remount,bind,ro root
export -f serve_and_ask
unshare --net bash -euxo pipefail -c serve_and_ask
"""


def script_of(containerfile):
    lines, folder, image, stage = [START], "/", {}, None
    for line in containerfile.replace("\\\n", "").splitlines():
        instruction, _, rest = line.partition(" ")
        words = rest.split()
        if instruction == "FROM":
            assert words[0] == "debian:13-slim"
            stage, folder = words[2] if words[1:] else "root", "/"
            lines.append(f"tree bare-13 {stage}; cat /etc/resolv.conf >{stage}/etc/resolv.conf")
            if words[1:]:
                lines.append(f"install -D -t {stage}/root/.cache/belfry/downloads downloads/*")
        elif instruction == "WORKDIR":
            folder = rest
        elif instruction == "COPY":
            origin = words.pop(0).removeprefix("--from=") if len(words) == 3 else "context"
            target = stage + (words[1] if words[1].startswith("/") else f"{folder}/{words[1]}")
            lines.append(f"mkdir -p $(dirname {target}); cp -aT {origin}/{words[0]} {target}")
        elif instruction == "RUN":
            lines.append(f'chroot {stage} env -i -C {folder} HOME=/root "${{ENVIRONMENT[@]}}" '
                         f"sh -c {shlex.quote(rest)} >&2")
        elif instruction in ("USER", "ENTRYPOINT", "CMD"):
            image[instruction] = rest
        else:
            assert instruction in ("", "#", "ARG", "VOLUME", "EXPOSE"), f"this test does not know {instruction}"
    command = shlex.join(json.loads(image["ENTRYPOINT"]) + json.loads(image["CMD"]))
    return "\n".join(lines) + f"""
        serve_and_ask() {{
            ip link set lo up
            chroot --userspec={image["USER"]} root env -i {command} >&2 &
            until curl -fs localhost:8080/readyz >&2; do kill -0 $!; sleep 0.1; done
            curl -fsS localhost:8080/v1/auth/signup --json '{{"username":"ada","password":"correct horse"}}'
            curl -fsS -H 'Accept: text/html' localhost:8080/
            kill $!
            wait $!
        }}
        chroot root belfry version
        echo "compilers: $(find root/usr/bin -name 'gcc*' -o -name npm | wc -l)"
        """ + SERVE


def test_the_image_builds_from_source_and_serves(tmp_path):
    script = script_of((ROOT / "tools/packaging/container/Containerfile").read_text())
    output = run(tmp_path, script + "git -C context rev-parse --short=8 HEAD", "bare-13", network=True)
    assert f"(commit {output.split()[-1]}," in output and "compilers: 0\n" in output
    assert '"access_token"' in output and "/preact.js" in output
