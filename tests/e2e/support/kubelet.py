"""Stands in for the kubelet and its container runtime.

Each container gets its pod's arguments, variables, user, volumes, fsGroup and read-only root in a mount namespace, on
a host of hosts.py. The seccomp profile and the resource limits are left out.
"""
import re
import shutil
from pathlib import Path
from typing import Any

import yaml

from harness import settings
from recipes import PACKAGING, run


def manifest(name: str) -> dict[str, Any]:
    """The last object of each kind."""
    return {part["kind"]: part for part in yaml.safe_load_all((PACKAGING / "container" / name).read_text())}


def environment_of(pod: Any) -> dict[str, str]:
    """The variables from the downward API."""
    container, = pod["spec"]["containers"]

    def value_of(source: Any) -> str:
        if "resourceFieldRef" in source:
            assert source["resourceFieldRef"]["divisor"] == "1Mi"
            kind, resource = source["resourceFieldRef"]["resource"].split(".")
            return str(int(container["resources"][kind][resource].removesuffix("Mi")))
        path = source["fieldRef"]["fieldPath"]
        label = re.fullmatch(r"metadata\.labels\['(.*)'\]", path)
        return str(pod["metadata"]["labels"].get(label[1], "") if label else pod["metadata"][path.split(".")[1]])
    return {one["name"]: value_of(one["valueFrom"]) for one in container["env"]}


def arguments_of(pod: Any) -> list[str]:
    """With $(NAME) replaced from the environment."""
    container, = pod["spec"]["containers"]
    values = environment_of(pod)
    return [re.sub(r"\$\((\w+)\)", lambda name: values[str(name[1])], argument) for argument in container["args"]]


class Kubelet:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.tree = run(settings.ROOT / "tools/lib/testing/debian-tree").strip()
        self.image, self.claims, self.secret = folder / "image", folder / "claims", folder / "secret"
        self.prefixes: dict[str, list[str]] = {}  # by pod: runs a command in its container
        for path in (folder / "root", self.image / "usr/bin", self.image / "etc"):
            path.mkdir(parents=True)
        shutil.copy(settings.BINARY, self.image / "usr/bin/belfry")
        (self.image / "etc/hosts").touch()
        self.publish_names({})

    def publish_names(self, addresses: dict[str, str]) -> None:
        (self.folder / "hosts").write_text("".join(f"{address} {name}\n" for name, address in addresses.items()))

    def create_secret(self, *files: Path) -> None:
        """As a secret volume has them: links into a folder that can be swapped."""
        shutil.rmtree(self.secret, ignore_errors=True)
        (self.secret / "..data").mkdir(parents=True)
        for file in files:
            shutil.copy(file, self.secret / "..data")
            (self.secret / file.name).symlink_to("..data/" + file.name)

    def folder_of(self, claim: str) -> Path:
        return self.claims / claim

    def mount_volume(self, pod: Any, volume: Any) -> Path:
        group = pod["spec"]["securityContext"]["fsGroup"]
        if "secret" in volume:
            for file in (self.secret / "..data").iterdir():
                file.chmod(volume["secret"]["defaultMode"])
            run("chgrp", "-R", group, self.secret)
            return self.secret
        if "emptyDir" in volume:
            path: Path = self.folder / pod["metadata"]["uid"]
            path.mkdir(exist_ok=True)
        else:
            path = self.folder_of(volume["persistentVolumeClaim"]["claimName"])
            (path / "lost+found").mkdir(0o700, parents=True, exist_ok=True)  # a new ext4 volume belongs to root
        run("chgrp", "-hR", group, path)
        run("chmod", "-R", "ug+rwX", path)
        run("find", path, "-type", "d", "-exec", "chmod", "g+s", "{}", "+")
        return path

    def container(self, pod: Any) -> list[str]:
        """Prepares the volumes. Returns the prefix that runs a command in the pod's container."""
        container, = pod["spec"]["containers"]
        user = pod["spec"]["securityContext"]
        assert container["securityContext"] == {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True,
                                                "capabilities": {"drop": ["ALL"]}}
        root = self.folder / "root"
        script = [f"mount -t overlay overlay -o ro,lowerdir={self.image}:{self.tree} {root}",
                  f"mount -t proc proc {root}/proc", f"mount --rbind /dev {root}/dev",
                  f"mount --bind {self.folder}/hosts {root}/etc/hosts"]
        for mount in container["volumeMounts"]:
            volume, = (volume for volume in pod["spec"]["volumes"] if volume["name"] == mount["name"])
            (self.image / mount["mountPath"].lstrip("/")).mkdir(parents=True, exist_ok=True)
            script.append(f"mount --bind -o {'ro' if mount.get('readOnly') else 'rw'} "
                          f"{self.mount_volume(pod, volume)} {root}{mount['mountPath']}")
        script += [f"echo {pod['metadata']['name']} >/proc/sys/kernel/hostname", 'exec "$@"']
        return ["unshare", "--mount", "--uts", "sh", "-ec", "; ".join(script), "sh", "chroot", str(root),
                "setpriv", f"--reuid={user['runAsUser']}", f"--regid={user['runAsGroup']}",
                f"--groups={user['fsGroup']}", "--no-new-privs", "--bounding-set=-all", "--inh-caps=-all"]

    def launch(self, host: Any, pod: Any, partitions: int = 2) -> None:
        prefix = self.prefixes[pod["metadata"]["name"]] = [*host.prefix, *self.container(pod)]
        variables = [f"{name}={value}" for name, value in environment_of(pod).items()]
        host.launch_command([*prefix, "env", *variables, "belfry", *arguments_of(pod), *host.hashing_flags,
                             f"--partitions={partitions}"])
