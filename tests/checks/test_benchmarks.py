"""The scripts that measure and profile. No test judges a speed."""
import json
import os
import re
import subprocess
import sys
from concurrent.futures import Future
from pathlib import Path
from types import SimpleNamespace

import grpc
import pytest

TOP = Path(__file__).resolve().parents[2]
RIFT = Path(os.environ.get("RIFT_BUILD", TOP / "build/release")) / "rift"
sys.path.insert(0, str(TOP / "benchmarks"))

import against  # noqa: E402
import compare  # noqa: E402
import failover  # noqa: E402
import loads  # noqa: E402
import profiles  # noqa: E402
from programs import Failed  # noqa: E402


def figures_of(folder, script, *arguments):
    subprocess.run([TOP / "scripts" / script, "--rift", RIFT, "-o", folder / "out.json", *arguments], check=True)
    return json.loads((folder / "out.json").read_text())


def test_a_load_is_found_by_its_name():
    assert all(loads.named(load.name) == load for load in compare.LOADS["rift"])
    with pytest.raises(Failed, match="the loads are"):
        loads.named("put_pipe@0")


def test_samples_divide_the_measured_time():
    samples = profiles.samples_of("""
        rift-shard-0   7   ffffffff816d95e0 do_syscall_64 ([kernel.kallsyms])
        rift-shard-0   7       55d0 rift::(anonymous namespace)::f<void (int)> (/my (own)/rift)
          rift-peers   8       55e0 grpc_core::ExecCtx::Flush (/my (own)/rift)
           two words   8       7f67 [unknown] (/usr/lib/libc.so.6)
                 cat   9       7f67 read (/usr/lib/libc.so.6)""", {7: "n1", 8: "n2"}, Path("/my (own)/rift"))
    tables = profiles.tables_of(samples, 40, re.compile(""))
    assert tables["thread"] == {"n1 rift-shard-0": 20, "n2 rift-peers": 10, "n2 two words": 10}
    assert tables["library"] == {"kernel": 10, "RiftKV": 10, "gRPC": 10, "libc": 10}
    assert profiles.tables_of(samples, 40, re.compile("peers"))["function"] == {"[gRPC] grpc_core::ExecCtx::Flush": 10}
    with pytest.raises(Failed, match="there are n1 rift-shard-0"):
        profiles.tables_of(samples, 40, re.compile("disk"))


def test_a_missing_or_forbidden_perf_is_explained(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(Failed, match="scripts/setup --dev"):
        profiles.check_perf()
    (tmp_path / "perf").write_text("#!/bin/sh\necho No permission >&2; exit 255\n")
    (tmp_path / "perf").chmod(0o755)
    with pytest.raises(Failed, match="(?s)perf_event_paranoid.*No permission"):
        profiles.check_perf()


def test_a_real_profile_names_our_functions(tmp_path):
    try:
        profiles.check_perf()
    except Failed as why:
        pytest.skip(str(why))
    found = figures_of(tmp_path, "profile", "put_pipe", "--seconds", "0.4", "--top", "3", "--data", tmp_path / "perf.data")
    assert any(name.startswith("[RiftKV] rift::") for name in found["cpu_us_by"]["function"])
    assert (tmp_path / "perf.data").exists()


def test_an_idle_cluster_is_judged_by_its_cpu_alone():
    low, high = ({"servers_cpu_us": 10**4 * n, "percent_of_a_core": n} for n in (1, 2))
    assert against.judge([{"old": low, "new": high}])["is_behind"]
    judged = against.judge([{"old": high, "new": low}])
    assert not judged["is_behind"]
    assert "per node: 1.00; old build: 2.00" in against.row_of("idle", judged)


def test_only_a_new_and_successful_put_ends_an_outage():
    calls = []
    # With each put that is sent, an answer arrives: to which put, and whether it is done.
    answers = [None, (1, True), (0, True), (3, False), None, (5, True)]

    def send(request):
        calls.append(Future())
        calls[-1].code = lambda: grpc.StatusCode.OK
        if answer := answers.pop(0):
            calls[answer[0]].set_result(answer[1])
        return calls[-1]

    channel = SimpleNamespace(unary_unary=lambda method: SimpleNamespace(future=send))
    writer = failover.Writer(failover.Store(None, None, "", b"", bool), [channel])
    writer.until_acknowledged(1)
    assert len(calls) == 2
    writer.until_acknowledged(1)
    assert len(calls) == 6


def test_a_real_failover_is_measured(tmp_path):
    assert len(figures_of(tmp_path, "bench_failover", "--no-etcd", "--rounds", "1")["outages_ms"]["rift"]) == 1
