from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
EVENT_KIND_DELETE: EventKind
EVENT_KIND_EXPIRED: EventKind
EVENT_KIND_PUT: EventKind
EVENT_KIND_UNSPECIFIED: EventKind
LEVEL_ALL: Level
LEVEL_ANY: Level
LEVEL_EACH_MAJORITY: Level
LEVEL_LOCAL_MAJORITY: Level
LEVEL_MAJORITY: Level
LEVEL_ONE: Level
LEVEL_UNSPECIFIED: Level
OUTCOME_DONE: Outcome
OUTCOME_NOT_DONE: Outcome
OUTCOME_UNKNOWN: Outcome
OUTCOME_UNSPECIFIED: Outcome
READ_PATH_LOCAL: ReadPath
READ_PATH_QUORUM: ReadPath
READ_PATH_QUORUM_REPAIRED: ReadPath
READ_PATH_READ_INDEX: ReadPath
READ_PATH_UNSPECIFIED: ReadPath
RETRY_IF_IDEMPOTENT: Retry
RETRY_SAFE: Retry
RETRY_SETTLED: Retry
RETRY_UNSPECIFIED: Retry
RETRY_USELESS: Retry

class Absent(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class AddOperation(_message.Message):
    __slots__ = ["elements"]
    ELEMENTS_FIELD_NUMBER: _ClassVar[int]
    elements: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, elements: _Optional[_Iterable[bytes]] = ...) -> None: ...

class Closing(_message.Message):
    __slots__ = ["requests_taken"]
    REQUESTS_TAKEN_FIELD_NUMBER: _ClassVar[int]
    requests_taken: int
    def __init__(self, requests_taken: _Optional[int] = ...) -> None: ...

class Collection(_message.Message):
    __slots__ = ["context", "values"]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    context: bytes
    values: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, values: _Optional[_Iterable[bytes]] = ..., context: _Optional[bytes] = ...) -> None: ...

