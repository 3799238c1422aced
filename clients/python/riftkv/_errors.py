"""The two outcomes beside done, as exceptions."""
from __future__ import annotations

from typing import Any, Awaitable, Callable

from riftkv._values import Item


class Failure(Exception):
    """A call was not done, or is unknown. docs/reference/errors.md explains each code."""

    outcome: str

    def __init__(self, code: str, why: str, hint: str = "") -> None:
        super().__init__(code, why, hint)
        self.code = code
        self.why = why
        self.hint = hint
        #: put_all: by their index, the pairs that were not acknowledged.
        self.unwritten: dict[int, Failure] = {}

    def __str__(self) -> str:
        return f"{self.outcome} ({self.code}): {self.why}" + (f"; {self.hint}" if self.hint else "")


class NotDone(Failure):
    """The call had no effect, and never will."""

    outcome = "not_done"


class ConditionFailed(NotDone):
    """A comparison of cas(), of a transaction or of a lock did not hold. Nothing was written."""

    def __init__(self, code: str, why: str, hint: str = "") -> None:
        super().__init__(code, why, hint)
        #: The compared keys as they were found. Empty if they were too many or too large.
        self.current: list[Item] = []


class Unknown(Failure):
    """The write may take effect, or may have. For some writes, Keyspace.resolve() finds out."""

    outcome = "unknown"
    _resolve: Callable[[float | None], Awaitable[Any]] | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), self.args  # only its own client can resolve it
