"""A client of a MongoDB replica set, with PyMongo.

A level is a collection, and a key is a document {_id, value}. MongoDB has no locks for clients, so
a lock is a document that also has `until`, the end of its lease.
"""

from __future__ import annotations

import contextlib
import math
import os
import time
from typing import Any, Callable

from pymongo import MongoClient, ReturnDocument, WriteConcern, timeout
from pymongo.errors import DuplicateKeyError, NotPrimaryError, ServerSelectionTimeoutError
from pymongo.read_concern import ReadConcern
from rift_client import Mismatch, NotDone, Request, own_endpoint, serve

LEVELS: dict[str, dict[str, Any]] = {
    "majority": {"write_concern": WriteConcern("majority"), "read_concern": ReadConcern("linearizable")},
    "w1": {"write_concern": WriteConcern(1), "read_concern": ReadConcern("local")},
}
MEMBERS = os.environ["ENDPOINTS_mongo"].split()
SETTINGS = {"electionTimeoutMillis": int(os.environ["SET_election_timeout_ms"])}
PRIMARY, SECONDARY = 1, 2
# NotWritablePrimary, NotPrimaryNoSecondaryOk, NotPrimaryOrSecondary. The other codes of
# NotPrimaryError interrupt an operation that has begun.
REFUSALS = (10107, 13435, 13436)


def had_no_effect(error: Exception) -> bool:
    if isinstance(error, NotPrimaryError):
        return dict(error.details).get("code") in REFUSALS
    return isinstance(error, ServerSelectionTimeoutError)  # the driver found no primary to send to


def connect(level: str) -> Any:
    """Each level has its own pool, so that blocked majority writes do not delay those at w:1."""
    client: Any = MongoClient(MEMBERS, replicaSet="rift", retryWrites=False, retryReads=False, connect=False)
    return client.rift.get_collection(level, **LEVELS[level])


def deadline(request: Request) -> Any:
    return timeout(request.timeout_ms / 1000)


def assign(value: str, until: float = math.inf) -> dict[str, Any]:
    # The counter makes every update a change. An update that changes nothing is not replicated.
    return {"$set": {"value": value, "until": until}, "$inc": {"writes": 1}}


def live(**fields: str) -> dict[str, Any]:
    return {**fields, "until": {"$gt": time.time()}}


class Client:
    def __init__(self) -> None:
        self.own: Any = MongoClient(*own_endpoint("ENDPOINTS_mongo"), directConnection=True)
        self.levels = {level: connect(level) for level in LEVELS}
        self.has_connected = False

    def setup(self, request: Request) -> None:
        with deadline(request):
            hello = self.own.admin.command("hello")
            if "setName" not in hello:
                members = [{"_id": number, "host": host} for number, host in enumerate(MEMBERS)]
                self.own.admin.command("replSetInitiate", {"_id": "rift", "members": members, "settings": SETTINGS})
            if "primary" not in hello:
                self.own.admin.command("replSetStepUp")  # saves the first election timeout
            for keys in self.levels.values():
                keys.database.command("create", keys.name)

    def status(self, request: Request) -> dict[str, Any]:
        with deadline(request):
            status = self.own.admin.command("replSetGetStatus")
            if not self.has_connected:  # discover the primary before the load begins
                for keys in self.levels.values():
                    keys.database.command("ping")
                self.has_connected = True
        state = status["myState"]
        follows = state == SECONDARY and bool(status["syncSourceHost"])
        return {"ready": state == PRIMARY or follows, "leader": state == PRIMARY, "term": status["term"]}

    def dump(self, request: Request) -> dict[str, str]:
        with deadline(request):
            return {document["_id"]: document["value"] for document in self.own.rift[request.level].find(live())}

    def read(self, request: Request) -> str | None:
        with deadline(request):
            document = self.levels[request.level].find_one({"_id": request.key})
        return document["value"] if document and document["until"] > time.time() else None

    def write(self, request: Request) -> None:
        if request.ttl_ms:
            raise NotDone("unsupported")  # a TTL index deletes only once a minute
        with deadline(request):
            self.levels[request.level].update_one({"_id": request.key}, assign(request.value), upsert=True)

    def delete(self, request: Request) -> None:
        with deadline(request):
            while not self.levels[request.level].delete_one({"_id": request.key}).deleted_count:
                if self.read(request) is None:  # see change_if
                    return

    def incr(self, request: Request) -> str:
        total = {"$toString": {"$add": [{"$toLong": {"$ifNull": ["$value", 0]}}, request.delta]}}
        update = [{"$set": {"value": total, "until": math.inf}}]
        with deadline(request):
            return self.levels[request.level].find_one_and_update(
                {"_id": request.key}, update, upsert=True, return_document=ReturnDocument.AFTER
            )["value"]

    def cas(self, request: Request) -> None:
        if request.expected is None:
            return self.create(request, math.inf)
        query = {"_id": request.key, "value": request.expected}
        self.change_if(request, request.expected, lambda keys: keys.update_one(query, assign(request.value)).matched_count)

    def lock(self, request: Request) -> None:
        self.create(request, time.time() + (request.ttl_ms or math.inf) / 1000)

    def unlock(self, request: Request) -> None:
        query = live(_id=request.key, value=request.value)
        self.change_if(request, request.value, lambda keys: keys.delete_one(query).deleted_count)

    def create(self, request: Request, until: float) -> None:
        def replace_expired(keys: Any) -> bool:
            with contextlib.suppress(DuplicateKeyError):
                keys.update_one({"_id": request.key, "until": {"$lte": time.time()}}, assign(request.value, until), upsert=True)
                return True
            return False

        self.change_if(request, None, replace_expired)

    def change_if(self, request: Request, expected: str | None, change: Callable[[Any], int]) -> None:
        """Even at w:majority, a deposed primary can report "no match". So a read confirms it."""
        with deadline(request):
            while not change(self.levels[request.level]):
                if (found := self.read(request)) != expected:
                    raise Mismatch(found)


if __name__ == "__main__":
    serve(Client(), had_no_effect)
