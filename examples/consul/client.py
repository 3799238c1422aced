"""Consul's HTTP API as a store. A level's name is both its key prefix and its read mode."""

import base64
import json
from contextlib import closing
from http.client import HTTPConnection
from typing import Any
from urllib.parse import quote

from rift_client import Mismatch, ports, serve


def call(request: Any, method: str, path: str, body: str = "") -> Any:
    """Send one request, without retries. Any error counts as an unknown outcome."""
    with closing(HTTPConnection("127.0.0.1", ports("ADVERTISE_http")[0], timeout=request.timeout_ms / 1000)) as http:
        http.request(method, f"/v1/{path}", body.encode())
        response = http.getresponse()
        text = response.read().decode()
    if response.status == 404 and method == "GET":
        return []
    if response.status != 200:
        raise RuntimeError(text)
    return json.loads(text)


def key_path(request: Any) -> str:
    return f"kv/{request.level}/{quote(request.key)}"


def decode(entry: dict[str, Any]) -> str:
    return base64.b64decode(entry["Value"] or "").decode()


def value_and_index(request: Any) -> tuple[str | None, int]:
    entries = call(request, "GET", f"{key_path(request)}?{request.level}")
    return (decode(entries[0]), entries[0]["ModifyIndex"]) if entries else (None, 0)


class Client:
    def status(self, request: Any) -> dict[str, int]:
        stats = call(request, "GET", "agent/self")["Stats"]
        servers = call(request, "GET", "operator/raft/configuration?stale")["Servers"] or []
        all_vote = sum(server["Voter"] for server in servers) == len(ports("ALL_rpc"))
        return {"ready": all_vote and bool(stats["consul"]["leader_addr"]),
                "leader": stats["raft"]["state"] == "Leader", "term": int(stats["raft"]["term"])}

    def dump(self, request: Any) -> dict[str, str]:
        entries = call(request, "GET", f"kv/{request.level}/?recurse&stale")
        return {entry["Key"].split("/", 1)[1]: decode(entry) for entry in entries}

    def read(self, request: Any) -> str | None:
        return value_and_index(request)[0]

    def write(self, request: Any) -> None:
        call(request, "PUT", key_path(request), request.value)

    def cas(self, request: Any) -> None:
        while True:
            found, index = value_and_index(request)
            if found != request.expected:
                raise Mismatch(found)
            if call(request, "PUT", f"{key_path(request)}?cas={index}", request.value):
                return


serve(Client())
