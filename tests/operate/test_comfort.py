"""Everyday comfort: RIFT_KEYSPACE, completion, the shell and settings."""

from __future__ import annotations

import os
import pty
import re
import select
import subprocess
from typing import Iterator

import pytest
from clusters import PATIENCE, RIFT, TOP, Shell, cluster_up


@pytest.fixture(scope="module")
def rift() -> Iterator[Shell]:
    """A local cluster, in a shell that is also set up for a closed one."""
    with cluster_up("--nodes 5", RIFT_TLS="elsewhere", RIFT_TOKEN="rift_foreign") as cluster:
        cluster.rift("keyspace create bank --mode cp")
        yield Shell(cluster.rift.folder)


class Terminal:
    def __init__(self, shell: Shell, *command: str) -> None:
        self._ours, theirs = pty.openpty()
        self._process = subprocess.Popen(
            ["setsid", "--ctty", *command],
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            cwd=shell.folder,
            env={**os.environ, **shell.variables, "TERM": "vt100"},
        )
        os.close(theirs)

    def type(self, keys: str, awaited: str) -> None:
        os.write(self._ours, keys.encode())
        seen = b""
        while not re.search(awaited, seen.decode(errors="replace"), re.S):
            assert select.select([self._ours], [], [], PATIENCE)[0], f"{awaited!r} is not in {seen!r}"
            seen += os.read(self._ours, 4096)

    def close(self) -> None:
        self._process.kill()
        self._process.wait()
        os.close(self._ours)


def test_the_keyspace_may_come_from_the_environment(rift: Shell) -> None:
    rift.setting(RIFT_KEYSPACE="bank")("put env 1")
    assert rift.setting(RIFT_KEYSPACE="other")("get --ks bank env") == "1\n"


@pytest.mark.parametrize(
    "line, offered",
    [
        ("get --ks ba", "bank"),
        ("members remove n5", "n5"),
        ("put --ks bank --via n4", "n4"),
        ("keyspace drop b", "bank"),
        ("backup res", "restore"),
        ("get -c ma", "majority"),
        ("get -c lo", "local_majority"),
        ("get -c each_q", "each_quorum"),
    ],
)
def test_bash_and_fish_complete_keyspaces_and_nodes(rift: Shell, line: str, offered: str) -> None:
    typed = f"COMP_WORDS=(rift {line}); COMP_CWORD={len(line.split())}"
    bash = f'source <(rift completion bash); {typed}; _rift; echo "${{COMPREPLY[@]}}"'
    assert rift.call("bash", "-c", bash).stdout.split() == [offered]
    assert rift.call("fish", "-N", "-c", f"rift completion fish | source; complete -C 'rift {line}'").stdout.split() == [offered]


def test_zsh_completes_keyspaces(rift: Shell) -> None:
    zsh = Terminal(rift, "zsh", "-f")
    try:
        zsh.type("autoload compinit && compinit -D -u && source <(rift completion zsh) && echo $((6 * 7))\n", "42")
        zsh.type("rift get --ks b\t", "bank")
    finally:
        zsh.close()


def test_the_shell_completes_and_remembers(rift: Shell) -> None:
    shell = Terminal(rift, str(RIFT), "shell")
    try:
        shell.type("", "rift> ")
        shell.type("use b\t\n", "bank> ")
        shell.type("put 'two words' remembered\n", "bank> $")
        shell.type("get 'two words'\n", "remembered.*bank> $")
    finally:
        shell.close()
    shell = Terminal(rift.setting(RIFT_KEYSPACE="bank"), str(RIFT), "shell")
    try:
        shell.type("", "bank> ")
        shell.type("\x10\n", "remembered")  # Ctrl-P
    finally:
        shell.close()


def test_a_script_for_the_shell_ends_at_its_first_failure(rift: Shell) -> None:
    done = rift.attempt("shell", input="use bank\r\n# a comment\n\nrift put s 1\nget --ks none s\nput s 2\n")
    assert done.returncode == 2 and rift("get --ks bank s") == "1\n"


@pytest.mark.parametrize("encoding, command", [("utf-8-sig", "cat script | rift shell"), ("utf-16", "rift shell < script")])
def test_the_shell_reads_a_script_as_an_editor_saves_it(rift: Shell, encoding: str, command: str) -> None:
    (rift.folder / "script").write_bytes(f"use bank\r\n  # it's a comment\r\nput Käse {encoding}\r\n".encode(encoding))
    assert rift.call("sh", "-c", command).returncode == 0 and rift("get --ks bank Käse") == encoding + "\n"


def test_stored_text_sends_no_escape_sequence_to_a_terminal(rift: Shell) -> None:
    rift("put --ks bank escape 'a\x1b[2Jb'")
    assert rift("get --ks bank escape") == "a\x1b[2Jb\n"
    shell = Terminal(rift, str(RIFT), "shell")
    try:
        shell.type("", "rift> ")
        for verb in ("get", "mget", "scan"):
            shell.type(f"{verb} --ks bank escape\n", r"a\?\[2Jb.*rift> $")
    finally:
        shell.close()


def test_the_default_settings_explain_every_key_and_mean_the_defaults(rift: Shell) -> None:
    text = rift("config default")
    for key in re.findall(r"^\| `node\.(\w+)`", (TOP / "docs/reference/serve.md").read_text(), re.M):
        assert re.search(rf"^# \w.*\n(# )?{key} = ", text, re.M) and f"{key} = " in rift(f"config explain {key}")
    defaults = re.sub(r"^# (\w+ = [^#\n]*)$", r"\1", text.partition("# [dial]")[0], flags=re.M)
    (rift.folder / "defaults.toml").write_text(defaults.replace("/var/lib/riftkv", "data"))
    assert rift.json("config check defaults.toml") == {
        "schema": "rift.config_check/1",
        "node": 1,
        "closed": False,
        "insecure": False,
    }
    (rift.folder / "wrong.toml").write_text(text + "lisen = 1\n")
    assert "did you mean 'node.listen'" in rift.refused("config check wrong.toml")
    assert "did you mean 'node.tls'" in rift.refused("config explain tsl")
    assert "[dial]" in rift("config explain dial")


@pytest.mark.parametrize(
    "settings, why",
    [
        ('data = "d"\nlisten = "127.0.0.1:9"\nhttp = "127.0.0.1:9"', "node.listen and node.http are both"),
        ('data = "bad.toml"', "is a file"),
    ],
)
def test_the_check_finds_what_would_stop_a_start(rift: Shell, settings: str, why: str) -> None:
    (rift.folder / "bad.toml").write_text(f"[node]\nid = 1\n{settings}\n")
    assert why in rift.refused("config check bad.toml")
