// Converts between the cluster map and the messages of the public API. Nodes and clients send and
// receive the map, so every value is checked. Called on the polling threads of api and client.
// Enums are cast, so they need the numbers of the .proto files.
#pragma once

#include "base/result.h"
#include "topology/catalog.h"

namespace riftkv::v1 {
class Catalog;
class Member;
class RegionShare;
class User;
class Uuid;
enum Durability : int;
enum Level : int;
enum Merge : int;
enum Mode : int;
}  // namespace riftkv::v1

namespace rift::rpc {

// These return Code::invalid for a value that this version does not know.
Result<Level> to_level(riftkv::v1::Level level);
Result<Mode> to_mode(riftkv::v1::Mode mode);
Result<topology::Durability> to_durability(riftkv::v1::Durability durability);
Result<topology::Merge> to_merge(riftkv::v1::Merge merge);
Uuid to_uuid(const riftkv::v1::Uuid& message);
Result<topology::Member> to_member(const riftkv::v1::Member& message);
Result<topology::User> to_user(const riftkv::v1::User& message);
// Also returns Code::invalid for a contradiction: a repeated name, a keyspace without partitions,
// a partition without owners, or node id 0.
Result<topology::Catalog> to_catalog(const riftkv::v1::Catalog& message);

void fill(const Uuid& uuid, riftkv::v1::Uuid& message);
void fill(const topology::RegionShare& share, riftkv::v1::RegionShare& message);
void fill(const topology::Member& member, riftkv::v1::Member& message);
void fill(const topology::User& user, riftkv::v1::User& message);
void fill(const topology::Catalog& catalog, riftkv::v1::Catalog& message);

}  // namespace rift::rpc
