#include "api/settings.h"

#include <grpcpp/impl/server_builder_option.h>
#include <grpcpp/impl/server_builder_plugin.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/server_builder.h>

#include "base/limits.h"
#include "rpc/keepalive.h"

namespace rift::api {
namespace {

constexpr int streams_per_connection_max = 4096;
constexpr int metadata_bytes_max = 8 * 1024;
constexpr int handshake_ms_max = 10'000;  // TLS, and the first frame of HTTP/2
constexpr int idle_ms_max = 60'000;       // without a call
// For messages that gRPC is still receiving. Beyond it, gRPC ends calls and connections to free
// memory, whoever has used it up. So the servers must not share it.
constexpr std::size_t receiving_bytes_max = 256 * limits::mebi;

// gRPC's own reflection adds itself to every server, and would answer strangers too.
class WithoutReflection final : public grpc::ServerBuilderOption {
  void UpdateArguments(grpc::ChannelArguments*) override {}
  void UpdatePlugins(std::vector<std::unique_ptr<grpc::ServerBuilderPlugin>>* plugins) override {
    std::erase_if(*plugins, [](const auto& plugin) { return plugin->name() == "proto_server_reflection"; });
  }
};

}  // namespace

// Leave the flow-control windows to gRPC. Without its bandwidth probes, the connection's window
// would stay at 64 KiB, whatever the streams have.
void configure(grpc::ServerBuilder& builder) {
  builder.SetMaxReceiveMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  builder.SetMaxSendMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, streams_per_connection_max);
  builder.AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, metadata_bytes_max);
#ifdef GRPC_ARG_ABSOLUTE_MAX_METADATA_SIZE  // then the limit above refuses calls only at random
  builder.AddChannelArgument(GRPC_ARG_ABSOLUTE_MAX_METADATA_SIZE, metadata_bytes_max);
#endif
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, handshake_ms_max);
  builder.SetResourceQuota(grpc::ResourceQuota("clients").Resize(receiving_bytes_max));
  // Channelz counts each call, and nobody reads that. The other optional filters must stay: they
  // limit sizes, and free the answers of a client that has stalled.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);  // see raw_messages.h
  builder.SetOption(std::make_unique<WithoutReflection>());
  rpc::set_keepalive(builder);
}

void close_to_strangers(grpc::ServerBuilder& builder) {
  builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, idle_ms_max);
}

}  // namespace rift::api