class Coming(_message.Message):
    __slots__ = ["bytes", "id"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    id: int
    def __init__(self, id: _Optional[int] = ..., bytes: _Optional[int] = ...) -> None: ...

class CompactOperation(_message.Message):
    __slots__ = ["revision"]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    revision: int
    def __init__(self, revision: _Optional[int] = ...) -> None: ...

class Compare(_message.Message):
    __slots__ = ["condition", "key"]
    CONDITION_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    condition: Condition
    key: bytes
    def __init__(self, key: _Optional[bytes] = ..., condition: _Optional[_Union[Condition, _Mapping]] = ...) -> None: ...

class CompareAndSetOperation(_message.Message):
    __slots__ = ["condition", "ttl_ms", "value"]
    CONDITION_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    condition: Condition
    ttl_ms: int
    value: bytes
    def __init__(self, condition: _Optional[_Union[Condition, _Mapping]] = ..., value: _Optional[bytes] = ..., ttl_ms: _Optional[int] = ...) -> None: ...

class Condition(_message.Message):
    __slots__ = ["absent", "at_least", "at_most", "created", "exists", "greater_than", "less_than", "value", "version"]
    ABSENT_FIELD_NUMBER: _ClassVar[int]
    AT_LEAST_FIELD_NUMBER: _ClassVar[int]
    AT_MOST_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    EXISTS_FIELD_NUMBER: _ClassVar[int]
    GREATER_THAN_FIELD_NUMBER: _ClassVar[int]
    LESS_THAN_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    absent: Absent
    at_least: int
    at_most: int
    created: int
    exists: Exists
    greater_than: int
    less_than: int
    value: bytes
    version: int
    def __init__(self, absent: _Optional[_Union[Absent, _Mapping]] = ..., version: _Optional[int] = ..., value: _Optional[bytes] = ..., exists: _Optional[_Union[Exists, _Mapping]] = ..., created: _Optional[int] = ..., less_than: _Optional[int] = ..., at_most: _Optional[int] = ..., greater_than: _Optional[int] = ..., at_least: _Optional[int] = ...) -> None: ...

class DeleteOperation(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DeleteRangeOperation(_message.Message):
    __slots__ = ["end"]
    END_FIELD_NUMBER: _ClassVar[int]
    end: bytes
    def __init__(self, end: _Optional[bytes] = ...) -> None: ...

class Event(_message.Message):
    __slots__ = ["key", "kind", "revision", "value", "version"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    kind: EventKind
    revision: int
    value: bytes
    version: Version
    def __init__(self, kind: _Optional[_Union[EventKind, str]] = ..., revision: _Optional[int] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ...) -> None: ...

class ExecuteRequest(_message.Message):
    __slots__ = ["operation"]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    operation: Operation
    def __init__(self, operation: _Optional[_Union[Operation, _Mapping]] = ...) -> None: ...

class ExecuteResponse(_message.Message):
    __slots__ = ["reply"]
    REPLY_FIELD_NUMBER: _ClassVar[int]
    reply: Reply
    def __init__(self, reply: _Optional[_Union[Reply, _Mapping]] = ...) -> None: ...

class Exists(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class GetOperation(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class IncrementOperation(_message.Message):
    __slots__ = ["delta", "ttl_ms"]
    DELTA_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    delta: int
    ttl_ms: int
    def __init__(self, delta: _Optional[int] = ..., ttl_ms: _Optional[int] = ...) -> None: ...

class Item(_message.Message):
    __slots__ = ["collection", "found", "key", "value", "version"]
    COLLECTION_FIELD_NUMBER: _ClassVar[int]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    collection: Collection
    found: bool
    key: bytes
    value: bytes
    version: Version
    def __init__(self, key: _Optional[bytes] = ..., found: bool = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., collection: _Optional[_Union[Collection, _Mapping]] = ...) -> None: ...

class LockOperation(_message.Message):
    __slots__ = ["fence", "holder", "ttl_ms"]
    FENCE_FIELD_NUMBER: _ClassVar[int]
    HOLDER_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    fence: int
    holder: bytes
    ttl_ms: int
    def __init__(self, holder: _Optional[bytes] = ..., ttl_ms: _Optional[int] = ..., fence: _Optional[int] = ...) -> None: ...

class MultiGetOperation(_message.Message):
    __slots__ = ["keys"]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, keys: _Optional[_Iterable[bytes]] = ...) -> None: ...

class OpId(_message.Message):
    __slots__ = ["client_high", "client_low", "first", "floor", "retry", "sequence"]
    CLIENT_HIGH_FIELD_NUMBER: _ClassVar[int]
    CLIENT_LOW_FIELD_NUMBER: _ClassVar[int]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    FLOOR_FIELD_NUMBER: _ClassVar[int]
    RETRY_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    client_high: int
    client_low: int
    first: bool
    floor: int
    retry: bool
    sequence: int
    def __init__(self, client_high: _Optional[int] = ..., client_low: _Optional[int] = ..., sequence: _Optional[int] = ..., floor: _Optional[int] = ..., first: bool = ..., retry: bool = ...) -> None: ...

class Operation(_message.Message):
    __slots__ = ["add", "budget_ms", "compact", "compare_and_set", "context", "delete", "delete_range", "explain", "get", "increment", "key", "keyspace", "level", "lock", "map_epoch", "max_staleness_ms", "mints_token", "multi_get", "no_write_back", "op", "partition", "put", "remove", "request_id", "resolve", "restores", "scan", "seen", "token", "traceparent", "txn", "unlock", "watch"]
    ADD_FIELD_NUMBER: _ClassVar[int]
    BUDGET_MS_FIELD_NUMBER: _ClassVar[int]
    COMPACT_FIELD_NUMBER: _ClassVar[int]
    COMPARE_AND_SET_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    DELETE_FIELD_NUMBER: _ClassVar[int]
    DELETE_RANGE_FIELD_NUMBER: _ClassVar[int]
    EXPLAIN_FIELD_NUMBER: _ClassVar[int]
    GET_FIELD_NUMBER: _ClassVar[int]
    INCREMENT_FIELD_NUMBER: _ClassVar[int]
    KEYSPACE_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    LOCK_FIELD_NUMBER: _ClassVar[int]
    MAP_EPOCH_FIELD_NUMBER: _ClassVar[int]
    MAX_STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    MINTS_TOKEN_FIELD_NUMBER: _ClassVar[int]
    MULTI_GET_FIELD_NUMBER: _ClassVar[int]
    NO_WRITE_BACK_FIELD_NUMBER: _ClassVar[int]
    OP_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PUT_FIELD_NUMBER: _ClassVar[int]
    REMOVE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    RESOLVE_FIELD_NUMBER: _ClassVar[int]
    RESTORES_FIELD_NUMBER: _ClassVar[int]
    SCAN_FIELD_NUMBER: _ClassVar[int]
    SEEN_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    TRACEPARENT_FIELD_NUMBER: _ClassVar[int]
    TXN_FIELD_NUMBER: _ClassVar[int]
    UNLOCK_FIELD_NUMBER: _ClassVar[int]
    WATCH_FIELD_NUMBER: _ClassVar[int]
    add: AddOperation
    budget_ms: int
    compact: CompactOperation
    compare_and_set: CompareAndSetOperation
    context: bytes
    delete: DeleteOperation
    delete_range: DeleteRangeOperation
    explain: bool
    get: GetOperation
    increment: IncrementOperation
    key: bytes
    keyspace: str
    level: Level
    lock: LockOperation
    map_epoch: int
    max_staleness_ms: int
    mints_token: bool
    multi_get: MultiGetOperation
    no_write_back: bool
    op: OpId
    partition: int
    put: PutOperation
    remove: RemoveOperation
    request_id: str
    resolve: ResolveOperation
    restores: bool
    scan: ScanOperation
    seen: Version
    token: int
    traceparent: str
    txn: TxnOperation
    unlock: UnlockOperation
    watch: WatchOperation
    def __init__(self, keyspace: _Optional[str] = ..., key: _Optional[bytes] = ..., level: _Optional[_Union[Level, str]] = ..., budget_ms: _Optional[int] = ..., op: _Optional[_Union[OpId, _Mapping]] = ..., map_epoch: _Optional[int] = ..., no_write_back: bool = ..., token: _Optional[int] = ..., partition: _Optional[int] = ..., seen: _Optional[_Union[Version, _Mapping]] = ..., mints_token: bool = ..., request_id: _Optional[str] = ..., context: _Optional[bytes] = ..., traceparent: _Optional[str] = ..., explain: bool = ..., restores: bool = ..., max_staleness_ms: _Optional[int] = ..., get: _Optional[_Union[GetOperation, _Mapping]] = ..., put: _Optional[_Union[PutOperation, _Mapping]] = ..., delete: _Optional[_Union[DeleteOperation, _Mapping]] = ..., compare_and_set: _Optional[_Union[CompareAndSetOperation, _Mapping]] = ..., resolve: _Optional[_Union[ResolveOperation, _Mapping]] = ..., increment: _Optional[_Union[IncrementOperation, _Mapping]] = ..., delete_range: _Optional[_Union[DeleteRangeOperation, _Mapping]] = ..., txn: _Optional[_Union[TxnOperation, _Mapping]] = ..., lock: _Optional[_Union[LockOperation, _Mapping]] = ..., unlock: _Optional[_Union[UnlockOperation, _Mapping]] = ..., multi_get: _Optional[_Union[MultiGetOperation, _Mapping]] = ..., scan: _Optional[_Union[ScanOperation, _Mapping]] = ..., watch: _Optional[_Union[WatchOperation, _Mapping]] = ..., compact: _Optional[_Union[CompactOperation, _Mapping]] = ..., add: _Optional[_Union[AddOperation, _Mapping]] = ..., remove: _Optional[_Union[RemoveOperation, _Mapping]] = ...) -> None: ...

class PipeRequest(_message.Message):
    __slots__ = ["cancels", "ids", "operations"]
    CANCELS_FIELD_NUMBER: _ClassVar[int]
    IDS_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    cancels: _containers.RepeatedScalarFieldContainer[int]
    ids: _containers.RepeatedScalarFieldContainer[int]
    operations: _containers.RepeatedCompositeFieldContainer[Operation]
    def __init__(self, ids: _Optional[_Iterable[int]] = ..., operations: _Optional[_Iterable[_Union[Operation, _Mapping]]] = ..., cancels: _Optional[_Iterable[int]] = ...) -> None: ...

class PipeResponse(_message.Message):
    __slots__ = ["closing", "coming", "ids", "replies"]
    CLOSING_FIELD_NUMBER: _ClassVar[int]
    COMING_FIELD_NUMBER: _ClassVar[int]
    IDS_FIELD_NUMBER: _ClassVar[int]
    REPLIES_FIELD_NUMBER: _ClassVar[int]
    closing: Closing
    coming: _containers.RepeatedCompositeFieldContainer[Coming]
    ids: _containers.RepeatedScalarFieldContainer[int]
    replies: _containers.RepeatedCompositeFieldContainer[Reply]
    def __init__(self, ids: _Optional[_Iterable[int]] = ..., replies: _Optional[_Iterable[_Union[Reply, _Mapping]]] = ..., closing: _Optional[_Union[Closing, _Mapping]] = ..., coming: _Optional[_Iterable[_Union[Coming, _Mapping]]] = ...) -> None: ...

class PutOperation(_message.Message):
    __slots__ = ["rows", "ttl_ms", "value"]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    rows: bytes
    ttl_ms: int
    value: bytes
    def __init__(self, value: _Optional[bytes] = ..., ttl_ms: _Optional[int] = ..., rows: _Optional[bytes] = ...) -> None: ...

class Receipt(_message.Message):
    __slots__ = ["acknowledged_by", "asked", "degraded", "duplicate", "hinted", "hints_left", "index", "leader", "map_age_ms", "map_epoch", "reached", "read_path", "refounded", "region", "served_by", "staleness_bound_ns", "stand_ins", "superseded", "superseded_by", "teaching", "term", "wal_durability"]
    ACKNOWLEDGED_BY_FIELD_NUMBER: _ClassVar[int]
    ASKED_FIELD_NUMBER: _ClassVar[int]
    DEGRADED_FIELD_NUMBER: _ClassVar[int]
    DUPLICATE_FIELD_NUMBER: _ClassVar[int]
    HINTED_FIELD_NUMBER: _ClassVar[int]
    HINTS_LEFT_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    MAP_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    MAP_EPOCH_FIELD_NUMBER: _ClassVar[int]
    REACHED_FIELD_NUMBER: _ClassVar[int]
    READ_PATH_FIELD_NUMBER: _ClassVar[int]
    REFOUNDED_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    SERVED_BY_FIELD_NUMBER: _ClassVar[int]
    STALENESS_BOUND_NS_FIELD_NUMBER: _ClassVar[int]
    STAND_INS_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_BY_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TEACHING_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    WAL_DURABILITY_FIELD_NUMBER: _ClassVar[int]
    acknowledged_by: _containers.RepeatedScalarFieldContainer[int]
    asked: Level
    degraded: bool
    duplicate: bool
    hinted: _containers.RepeatedScalarFieldContainer[int]
    hints_left: int
    index: int
    leader: int
    map_age_ms: int
    map_epoch: int
    reached: Level
    read_path: ReadPath
    refounded: int
    region: str
    served_by: int
    staleness_bound_ns: int
    stand_ins: _containers.RepeatedScalarFieldContainer[int]
    superseded: bool
    superseded_by: Version
    teaching: Teaching
    term: int
    wal_durability: bool
    def __init__(self, asked: _Optional[_Union[Level, str]] = ..., reached: _Optional[_Union[Level, str]] = ..., acknowledged_by: _Optional[_Iterable[int]] = ..., served_by: _Optional[int] = ..., leader: _Optional[int] = ..., term: _Optional[int] = ..., index: _Optional[int] = ..., read_path: _Optional[_Union[ReadPath, str]] = ..., staleness_bound_ns: _Optional[int] = ..., hints_left: _Optional[int] = ..., superseded: bool = ..., duplicate: bool = ..., wal_durability: bool = ..., map_epoch: _Optional[int] = ..., map_age_ms: _Optional[int] = ..., refounded: _Optional[int] = ..., superseded_by: _Optional[_Union[Version, _Mapping]] = ..., hinted: _Optional[_Iterable[int]] = ..., degraded: bool = ..., teaching: _Optional[_Union[Teaching, _Mapping]] = ..., stand_ins: _Optional[_Iterable[int]] = ..., region: _Optional[str] = ...) -> None: ...

class RemoveOperation(_message.Message):
    __slots__ = ["elements"]
    ELEMENTS_FIELD_NUMBER: _ClassVar[int]
    elements: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, elements: _Optional[_Iterable[bytes]] = ...) -> None: ...

class Reply(_message.Message):
    __slots__ = ["code", "collection", "found", "hint", "more", "outcome", "receipt", "results", "retry", "trace", "value", "version", "why"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    COLLECTION_FIELD_NUMBER: _ClassVar[int]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    RETRY_FIELD_NUMBER: _ClassVar[int]
    TRACE_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WHY_FIELD_NUMBER: _ClassVar[int]
    code: str
    collection: Collection
    found: bool
    hint: str
    more: bool
    outcome: Outcome
    receipt: Receipt
    results: Results
    retry: Retry
    trace: Trace
    value: bytes
    version: Version
    why: str
    def __init__(self, code: _Optional[str] = ..., outcome: _Optional[_Union[Outcome, str]] = ..., found: bool = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., why: _Optional[str] = ..., hint: _Optional[str] = ..., receipt: _Optional[_Union[Receipt, _Mapping]] = ..., more: bool = ..., results: _Optional[_Union[Results, _Mapping]] = ..., collection: _Optional[_Union[Collection, _Mapping]] = ..., trace: _Optional[_Union[Trace, _Mapping]] = ..., retry: _Optional[_Union[Retry, str]] = ...) -> None: ...

class ResolveOperation(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Results(_message.Message):
    __slots__ = ["compacted", "deleted", "events", "items", "next_key", "partition", "parts", "revision", "succeeded"]
    COMPACTED_FIELD_NUMBER: _ClassVar[int]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_KEY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    SUCCEEDED_FIELD_NUMBER: _ClassVar[int]
    compacted: int
    deleted: int
    events: _containers.RepeatedCompositeFieldContainer[Event]
    items: _containers.RepeatedCompositeFieldContainer[Item]
    next_key: bytes
    partition: int
    parts: _containers.RepeatedCompositeFieldContainer[TxnPart]
    revision: int
    succeeded: bool
    def __init__(self, succeeded: bool = ..., items: _Optional[_Iterable[_Union[Item, _Mapping]]] = ..., next_key: _Optional[bytes] = ..., revision: _Optional[int] = ..., compacted: _Optional[int] = ..., deleted: _Optional[int] = ..., events: _Optional[_Iterable[_Union[Event, _Mapping]]] = ..., partition: _Optional[int] = ..., parts: _Optional[_Iterable[_Union[TxnPart, _Mapping]]] = ...) -> None: ...

class ScanOperation(_message.Message):
    __slots__ = ["cursor", "end", "keys_max", "keys_only"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    KEYS_MAX_FIELD_NUMBER: _ClassVar[int]
    KEYS_ONLY_FIELD_NUMBER: _ClassVar[int]
    cursor: bytes
    end: bytes
    keys_max: int
    keys_only: bool
    def __init__(self, end: _Optional[bytes] = ..., keys_max: _Optional[int] = ..., keys_only: bool = ..., cursor: _Optional[bytes] = ...) -> None: ...

class Step(_message.Message):
    __slots__ = ["delete", "get", "increment", "key", "put"]
    DELETE_FIELD_NUMBER: _ClassVar[int]
    GET_FIELD_NUMBER: _ClassVar[int]
    INCREMENT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PUT_FIELD_NUMBER: _ClassVar[int]
    delete: DeleteOperation
    get: GetOperation
    increment: IncrementOperation
    key: bytes
    put: PutOperation
    def __init__(self, key: _Optional[bytes] = ..., get: _Optional[_Union[GetOperation, _Mapping]] = ..., put: _Optional[_Union[PutOperation, _Mapping]] = ..., delete: _Optional[_Union[DeleteOperation, _Mapping]] = ..., increment: _Optional[_Union[IncrementOperation, _Mapping]] = ...) -> None: ...

class Teaching(_message.Message):
    __slots__ = ["grace", "no_durability", "sloppy", "wall_clock"]
    GRACE_FIELD_NUMBER: _ClassVar[int]
    NO_DURABILITY_FIELD_NUMBER: _ClassVar[int]
    SLOPPY_FIELD_NUMBER: _ClassVar[int]
    WALL_CLOCK_FIELD_NUMBER: _ClassVar[int]
    grace: bool
    no_durability: bool
    sloppy: bool
    wall_clock: bool
    def __init__(self, sloppy: bool = ..., wall_clock: bool = ..., no_durability: bool = ..., grace: bool = ...) -> None: ...

class Trace(_message.Message):
    __slots__ = ["steps", "traceparent"]
    class Step(_message.Message):
        __slots__ = ["at_ns", "node", "what"]
        AT_NS_FIELD_NUMBER: _ClassVar[int]
        NODE_FIELD_NUMBER: _ClassVar[int]
        WHAT_FIELD_NUMBER: _ClassVar[int]
        at_ns: int
        node: int
        what: str
        def __init__(self, at_ns: _Optional[int] = ..., node: _Optional[int] = ..., what: _Optional[str] = ...) -> None: ...
    STEPS_FIELD_NUMBER: _ClassVar[int]
    TRACEPARENT_FIELD_NUMBER: _ClassVar[int]
    steps: _containers.RepeatedCompositeFieldContainer[Trace.Step]
    traceparent: str
    def __init__(self, traceparent: _Optional[str] = ..., steps: _Optional[_Iterable[_Union[Trace.Step, _Mapping]]] = ...) -> None: ...

class TxnOperation(_message.Message):
    __slots__ = ["compares", "else_steps", "then_steps"]
    COMPARES_FIELD_NUMBER: _ClassVar[int]
    ELSE_STEPS_FIELD_NUMBER: _ClassVar[int]
    THEN_STEPS_FIELD_NUMBER: _ClassVar[int]
    compares: _containers.RepeatedCompositeFieldContainer[Compare]
    else_steps: _containers.RepeatedCompositeFieldContainer[Step]
    then_steps: _containers.RepeatedCompositeFieldContainer[Step]
    def __init__(self, compares: _Optional[_Iterable[_Union[Compare, _Mapping]]] = ..., then_steps: _Optional[_Iterable[_Union[Step, _Mapping]]] = ..., else_steps: _Optional[_Iterable[_Union[Step, _Mapping]]] = ...) -> None: ...

class TxnPart(_message.Message):
    __slots__ = ["index", "partition", "revision"]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    index: int
    partition: int
    revision: int
    def __init__(self, partition: _Optional[int] = ..., index: _Optional[int] = ..., revision: _Optional[int] = ...) -> None: ...

class UnlockOperation(_message.Message):
    __slots__ = ["holder"]
    HOLDER_FIELD_NUMBER: _ClassVar[int]
    holder: bytes
    def __init__(self, holder: _Optional[bytes] = ...) -> None: ...

class Version(_message.Message):
    __slots__ = ["create_revision", "dot_incarnation", "dot_node", "dot_sequence", "hlc", "modify_revision", "version"]
    CREATE_REVISION_FIELD_NUMBER: _ClassVar[int]
    DOT_INCARNATION_FIELD_NUMBER: _ClassVar[int]
    DOT_NODE_FIELD_NUMBER: _ClassVar[int]
    DOT_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    HLC_FIELD_NUMBER: _ClassVar[int]
    MODIFY_REVISION_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    create_revision: int
    dot_incarnation: int
    dot_node: int
    dot_sequence: int
    hlc: int
    modify_revision: int
    version: int
    def __init__(self, create_revision: _Optional[int] = ..., modify_revision: _Optional[int] = ..., version: _Optional[int] = ..., hlc: _Optional[int] = ..., dot_node: _Optional[int] = ..., dot_incarnation: _Optional[int] = ..., dot_sequence: _Optional[int] = ...) -> None: ...

class WatchOperation(_message.Message):
    __slots__ = ["cursor", "end", "from_revision", "range"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    FROM_REVISION_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    cursor: bytes
    end: bytes
    from_revision: int
    range: bool
    def __init__(self, range: bool = ..., end: _Optional[bytes] = ..., from_revision: _Optional[int] = ..., cursor: _Optional[bytes] = ...) -> None: ...

class Level(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Outcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Retry(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ReadPath(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class EventKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
