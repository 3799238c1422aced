"""A real Prometheus with the project's alert rules."""

import contextlib
import json
import re
import subprocess
import urllib.parse
import urllib.request

from clusters import TOP, eventually, reserve_port

#: scripts/setup puts Prometheus into one of these.
TOOLS = TOP / ("build/env/bin" if (TOP / "build/env").exists() else "build/tools/usr/bin")
DEPLOY = TOP / "cluster/deploy"


def fetch(url):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=10) as answer:
        return answer.read().decode()


@contextlib.contextmanager
def prometheus(folder, targets, minute=60):
    """Yields a function that calls the API. In the rules, a minute lasts `minute` seconds."""
    rules = re.sub(r"(for: |\[)(\d+)m\b", lambda it: f"{it[1]}{int(it[2]) * minute}s", (DEPLOY / "alerts.yaml").read_text())
    (folder / "alerts.yaml").write_text(rules)
    settings = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": ["alerts.yaml"],
        "scrape_configs": [{"job_name": "rift", "static_configs": [{"targets": targets}]}],
    }
    (folder / "prometheus.yml").write_text(json.dumps(settings))
    log = folder / "prometheus.log"
    # Not every Prometheus logs the port that it chose.
    address = f"127.0.0.1:{reserve_port()}"
    process = subprocess.Popen(
        [TOOLS / "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"],
        cwd=folder,
        stderr=log.open("w"),
    )

    def api(path, **query):
        return json.loads(fetch(f"http://{address}/api/v1/{path}?{urllib.parse.urlencode(query)}"))["data"]

    try:
        eventually(lambda: process.poll() is not None or "Server is ready" in log.read_text(), "Prometheus starts")
        assert process.poll() is None, f"Prometheus has exited:\n{log.read_text()}"
        eventually(lambda: len(api("query", query="up == 1")["result"]) == len(targets), "Prometheus scrapes all nodes")
        yield api
    finally:
        process.kill()
        process.wait()
