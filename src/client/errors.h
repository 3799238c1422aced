// Converts a failed call to a node, and an invalid map, into the errors that users see.
#pragma once

#include <memory>

#include "base/result.h"
#include "topology/catalog.h"

namespace grpc {
class Channel;
class ClientContext;
class Status;
}  // namespace grpc
namespace riftkv::v1 {
class Catalog;
}

namespace rift::client {

// Uses the code that the server puts in front of the message; without one, the code that is nearest
// to the gRPC status. Never `unreachable`: no status proves that a request was not sent.
Error to_error(const grpc::Status& status);
// The same for a call that changes nothing, where a failed connection is `unreachable`.
Error to_read_error(const grpc::Status& status);

// Makes a call that changes nothing, and returns OK if a server answers it in any way. A caller
// that sends a change only after that knows when the change was not sent. Blocks.
grpc::Status probe(const std::shared_ptr<grpc::Channel>& channel, grpc::ClientContext& context);

// Errors: corruption, if the map is not valid.
Result<topology::Catalog> to_catalog(const riftkv::v1::Catalog& message);
// Removes what only a newer release understands, so that the client can use the other keyspaces.
// The result serves for routing; it must not be stored or sent to a node.
void keep_known_parts(riftkv::v1::Catalog& message);

}  // namespace rift::client
