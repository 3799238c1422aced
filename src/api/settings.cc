#include "api/settings.h"

#include <grpcpp/server_builder.h>

#include "base/limits.h"
#include "rpc/keepalive.h"

namespace rift::api {
namespace {

constexpr int streams_per_connection_max = 4096;

}  // namespace

// Leave the flow-control windows to gRPC. Without its bandwidth probes, the connection's window
// would stay at 64 KiB, whatever the streams have.
void configure(grpc::ServerBuilder& builder) {
  builder.SetMaxReceiveMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  builder.SetMaxSendMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, streams_per_connection_max);
  // Channelz counts each call, and nobody reads that. The other optional filters must stay: they
  // limit sizes, accept compressed requests, and free the answers of a client that has stalled.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  rpc::set_keepalive(builder);
}

}  // namespace rift::api
