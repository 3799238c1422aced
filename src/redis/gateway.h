// The Redis port of one node, without I/O. The listener gives it the bytes of its clients and the
// answers of the node, calls advance(), and carries out the Output. One thread at a time.
#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "redis/session.h"

namespace rift::redis {

class Gateway {
 public:
  struct Output {
    std::vector<Request> requests;          // for the node
    std::vector<RequestId> cancelled;       // watches that the node must end
    std::vector<Publication> publications;  // for the other nodes
    std::vector<SessionId> changed;         // they may have output, want input, or be finished
    Time wake_at = Time::max();             // call advance() then at the latest
  };
  Gateway(NodeId node, std::uint64_t seed, access::Gate::Options access = {}, ReplyOptions replies = {})
      : shared_(node, seed, std::move(access), std::move(replies)) {}

  SessionId open(std::string host = {});  // the IP address of the client
  // Writes that have begun go on.
  void close(SessionId id) { sessions_.erase(id); }
  Session& session(SessionId id) { return *sessions_.at(id); }

  void on_map(std::shared_ptr<const topology::Catalog> catalog, std::vector<NodeId> older_members, bool has_bulk);
  void on_responses(std::vector<Response> responses, const Now& now);
  void on_publication(const Publication& publication, const Now& now);
  Output advance(const Now& now);
  // For tests and the simulator, after advance().
  void check_invariants() const;
  const ScriptWork& script_work() const { return shared_.script_runtime.work; }
  std::size_t prefetchers() const { return shared_.prefetchers; }

 private:
  Shared shared_;
  std::unordered_map<SessionId, std::shared_ptr<Session>> sessions_;  // destroyed before shared_
  SessionId last_id_ = 0;
};

}  // namespace rift::redis
