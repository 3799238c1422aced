"""List-append transactions and the bank: simulated, on real nodes, and on installed stores."""

from __future__ import annotations

import collections
import json
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from runs import BUILD, RECIPES, Run, running

SHARDED = 'nodes = 3\nlength = "10s"\n[[keyspace]]\nname = "bank"\npartitions = 4\n'
KILL = '[[step]]\nat = "1s"\nfor = "8s"\nkill = "leader"\n'
TXN, WALLET = '[[load]]\nworkload = "txn"\n', '[[load]]\nworkload = "wallet"\n'


def written(directory: Path, text: str) -> str:
    (directory / "e.toml").write_text(text)
    return "e.toml"


def anomalies(row: dict[str, Any]) -> set[str]:
    return {anomaly["name"] for anomaly in row["isolation"]["anomalies"]}


def assert_isolated(row: dict[str, Any]) -> None:
    assert (row["verdict"], anomalies(row)) == ("PASS", set()), row["reasons"]
    assert int(row["isolation"]["committed"]) >= 300
    assert int(row["isolation"]["overlapping"]) >= 30


def done_during_faults(directory: Path, accounts: int) -> dict[str, int]:
    """Counts the operations that began and ended in a fault, and adds up every audit once more."""
    events = [json.loads(line) for line in (directory / "out/history.jsonl").read_text().splitlines()]
    ends = {event["f"] for event in events if event["f"].startswith("end_of_")}
    done: dict[str, int] = collections.Counter()
    faults, began_in_fault = 0, {}
    for event in events:
        faults += (f"end_of_{event['f']}" in ends) - (event["f"] in ends)
        if event["type"] == "invoke":
            began_in_fault[event["process"]] = faults > 0
        elif event["type"] == "ok":
            done[event["f"]] += faults > 0 and began_in_fault[event["process"]]
            if event["f"] == "read":
                balances = [int(balance) for balance in event["value"][1].split()]
                assert (len(balances), sum(balances)) == (accounts, 100 * accounts)
    assert len(set(balances)) > 10
    print(done)
    return done


def test_simulated_lists_and_accounts_survive_a_kill(tmp_path: Path) -> None:
    # Each audit locks all accounts. At the default rate, the backlog after the kill outlasts the fault.
    wallet = f"{WALLET}accounts = 50\nrate = 8\nwrites = 0.9\n"
    run = Run(tmp_path, written(tmp_path, f"{SHARDED}{TXN}{wallet}{KILL}"), "rift", 1, "--on", "sim")
    assert_isolated(run.rows["bank"])
    done = done_during_faults(tmp_path, 50)
    assert done["read"] >= 3 and done["transfer"] >= 50


@pytest.mark.parametrize("text, message", [
    (f'{TXN}keyspace = "carts"', "needs transactions, which ap keyspaces do not support"),
    (f'[[keyspace]]\nname = "a"\nmode = "ap"\n{TXN}', "'txn' needs a cp keyspace"),
    (f'store = "mongodb"\n{TXN}', "mongodb cannot run the workload 'txn'"),
    (f"{TXN}script = true", "'script' needs"),
    (f'{TXN}max_staleness = "1s"', "'txn' needs current reads"),
    (f"{TXN}accounts = 9", "'accounts' needs"),
    (f'[[keyspace]]\nname = "a"\nmode = "ap"\npartitions = 2\n{WALLET}accounts = 9', "needs a transaction, but a is ap"),
    (f"{WALLET}accounts = 1025", "1024"),
    (f"{WALLET}accounts = 8\n{WALLET}accounts = 9", "the same 'accounts'"),
    ('[[step]]\nat = "1s"\nmembers = "shrink n2"', "the cluster chooses the replicas"),
])
def test_what_cannot_run_is_refused(tmp_path: Path, text: str, message: str) -> None:
    with running(tmp_path, written(tmp_path, text)) as (rift, _):
        assert message in " ".join(rift.communicate()[0].split())
    assert rift.returncode != 0


