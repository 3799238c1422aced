#include "chaos/stores/probe.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace rift::chaos::stores {
namespace {

constexpr int probes_per_verb = 4;
constexpr Duration probe_timeout = std::chrono::seconds(5);
constexpr Duration writable_limit = std::chrono::seconds(60);
constexpr Duration arrival_limit = std::chrono::seconds(5);
constexpr Duration readable_limit = std::chrono::seconds(10);

class Probe {
 public:
  Probe(StoreCluster& cluster, const std::string& level) : cluster_(cluster), level_(level) {}

  Result<std::vector<std::string>> run() {
    for (int round = 0; round < probes_per_verb; ++round) {
      if (!TRY(cluster_.await(writable_limit, [this] { return write(); }))) return failed("writes fail");
      TRY(look());  // before a spontaneous failover can undo the writes
    }
    if (!TRY(cluster_.await(arrival_limit, [this] { return look(); })) && error_) return failed("dump fails");
    // A write that never arrived is the graver finding, and no read could return it.
    if (missing_.empty() && !TRY(cluster_.await(readable_limit, [this] { return read(); })))
      return failed("reads fail");
    return missing_;
  }

  Result<std::string> find_disagreement(std::uint64_t round, ProbeRounds& written) {
    StoreCluster::Calls calls;
    std::vector<std::string> keys;
    for (const NodeId node : cluster_.nodes()) {
      keys.push_back(fmt::format("{}{}.end{}", probe_prefix, to_string(node), round));
      calls.emplace_back(node, *call_for(request(Verb::put, keys.back())));
    }
    const std::vector<Reply> replies = TRY(cluster_.ask(calls));
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (replies[i].response.code == Code::unsupported) return std::string();
      if (!replies[i].is_ok())
        return fmt::format("writes failed ({}: {})", to_string(calls[i].first), replies[i].response.why);
    }
    written.push_back(std::move(keys));
    if (TRY(cluster_.await(arrival_limit, [&] { return has_any_arrived(written); }))) return std::string();
    return error_.value_or("new writes did not reach every node");
  }

 private:
  Result<bool> has_any_arrived(const ProbeRounds& written) {
    std::vector<std::string> all;
    for (const std::vector<std::string>& keys : written) all.insert(all.end(), keys.begin(), keys.end());
    const std::vector<Reply> dumps = TRY(cluster_.dumps(level_, all));
    error_.reset();
    for (std::size_t i = 0; i < dumps.size() && !error_; ++i) {
      if (!dumps[i].is_ok())
        error_ = fmt::format("a dump failed ({}: {})", to_string(cluster_.nodes()[i]), dumps[i].response.why);
    }
    const auto is_everywhere = [&dumps](const std::string& key) {
      return std::ranges::all_of(dumps, [&key](const Reply& reply) { return reply.dump.contains(key); });
    };
    return std::ranges::any_of(written, [&](const auto& keys) { return std::ranges::all_of(keys, is_everywhere); });
  }

  Failed failed(std::string_view what) const {
    return rift::fail(Code::not_ready,
                      fmt::format("{} at level {} before any fault: {}", what, level_, error_.value_or("")));
  }

  // Each write leaves the value 1.
  caller::Operation request(Verb verb, const std::string& key) const {
    caller::Operation request;
    request.keyspace = level_;
    request.verb = verb;
    request.key = Bytes(key);
    request.deadline = probe_timeout;
    if (verb == Verb::cas) request.condition.kind = Condition::Kind::absent;
    request.operands.ensure().delta = 1;
    if (verb == Verb::put || verb == Verb::cas) request.value = Bytes(std::string("1"));
    return request;
  }

  Result<bool> write() {
    StoreCluster::Calls calls;
    for (const NodeId node : cluster_.nodes()) {
      for (const Verb verb : {Verb::put, Verb::cas, Verb::increment}) {
        const std::string key = fmt::format("{}{}.{}", probe_prefix, to_string(node), ++keys_);
        calls.emplace_back(node, *call_for(request(verb, key)));
      }
    }
    const std::vector<Reply> replies = TRY(cluster_.ask(calls));
    error_.reset();
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (replies[i].is_ok()) {
        missing_.push_back(calls[i].second.request->key.to_string());
        unread_[calls[i].first].push_back(missing_.back());
      } else if (replies[i].response.code != Code::unsupported) {
        error_ = fmt::format("{} on {}: {}", calls[i].second.f, to_string(calls[i].first), replies[i].response.why);
      }
    }
    return !error_;
  }

  Result<bool> look() {
    error_.reset();
    for (const Reply& reply : TRY(cluster_.dumps(level_, missing_))) {
      if (!reply.is_ok()) error_ = reply.response.why;
      std::erase_if(missing_,
                    [&](const std::string& key) { return reply.dump.contains(key) && reply.dump.at(key) == "1"; });
    }
    return missing_.empty();
  }

  // Each client must read back one of its keys. A failover may have undone the others.
  Result<bool> read() {
    StoreCluster::Calls calls;
    for (const auto& [node, keys] : unread_) {
      for (const std::string& key : keys) calls.emplace_back(node, *call_for(request(Verb::get, key)));
    }
    if (calls.empty()) return true;
    const std::vector<Reply> replies = TRY(cluster_.ask(calls));
    for (std::size_t i = 0; i < calls.size(); ++i) {
      const Response& response = replies[i].response;
      const bool is_found = replies[i].is_ok() && response.found && response.value.view() == "1";
      if (is_found || response.code == Code::unsupported) unread_.erase(calls[i].first);
    }
    for (std::size_t i = 0; i < calls.size(); ++i) {
      if (!unread_.contains(calls[i].first)) continue;
      error_ =
          fmt::format("read on {}: {}", to_string(calls[i].first),
                      replies[i].is_ok() ? "it does not return the value that was written" : replies[i].response.why);
    }
    return unread_.empty();
  }

  StoreCluster& cluster_;
  const std::string& level_;
  std::uint64_t keys_ = 0;
  std::vector<std::string> missing_;
  std::map<NodeId, std::vector<std::string>> unread_;  // the keys that each client has written
  std::optional<std::string> error_;                   // of the last attempt
};

}  // namespace

Result<std::vector<std::string>> probe_writes(StoreCluster& cluster, const std::string& level) {
  return Probe(cluster, level).run();
}

Result<std::string> probe_agreement(StoreCluster& cluster, const std::string& level, std::uint64_t round,
                                    ProbeRounds& written) {
  return Probe(cluster, level).find_disagreement(round, written);
}

}  // namespace rift::chaos::stores
