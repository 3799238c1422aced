"""gRPC reflection on a secured node. Its messages go by field numbers: Debian has no module for them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import grpc
from clusters import running
from google.protobuf import descriptor_pb2, descriptor_pool, empty_pb2, unknown_fields
from test_closed import channel_of


def inside(message: bytes, *path: int) -> list[Any]:
    fields = unknown_fields.UnknownFieldSet(empty_pb2.Empty.FromString(message))
    found = [field.data for field in fields if field.field_number == path[0]]
    return [value for part in found for value in inside(part, *path[1:])] if path[1:] else found


def question(number: int, name: bytes) -> bytes:
    return bytes([number << 3 | 2, len(name)]) + name


def test_reflection_describes_the_services_to_a_user_only(tmp_path: Path) -> None:
    with running(tmp_path, 1, is_closed=True) as cluster, channel_of(cluster, cluster.nodes[0].port()) as channel:
        token = [("authorization", "Bearer " + cluster.user("reader", "").variables["RIFT_TOKEN"])]
        questions = [question(7, b""), question(4, b"riftkv.v1.KvService.Execute"), question(3, b"none.proto"), b""]
        for version in ("v1", "v1alpha"):
            ask = channel.stream_stream(f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo")
            services, files, absent, empty = ask(iter(questions), metadata=token)
            assert b"riftkv.v1.AdminService" in inside(services, 6, 1, 1)
            pool = descriptor_pool.DescriptorPool()
            for file in reversed(inside(files, 4, 1)):
                pool.Add(descriptor_pb2.FileDescriptorProto.FromString(file))
            assert "Watch" in pool.FindServiceByName("riftkv.v1.KvService").methods_by_name
            assert (inside(absent, 7, 1), inside(empty, 7, 1)) == ([5], [12])  # NOT_FOUND, UNIMPLEMENTED
            assert ask(iter([question(3, b"x") * 2000]), metadata=token).code() == grpc.StatusCode.OUT_OF_RANGE
            for metadata in ([], [("authorization", "Bearer rift_wrong")]):
                assert ask(iter(questions), metadata=metadata).code() == grpc.StatusCode.PERMISSION_DENIED
