"""The connections of one client, its cluster map, and the choice of a node.

Any node serves any request, so the choice only saves a hop, except at LOCAL_MAJORITY. This module
uses gRPC's threads and not grpc.aio, which allows one event loop in a process.
"""
from __future__ import annotations

import asyncio
import contextlib
import os
import re
import secrets
import threading
import weakref
from typing import Any, Callable, Sequence

import grpc

from riftkv._clock import GrpcTimeout, monotonic, sleep
from riftkv._credentials import Credentials
from riftkv._errors import NotDone
from riftkv._gevent import pollers, prepare_grpc
from riftkv._retry import READS
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

MESSAGE_BYTES_MAX = 6 * 2**20
CHANNEL_OPTIONS = [
    ("grpc.max_receive_message_length", MESSAGE_BYTES_MAX),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.min_reconnect_backoff_ms", 3000),  # despite its name, the time limit of one attempt
    ("grpc.max_reconnect_backoff_ms", 500),
    ("grpc.dns_min_time_between_resolutions_ms", 500),
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 30_000),
    ("grpc.http2.ping_timeout_ms", 30_000),  # newer versions of gRPC use this one instead
    ("grpc.enable_http_proxy", 0),
]
EXECUTE = "/riftkv.v1.KvService/Execute"
MAP_PATIENCE = 0.7  # for one node; then the next is asked
CALLS_END_WITHIN = 120.0  # longer than the largest budget
MAP_RETRY = 0.05
AVOIDED_FOR = 30.0  # as a shortcut to the leader or as a near replica, after it has failed
ADDRESS = re.compile(r"(\[[0-9A-Fa-f:.]+(%\w+)?\]|[^\s:/\[\]]+):(?P<port>[0-9]{1,5})|(dns|ipv4|ipv6|unix):.+")


def check_endpoint(text: str) -> None:
    match = ADDRESS.fullmatch(text)
    if not match or int(match["port"] or 0) > 65535:
        raise NotDone("invalid", f"'{text}' is not a valid node address",
                      "use host:port, such as 127.0.0.1:7001 or [::1]:7001")


def refusal(code: str, why: str, outcome: kv.Outcome = kv.OUTCOME_NOT_DONE) -> kv.Reply:
    return kv.Reply(code=code, outcome=outcome, why=why)


def closing() -> NotDone:
    return NotDone("not_ready", "the client is closed")


def _describe_connection_failure(details: str) -> str:
    """Rewords gRPC's message for people. No code or outcome depends on it."""
    if re.match("DNS resolution failed|errors resolving", details):
        return "no such host"
    if re.search("(?i)verify.failed", details):
        return "the node's certificate has expired, or is from another CA"
    return "no connection: nothing listens on this port" if "refused" in details else "no connection"


def is_connected(channel: Any, connects: bool = False) -> bool:
    """A private call of grpcio, because subscribe() reports a lost connection too late. Without it, calls are only slower."""
    try:
        return bool(channel._channel.check_connectivity_state(connects) == grpc.ChannelConnectivity.READY.value[0])
    except (AttributeError, TypeError):
        return False


def reply_of(address: str, error: Any, is_write: bool = False) -> kv.Reply:
    """What an error of gRPC says about a request. No status proves that a write was not sent."""
    status, details = error.code(), error.details() or ""
    if status == grpc.StatusCode.UNAVAILABLE and not is_write:
        code, _, why = details.partition(": ")  # the form of a node's message
        if code == "not_ready":
            return refusal(code, f"{address}: {why}")
        return refusal("unreachable", f"{address}: {_describe_connection_failure(details)}")
    if status == grpc.StatusCode.PERMISSION_DENIED:
        return refusal("denied", f"{address}: {details.removeprefix('denied: ')}")
    if status == grpc.StatusCode.UNIMPLEMENTED:
        return refusal("not_ready", f"{address}: this is not a node's client port")
    if status == grpc.StatusCode.DEADLINE_EXCEEDED:
        return refusal("timeout", f"{address}: no response in time", kv.OUTCOME_UNKNOWN)
    return refusal("disconnected", f"{address}: {details}", kv.OUTCOME_UNKNOWN)


def tell(loop: asyncio.AbstractEventLoop, callback: Callable[..., object], *arguments: object) -> None:
    try:
        loop.call_soon_threadsafe(callback, *arguments)
    except RuntimeError:
        if not loop.is_closed():  # otherwise nobody waits
            raise


