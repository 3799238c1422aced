#include "chaos/lab/transfer.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/printable.h"
#include "chaos/lab/scene.h"

namespace rift::chaos::lab {
namespace {

// The first of bob, erin, bob2, erin2, ... that is wanted.
std::string first_account(const std::function<bool(const std::string&)>& is_wanted) {
  for (int round = 1;; ++round) {
    for (const char* name : {"bob", "erin"}) {
      std::string key = name + (round > 1 ? std::to_string(round) : "");
      if (is_wanted(key)) return key;
    }
  }
}

Transfer::Account account_in(const topology::Keyspace& keyspace, const std::string& key) {
  const topology::Partition& partition = topology::place(keyspace, key);
  Transfer::Account account{key, topology::partition_name(keyspace, partition), partition.owners};
  std::sort(account.owners.begin(), account.owners.end());
  return account;
}

}  // namespace

Result<Transfer> Transfer::plan(const topology::Keyspace& keyspace) {
  if (keyspace.mode != Mode::cp || keyspace.partitions.size() < 2)
    return fail(Code::invalid,
                "a transfer needs a cp keyspace with several partitions (shards); set partitions = 2 in the file");
  const auto place = [&](const std::string& key) { return topology::place(keyspace, key).id; };
  const std::string payee = first_account([&](const std::string& key) { return place(key) != place("alice"); });
  return Transfer{
      .keyspace = keyspace.name,
      .from = account_in(keyspace, "alice"),
      .to = account_in(keyspace, payee),
      .neighbour = first_account([&](const std::string& key) { return key != payee && place(key) == place(payee); })};
}

load::SingleRequest Transfer::opening(const Account& account, NodeId node) const {
  return {keyspace, account.key, node, Level::majority, std::to_string(opening_balance)};
}

load::SingleRequest Transfer::request(NodeId coordinator) const {
  return {.keyspace = keyspace,
          .key = from.key,
          .node = coordinator,
          .level = Level::majority,
          .to = to.key,
          .amount = amount};
}

void Transfer::note_response(const Response& response) {
  if (!response.trace) return;
  for (const Trace::Step& step : response.trace->steps)
    trace.push_back(fmt::format("{:.1f} ms: {}{}", to_milliseconds(step.at),
                                step.what.starts_with(keyspace + "/") ? "" : to_string(step.node) + " ",
                                printable(step.what)));
}

AccountState state_of(const Transfer::Account& account, const Scene& scene) {
  AccountState state;
  Term newest;
  for (const NodeId node : account.owners) {
    const bool reaches_quorum =
        2 * scene.desk.situation.reached_by(node, account.owners).size() > account.owners.size();
    state.has_quorum = state.has_quorum || reaches_quorum;
    const ReplicaStatus* replica = scene.replica_of(account.partition, node);
    if (replica == nullptr) continue;
    if (replica->counters[Counter::intents] > 0) state.locked.push_back(node);
    if (!reaches_quorum || replica->role != ReplicaRole::leader || replica->term < newest) continue;
    state.leader = node;
    newest = replica->term;
  }
  return state;
}

}  // namespace rift::chaos::lab
