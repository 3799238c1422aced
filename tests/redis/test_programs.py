"""Job queues and a cache, as their packages come. The results are the first table of docs/guides/redis.md.

RIFT_REDIS_JOBS sets the number of jobs, and makes a long run with every queue.
"""
from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Iterator

import pytest

from clusters import RIFT, TOP
from conftest import HERE, Cluster, check_manual, run, wait_until
from resp import PATIENCE

JOBS = int(os.environ.get("RIFT_REDIS_JOBS", 60))
QUEUES = {"celery": "Celery", "rq": "RQ", "bullmq": "BullMQ", "bull": "Bull"}
#: Kinds of programs that do not run, and a command that each needs.
LACKING = {"stream consumer groups": "XREADGROUP", "keyspace notifications": "CONFIG SET", "Redis functions": "FCALL",
           "bitmaps": "SETBIT", "HyperLogLog": "PFADD", "geospatial indexes": "GEOADD", "Redis Cluster clients": "CLUSTER"}


@contextlib.contextmanager
def program(name: str, role: str, port: int, folder: Path, jobs: int = JOBS) -> Iterator[subprocess.Popen[bytes]]:
    python = TOP / "build/queues/bin/python"
    assert python.exists(), "run scripts/setup --test"
    command = ["node", f"{HERE}/programs.js"] if "bull" in name else [str(python), "-B", f"{HERE}/programs.py"]
    environment = {**os.environ, "REDIS_URL": f"redis://127.0.0.1:{port}/0", "JOBS": str(jobs)}
    with subprocess.Popen([*command, name, role], cwd=folder, env=environment, start_new_session=True) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


# A short run leaves RQ and BullMQ to test_failover.py.
@pytest.mark.parametrize("name", QUEUES if "RIFT_REDIS_JOBS" in os.environ else ["celery", "bull"])
def test_no_job_is_lost_when_the_leader_is_killed(cluster: Cluster, tmp_path: Path, name: str) -> None:
    ran = tmp_path / "ran"
    ran.touch()
    cluster.lead("cp", "n1")
    leader = cluster.pid("n1")
    with program(name, "worker", cluster.ports["n2"], tmp_path), program(name, "worker", cluster.ports["n3"], tmp_path), \
            program(name, "producer", cluster.ports["n2"], tmp_path) as producer:
        wait_until("jobs run", lambda: len(ran.read_text().split()) > JOBS // 10 or producer.poll())
        os.kill(leader, signal.SIGKILL)
        try:
            assert producer.wait(PATIENCE + JOBS / 4) == 0
        finally:
            cluster.mend("cluster restart n1")
    assert sorted(map(int, ran.read_text().split())) == list(range(JOBS))


def test_django_caches_a_thousand_keys_at_once(cluster: Cluster, tmp_path: Path) -> None:
    with program("django", "cache", cluster.ports["n2"], tmp_path, 1000) as django:
        assert django.wait(PATIENCE) == 0


def test_the_manual_lists_the_programs(cluster: Cluster) -> None:
    versions = dict(line.lower().split("==") for line in (HERE / "requirements.txt").read_text().split())
    versions.update(json.loads((HERE / "package.json").read_text())["devDependencies"])
    queues = ", ".join(f"{title} {versions[name]}" for name, title in QUEUES.items())
    with cluster.connect("n1") as client:
        for command in LACKING.values():
            assert any(word in client.ask(*command.split()).value for word in ("unknown command", "only CONFIG GET"))
    check_manual("## Programs\n", f"""
| Program | Runs on cp | Tested with |
|---|---|---|
| {queues} | yes | jobs and their results, while the leader is killed |
| the cache of Django {versions["django"]} | yes | `set_many` of 1,000 keys, for two years |
| programs with {", ".join(LACKING)} | **no** | refusal of {", ".join(f"`{name}`" for name in LACKING.values())} |
""")


@pytest.mark.skipif("RIFT_REDIS_JOBS" not in os.environ, reason="takes over a minute")
def test_the_experiment_names_the_jobs_that_redis_loses_and_repeats(tmp_path: Path) -> None:
    cp, redis = json.loads(run(RIFT, "chaos", "run", "jobs", "--out", tmp_path, "-o", "json", cwd=HERE))["rows"]
    assert (cp["verdict"], cp["lost_jobs"]) == ("PASS", [])
    for jobs in redis["lost_jobs"], redis["repeated_jobs"]:
        assert jobs and ", ".join(jobs) in (tmp_path / "report.html").read_text()
