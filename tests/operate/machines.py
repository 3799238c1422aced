"""Machines for a test: each has a network namespace, and its own /etc, /usr, /var and /root.

They share a bridge in one more namespace, and reach nothing else. Needs root. No systemd runs there:
a small `systemctl` starts the unit's command as the unit's user, and `scp` copies between them.
"""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
from pathlib import Path
from typing import Iterator

SYSTEMCTL = r"""#!/bin/sh
unit=/lib/systemd/system/riftkv.service
[ "$1" = restart ] || exit 0
if [ -f /run/riftkv.pid ] && kill "$(cat /run/riftkv.pid)" 2>/dev/null; then flock /run/riftkv.lock true; fi
user=$(sed -n 's/^User=//p' $unit)
install -d -m 700 -o "$user" /var/lib/riftkv
exec 9>/run/riftkv.lock
flock 9
env -i PATH=/usr/bin setsid setpriv --reuid "$user" --regid "$user" --clear-groups $(sed -n 's/^ExecStart=//p' $unit) \
  </dev/null >>/var/log/riftkv.log 2>&1 &
echo $! >/run/riftkv.pid
"""
# Like scp, it writes into a file that exists, which so keeps its owner.
SCP = r"""#!/bin/sh
for target; do :; done
folder=${target#*:}
while [ $# -gt 1 ]; do
  cp "$1" "/proc/$(cat "$MACHINES/${target%%:*}.pid")/root${folder:-/root/}" || exit 1
  shift
done
"""
OWN_FILES = """
mount -t tmpfs none /run && mkdir -p /run/systemd/system
for folder in etc usr var; do
  mkdir -p $0/$folder $0/work-$folder
  mount -t overlay none -o lowerdir=/$folder,upperdir=$0/$folder,workdir=$0/work-$folder /$folder
done
mkdir $0/home && mount --bind $0/home /root
echo ready && exec sleep infinity
"""


class Machines:
    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._holders: dict[str, subprocess.Popen[str]] = {}
        (folder / "bin").mkdir()
        for name, script in (("systemctl", SYSTEMCTL), ("scp", SCP)):
            (folder / "bin" / name).write_text(script)
            (folder / "bin" / name).chmod(0o755)

    def add(self, name: str) -> int:
        (self._folder / name).mkdir()
        holder = subprocess.Popen(
            ["unshare", "--net", "--mount", "sh", "-ec", OWN_FILES, self._folder / name], stdout=subprocess.PIPE, text=True
        )
        self._holders[name] = holder
        assert holder.stdout is not None and holder.stdout.readline() == "ready\n"
        (self._folder / f"{name}.pid").write_text(str(holder.pid))
        return holder.pid

    def attempt(self, name: str, script: str) -> subprocess.CompletedProcess[str]:
        variables = {
            "PATH": f"{self._folder}/bin:/usr/sbin:/usr/bin",
            "HOME": "/root",
            "MACHINES": str(self._folder),
            "DEBIAN_FRONTEND": "noninteractive",
        }
        return subprocess.run(
            ["nsenter", "-t", str(self._holders[name].pid), "-n", "-m", "bash", "-ec", "cd\n" + script],
            env=variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=180,
        )

    def run(self, name: str, script: str) -> str:
        done = self.attempt(name, script)
        assert done.returncode == 0, f"on {name}:\n{script}\n{done.stdout}{self.attempt(name, 'tail /var/log/riftkv.log').stdout}"
        return done.stdout

    def kill_programs(self, name: str) -> None:
        """Ends the processes in the machine's network namespace. All of them were started here."""
        holder = self._holders[name].pid
        namespace = os.readlink(f"/proc/{holder}/ns/net")
        assert namespace != os.readlink("/proc/self/ns/net")
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if int(process.name) != holder and os.readlink(process / "ns/net") == namespace:
                    os.kill(int(process.name), signal.SIGKILL)

    def close(self) -> None:
        for name, holder in self._holders.items():
            if holder.poll() is None:
                self.kill_programs(name)
            holder.kill()
            holder.communicate()


@contextlib.contextmanager
def network_of(folder: Path, names: list[str]) -> Iterator[Machines]:
    addresses = {name: f"10.23.0.{number}" for number, name in enumerate(names, 1)}
    hosts = "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in addresses.items())
    with contextlib.closing(Machines(folder)) as machines:
        machines.add("switch")
        machines.run("switch", "ip link add bridge type bridge && ip link set bridge up")
        for name, address in addresses.items():
            machines.run(
                "switch",
                f"ip link add {name} type veth peer eth0 netns {machines.add(name)} && ip link set {name} master bridge up",
            )
            machines.run(
                name,
                f"ip link set lo up && ip address add {address}/24 dev eth0 && ip link set eth0 up\n"
                f"printf '{hosts}' > /etc/hosts && echo 'hosts: files' > /etc/nsswitch.conf",
            )
        yield machines