class Stream:
    """The answers of one watch at one node. Its thread reads one answer ahead, and no further."""

    def __init__(self, address: str, call: Any) -> None:
        self.address = address
        self._call = call
        self._replies: asyncio.Queue[kv.Reply] = asyncio.Queue()
        self._room = threading.Semaphore(1)
        threading.Thread(target=self._read, args=(asyncio.get_running_loop(),), name="riftkv-watch", daemon=True).start()

    def _read(self, loop: asyncio.AbstractEventLoop) -> None:
        try:
            for response in self._call:
                tell(loop, self._replies.put_nowait, response.reply)
                self._room.acquire()
            last = refusal("disconnected", f"{self.address}: the watch has ended")
        except grpc.RpcError as error:
            last = reply_of(self.address, error)
        tell(loop, self._replies.put_nowait, last)

    async def next(self) -> kv.Reply:
        reply = await self._replies.get()
        self._room.release()
        return reply

    def close(self) -> None:
        self._call.cancel()
        self._room.release(2)


_process_of: weakref.WeakKeyDictionary[Nodes, int] = weakref.WeakKeyDictionary()


def _check_fork() -> None:
    """Without its fork handlers, gRPC waits for threads that only the parent has."""
    is_off = os.environ.get("GRPC_ENABLE_FORK_SUPPORT", "").lower() in ("0", "false", "no")
    if is_off and any(process != os.getpid() and not nodes.is_closed for nodes, process in _process_of.copy().items()):
        raise NotDone("invalid", "this process was forked with an open client, and GRPC_ENABLE_FORK_SUPPORT is off",
                      "unset that variable, connect only after the fork, or start workers with 'spawn'")


