from riftkv.v1 import kv_pb2 as _kv_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
DURABILITY_FSYNC: Durability
DURABILITY_NONE: Durability
DURABILITY_UNSPECIFIED: Durability
DURABILITY_WAL: Durability
EXPOSURE_CLOSED: Exposure
EXPOSURE_INSECURE: Exposure
EXPOSURE_LOOPBACK: Exposure
EXPOSURE_UNSPECIFIED: Exposure
MEMBER_STATE_ACTIVE: MemberState
MEMBER_STATE_LEAVING: MemberState
MEMBER_STATE_LOST: MemberState
MERGE_COUNTER: Merge
MERGE_LWW: Merge
MERGE_SET: Merge
MERGE_SIBLINGS: Merge
MODE_AP: Mode
MODE_CP: Mode
MODE_UNSPECIFIED: Mode
ROLE_ADMIN: Role
ROLE_READ: Role
ROLE_UNSPECIFIED: Role
ROLE_WRITE: Role

class AlterKeyspaceRequest(_message.Message):
    __slots__ = ["copies", "drops_redis_db", "drops_region_copies", "ends_restore", "first_partition", "leader_region", "moves", "name", "read", "redis_db", "region_copies", "write"]
    class Moves(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    COPIES_FIELD_NUMBER: _ClassVar[int]
    DROPS_REDIS_DB_FIELD_NUMBER: _ClassVar[int]
    DROPS_REGION_COPIES_FIELD_NUMBER: _ClassVar[int]
    ENDS_RESTORE_FIELD_NUMBER: _ClassVar[int]
    FIRST_PARTITION_FIELD_NUMBER: _ClassVar[int]
    LEADER_REGION_FIELD_NUMBER: _ClassVar[int]
    MOVES_ABORT: AlterKeyspaceRequest.Moves
    MOVES_FIELD_NUMBER: _ClassVar[int]
    MOVES_NONE: AlterKeyspaceRequest.Moves
    MOVES_REBALANCE: AlterKeyspaceRequest.Moves
    NAME_FIELD_NUMBER: _ClassVar[int]
    READ_FIELD_NUMBER: _ClassVar[int]
    REDIS_DB_FIELD_NUMBER: _ClassVar[int]
    REGION_COPIES_FIELD_NUMBER: _ClassVar[int]
    WRITE_FIELD_NUMBER: _ClassVar[int]
    copies: int
    drops_redis_db: bool
    drops_region_copies: bool
    ends_restore: bool
    first_partition: int
    leader_region: str
    moves: AlterKeyspaceRequest.Moves
    name: str
    read: _kv_pb2.Level
    redis_db: int
    region_copies: _containers.RepeatedCompositeFieldContainer[RegionShare]
    write: _kv_pb2.Level
    def __init__(self, name: _Optional[str] = ..., read: _Optional[_Union[_kv_pb2.Level, str]] = ..., write: _Optional[_Union[_kv_pb2.Level, str]] = ..., copies: _Optional[int] = ..., moves: _Optional[_Union[AlterKeyspaceRequest.Moves, str]] = ..., redis_db: _Optional[int] = ..., drops_redis_db: bool = ..., ends_restore: bool = ..., first_partition: _Optional[int] = ..., leader_region: _Optional[str] = ..., region_copies: _Optional[_Iterable[_Union[RegionShare, _Mapping]]] = ..., drops_region_copies: bool = ...) -> None: ...

class AlterKeyspaceResponse(_message.Message):
    __slots__ = ["catalog"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ...) -> None: ...

class Catalog(_message.Message):
    __slots__ = ["allow_teaching", "cluster", "epoch", "keyspaces", "members", "next_era", "next_keyspace", "next_partition", "users"]
    ALLOW_TEACHING_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    KEYSPACES_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    NEXT_ERA_FIELD_NUMBER: _ClassVar[int]
    NEXT_KEYSPACE_FIELD_NUMBER: _ClassVar[int]
    NEXT_PARTITION_FIELD_NUMBER: _ClassVar[int]
    USERS_FIELD_NUMBER: _ClassVar[int]
    allow_teaching: bool
    cluster: Uuid
    epoch: int
    keyspaces: _containers.RepeatedCompositeFieldContainer[Keyspace]
    members: _containers.RepeatedCompositeFieldContainer[Member]
    next_era: int
    next_keyspace: int
    next_partition: int
    users: _containers.RepeatedCompositeFieldContainer[User]
    def __init__(self, cluster: _Optional[_Union[Uuid, _Mapping]] = ..., epoch: _Optional[int] = ..., members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ..., keyspaces: _Optional[_Iterable[_Union[Keyspace, _Mapping]]] = ..., next_keyspace: _Optional[int] = ..., next_partition: _Optional[int] = ..., allow_teaching: bool = ..., next_era: _Optional[int] = ..., users: _Optional[_Iterable[_Union[User, _Mapping]]] = ...) -> None: ...

class CatalogRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class CatalogResponse(_message.Message):
    __slots__ = ["catalog", "expelled", "map_age_ms", "node"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    EXPELLED_FIELD_NUMBER: _ClassVar[int]
    MAP_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    expelled: bool
    map_age_ms: int
    node: int
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ..., map_age_ms: _Optional[int] = ..., node: _Optional[int] = ..., expelled: bool = ...) -> None: ...

class ChangeMembersRequest(_message.Message):
    __slots__ = ["change"]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    change: MemberChange
    def __init__(self, change: _Optional[_Union[MemberChange, _Mapping]] = ...) -> None: ...

class ChangeMembersResponse(_message.Message):
    __slots__ = ["catalog"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ...) -> None: ...

class ChangeUsersRequest(_message.Message):
    __slots__ = ["kind", "user"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ADD: ChangeUsersRequest.Kind
    GRANT: ChangeUsersRequest.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_UNSPECIFIED: ChangeUsersRequest.Kind
    REMOVE: ChangeUsersRequest.Kind
    REVOKE: ChangeUsersRequest.Kind
    ROTATE: ChangeUsersRequest.Kind
    USER_FIELD_NUMBER: _ClassVar[int]
    kind: ChangeUsersRequest.Kind
    user: User
    def __init__(self, kind: _Optional[_Union[ChangeUsersRequest.Kind, str]] = ..., user: _Optional[_Union[User, _Mapping]] = ...) -> None: ...

class ChangeUsersResponse(_message.Message):
    __slots__ = ["catalog"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ...) -> None: ...

class ClockSkew(_message.Message):
    __slots__ = ["ahead_ms", "of"]
    AHEAD_MS_FIELD_NUMBER: _ClassVar[int]
    OF_FIELD_NUMBER: _ClassVar[int]
    ahead_ms: int
    of: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, ahead_ms: _Optional[int] = ..., of: _Optional[_Iterable[int]] = ...) -> None: ...

class Comparison(_message.Message):
    __slots__ = ["bytes", "keys_differed", "peer", "wall_ms"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    KEYS_DIFFERED_FIELD_NUMBER: _ClassVar[int]
    PEER_FIELD_NUMBER: _ClassVar[int]
    WALL_MS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    keys_differed: int
    peer: int
    wall_ms: int
    def __init__(self, peer: _Optional[int] = ..., wall_ms: _Optional[int] = ..., keys_differed: _Optional[int] = ..., bytes: _Optional[int] = ...) -> None: ...

class ConcurrentLoss(_message.Message):
    __slots__ = ["key", "loser", "partition", "seen_at_ms", "seen_by", "winner"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOSER_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SEEN_AT_MS_FIELD_NUMBER: _ClassVar[int]
    SEEN_BY_FIELD_NUMBER: _ClassVar[int]
    WINNER_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    loser: KeptVersion
    partition: int
    seen_at_ms: int
    seen_by: int
    winner: KeptVersion
    def __init__(self, partition: _Optional[int] = ..., key: _Optional[bytes] = ..., seen_at_ms: _Optional[int] = ..., seen_by: _Optional[int] = ..., loser: _Optional[_Union[KeptVersion, _Mapping]] = ..., winner: _Optional[_Union[KeptVersion, _Mapping]] = ...) -> None: ...

class ConflictsRequest(_message.Message):
    __slots__ = ["cursor", "keyspace", "losses_max"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    KEYSPACE_FIELD_NUMBER: _ClassVar[int]
    LOSSES_MAX_FIELD_NUMBER: _ClassVar[int]
    cursor: bytes
    keyspace: str
    losses_max: int
    def __init__(self, keyspace: _Optional[str] = ..., cursor: _Optional[bytes] = ..., losses_max: _Optional[int] = ...) -> None: ...

class ConflictsResponse(_message.Message):
    __slots__ = ["losses", "next"]
    LOSSES_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    losses: _containers.RepeatedCompositeFieldContainer[ConcurrentLoss]
    next: bytes
    def __init__(self, losses: _Optional[_Iterable[_Union[ConcurrentLoss, _Mapping]]] = ..., next: _Optional[bytes] = ...) -> None: ...

class CreateKeyspaceRequest(_message.Message):
    __slots__ = ["atomic", "copies", "durability", "era_min", "grace", "leader_region", "merge", "mode", "name", "partitions", "read", "redis_db", "region_copies", "restoring", "sloppy", "wall_clock", "write"]
    ATOMIC_FIELD_NUMBER: _ClassVar[int]
    COPIES_FIELD_NUMBER: _ClassVar[int]
    DURABILITY_FIELD_NUMBER: _ClassVar[int]
    ERA_MIN_FIELD_NUMBER: _ClassVar[int]
    GRACE_FIELD_NUMBER: _ClassVar[int]
    LEADER_REGION_FIELD_NUMBER: _ClassVar[int]
    MERGE_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    READ_FIELD_NUMBER: _ClassVar[int]
    REDIS_DB_FIELD_NUMBER: _ClassVar[int]
    REGION_COPIES_FIELD_NUMBER: _ClassVar[int]
    RESTORING_FIELD_NUMBER: _ClassVar[int]
    SLOPPY_FIELD_NUMBER: _ClassVar[int]
    WALL_CLOCK_FIELD_NUMBER: _ClassVar[int]
    WRITE_FIELD_NUMBER: _ClassVar[int]
    atomic: bool
    copies: int
    durability: Durability
    era_min: int
    grace: bool
    leader_region: str
    merge: Merge
    mode: Mode
    name: str
    partitions: int
    read: _kv_pb2.Level
    redis_db: int
    region_copies: _containers.RepeatedCompositeFieldContainer[RegionShare]
    restoring: bool
    sloppy: bool
    wall_clock: bool
    write: _kv_pb2.Level
    def __init__(self, name: _Optional[str] = ..., mode: _Optional[_Union[Mode, str]] = ..., copies: _Optional[int] = ..., partitions: _Optional[int] = ..., read: _Optional[_Union[_kv_pb2.Level, str]] = ..., write: _Optional[_Union[_kv_pb2.Level, str]] = ..., durability: _Optional[_Union[Durability, str]] = ..., atomic: bool = ..., sloppy: bool = ..., wall_clock: bool = ..., merge: _Optional[_Union[Merge, str]] = ..., grace: bool = ..., redis_db: _Optional[int] = ..., restoring: bool = ..., era_min: _Optional[int] = ..., leader_region: _Optional[str] = ..., region_copies: _Optional[_Iterable[_Union[RegionShare, _Mapping]]] = ...) -> None: ...

class CreateKeyspaceResponse(_message.Message):
    __slots__ = ["catalog"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ...) -> None: ...

class Disk(_message.Message):
    __slots__ = ["free_bytes", "reserve_bytes"]
    FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    RESERVE_BYTES_FIELD_NUMBER: _ClassVar[int]
    free_bytes: int
    reserve_bytes: int
    def __init__(self, free_bytes: _Optional[int] = ..., reserve_bytes: _Optional[int] = ...) -> None: ...

class DropKeyspaceRequest(_message.Message):
    __slots__ = ["name", "only_if_restoring"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    ONLY_IF_RESTORING_FIELD_NUMBER: _ClassVar[int]
    name: str
    only_if_restoring: bool
    def __init__(self, name: _Optional[str] = ..., only_if_restoring: bool = ...) -> None: ...

class DropKeyspaceResponse(_message.Message):
    __slots__ = ["catalog"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ...) -> None: ...

class DumpPosition(_message.Message):
    __slots__ = ["index", "intent_home", "txn_commits", "txn_dropped_index", "txn_records_dropped", "write_intent"]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    INTENT_HOME_FIELD_NUMBER: _ClassVar[int]
    TXN_COMMITS_FIELD_NUMBER: _ClassVar[int]
    TXN_DROPPED_INDEX_FIELD_NUMBER: _ClassVar[int]
    TXN_RECORDS_DROPPED_FIELD_NUMBER: _ClassVar[int]
    WRITE_INTENT_FIELD_NUMBER: _ClassVar[int]
    index: int
    intent_home: int
    txn_commits: int
    txn_dropped_index: int
    txn_records_dropped: int
    write_intent: int
    def __init__(self, index: _Optional[int] = ..., txn_commits: _Optional[int] = ..., write_intent: _Optional[int] = ..., intent_home: _Optional[int] = ..., txn_records_dropped: _Optional[int] = ..., txn_dropped_index: _Optional[int] = ...) -> None: ...

class DumpRecord(_message.Message):
    __slots__ = ["expiry_ms", "item", "rows", "state"]
    EXPIRY_MS_FIELD_NUMBER: _ClassVar[int]
    ITEM_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    expiry_ms: int
    item: _kv_pb2.Item
    rows: bytes
    state: bytes
    def __init__(self, item: _Optional[_Union[_kv_pb2.Item, _Mapping]] = ..., expiry_ms: _Optional[int] = ..., state: _Optional[bytes] = ..., rows: _Optional[bytes] = ...) -> None: ...

class DumpRequest(_message.Message):
    __slots__ = ["action", "cursor", "dump", "holder", "keyspace", "knows_bounded_commits", "knows_rows", "knows_transactions", "partition", "pause_ms"]
    class Action(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTION_FIELD_NUMBER: _ClassVar[int]
    ACTION_KEEP: DumpRequest.Action
    ACTION_PAUSE: DumpRequest.Action
    ACTION_PIN: DumpRequest.Action
    ACTION_PROBE: DumpRequest.Action
    ACTION_READ_TRANSACTIONS: DumpRequest.Action
    ACTION_RELEASE: DumpRequest.Action
    ACTION_UNSPECIFIED: DumpRequest.Action
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    DUMP_FIELD_NUMBER: _ClassVar[int]
    HOLDER_FIELD_NUMBER: _ClassVar[int]
    KEYSPACE_FIELD_NUMBER: _ClassVar[int]
    KNOWS_BOUNDED_COMMITS_FIELD_NUMBER: _ClassVar[int]
    KNOWS_ROWS_FIELD_NUMBER: _ClassVar[int]
    KNOWS_TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PAUSE_MS_FIELD_NUMBER: _ClassVar[int]
    action: DumpRequest.Action
    cursor: bytes
    dump: int
    holder: int
    keyspace: str
    knows_bounded_commits: bool
    knows_rows: bool
    knows_transactions: bool
    partition: int
    pause_ms: int
    def __init__(self, keyspace: _Optional[str] = ..., partition: _Optional[int] = ..., dump: _Optional[int] = ..., cursor: _Optional[bytes] = ..., knows_rows: bool = ..., knows_transactions: bool = ..., action: _Optional[_Union[DumpRequest.Action, str]] = ..., holder: _Optional[int] = ..., pause_ms: _Optional[int] = ..., knows_bounded_commits: bool = ...) -> None: ...

class DumpResponse(_message.Message):
    __slots__ = ["dump", "next", "placement", "position", "records", "revision"]
    DUMP_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    dump: int
    next: bytes
    placement: int
    position: DumpPosition
    records: _containers.RepeatedCompositeFieldContainer[DumpRecord]
    revision: int
    def __init__(self, dump: _Optional[int] = ..., revision: _Optional[int] = ..., records: _Optional[_Iterable[_Union[DumpRecord, _Mapping]]] = ..., next: _Optional[bytes] = ..., placement: _Optional[int] = ..., position: _Optional[_Union[DumpPosition, _Mapping]] = ...) -> None: ...

class FoundRequest(_message.Message):
    __slots__ = ["allow_teaching", "cluster", "members"]
    ALLOW_TEACHING_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    allow_teaching: bool
    cluster: Uuid
    members: _containers.RepeatedCompositeFieldContainer[Member]
    def __init__(self, cluster: _Optional[_Union[Uuid, _Mapping]] = ..., members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ..., allow_teaching: bool = ...) -> None: ...

class FoundResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Grant(_message.Message):
    __slots__ = ["keyspace", "role"]
    KEYSPACE_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    keyspace: str
    role: Role
    def __init__(self, keyspace: _Optional[str] = ..., role: _Optional[_Union[Role, str]] = ...) -> None: ...

class HintDebt(_message.Message):
    __slots__ = ["bytes", "dirty_since_ms", "keys", "oldest_ms", "target"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    DIRTY_SINCE_MS_FIELD_NUMBER: _ClassVar[int]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_MS_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    dirty_since_ms: int
    keys: int
    oldest_ms: int
    target: int
    def __init__(self, target: _Optional[int] = ..., keys: _Optional[int] = ..., bytes: _Optional[int] = ..., oldest_ms: _Optional[int] = ..., dirty_since_ms: _Optional[int] = ...) -> None: ...

class Holdup(_message.Message):
    __slots__ = ["node", "why"]
    class Why(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    CLOCK: Holdup.Why
    COMPARING: Holdup.Why
    KEEPS_WRITES: Holdup.Why
    NODE_FIELD_NUMBER: _ClassVar[int]
    OTHER_MAP: Holdup.Why
    SILENT: Holdup.Why
    WHY_FIELD_NUMBER: _ClassVar[int]
    WHY_UNSPECIFIED: Holdup.Why
    node: int
    why: Holdup.Why
    def __init__(self, node: _Optional[int] = ..., why: _Optional[_Union[Holdup.Why, str]] = ...) -> None: ...

class IdentityRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class IdentityResponse(_message.Message):
    __slots__ = ["client_address", "cluster", "disk", "incarnation", "node", "peer_address", "region"]
    CLIENT_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    DISK_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    client_address: str
    cluster: Uuid
    disk: Uuid
    incarnation: int
    node: int
    peer_address: str
    region: str
    def __init__(self, node: _Optional[int] = ..., cluster: _Optional[_Union[Uuid, _Mapping]] = ..., disk: _Optional[_Union[Uuid, _Mapping]] = ..., incarnation: _Optional[int] = ..., client_address: _Optional[str] = ..., peer_address: _Optional[str] = ..., region: _Optional[str] = ...) -> None: ...

class InspectKeyRequest(_message.Message):
    __slots__ = ["key", "keyspace"]
    KEYSPACE_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    keyspace: str
    def __init__(self, keyspace: _Optional[str] = ..., key: _Optional[bytes] = ...) -> None: ...

class InspectKeyResponse(_message.Message):
    __slots__ = ["applied", "deleted", "dirty", "expiry_ms", "found", "hinted", "leader", "owners", "partition", "parts", "pending", "role", "seen", "value_bytes", "value_hash", "version"]
    APPLIED_FIELD_NUMBER: _ClassVar[int]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    DIRTY_FIELD_NUMBER: _ClassVar[int]
    EXPIRY_MS_FIELD_NUMBER: _ClassVar[int]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    HINTED_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    OWNERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SEEN_FIELD_NUMBER: _ClassVar[int]
    VALUE_BYTES_FIELD_NUMBER: _ClassVar[int]
    VALUE_HASH_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    applied: int
    deleted: bool
    dirty: _containers.RepeatedScalarFieldContainer[int]
    expiry_ms: int
    found: bool
    hinted: _containers.RepeatedScalarFieldContainer[int]
    leader: int
    owners: _containers.RepeatedScalarFieldContainer[int]
    partition: int
    parts: _containers.RepeatedCompositeFieldContainer[KeyPart]
    pending: int
    role: str
    seen: _containers.RepeatedCompositeFieldContainer[Seen]
    value_bytes: int
    value_hash: int
    version: _kv_pb2.Version
    def __init__(self, partition: _Optional[int] = ..., owners: _Optional[_Iterable[int]] = ..., role: _Optional[str] = ..., leader: _Optional[int] = ..., applied: _Optional[int] = ..., pending: _Optional[int] = ..., found: bool = ..., version: _Optional[_Union[_kv_pb2.Version, _Mapping]] = ..., deleted: bool = ..., value_bytes: _Optional[int] = ..., value_hash: _Optional[int] = ..., expiry_ms: _Optional[int] = ..., seen: _Optional[_Iterable[_Union[Seen, _Mapping]]] = ..., hinted: _Optional[_Iterable[int]] = ..., dirty: _Optional[_Iterable[int]] = ..., parts: _Optional[_Iterable[_Union[KeyPart, _Mapping]]] = ...) -> None: ...

class InspectRequest(_message.Message):
    __slots__ = ["cursor", "keys_max", "keyspace"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    KEYSPACE_FIELD_NUMBER: _ClassVar[int]
    KEYS_MAX_FIELD_NUMBER: _ClassVar[int]
    cursor: bytes
    keys_max: int
    keyspace: str
    def __init__(self, keyspace: _Optional[str] = ..., cursor: _Optional[bytes] = ..., keys_max: _Optional[int] = ...) -> None: ...

class InspectResponse(_message.Message):
    __slots__ = ["keys", "next"]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedCompositeFieldContainer[InspectedKey]
    next: bytes
    def __init__(self, keys: _Optional[_Iterable[_Union[InspectedKey, _Mapping]]] = ..., next: _Optional[bytes] = ...) -> None: ...

class InspectedKey(_message.Message):
    __slots__ = ["deleted", "key", "partition", "value_hash", "version"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    VALUE_HASH_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    key: bytes
    partition: int
    value_hash: int
    version: _kv_pb2.Version
    def __init__(self, partition: _Optional[int] = ..., key: _Optional[bytes] = ..., version: _Optional[_Union[_kv_pb2.Version, _Mapping]] = ..., deleted: bool = ..., value_hash: _Optional[int] = ...) -> None: ...

class JoinRequest(_message.Message):
    __slots__ = ["catalog"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ...) -> None: ...

class JoinResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class KeptVersion(_message.Message):
    __slots__ = ["deleted", "omitted", "value", "version"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    omitted: bool
    value: bytes
    version: _kv_pb2.Version
    def __init__(self, version: _Optional[_Union[_kv_pb2.Version, _Mapping]] = ..., deleted: bool = ..., omitted: bool = ..., value: _Optional[bytes] = ...) -> None: ...

class KeyPart(_message.Message):
    __slots__ = ["delta", "hlc", "node", "value"]
    DELTA_FIELD_NUMBER: _ClassVar[int]
    HLC_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    delta: int
    hlc: int
    node: int
    value: bytes
    def __init__(self, node: _Optional[int] = ..., hlc: _Optional[int] = ..., value: _Optional[bytes] = ..., delta: _Optional[int] = ...) -> None: ...

class Keyspace(_message.Message):
    __slots__ = ["atomic", "copies", "durability", "grace", "id", "leader_region", "merge", "mode", "name", "partitions", "read", "redis_db", "region_copies", "regional_read", "regional_write", "restoring", "sloppy", "wall_clock", "write"]
    ATOMIC_FIELD_NUMBER: _ClassVar[int]
    COPIES_FIELD_NUMBER: _ClassVar[int]
    DURABILITY_FIELD_NUMBER: _ClassVar[int]
    GRACE_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LEADER_REGION_FIELD_NUMBER: _ClassVar[int]
    MERGE_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    READ_FIELD_NUMBER: _ClassVar[int]
    REDIS_DB_FIELD_NUMBER: _ClassVar[int]
    REGIONAL_READ_FIELD_NUMBER: _ClassVar[int]
    REGIONAL_WRITE_FIELD_NUMBER: _ClassVar[int]
    REGION_COPIES_FIELD_NUMBER: _ClassVar[int]
    RESTORING_FIELD_NUMBER: _ClassVar[int]
    SLOPPY_FIELD_NUMBER: _ClassVar[int]
    WALL_CLOCK_FIELD_NUMBER: _ClassVar[int]
    WRITE_FIELD_NUMBER: _ClassVar[int]
    atomic: bool
    copies: int
    durability: Durability
    grace: bool
    id: int
    leader_region: str
    merge: Merge
    mode: Mode
    name: str
    partitions: _containers.RepeatedCompositeFieldContainer[Partition]
    read: _kv_pb2.Level
    redis_db: int
    region_copies: _containers.RepeatedCompositeFieldContainer[RegionShare]
    regional_read: _kv_pb2.Level
    regional_write: _kv_pb2.Level
    restoring: bool
    sloppy: bool
    wall_clock: bool
    write: _kv_pb2.Level
    def __init__(self, id: _Optional[int] = ..., name: _Optional[str] = ..., mode: _Optional[_Union[Mode, str]] = ..., copies: _Optional[int] = ..., read: _Optional[_Union[_kv_pb2.Level, str]] = ..., write: _Optional[_Union[_kv_pb2.Level, str]] = ..., durability: _Optional[_Union[Durability, str]] = ..., partitions: _Optional[_Iterable[_Union[Partition, _Mapping]]] = ..., atomic: bool = ..., sloppy: bool = ..., wall_clock: bool = ..., merge: _Optional[_Union[Merge, str]] = ..., grace: bool = ..., redis_db: _Optional[int] = ..., restoring: bool = ..., leader_region: _Optional[str] = ..., regional_read: _Optional[_Union[_kv_pb2.Level, str]] = ..., regional_write: _Optional[_Union[_kv_pb2.Level, str]] = ..., region_copies: _Optional[_Iterable[_Union[RegionShare, _Mapping]]] = ...) -> None: ...

class Lag(_message.Message):
    __slots__ = ["bytes", "more", "time_ms"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    more: bool
    time_ms: int
    def __init__(self, time_ms: _Optional[int] = ..., bytes: _Optional[int] = ..., more: bool = ...) -> None: ...

class Latency(_message.Message):
    __slots__ = ["buckets", "level", "mode", "outcomes", "sum_ns", "verb"]
    BUCKETS_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    OUTCOMES_FIELD_NUMBER: _ClassVar[int]
    SUM_NS_FIELD_NUMBER: _ClassVar[int]
    VERB_FIELD_NUMBER: _ClassVar[int]
    buckets: _containers.RepeatedScalarFieldContainer[int]
    level: _kv_pb2.Level
    mode: Mode
    outcomes: _containers.RepeatedScalarFieldContainer[int]
    sum_ns: int
    verb: int
    def __init__(self, verb: _Optional[int] = ..., mode: _Optional[_Union[Mode, str]] = ..., level: _Optional[_Union[_kv_pb2.Level, str]] = ..., buckets: _Optional[_Iterable[int]] = ..., sum_ns: _Optional[int] = ..., outcomes: _Optional[_Iterable[int]] = ...) -> None: ...

class LinkStatus(_message.Message):
    __slots__ = ["heard", "peer", "round_trip_ms"]
    HEARD_FIELD_NUMBER: _ClassVar[int]
    PEER_FIELD_NUMBER: _ClassVar[int]
    ROUND_TRIP_MS_FIELD_NUMBER: _ClassVar[int]
    heard: bool
    peer: int
    round_trip_ms: int
    def __init__(self, peer: _Optional[int] = ..., heard: bool = ..., round_trip_ms: _Optional[int] = ...) -> None: ...

class Member(_message.Message):
    __slots__ = ["client_address", "disk", "first_partition", "node", "peer_address", "region", "state"]
    CLIENT_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    DISK_FIELD_NUMBER: _ClassVar[int]
    FIRST_PARTITION_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    client_address: str
    disk: Uuid
    first_partition: int
    node: int
    peer_address: str
    region: str
    state: MemberState
    def __init__(self, node: _Optional[int] = ..., client_address: _Optional[str] = ..., peer_address: _Optional[str] = ..., disk: _Optional[_Union[Uuid, _Mapping]] = ..., state: _Optional[_Union[MemberState, str]] = ..., first_partition: _Optional[int] = ..., region: _Optional[str] = ...) -> None: ...

class MemberChange(_message.Message):
    __slots__ = ["instead_of", "kind", "member", "node", "region"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ADD: MemberChange.Kind
    FORGET: MemberChange.Kind
    INSTEAD_OF_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_UNSPECIFIED: MemberChange.Kind
    LABEL: MemberChange.Kind
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PROMOTE: MemberChange.Kind
    REGION_FIELD_NUMBER: _ClassVar[int]
    REMOVE: MemberChange.Kind
    REPLACE: MemberChange.Kind
    instead_of: int
    kind: MemberChange.Kind
    member: Member
    node: int
    region: str
    def __init__(self, kind: _Optional[_Union[MemberChange.Kind, str]] = ..., member: _Optional[_Union[Member, _Mapping]] = ..., node: _Optional[int] = ..., instead_of: _Optional[int] = ..., region: _Optional[str] = ...) -> None: ...

class Partition(_message.Message):
    __slots__ = ["era", "evicted", "founders", "full_copies", "id", "lost", "next_owners", "owners", "placement", "refounded", "resynced_copies", "survivor"]
    class LostOwner(_message.Message):
        __slots__ = ["node", "region"]
        NODE_FIELD_NUMBER: _ClassVar[int]
        REGION_FIELD_NUMBER: _ClassVar[int]
        node: int
        region: str
        def __init__(self, node: _Optional[int] = ..., region: _Optional[str] = ...) -> None: ...
    ERA_FIELD_NUMBER: _ClassVar[int]
    EVICTED_FIELD_NUMBER: _ClassVar[int]
    FOUNDERS_FIELD_NUMBER: _ClassVar[int]
    FULL_COPIES_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    NEXT_OWNERS_FIELD_NUMBER: _ClassVar[int]
    OWNERS_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    REFOUNDED_FIELD_NUMBER: _ClassVar[int]
    RESYNCED_COPIES_FIELD_NUMBER: _ClassVar[int]
    SURVIVOR_FIELD_NUMBER: _ClassVar[int]
    era: int
    evicted: _containers.RepeatedScalarFieldContainer[int]
    founders: _containers.RepeatedScalarFieldContainer[int]
    full_copies: int
    id: int
    lost: _containers.RepeatedCompositeFieldContainer[Partition.LostOwner]
    next_owners: _containers.RepeatedScalarFieldContainer[int]
    owners: _containers.RepeatedScalarFieldContainer[int]
    placement: int
    refounded: int
    resynced_copies: int
    survivor: int
    def __init__(self, id: _Optional[int] = ..., owners: _Optional[_Iterable[int]] = ..., founders: _Optional[_Iterable[int]] = ..., evicted: _Optional[_Iterable[int]] = ..., refounded: _Optional[int] = ..., survivor: _Optional[int] = ..., era: _Optional[int] = ..., next_owners: _Optional[_Iterable[int]] = ..., placement: _Optional[int] = ..., full_copies: _Optional[int] = ..., lost: _Optional[_Iterable[_Union[Partition.LostOwner, _Mapping]]] = ..., resynced_copies: _Optional[int] = ...) -> None: ...

class PeerProgress(_message.Message):
    __slots__ = ["lag", "lives", "match", "node"]
    LAG_FIELD_NUMBER: _ClassVar[int]
    LIVES_FIELD_NUMBER: _ClassVar[int]
    MATCH_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    lag: Lag
    lives: bool
    match: int
    node: int
    def __init__(self, node: _Optional[int] = ..., match: _Optional[int] = ..., lives: bool = ..., lag: _Optional[_Union[Lag, _Mapping]] = ...) -> None: ...

class Process(_message.Message):
    __slots__ = ["ca_expires_first", "certificate_end_ms", "certificate_trouble", "exposure", "now_ms", "open_files_max", "release", "resident_bytes"]
    CA_EXPIRES_FIRST_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_END_MS_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_TROUBLE_FIELD_NUMBER: _ClassVar[int]
    EXPOSURE_FIELD_NUMBER: _ClassVar[int]
    NOW_MS_FIELD_NUMBER: _ClassVar[int]
    OPEN_FILES_MAX_FIELD_NUMBER: _ClassVar[int]
    RELEASE_FIELD_NUMBER: _ClassVar[int]
    RESIDENT_BYTES_FIELD_NUMBER: _ClassVar[int]
    ca_expires_first: bool
    certificate_end_ms: int
    certificate_trouble: str
    exposure: Exposure
    now_ms: int
    open_files_max: int
    release: str
    resident_bytes: int
    def __init__(self, release: _Optional[str] = ..., exposure: _Optional[_Union[Exposure, str]] = ..., certificate_end_ms: _Optional[int] = ..., open_files_max: _Optional[int] = ..., resident_bytes: _Optional[int] = ..., now_ms: _Optional[int] = ..., ca_expires_first: bool = ..., certificate_trouble: _Optional[str] = ...) -> None: ...

class ReclaimRequest(_message.Message):
    __slots__ = ["start"]
    START_FIELD_NUMBER: _ClassVar[int]
    start: bool
    def __init__(self, start: bool = ...) -> None: ...

class ReclaimResponse(_message.Message):
    __slots__ = ["failure", "finished", "running", "stored_bytes"]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    FINISHED_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    STORED_BYTES_FIELD_NUMBER: _ClassVar[int]
    failure: str
    finished: int
    running: bool
    stored_bytes: int
    def __init__(self, stored_bytes: _Optional[int] = ..., running: bool = ..., failure: _Optional[str] = ..., finished: _Optional[int] = ...) -> None: ...

class RecoverRequest(_message.Message):
    __slots__ = ["epoch", "lost", "survivors"]
    class SurvivorsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    SURVIVORS_FIELD_NUMBER: _ClassVar[int]
    epoch: int
    lost: _containers.RepeatedScalarFieldContainer[int]
    survivors: _containers.ScalarMap[int, int]
    def __init__(self, epoch: _Optional[int] = ..., lost: _Optional[_Iterable[int]] = ..., survivors: _Optional[_Mapping[int, int]] = ...) -> None: ...

class RecoverResponse(_message.Message):
    __slots__ = ["catalog"]
    CATALOG_FIELD_NUMBER: _ClassVar[int]
    catalog: Catalog
    def __init__(self, catalog: _Optional[_Union[Catalog, _Mapping]] = ...) -> None: ...

class RegionShare(_message.Message):
    __slots__ = ["copies", "region"]
    COPIES_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    copies: int
    region: str
    def __init__(self, region: _Optional[str] = ..., copies: _Optional[int] = ...) -> None: ...

class ReplicaStatus(_message.Message):
    __slots__ = ["applied", "commit", "comparisons", "counters", "debts", "hints", "history", "holdups", "last", "last_change", "leader", "learners", "mode", "name", "partition", "peers", "pending", "role", "settled", "term", "voters"]
    class CountersEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    APPLIED_FIELD_NUMBER: _ClassVar[int]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    COMPARISONS_FIELD_NUMBER: _ClassVar[int]
    COUNTERS_FIELD_NUMBER: _ClassVar[int]
    DEBTS_FIELD_NUMBER: _ClassVar[int]
    HINTS_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    HOLDUPS_FIELD_NUMBER: _ClassVar[int]
    LAST_CHANGE_FIELD_NUMBER: _ClassVar[int]
    LAST_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    LEARNERS_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PEERS_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SETTLED_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    VOTERS_FIELD_NUMBER: _ClassVar[int]
    applied: int
    commit: int
    comparisons: _containers.RepeatedCompositeFieldContainer[Comparison]
    counters: _containers.ScalarMap[str, int]
    debts: _containers.RepeatedCompositeFieldContainer[HintDebt]
    hints: int
    history: _containers.RepeatedCompositeFieldContainer[RoleEvent]
    holdups: _containers.RepeatedCompositeFieldContainer[Holdup]
    last: int
    last_change: str
    leader: int
    learners: _containers.RepeatedScalarFieldContainer[int]
    mode: Mode
    name: str
    partition: int
    peers: _containers.RepeatedCompositeFieldContainer[PeerProgress]
    pending: int
    role: str
    settled: bool
    term: int
    voters: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, partition: _Optional[int] = ..., mode: _Optional[_Union[Mode, str]] = ..., role: _Optional[str] = ..., leader: _Optional[int] = ..., term: _Optional[int] = ..., commit: _Optional[int] = ..., applied: _Optional[int] = ..., last: _Optional[int] = ..., pending: _Optional[int] = ..., hints: _Optional[int] = ..., last_change: _Optional[str] = ..., counters: _Optional[_Mapping[str, int]] = ..., name: _Optional[str] = ..., voters: _Optional[_Iterable[int]] = ..., learners: _Optional[_Iterable[int]] = ..., settled: bool = ..., peers: _Optional[_Iterable[_Union[PeerProgress, _Mapping]]] = ..., history: _Optional[_Iterable[_Union[RoleEvent, _Mapping]]] = ..., debts: _Optional[_Iterable[_Union[HintDebt, _Mapping]]] = ..., comparisons: _Optional[_Iterable[_Union[Comparison, _Mapping]]] = ..., holdups: _Optional[_Iterable[_Union[Holdup, _Mapping]]] = ...) -> None: ...

class RoleEvent(_message.Message):
    __slots__ = ["leader", "reason", "role", "term", "wall_ms"]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    WALL_MS_FIELD_NUMBER: _ClassVar[int]
    leader: int
    reason: str
    role: str
    term: int
    wall_ms: int
    def __init__(self, wall_ms: _Optional[int] = ..., role: _Optional[str] = ..., term: _Optional[int] = ..., leader: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class Seen(_message.Message):
    __slots__ = ["incarnation", "node", "sequence"]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    incarnation: int
    node: int
    sequence: int
    def __init__(self, node: _Optional[int] = ..., incarnation: _Optional[int] = ..., sequence: _Optional[int] = ...) -> None: ...

class StatusRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class StatusResponse(_message.Message):
    __slots__ = ["clock_skew", "counters", "disk", "epoch", "identity", "latencies", "links", "map_age_ms", "not_ready_because", "process", "reachable", "reachable_age_ms", "ready", "replicas", "sync"]
    class CountersEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    CLOCK_SKEW_FIELD_NUMBER: _ClassVar[int]
    COUNTERS_FIELD_NUMBER: _ClassVar[int]
    DISK_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    LATENCIES_FIELD_NUMBER: _ClassVar[int]
    LINKS_FIELD_NUMBER: _ClassVar[int]
    MAP_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    NOT_READY_BECAUSE_FIELD_NUMBER: _ClassVar[int]
    PROCESS_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_FIELD_NUMBER: _ClassVar[int]
    READY_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    SYNC_FIELD_NUMBER: _ClassVar[int]
    clock_skew: ClockSkew
    counters: _containers.ScalarMap[str, int]
    disk: Disk
    epoch: int
    identity: IdentityResponse
    latencies: _containers.RepeatedCompositeFieldContainer[Latency]
    links: _containers.RepeatedCompositeFieldContainer[LinkStatus]
    map_age_ms: int
    not_ready_because: str
    process: Process
    reachable: _containers.RepeatedScalarFieldContainer[int]
    reachable_age_ms: int
    ready: bool
    replicas: _containers.RepeatedCompositeFieldContainer[ReplicaStatus]
    sync: SyncStatus
    def __init__(self, identity: _Optional[_Union[IdentityResponse, _Mapping]] = ..., ready: bool = ..., not_ready_because: _Optional[str] = ..., epoch: _Optional[int] = ..., reachable: _Optional[_Iterable[int]] = ..., replicas: _Optional[_Iterable[_Union[ReplicaStatus, _Mapping]]] = ..., counters: _Optional[_Mapping[str, int]] = ..., clock_skew: _Optional[_Union[ClockSkew, _Mapping]] = ..., disk: _Optional[_Union[Disk, _Mapping]] = ..., map_age_ms: _Optional[int] = ..., reachable_age_ms: _Optional[int] = ..., latencies: _Optional[_Iterable[_Union[Latency, _Mapping]]] = ..., process: _Optional[_Union[Process, _Mapping]] = ..., sync: _Optional[_Union[SyncStatus, _Mapping]] = ..., links: _Optional[_Iterable[_Union[LinkStatus, _Mapping]]] = ...) -> None: ...

class SyncStatus(_message.Message):
    __slots__ = ["age_ms", "wait_ms"]
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    age_ms: int
    wait_ms: int
    def __init__(self, age_ms: _Optional[int] = ..., wait_ms: _Optional[int] = ...) -> None: ...

class TransferRequest(_message.Message):
    __slots__ = ["partition", "to"]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    partition: int
    to: int
    def __init__(self, partition: _Optional[int] = ..., to: _Optional[int] = ...) -> None: ...

class TransferResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class User(_message.Message):
    __slots__ = ["grants", "name", "token_hash"]
    GRANTS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TOKEN_HASH_FIELD_NUMBER: _ClassVar[int]
    grants: _containers.RepeatedCompositeFieldContainer[Grant]
    name: str
    token_hash: bytes
    def __init__(self, name: _Optional[str] = ..., token_hash: _Optional[bytes] = ..., grants: _Optional[_Iterable[_Union[Grant, _Mapping]]] = ...) -> None: ...

class Uuid(_message.Message):
    __slots__ = ["high", "low"]
    HIGH_FIELD_NUMBER: _ClassVar[int]
    LOW_FIELD_NUMBER: _ClassVar[int]
    high: int
    low: int
    def __init__(self, high: _Optional[int] = ..., low: _Optional[int] = ...) -> None: ...

class Mode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Durability(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Merge(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class MemberState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Role(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Exposure(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
