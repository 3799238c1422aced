// Keeps the connection to each node that answers, for commands that ask again and again. A new
// connection costs CPU time on both sides, which the node's clients feel. Blocking; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "client/admin.h"

namespace rift::admin {

class KeptConnections {
 public:
  explicit KeptConnections(Duration deadline) : deadline_(deadline) {}

  // `question` must change nothing. If a kept connection fails, a new one asks again: the node may
  // have restarted, and only a new connection tells whether it is unreachable.
  template <class T>
  Result<T> ask(const std::string& address, Result<T> (AdminClient::*question)()) {
    if (auto kept = take(address)) {
      if (auto answer = ask_and_keep(address, std::move(*kept), question)) return answer;
    }
    return ask_and_keep(address, AdminClient(address, deadline_), question);
  }

 private:
  std::optional<AdminClient> take(const std::string& address) {
    const Lock lock(mutex_);
    auto kept = kept_.extract(address);
    return kept ? std::optional(std::move(kept.mapped())) : std::nullopt;
  }

  // A connection that has failed is not kept, because gRPC would back off before it dials again.
  template <class T>
  Result<T> ask_and_keep(const std::string& address, AdminClient admin, Result<T> (AdminClient::*question)()) {
    auto answer = (admin.*question)();
    const Lock lock(mutex_);
    if (answer) kept_.emplace(address, std::move(admin));
    return answer;
  }

  Duration deadline_;
  Mutex mutex_;
  std::map<std::string, AdminClient> kept_ GUARDED_BY(mutex_);
};

}  // namespace rift::admin
