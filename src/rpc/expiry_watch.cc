#include "rpc/expiry_watch.h"

#include <grpcpp/server_context.h>

#include "base/wall.h"

namespace rift::rpc {
namespace {

constexpr WallTime::duration expiry_wait_max = std::chrono::seconds(1);  // the wall clock may jump

}  // namespace

ExpiryWatch::ExpiryWatch(std::shared_ptr<NodeTls> tls, AcceptedSockets& sockets)
    : tls_(std::move(tls)), sockets_(sockets), thread_([this] { run(); }) {}

ExpiryWatch::~ExpiryWatch() {
  {
    const Lock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

bool ExpiryWatch::admit(const grpc::ServerContext& call) {
  const auto client = call.auth_context();
  const WallTime end = client ? tls_->end_of(*client) : WallTime::max();
  if (end == WallTime::max()) return true;
  if (end <= wall_now()) {
    sockets_.shut_down(call.peer());
    return false;
  }
  sockets_.expire_at(call.peer(), end);
  const Lock lock(mutex_);
  if (end < next_end_) {
    next_end_ = end;
    changed_.notify_one();
  }
  return true;
}

void ExpiryWatch::run() {
  const Lock lock(mutex_);
  while (!is_stopping_) {
    const WallTime now = wall_now();
    if (next_end_ <= now) next_end_ = sockets_.shut_down_expired(now);
    changed_.wait_for(mutex_, std::min(next_end_ - now, expiry_wait_max));
  }
}

}  // namespace rift::rpc