def test_a_toy_that_drops_appends_fails_at_the_weakest_isolation(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHON", sys.executable)
    monkeypatch.setenv("FLAW", "")
    recipe = shutil.copytree(Path(__file__).parent / "toy", tmp_path / "toy") / "recipe.toml"
    recipe.write_text(recipe.read_text().replace("promises = []", 'promises = ["durable"], isolation = "read-committed"'))
    row = Run(tmp_path, written(tmp_path, f'nodes = 3\nlength = "2s"\n{TXN}writes = 1'), str(recipe)).rows["plain"]
    assert (row["verdict"], anomalies(row)) == ("FAIL", {"lost-append"})


# One process has the data. A transaction without an append sees it as it was ten commits ago.
LAGGING_CLIENT = """
import threading, rift_client
lock, states = threading.Lock(), [{}] * 10
class Client:
    def status(self, request): return {"ready": True}
    def dump(self, request): return states[-1]
    def read(self, request): return states[-1].get(request.key)
    def write(self, request):
        with lock: states.append({**states[-1], request.key: request.value})
    def txn(self, request):
        with lock:
            appends = any(step[0] == "append" for step in request.steps)
            data = dict(states[-1 if appends else -10])
            for step in request.steps:
                if step[0] == "r": step[2] = data.get(step[1], "").split()
                else: data[step[1]] = (data.get(step[1], "") + " " + step[2]).strip()
            if appends: states.append(data)
        return request.steps
rift_client.serve(Client())
"""


@pytest.mark.parametrize("isolation, checked", [
    ("serializable", "strict-serializable"),
    ("snapshot-isolation", "strong-snapshot-isolation"),
    ("read-committed", "strong-read-committed"),
])
def test_a_linearizable_toy_with_stale_transactions_fails(tmp_path: Path, isolation: str, checked: str) -> None:
    (tmp_path / "client.py").write_text(LAGGING_CLIENT)
    (tmp_path / "recipe.toml").write_text(f"""title = "Lagging"
        version = "echo 1"
        ports = ["unused"]
        start = ["exec sleep 600"]
        client = 'exec "{sys.executable}" "$RECIPE/client.py"'
        level = [{{name = "main", promises = ["linearizable"], isolation = "{isolation}"}}]""")
    pause = '[[step]]\nat = "1s"\nfor = "100ms"\npause = "n1"\n'
    experiment = written(tmp_path, f'nodes = 1\nlength = "4s"\n{TXN}keys = 4\nrate = 50\n{pause}')
    row = Run(tmp_path, experiment, str(tmp_path / "recipe.toml")).rows["main"]
    assert (row["verdict"], row["isolation"]["promised"]) == ("FAIL", checked)
    again = subprocess.run([BUILD / "rift", "check", tmp_path / "out/history.jsonl"], capture_output=True, text=True)
    assert again.returncode == 4 and f"(stale read), which {checked} forbids" in again.stdout


@pytest.mark.parametrize("experiment", ["transactions", "transactions-redis"])
def test_real_nodes_show_no_anomaly(tmp_path: Path, experiment: str) -> None:
    assert_isolated(Run(tmp_path, experiment, "rift").rows["bank"])


def test_real_nodes_keep_the_total_of_the_bank(tmp_path: Path) -> None:
    assert_isolated(Run(tmp_path, "bank", "rift").rows["bank"])
    done = done_during_faults(tmp_path, 1000)
    assert done["read"] >= 25 and done["transfer"] >= 1000


def test_installed_postgres_has_write_skew_only_below_serializable(tmp_path: Path) -> None:
    run = Run(tmp_path, "isolation", str(RECIPES / "postgres"))
    assert run.status == 0
    assert_isolated(run.rows["serializable"])
    assert "G2" in anomalies(run.rows["repeatable-read"])
    assert "G-single" in anomalies(run.rows["read-committed"])


def test_installed_etcd_is_strict_only_with_linearizable_reads(tmp_path: Path) -> None:
    run = Run(tmp_path, "transactions", str(RECIPES / "etcd"))
    assert run.status == 0
    assert_isolated(run.rows["linearizable"])
    assert "G-single-realtime" in anomalies(run.rows["serializable"])


def test_installed_redis_loses_appends_in_a_failover(tmp_path: Path) -> None:
    row = Run(tmp_path, "transactions", str(RECIPES / "redis")).rows["redis"]
    assert row["verdict"] == "EXPECTED"
    assert anomalies(row) & {"lost-append", "incompatible-order"}
