// The connection settings of the public gRPC server: message sizes, number of streams, pings.
#pragma once

namespace grpc {
class ServerBuilder;
}

namespace rift::api {

void configure(grpc::ServerBuilder& builder);
// Ends idle connections, which anybody can open.
void close_to_strangers(grpc::ServerBuilder& builder);

}  // namespace rift::api
