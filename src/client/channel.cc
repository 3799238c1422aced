#include "client/channel.h"

#include <absl/synchronization/mutex.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>

#include "base/limits.h"
#include "rpc/keepalive.h"

namespace rift::client {
namespace {

// Despite its name, gRPC's minimum back-off is only the time limit of a connection attempt, which
// takes two round trips.
constexpr int attempt_ms = 3000;

rpc::Keepalive keepalive(Traffic traffic) {
  switch (traffic) {
    case Traffic::any:
      return {};
    case Traffic::small:
      // A round trip longer than the timeout looks like silence. Our servers accept such frequent
      // pings (rpc/keepalive.cc); by default, gRPC's close the connection.
      return {.time_ms = 500, .timeout_ms = 1000};
  }
  return {};
}

}  // namespace

std::shared_ptr<grpc::Channel> make_channel(const std::string& address, Traffic traffic) {
  // Debian's absl checks the order of locks. That costs 5 % of a busy polling thread: turn it off.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  arguments.SetMaxSendMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, attempt_ms);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 500);  // the default is 30 s
  rpc::set_keepalive(arguments, keepalive(traffic));
  // Do not share connections between the clients of a process: each may simulate a separate client.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  return grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
}

}  // namespace rift::client
