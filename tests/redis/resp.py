"""A client that hides nothing: a reply keeps its type, and an error is a reply like any other."""
from __future__ import annotations

import socket
from typing import Any, NamedTuple, Sequence, Union

PATIENCE = 60.0  # for what must happen, on a busy machine

Words = Sequence[Union[str, int]]


class Reply(NamedTuple):
    kind: str  # its first byte
    value: Any  # None, an int, a str with one letter for each byte, or a list of replies

    def is_error(self, *codes: str) -> bool:
        return self.kind == "-" and (not codes or self.value.split()[0] in codes)

    def plain(self) -> Any:
        return [each.plain() for each in self.value] if isinstance(self.value, list) else self.value

    def __repr__(self) -> str:
        return f"{self.kind}{self.value!r}"


def encode(words: Words) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)).encode("latin-1")


class Connection:
    def __init__(self, port: int, db: int = 0, protocol: int = 2) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self.socket.makefile("rb")
        self.must("HELLO", protocol)
        self.must("SELECT", db)

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self._input.close()
        self.socket.close()

    def send(self, commands: Sequence[Words]) -> None:
        self.socket.sendall(b"".join(map(encode, commands)))

    def read(self) -> Reply:
        line = self._input.readline().decode("latin-1")
        if not line.endswith("\r\n"):
            raise ConnectionError("the server has closed the connection")
        kind, text = line[0], line[1:-2]
        if kind in "+-,#":
            return Reply(kind, text)
        if kind == ":":
            return Reply(kind, int(text))
        if kind == "_" or text == "-1":
            return Reply(kind, None)
        if kind in "$=":
            return Reply(kind, self._input.read(int(text) + 2)[:-2].decode("latin-1"))
        assert kind in "*~%>", line
        return Reply(kind, [self.read() for _ in range(int(text) * (2 if kind == "%" else 1))])

    def ask(self, *words: str | int) -> Reply:
        self.send([words])
        return self.read()

    def must(self, *words: str | int) -> Any:
        """The value of a reply that is no error."""
        reply = self.ask(*words)
        assert not reply.is_error(), f"{words[:2]}: {reply.value}"
        return reply.plain()
