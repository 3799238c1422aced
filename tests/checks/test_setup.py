"""Runs scripts/setup with stand-ins for the package managers, which fail or kill it at one call."""
from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

TOP = Path(__file__).resolve().parents[2]

# Counts its calls. At call number $BREAK_AT it fails, or kills the whole run.
BREAK = """
echo "$(basename "$0") $*" >>"$HOME/calls"
if [ "$(wc -l <"$HOME/calls")" = "${BREAK_AT:-}" ]; then
  [ "$BREAK_BY" = failing ] || kill -9 0
  echo "E: broken on purpose" >&2
  exit 100
fi
"""
STAND_INS = {
    "id": "echo 0",
    "sleep": "",
    "dpkg": """[ "$1" = --compare-versions ] || rm -f "$HOME/interrupted" """,
    "dpkg-query": """shift 2; [ -e "$HOME/installed" ] && printf '%s installed\\n' "$@" """,
    # An installation that is cut off blocks the next, as dpkg's does. HAProxy needs libhelp.
    "apt-get": """
case "$*" in *"install -y"*) [ ! -e "$HOME/interrupted" ] || exit 100; touch "$HOME/interrupted" ;; esac
""" + BREAK + """
case "$*" in
  *"install -y"*) mv "$HOME/interrupted" "$HOME/installed" ;;
  *--simulate*haproxy) echo "Inst libhelp (1)" ;;
  download*) shift 2; for name; do touch "$name.deb"; done ;;
esac""",
    "dpkg-deb": BREAK + """
mkdir -p usr/bin usr/sbin usr/lib/any-linux-gnu
case "$2" in
  prometheus.deb) ln -s /bin/true usr/bin/prometheus; ln -s /bin/true usr/bin/promtool ;;
  libhelp.deb) touch usr/lib/any-linux-gnu/libhelp.so ;;
  haproxy.deb) printf '#!/bin/sh\\nls "${LD_LIBRARY_PATH%%%%:*}/libhelp.so"' >usr/sbin/haproxy; chmod +x usr/sbin/haproxy ;;
esac""",
    "npm": """mkdir -p "$3/node_modules" """ + BREAK,
    "python3": """[ "$2" != venv ] || { rm -rf "$4"; mkdir -p "$4/bin"; ln -s "$HOME/bin/pip" "$4/bin/python"; }""",
    "pip": """[ "$1" = -m ] || exec ls build/queues/rq""" + BREAK + "touch build/queues/rq",
    "micromamba": BREAK + """mkdir -p "$4/bin"
for name in g++ cmake ninja ccache mold protoc python3; do ln -s /bin/true "$4/bin/$name"; done""",
    **dict.fromkeys(["g++", "cmake", "ninja", "ccache", "mold", "protoc", "node", "redis-cli"], ""),
}


class Machine:
    def __init__(self, home: Path) -> None:
        self.home = home
        for folder in ("bin", "scripts", "tests/redis", "tests/clients"):
            (home / folder).mkdir(parents=True)
        for name in ("scripts/setup", "environment.yml", "tests/redis/package-lock.json", "tests/redis/requirements.txt",
                     "tests/clients/requirements.txt"):
            shutil.copy(TOP / name, home / name)
        (home / "scripts/environment").write_text("RIFT_PYTHON_DIR=$HOME/bin\n")
        for name, text in STAND_INS.items():
            self.stand_in(name, text)

    def stand_in(self, name: str, text: str) -> None:
        (self.home / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.home / "bin" / name).chmod(0o755)

    def setup(self, *words: str, script: str = "setup", **variables: str) -> subprocess.CompletedProcess[str]:
        (self.home / "calls").write_text("")
        environment = {"HOME": str(self.home), "PATH": f"{self.home}/bin:{os.defpath}", **variables}
        return subprocess.run([self.home / "scripts" / script, *words], env=environment, capture_output=True, text=True,
                              start_new_session=True, timeout=120)

    def calls(self) -> list[str]:
        return (self.home / "calls").read_text().splitlines()

    def is_complete(self) -> bool:
        return all((self.home / name).exists() for name in (
            "installed", "build/tools/usr/bin/promtool", "build/tools/usr/sbin/haproxy", "build/queues/rq",
            "build/tools/usr/lib/any-linux-gnu/libhelp.so", "tests/redis/node_modules/installed.json",
            "build/patchers/requirements.txt"))


@pytest.mark.parametrize("how", ["failing", "killing"])
def test_a_second_run_repairs_a_break_at_any_call(tmp_path: Path, how: str) -> None:
    whole = Machine(tmp_path / "whole")
    assert whole.setup("--test").returncode == 0 and whole.is_complete()
    for number, call in enumerate(whole.calls(), 1):
        machine = Machine(tmp_path / str(number))
        broken = machine.setup("--test", BREAK_AT=str(number), BREAK_BY=how)
        assert (broken.returncode == 0) == machine.is_complete(), f"{call}: {broken.stderr}"
        again = machine.setup("--test")
        assert again.returncode == 0 and machine.is_complete(), f"{call}: {again.stderr}"
    assert whole.setup("--test").returncode == 0 and whole.calls() == []


def test_a_server_that_lacks_a_library_is_unpacked_again(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    machine.setup("--test")
    (tmp_path / "build/tools/usr/lib/any-linux-gnu/libhelp.so").unlink()
    assert machine.setup("--test").returncode == 0 and machine.is_complete()


def test_a_tool_that_does_not_run_is_named_with_its_message(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    machine.stand_in("mold", "echo cannot open libtbb.so >&2; exit 127")
    done = machine.setup()
    assert done.returncode == 1 and "mold --version failed: cannot open libtbb.so" in done.stderr


def test_conda_is_asked_for_conda_forge_alone(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    assert machine.setup(RIFT_PACKAGES="conda", BREAK_AT="1", BREAK_BY="failing").returncode != 0
    assert machine.setup(RIFT_PACKAGES="conda").returncode == 0
    call, = machine.calls()
    assert "--override-channels --channel conda-forge gxx >=16 " in call and " lua 5.1.* " in call and "nodefaults" not in call


def test_a_conda_environment_with_a_broken_tool_is_made_again(tmp_path: Path) -> None:
    machine = Machine(tmp_path)
    for expected_calls in (1, 0):
        assert machine.setup(RIFT_PACKAGES="conda").returncode == 0 and len(machine.calls()) == expected_calls
    (tmp_path / "build/env/bin/protoc").unlink()
    assert machine.setup().returncode == 0 and (tmp_path / "build/env/bin/protoc").exists()


@pytest.mark.parametrize("script", ["setup", "demo", "test"])
@pytest.mark.parametrize("system, way", [("Darwin", "dev container"), ("MINGW64_NT-10.0", "WSL2")])
def test_another_system_is_told_the_way(tmp_path: Path, script: str, system: str, way: str) -> None:
    machine = Machine(tmp_path)
    machine.stand_in("uname", f"echo {system}")
    machine.stand_in("nproc", "exit 127")
    for name in (script, "environment"):
        shutil.copy(TOP / "scripts" / name, tmp_path / "scripts")
    done = machine.setup(script=script)
    assert done.returncode == 1 and way in done.stderr and machine.calls() == []
