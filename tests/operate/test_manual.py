"""docs/guides/operate.md, block by block, on machines of their own and with the Debian package."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import pytest
from clusters import BUILD, TOP
from machines import Machines, network_of


def follow(machines: Machines, section: str) -> str:
    printed = ""
    for names, script in re.findall(r"^```sh\n# on (.*?)\n(.*?)^```", section, re.S | re.M):
        for name in re.split(", | and ", names):
            script = script.replace("&&\n", "&&")
            lines = [
                f"set +e; {line}\n[ $? = {2 if line.endswith('# exits 2') else 0} ] || exit 1" for line in script.splitlines()
            ]
            printed += machines.run(name, "\n".join(lines))
    return printed


def check_that_a_stranger_learns_nothing(machines: Machines) -> None:
    machines.run("stranger", "apt-get install -y ./riftkv_*.deb")
    machines.run("kv1", "scp /etc/riftkv/tls/ca.crt stranger:")
    for tls in ("", "/root"):
        for words in ("get --ks bank acct:ann", "put --ks bank acct:ann 0", "keyspace ls", "status", "backup create loot"):
            done = machines.attempt("stranger", f"RIFT_TLS={tls} rift {words} --endpoints kv1:7001 --deadline 1s")
            revealed = re.search(r"carts|\b100\b|\bn[123]\b|(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)", done.stdout)  # or a version
            assert done.returncode in (2, 5) and not revealed, done.stdout
    assert machines.attempt("stranger", "exec 3<>/dev/tcp/kv1/8001").returncode != 0


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can make the namespaces")
@pytest.mark.skipif((TOP / "build/env").exists(), reason="a Debian package needs Debian's libraries")
def test_every_recipe_works(tmp_path: Path) -> None:
    subprocess.run(
        ["cpack", "-D", "CPACK_COMPONENTS_ALL=program", "-B", tmp_path / "package"], cwd=BUILD, check=True, capture_output=True
    )
    package = next((tmp_path / "package").glob("riftkv_*.deb"))
    names = ["kv1", "kv2", "kv3", "app", "stranger"]
    page = (TOP / "docs/guides/operate.md").read_text()
    assert page.count("```sh\n") == page.count("```sh\n# on ")
    with network_of(tmp_path, names) as machines:
        for name in names:
            shutil.copy(package, tmp_path / name / "home")
            # The network has no mirror.
            machines.run(name, "rm -rf /var/lib/apt/lists/* /etc/apt/sources.list*")
        began = time.monotonic()
        for section in page.split("\n## ")[1:]:
            title = section.partition("\n")[0]
            for name in {"Replace a dead node": ["kv3"], "Recover from quorum loss": ["kv2", "kv3"]}.get(title, []):
                machines.kill_programs(name)
                machines.run(name, "rm -rf /var/lib/riftkv /etc/riftkv")
            if title == "Recover from quorum loss":
                machines.run("kv1", ". /etc/riftkv/env; until rift doctor | grep '_system/0.* no leader'; do sleep 1; done")
            printed = follow(machines, section)
            if "rift get" in section:
                assert "100\n" in printed, printed
            if title == "Connect an application":
                print(f"set up in {time.monotonic() - began:.0f} s")
                check_that_a_stranger_learns_nothing(machines)


@pytest.mark.skipif(shutil.which("systemd-analyze") is None, reason="this machine has no systemd")
def test_the_unit_is_hardened() -> None:
    command = ["systemd-analyze", "security", "--offline=true", "--threshold=19", str(TOP / "packaging/riftkv.service")]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
