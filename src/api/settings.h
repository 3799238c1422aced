// The connection settings of the public gRPC server: message sizes, number of streams, pings.
#pragma once

namespace grpc {
class ServerBuilder;
}

namespace rift::api {

void configure(grpc::ServerBuilder& builder);
// Turns off reflection, which would show everybody the release, and ends idle connections.
void close_to_strangers(grpc::ServerBuilder& builder);

}  // namespace rift::api
