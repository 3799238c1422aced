"""Finds the programs that are measured, and builds or fetches those that are missing."""
from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any, Callable

TOP = Path(__file__).resolve().parents[1]
WORK = TOP / "build/bench"
ETCD_MODULE = "go.etcd.io/etcd/server/v3"
ETCD_VERSION = "v3.6.17"


class Failed(Exception):
    pass


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def positive_seconds(text: str) -> float:
    if not 0 < float(text) < float("inf"):
        raise ValueError(text)
    return float(text)


def run(*command: object, **options: Any) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, **options)
    if done.returncode != 0:
        raise Failed(f"{' '.join(words)}: exit {done.returncode}: {(done.stderr or done.stdout).strip()[-500:]}")
    return str(done.stdout)


def built(target: str, folder: str = ".") -> Path:
    path = TOP / "build/release" / folder / target
    if not path.exists():
        say(f"building {target}")
        run(TOP / "scripts/setup")
        run(TOP / "scripts/build", "release", target)
    return path


def floors(rift: Path) -> Path:
    beside = rift.parent / "benchmarks/floors"
    return beside if beside.exists() else built("floors", "benchmarks")


def repair_load(rift: Path) -> Path:
    beside = rift.parent / "benchmarks/repair_load"
    return beside if beside.exists() else built("repair_load", "benchmarks")


def transfer_load(rift: Path) -> Path:
    beside = rift.parent / "benchmarks/transfer_load"
    return beside if beside.exists() else built("transfer_load", "benchmarks")


def etcd() -> Path:
    """The one in PATH, else one built from its Go module, else Debian's."""
    if installed := shutil.which("etcd"):
        return Path(installed)
    folder = WORK / f"etcd-{ETCD_VERSION}"
    if (folder / "etcd").exists():
        return folder / "etcd"
    if not shutil.which("go"):
        say(f"etcd {ETCD_VERSION} needs Go to be built: taking Debian's older etcd")
        return _unpacked("etcd-server") / "usr/bin/etcd"
    say(f"building etcd {ETCD_VERSION}: a few minutes")
    folder.mkdir(parents=True, exist_ok=True)
    # `go install` refuses a module that has replace directives.
    (folder / "go.mod").write_text(f"module peer\nrequire {ETCD_MODULE} {ETCD_VERSION}\n")
    run("go", "build", "-mod=mod", "-o", "etcd", ETCD_MODULE, cwd=folder)
    return folder / "etcd"


def _unpacked(package: str) -> Path:
    """Debian's package in a folder of its own. Installing it would start a service."""
    folder = WORK / package
    if not (folder / "usr").exists():
        folder.mkdir(parents=True, exist_ok=True)
        run(*([] if os.geteuid() == 0 else ["sudo", "-n"]), "apt-get", "update", "-q")
        run("apt-get", "-q", "-o", "APT::Sandbox::User=root", "download", package, cwd=folder)
        run("dpkg-deb", "-x", next(folder.glob("*.deb")), folder)
    return folder


def redis() -> Path:
    """The one in PATH, else redis-check-rdb of redis-tools: called redis-server, it is the server."""
    if installed := shutil.which("redis-server"):
        return Path(installed)
    link = WORK / "redis-server"
    if not link.exists():
        run(TOP / "scripts/setup", "--bench")
        WORK.mkdir(parents=True, exist_ok=True)
        link.symlink_to("/usr/bin/redis-check-rdb")
    return link


def exit_with(main: Callable[[], int]) -> None:
    """The servers' data is removed after these signals and Ctrl-C too."""
    for ending in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, lambda *_: sys.exit(1))
    try:
        sys.exit(main())
    except (Failed, OSError, re.error) as failure:
        sys.exit(f"failed: {failure}")
    except KeyboardInterrupt:
        sys.exit(1)
