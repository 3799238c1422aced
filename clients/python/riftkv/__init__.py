"""The client of RiftKV. docs/guides/clients.md is its guide; riftkv.aio has the same for asyncio.

    with riftkv.connect() as client:
        bank = client.keyspace("bank")
        bank.put("acct:1", "100")

A call that returns is done. One that had no effect raises NotDone, and a write that may have had
one raises Unknown. The client retries, but never in a way that could make a write take effect
twice. Times are in seconds.

PYTEST_DONT_REWRITE: without this word, pytest warns if the package was imported before its plugin.
"""
from riftkv import aio
from riftkv._blocking import Client, Keyspace, Lock, Txn, Watch, connect
from riftkv._errors import ConditionFailed, Failure, NotDone, Unknown
from riftkv._values import (Change, Changes, Committed, Deleted, Item, Level, NoValue, Part, Range, Receipt, Retry,
                            Version, Written)

__all__ = [
    "Change", "Changes", "Client", "Committed", "ConditionFailed", "Deleted", "Failure", "Item", "Keyspace", "Level",
    "Lock", "NoValue", "NotDone", "Part", "Range", "Receipt", "Retry", "Txn", "Unknown", "Version", "Watch", "Written",
    "aio", "connect",
]