class Nodes:
    def __init__(self, endpoints: Sequence[str], pinned: bool, credentials: Credentials, region: str = "") -> None:
        self.credentials = credentials
        self._endpoints = list(endpoints)
        self.is_pinned = pinned
        # Channels with equal options and no TLS share a connection. So those of one client do, and no others.
        self._options = [*CHANNEL_OPTIONS, ("riftkv.client", secrets.token_hex(8))]
        self._channels: dict[str, Any] = {}
        self._old_channels: list[Any] = []  # from before the last renewal; they may still have calls
        self.renewed_at = 0.0
        self._favourites: dict[str, str] = {}  # by keyspace
        self._avoided_until: dict[str, float] = {}  # by address
        self._left: set[str] = set()  # the addresses of members that are leaving or have left
        self._referred: list[str] = []  # where to ask for the first map, by the map of an expelled node
        self._last_heard = endpoints[0]
        self._refresh: asyncio.Task[None] | None = None
        self.map = admin.Catalog()
        # The parts of the map that each request needs. A message is slow to read.
        self.epoch = 0
        self.keyspaces: dict[str, admin.Keyspace] = {}
        self._partitioned: set[str] = set()
        self._address_of: dict[int, str] = {}
        #: If unnamed, that of the node which gave the first map. It changes only if the whole region is gone.
        self.region = region
        self._is_region_named = bool(region)
        self.first_source = 0  # that node; the cluster may get its regions later
        self._regions: list[str] = []  # empty until every member has one
        self.on_new_map: Callable[[], None] = lambda: None
        self.is_closed = False
        _check_fork()
        prepare_grpc()
        _process_of[self] = os.getpid()

    def addresses(self) -> list[str]:
        members = [] if self.is_pinned else [member.client_address for member in self.map.members] or self._referred
        known = list(dict.fromkeys(self._endpoints + [address for address in members if address]))
        # Members that are leaving still serve, so they remain for when no other node answers.
        return [address for address in known if address not in self._left or address in members] or known

    def favourite(self, keyspace: str) -> str:
        """Not a member that is leaving: it may be stopped at any moment, and leave a write unknown."""
        favourite = self._favourites.get(keyspace, self._last_heard)
        if favourite not in self._left:
            return favourite
        return next((address for address in self.addresses() if address not in self._left), favourite)

    @property
    def has_region(self) -> bool:
        return bool(self._regions) and not self.is_pinned

    def check_region(self) -> None:
        if self.has_region and self.region not in self._regions:
            raise NotDone("invalid", f"the cluster has no region '{self.region}'",
                          f"set region= or RIFT_REGION to one of: {', '.join(self._regions)}")

    def in_region(self, keyspace: admin.Keyspace, every: bool) -> list[str]:
        """The region's addresses, the best first. Without `every`, only those of replicas that work."""
        owners = {node for partition in keyspace.partitions for node in partition.owners}
        now, favourite = monotonic(), self.favourite(keyspace.name)
        drawbacks = {}
        for member in self.map.members:
            if member.region == self.region and member.state != admin.MEMBER_STATE_LOST:
                address = member.client_address or self._endpoints[0]  # a single member needs none
                drawbacks[address] = (self._avoided_until.get(address, 0) > now, address in self._left, member.node not in owners)
        ranked = sorted(drawbacks, key=lambda address: (drawbacks[address], address != favourite))
        return [address for address in ranked if every or not any(drawbacks[address])]

    def after(self, address: str) -> str:
        known = self.addresses()
        return known[(known.index(address) + 1) % len(known)] if address in known else known[0]

    def avoid(self, keyspace: str, address: str) -> None:
        self._avoided_until[address] = monotonic() + AVOIDED_FOR
        if self.favourite(keyspace) == address:
            self._favourites[keyspace] = self.after(address)

    def learn(self, keyspace: admin.Keyspace, address: str, reply: kv.Reply, is_near: bool = False) -> None:
        """Prefers the node that has served a request, or the leader if there is only one."""
        receipt, is_done = reply.receipt, reply.outcome == kv.OUTCOME_DONE
        is_map_old = receipt.map_epoch > self.epoch
        if is_done and is_near:  # no evidence that it can reach a leader
            self._avoided_until.pop(address, None)
            if is_map_old:
                self._last_heard = address  # the refresh begins there
        elif is_done:
            self._last_heard = address
            name = keyspace.name
            self._favourites[name] = self._leader(name, receipt) or address
        if is_map_old:
            self.refresh_map()

    def refresh_map(self) -> None:
        if self._refresh is None or self._refresh.done():
            self._refresh = asyncio.ensure_future(self.try_fetch_map(monotonic() + 2 * MAP_PATIENCE))

    def _leader(self, keyspace: str, receipt: kv.Receipt) -> str | None:
        if self.is_pinned or keyspace in self._partitioned or receipt.served_by != (leader := receipt.leader):
            return None
        address = self._address_of.get(leader, "")
        # Other nodes may reach a leader that this client does not.
        return address if self._avoided_until.get(address, 0) < monotonic() else None

    async def try_fetch_map(self, until: float) -> None:
        with contextlib.suppress(NotDone):
            await self.fetch_map(until)

    async def keyspace(self, name: str, until: float) -> admin.Keyspace:
        """Fetches the map again if it lacks the keyspace, which may be new."""
        if name not in self.keyspaces:
            await self.fetch_map(until)
        if name in self.keyspaces:
            return self.keyspaces[name]
        raise NotDone("unknown_keyspace", f"there is no keyspace '{name}'", "list keyspaces with `rift keyspace ls`")

    async def fetch_map(self, until: float) -> None:
        errors: dict[str, kv.Reply] = {}
        address, patience = self._last_heard, MAP_PATIENCE
        while (left := until - monotonic()) > 0:
            if address in errors:
                await sleep(min(MAP_RETRY, left))
            try:
                call = self.channel(address).unary_unary("/riftkv.v1.AdminService/Catalog", *_coders(admin.CatalogResponse))
                asked = call.future(admin.CatalogRequest(), GrpcTimeout(min(patience, left)), self.credentials.metadata(address))
                fetched = await _ended(asked)
                is_outdated = fetched.expelled and not self.is_pinned
                why_not = "the cluster has expelled this node" if is_outdated else self._why_not(fetched.catalog)
                if is_outdated and not self.map.members:
                    self._referred = [member.client_address for member in fetched.catalog.members]
                if not why_not:
                    self._take_map(fetched.catalog)
                    # Earlier releases do not name themselves, but the cluster may get regions later.
                    by_address = {member.client_address: member.node for member in self.map.members}
                    self._find_region(fetched.node or by_address.get(address, 0))
                    self._last_heard = address
                    return
                errors[address] = refusal("not_ready", f"{address}: {why_not}")
            except grpc.RpcError as error:
                reply = reply_of(address, error)
                if reply.code == "denied" and not self.map.members:
                    raise NotDone("denied", reply.why, "pass token=, or set RIFT_TOKEN or RIFT_TOKEN_FILE") from None
                if reply.code == "timeout":
                    patience *= 2 ** (1 / len(self.addresses()))  # the nodes may be far away
                if reply.code != "timeout" or address not in errors:
                    errors[address] = reply
            address = self.after(address)
        has_answered = any(reply.code == "not_ready" for reply in errors.values())
        why = "; ".join(reply.why for reply in errors.values()) or "the deadline passed before any node was contacted"
        raise NotDone("not_ready" if has_answered else "unreachable", why)

    def _take_map(self, fetched: admin.Catalog) -> None:
        if fetched.epoch < self.map.epoch:
            return
        if fetched.epoch > self.map.epoch:
            self.on_new_map()
        active = [member for member in fetched.members if member.state == admin.MEMBER_STATE_ACTIVE]
        staying = {member.node for member in active}
        self._left |= {member.client_address for member in (*self.map.members, *fetched.members) if member.node not in staying}
        self._left -= {member.client_address for member in active}
        self._address_of = {member.node: member.client_address for member in fetched.members}
        self.keyspaces = {keyspace.name: keyspace for keyspace in fetched.keyspaces}
        self._partitioned = {keyspace.name for keyspace in fetched.keyspaces if len(keyspace.partitions) > 1}
        self.map, self.epoch = fetched, fetched.epoch

    def _find_region(self, source: int) -> None:
        self.first_source = self.first_source or source
        labels = {member.node: member.region for member in self.map.members if member.state != admin.MEMBER_STATE_LOST}
        self._regions = sorted(set(labels.values())) if all(labels.values()) else []
        if self._regions and not self._is_region_named and self.region not in self._regions:
            self.region = labels.get(self.first_source) or labels.get(source) or self._regions[0]

    def _why_not(self, fetched: admin.Catalog) -> str:
        if not fetched.members:
            return "the cluster is not bootstrapped yet"
        is_other = self.map.members and fetched.cluster != self.map.cluster
        return "the node at this address belongs to another cluster" if is_other else ""

    async def send(self, address: str, operation: kv.Operation, timeout: float) -> kv.Reply:
        """One copy of a request, by a call of its own. An error of gRPC is returned as a reply too."""
        is_write = operation.WhichOneof("verb") not in READS
        if is_write and not self.is_closed and not is_connected(self.channel(address)):
            until = monotonic() + timeout
            if (unreachable := await self.probe(address, timeout if self.is_pinned else timeout / 2)) is not None:
                return unreachable
            timeout = until - monotonic()
        if self.is_closed:
            return refusal(closing().code, closing().why)
        call = self.channel(address).unary_unary(EXECUTE, *_coders(kv.ExecuteResponse))
        try:
            asked = call.future(kv.ExecuteRequest(operation=operation), GrpcTimeout(timeout), self.credentials.metadata(address))
            reply: kv.Reply = (await _ended(asked)).reply
        except grpc.RpcError as error:
            return reply_of(address, error, is_write)
        return reply

    async def probe(self, address: str, timeout: float) -> kv.Reply | None:
        """Connects by a call that changes nothing. Returns a refusal if the node does not answer."""
        call = self.channel(address).unary_unary("/grpc.health.v1.Health/Check")
        try:
            await _ended(call.future(b"", GrpcTimeout(timeout), self.credentials.metadata(address)))
        except grpc.RpcError as error:
            if error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED):
                return refusal("unreachable", reply_of(address, error).why)
        return None

    def watch(self, address: str, operation: kv.Operation) -> Stream:
        call = self.channel(address).unary_stream("/riftkv.v1.KvService/Watch", *_coders(kv.ExecuteResponse))
        return Stream(address, call(kv.ExecuteRequest(operation=operation), metadata=self.credentials.metadata(address)))

    def channel(self, address: str) -> Any:
        if self.is_closed:
            raise closing()
        if self.credentials.reload():
            while self._old_channels and monotonic() > self.renewed_at + CALLS_END_WITHIN:
                self._old_channels.pop().close()
            self._old_channels += self._channels.values()
            self._channels, self.renewed_at = {}, monotonic()
        if address not in self._channels:
            self._channels[address] = self.new_channel(address)
        return self._channels[address]

    def new_channel(self, address: str) -> Any:
        channel = self.credentials.channel(address, self._options)
        pollers.make_room(channel)
        return channel

    def close(self) -> None:
        self.is_closed = True
        if self._refresh:
            self._refresh.cancel()
        for channel in (*self._channels.values(), *self._old_channels):
            channel.close()


def _coders(response: Any) -> tuple[Callable[[Any], bytes], Callable[[bytes], Any]]:
    return lambda request: request.SerializeToString(), response.FromString


async def _ended(call: Any) -> Any:
    """Waits for a future of gRPC. If the waiting task is cancelled, so is the call."""
    has_ended = asyncio.Event()
    loop = asyncio.get_running_loop()
    call.add_done_callback(lambda _: tell(loop, has_ended.set))
    try:
        await has_ended.wait()
        return call.result()
    finally:
        call.cancel()
