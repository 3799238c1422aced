// Converts between requests and answers (kv/request.h) and the messages of kv.proto, in both
// directions. api and client call this on their polling threads. A new field of a request belongs
// in kv.proto, in kv/request.h, and in kv_requests.cc. Enums are cast, so they need the numbers of
// the .proto files; only Outcome is converted by name.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kv/request.h"

namespace riftkv::v1 {
class Item;
class Operation;
class Reply;
class Version;
}  // namespace riftkv::v1

namespace rift::rpc {

void fill(const Request& request, riftkv::v1::Operation& operation);
// Moves key and value out of `operation`. Returns an error if the keyspace or the verb is missing,
// the level is unknown, or a limit is exceeded. The node checks the sizes of key and value.
Result<Request> to_request(RequestId id, riftkv::v1::Operation& operation);

void fill(Response&& response, riftkv::v1::Reply& reply);
// Moves the values out of `reply`. An outcome that only newer servers know becomes `unknown`, and
// such a code becomes one that fits the outcome.
Response to_response(RequestId id, riftkv::v1::Reply& reply);

void fill(const Item& item, riftkv::v1::Item& message);
Item to_item(riftkv::v1::Item& message);  // moves key and value out
void fill(const Version& version, riftkv::v1::Version& message);
Version to_version(const riftkv::v1::Version& message);

constexpr std::uint64_t whole_milliseconds(Duration duration) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}
// Returns Duration::max() for values that a Duration cannot hold. An unknown age is sent as such a
// value.
Duration to_duration(std::uint64_t milliseconds);

}  // namespace rift::rpc
