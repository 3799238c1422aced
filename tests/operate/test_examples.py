"""Each verb has an example in its help, and the example runs as it stands there."""

from __future__ import annotations

import re
import shutil
from pathlib import Path
from typing import Iterator

from clusters import Cluster, Shell

# In this order, on a local cluster. `$ ...` is a command that prepares the next example.
ON_A_LOCAL_CLUSTER = """
version; manual; completion; config default; config check; config explain; certs init; certs node; certs client
chaos list; chaos show; chaos explain; chaos new; chaos example
cluster up; cluster status; cluster ls; keyspace create; $ rift keyspace create bank --mode cp --copies 3
add; remove; put; cas; get; mget; scan; incr; txn; export; del; import
$ rift put --ks bank acct:1 1; backup create; backup ls; backup verify; backup restore
$ echo true > nightly.sh && chmod +x nightly.sh; lock; $ rift lock --ks bank jobs/nightly --holder me; unlock
$ seq 1000 | xargs printf 'k%s=1 ' | xargs rift mput --ks bank; compact
shell; status; why-leader; doctor; hints; converge; tombstones; reclaim; advise; conflicts; inspect
keyspace ls; keyspace rebalance; keyspace alter; $ rift keyspace rebalance bank; members list; members transfer
members safe-to-stop; members caught-up; members label; members torn
keyspace drop; $ rift keyspace create carts --mode ap; mput
net cut; net show; net heal; net delay; net loss; net reset; net limit; $ rift net heal
cluster pause; cluster resume; cluster kill; cluster restart; cluster down
$ rift cluster up --faults; cluster clock; cluster disk; cluster power-loss; cluster down
$ rift cluster up --name class --nodes 1 && rift cluster down --name class; cluster rm
"""
ON_A_CLOSED_CLUSTER = "auth add; auth ls; auth grant; auth revoke; auth rotate; auth rm"
# These need fixed ports, other machines, a dead node, downloads, a calm machine or much time, or
# they do not end. Only the options of their examples are checked.
NOT_RUN = """
demo; check; lab; serve; watch; top; sim; init; invite; join; cluster init; chaos run; chaos matrix; chaos doctor
chaos install; chaos sweep; chaos explore; chaos shrink; members add; members remove; members promote; members replace
members recover; bench failover; bench rolling; bench catch-up; bench split; bench heal
"""


def steps(text: str) -> list[str]:
    return re.split(r"; |\n", text.strip())


def verbs(rift: Shell, group: str = "") -> Iterator[str]:
    listed = re.search(r"^Subcommands:\n((?:\n? .*\n)+)", rift(f"{group} --help"), re.M)
    if listed is None:
        yield group
        return
    for name in re.findall(r"^  (\S+)", listed[1], re.M):
        yield from verbs(rift, f"{group} {name}".strip())


def example(rift: Shell, verb: str) -> str:
    """The first one. Three spaces end it."""
    found = re.search(r"^Examples?: +(.*?)(   |$)", rift(f"{verb} --help"), re.M)
    assert found and f"rift {verb}" in found[1], f"rift {verb} has no example of itself"
    return found[1]


def run_all(rift: Shell, text: str) -> None:
    for step in steps(text):
        command = step[2:] if step.startswith("$ ") else example(rift, step)
        if not shutil.which("man"):  # conda-forge has none
            command = command.removesuffix(" | man -l -")
        done = rift.call("bash", "-c", command)
        assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}"


def test_no_verb_is_forgotten(tmp_path: Path) -> None:
    named = {step for text in (ON_A_LOCAL_CLUSTER, ON_A_CLOSED_CLUSTER, NOT_RUN) for step in steps(text)}
    assert set(verbs(Shell(tmp_path))) == {step for step in named if not step.startswith("$ ")}


def test_the_examples_run_on_a_local_cluster(tmp_path: Path) -> None:
    rift = Shell(tmp_path)
    try:
        run_all(rift, ON_A_LOCAL_CLUSTER)
    finally:
        rift.attempt("cluster down")


def test_the_examples_run_on_a_closed_cluster(closed: Cluster) -> None:
    run_all(closed.rift, ON_A_CLOSED_CLUSTER)


def test_the_other_examples_use_options_that_exist(tmp_path: Path) -> None:
    rift = Shell(tmp_path)
    for verb in steps(NOT_RUN):
        options = rift(f"{verb} --help").partition("\nExample")[0]
        for option in re.findall(r"--[\w-]+", example(rift, verb)):
            assert option in options, f"rift {verb} has no {option}"
