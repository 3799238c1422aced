"""The guide's programs for grpcurl, Node and Go. They need those tools and their registries."""
from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from conftest import TOP, Cluster, guide, run


def needs(tool: str) -> pytest.MarkDecorator:
    return pytest.mark.skipif(shutil.which(tool) is None, reason=f"{tool} is not installed")


@needs("grpcurl")
def test_grpcurl(fresh: Cluster) -> None:
    fresh.lead("bank", "n1")  # these lines do not wait for the first election
    printed = run("bash", "-e", "-c", guide("bash"), "guide", fresh.addresses[0])
    assert (printed.count("OUTCOME_DONE"), printed.count('"value": "MQ=="')) == (3, 3)


@needs("npm")
def test_node(fresh: Cluster, tmp_path: Path) -> None:
    shutil.copy(TOP / "proto/riftkv/v1/kv.proto", tmp_path)
    (tmp_path / "hello.js").write_text(guide("js"))
    run("npm", "install", "--prefix", ".", "@grpc/grpc-js", "@grpc/proto-loader", cwd=tmp_path)
    assert run("node", "hello.js", fresh.addresses[0], cwd=tmp_path) == "visits: 1\n"


@needs("go")
def test_go(fresh: Cluster, tmp_path: Path) -> None:
    shutil.copy(TOP / "proto/riftkv/v1/kv.proto", tmp_path)
    (tmp_path / "hello.go").write_text(guide("go"))
    options = {"cwd": tmp_path, "env": {**os.environ, "GOBIN": str(tmp_path), "PATH": f"{tmp_path}:{os.environ['PATH']}"}}
    run("go", "mod", "init", "hello", **options)
    run("go", "install", "google.golang.org/protobuf/cmd/protoc-gen-go@latest", **options)
    run("go", "install", "google.golang.org/grpc/cmd/protoc-gen-go-grpc@latest", **options)
    run("protoc", "--go_out=.", "--go-grpc_out=.", "--go_opt=module=hello,Mkv.proto=hello/kv",
        "--go-grpc_opt=module=hello,Mkv.proto=hello/kv", "kv.proto", **options)
    run("go", "mod", "tidy", **options)
    assert run("go", "run", ".", fresh.addresses[0], **options) == "visits: 1\n"
