#include "chaos/stores/probe.h"

#include <algorithm>

#include <fmt/core.h>

namespace rift::chaos::stores {
namespace {

constexpr int probes_per_verb = 4;
constexpr Duration probe_timeout = std::chrono::seconds(5);
constexpr Duration writable_limit = std::chrono::seconds(60);
constexpr Duration arrival_limit = std::chrono::seconds(5);

class Probe {
 public:
  Probe(StoreCluster& cluster, const std::string& level) : cluster_(cluster), level_(level) {}

  Result<std::vector<std::string>> run() {
    for (int round = 0; round < probes_per_verb; ++round) {
      if (!TRY(cluster_.await(writable_limit, [this] { return write(); }))) return failed("writes fail");
      TRY(look());  // before a spontaneous failover can undo the writes
    }
    if (!TRY(cluster_.await(arrival_limit, [this] { return look(); })) && error_) return failed("dump fails");
    return missing_;
  }

 private:
  tl::unexpected<Error> failed(std::string_view what) const {
    return rift::fail(Code::not_ready,
                      fmt::format("{} at level {} before any fault: {}", what, level_, error_.value_or("")));
  }

  // Each of the verbs leaves the value 1.
  caller::Operation request(NodeId node, Verb verb) {
    caller::Operation request;
    request.keyspace = level_;
    request.verb = verb;
    request.key = Bytes(fmt::format("{}{}.{}", probe_prefix, to_string(node), ++keys_));
    request.deadline = probe_timeout;
    if (verb == Verb::cas) request.condition.kind = Condition::Kind::absent;
    request.operands.ensure().delta = 1;
    if (verb != Verb::increment) request.value = Bytes(std::string("1"));
    return request;
  }

  Result<bool> write() {
    StoreCluster::Calls calls;
    for (const NodeId node : cluster_.nodes()) {
      for (const Verb verb : {Verb::put, Verb::cas, Verb::increment})
        calls.emplace_back(node, *call_for(request(node, verb)));
    }
    const std::vector<Reply> replies = TRY(cluster_.ask(calls));
    error_.reset();
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (replies[i].is_ok()) {
        missing_.push_back(calls[i].second.request->key.to_string());
      } else if (replies[i].response.code != Code::unsupported) {
        error_ = fmt::format("{} on {}: {}", calls[i].second.f, to_string(calls[i].first), replies[i].response.why);
      }
    }
    return !error_;
  }

  Result<bool> look() {
    error_.reset();
    for (const Reply& reply : TRY(cluster_.dumps(level_))) {
      if (!reply.is_ok()) error_ = reply.response.why;
      std::erase_if(missing_,
                    [&](const std::string& key) { return reply.dump.contains(key) && reply.dump.at(key) == "1"; });
    }
    return missing_.empty();
  }

  StoreCluster& cluster_;
  const std::string& level_;
  std::uint64_t keys_ = 0;
  std::vector<std::string> missing_;
  std::optional<std::string> error_;  // of the last attempt
};

}  // namespace

Result<std::vector<std::string>> probe_writes(StoreCluster& cluster, const std::string& level) {
  return Probe(cluster, level).run();
}

}  // namespace rift::chaos::stores
