#include "transport/channel.h"

#include <grpc/support/log.h>
#include <grpcpp/grpcpp.h>
#ifdef RIFT_GRPC_LOGS_WITH_ABSEIL
#include <absl/log/globals.h>
#endif

#include <cstdlib>

#include "base/limits.h"
#include "env/network.h"
#include "rpc/keepalive.h"
#include "rpc/tls.h"

namespace rift::transport {
namespace {

constexpr int message_bytes_max = static_cast<int>(limits::grpc_message_bytes_max);
constexpr int streams_per_connection_max =
    // More than enough: a connection has one stream, and perhaps an old one that is ending.
    2 * static_cast<int>(env::lane_count);

}  // namespace

// Leave the flow-control windows to gRPC. Without its bandwidth probes, the connection's window
// would stay at 64 KiB, whatever the streams have.
std::shared_ptr<grpc::Channel> make_channel(const std::string& address, NodeId peer,
                                            const std::shared_ptr<grpc::ChannelCredentials>& tls) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  // Despite its name, this is only the time limit of one attempt. link.cc ends attempts earlier.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, 10'000);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 500);  // gRPC's default is 30 s
  // Finds single dead connections. link.cc finds silent peers.
  rpc::set_keepalive(arguments);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);  // gRPC would keep a copy of what it has sent
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  // A proxy set in the environment is not for peers.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  arguments.SetMaxReceiveMessageSize(message_bytes_max);
  arguments.SetMaxSendMessageSize(message_bytes_max);
  if (tls) rpc::expect_name(arguments, certified_name(peer));
  return grpc::CreateCustomChannel(address, tls ? tls : grpc::InsecureChannelCredentials(), arguments);
}

void configure(grpc::ServerBuilder& builder) {
  // Has no effect: rpc::Acceptor opens the port, and lets no second node listen on it.
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  rpc::set_keepalive(builder);
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, 5000);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, streams_per_connection_max);
  // Nodes compress nothing, and gRPC 1.51 inflates without a limit.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  builder.SetMaxReceiveMessageSize(message_bytes_max);
  builder.SetMaxSendMessageSize(message_bytes_max);
}

void quiet_grpc_log() {
  if (std::getenv("GRPC_VERBOSITY") != nullptr) return;
#ifdef RIFT_GRPC_LOGS_WITH_ABSEIL
  absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
#else
  gpr_set_log_function([](gpr_log_func_args*) {});
#endif
}

}  // namespace rift::transport
