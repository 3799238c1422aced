"""The packaged unit under the real systemd, in a container without a network.

The container sees this machine's /usr read-only, and starts with an empty /var and an almost empty /etc.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from clusters import RIFT, TOP

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("systemd-nspawn"), reason="needs root and systemd-nspawn")

UNIT = "/etc/systemd/system/riftkv.service"
RUNNER = """[Unit]
SuccessAction=exit-force
FailureAction=exit-force
[Service]
Type=oneshot
TimeoutStartSec=150
ExecStart=sh -c "sh -ex /script >/output 2>&1; journalctl -u riftkv >>/output"
"""
SCRIPT = """
systemd-sysusers --inline 'u riftkv -'
{before}
rift init --host 127.0.0.1 {flags}
. /etc/riftkv/env
rift keyspace create bank --mode cp
rift put --ks bank acct:ann 100
{between}
systemctl restart riftkv
rift members caught-up n1 --wait
test "$(rift get --ks bank acct:ann -o raw)" = 100
test -d '{data}/store'
touch /passed
"""


def run_in_container(root: Path, script: str) -> None:
    for folder in ("usr/lib", "etc/systemd/system", "programs"):
        (root / folder).mkdir(parents=True)
    for name in ("bin", "sbin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    root.chmod(0o755)
    shutil.copy("/etc/os-release", root / "etc")
    shutil.copy(RIFT, root / "programs")
    shutil.copy(TOP / "packaging/riftkv.service", f"{root}{UNIT}")
    (root / "etc/machine-id").touch()  # so that this is no first boot
    (root / "etc/systemd/system/script.service").write_text(RUNNER)
    (root / "script").write_text(script)
    options = "--register=no --keep-unit --private-network --link-journal=no --bind-ro=/usr --boot".split()
    options.append(f"--bind-ro={root}/programs:/usr/local/bin")
    command = ["systemd-nspawn", f"-D{root}", *options, "systemd.unit=script.service"]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=240)
    assert (root / "output").exists(), done.stdout + done.stderr
    assert (root / "passed").exists(), (root / "output").read_text()


@pytest.mark.parametrize("data, flags", [("/var/lib/riftkv", ""), ("/mnt/fast disk", "--data '/mnt/fast disk'")])
def test_the_data_can_lie_on_a_disk_of_its_own(tmp_path: Path, data: str, flags: str) -> None:
    mount = f"mkdir -p '{data}'; mount -t tmpfs none '{data}'"
    run_in_container(tmp_path, SCRIPT.format(before=mount, flags=flags, between="", data=data))


def test_the_data_of_a_unit_with_dynamic_user_survives_the_upgrade(tmp_path: Path) -> None:
    before = f"sed -i '/^User=/a DynamicUser=yes' {UNIT}"
    between = f"test -L /var/lib/riftkv; sed -i /DynamicUser/d {UNIT}; systemctl daemon-reload"
    run_in_container(tmp_path, SCRIPT.format(before=before, flags="", between=between, data="/var/lib/riftkv"))
