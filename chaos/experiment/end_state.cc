#include "chaos/experiment/end_state.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/core.h>

#include "base/hash.h"
#include "chaos/check/model.h"
#include "chaos/load/workload.h"
#include "history/record.h"

namespace rift::chaos::experiment {
namespace {

constexpr Duration end_state_look_again = std::chrono::milliseconds(200);
constexpr Duration read_timeout = std::chrono::seconds(5);
constexpr Duration election_limit = std::chrono::seconds(10);
constexpr std::size_t reads_open_max = 64;

// Each key with what its first owner holds, its second one, and so on.
using Copies = std::map<std::string, std::vector<InspectedKey>>;
using Keys = std::set<std::string, std::less<>>;  // as a history names them

template <class Value>
Result<Value> told_by(NodeId node, Result<Value> answer) {
  if (answer) return answer;
  return rift::fail(answer.error().code, fmt::format("{}: {}", to_string(node), answer.error().detail));
}

Result<Copies> read_copies(RiftSystem& system, const topology::Keyspace& keyspace) {
  std::map<NodeId, std::map<std::string, InspectedKey>> by_node;
  std::set<std::string> keys;
  std::set<NodeId> owners;
  for (const topology::Partition& partition : keyspace.partitions)
    owners.insert(partition.owners.begin(), partition.owners.end());
  for (const NodeId owner : owners) {
    for (InspectedKey& key : TRY(told_by(owner, system.dump_replicas(owner, keyspace.name)))) {
      keys.insert(key.key);
      by_node[owner].emplace(key.key, std::move(key));
    }
  }
  Copies copies;
  for (const std::string& key : keys) {
    auto& held = copies[key];
    for (const NodeId owner : topology::place(keyspace, key).owners) {
      const auto found = by_node[owner].find(key);
      held.push_back(found == by_node[owner].end() ? InspectedKey() : found->second);
    }
  }
  return copies;
}

// Owners purge deleted and expired keys at different times. One that has done so counts as if it
// still held what another one holds.
void fill_in_purged(Copies& copies, const Keys& expiring) {
  for (auto& [key, held] : copies) {
    const bool expires = expiring.contains(history::recorded_key(key).view());
    const auto ended = std::ranges::find_if(
        held, [expires](const InspectedKey& one) { return !one.key.empty() && (one.deleted || expires); });
    for (InspectedKey& one : held) {
      if (one.key.empty() && ended != held.end()) one = *ended;
    }
  }
}

std::size_t most_owners(const topology::Keyspace& keyspace) {
  std::size_t most = 0;
  for (const topology::Partition& partition : keyspace.partitions) most = std::max(most, partition.owners.size());
  return most;
}

std::vector<std::string> digests_of(const Copies& copies, std::size_t owners) {
  std::vector<std::string> texts(owners);
  for (const auto& [key, held] : copies) {
    for (std::size_t i = 0; i < owners; ++i) {
      const InspectedKey& one = held[std::min(i, held.size() - 1)];  // it may have fewer owners
      texts[i] += fmt::format("{} {} {} {} {:x}\n", key.size(), key, history::version_text(one.version), one.deleted,
                              one.deleted ? 0 : one.value_hash);
    }
  }
  for (std::string& text : texts) text = fmt::format("{:016x}", xxh3_64(text));
  return texts;
}

// Keeps the copies that a majority agrees on. Returns false if there is no majority.
bool keep_majority(Copies& copies, const std::vector<std::string>& digests) {
  std::map<std::string, std::size_t> votes;
  for (const std::string& digest : digests) ++votes[digest];
  const auto most =
      std::max_element(votes.begin(), votes.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  if (most == votes.end() || most->second * 2 <= digests.size()) return false;
  for (auto& [key, held] : copies) {
    for (std::size_t i = held.size(); i-- > 0;) {
      if (digests[i] != most->first) held.erase(held.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }
  return true;
}

// Inspection returns hashes of values. Most values can be found by them, for somebody wrote them.
// The rest are read: sets, numbers, and what nobody wrote.
class ValueReader {
 public:
  ValueReader(RiftSystem& system, const std::string& keyspace, const history::History& history)
      : system_(system), keyspace_(keyspace), lists_(load::lists_in(history, keyspace)) {
    for (const history::Operation& op : history.operations) {
      if (op.keyspace == keyspace && history::is_write(op) && op.value)
        written_.emplace(xxh3_64(*op.value), &*op.value);
    }
  }

  Result<check::FinalState> read(const Copies& copies, const Keys& wanted) {
    for (const auto& [key, held] : copies) {
      for (const InspectedKey& one : held) {
        const std::string version = history::version_text(one.version);
        if (version.empty()) continue;  // this owner lacks it: the digests show that
        auto& versions = state_[history::recorded_key(key).str()];
        const auto known = written_.find(one.value_hash);
        check::Held now(one.deleted ? history::Value() : history::Value(""), version);
        if (!one.deleted && known != written_.end()) now.value = *known->second;
        if (std::any_of(versions.begin(), versions.end(),
                        [&](const check::Held& h) { return h.version == now.version; }))
          continue;
        const bool is_known = one.deleted || known != written_.end();
        versions.push_back(std::move(now));
        if (!is_known && (is_list(key) || wanted.contains(history::recorded_key(key).view()))) to_read_.push_back(key);
      }
    }
    TRY(read_values());
    return std::move(state_);
  }

 private:
  bool is_list(const std::string& key) const { return lists_.contains(key) && lists_.at(key); }

  // The SDK records some values by their hash, and workloads do not.
  history::Text as_recorded(std::string_view value) const {
    const history::Text hash = history::recorded_value(value);
    return written_.contains(xxh3_64(hash)) ? hash : history::Text(value);
  }

  // The group may just be electing a leader, and the clients of most experiments repeat nothing.
  Result<void> read_values() {
    const Time deadline = system_.now() + election_limit;
    while (true) {
      TRY(read_once(std::exchange(to_read_, {})));
      if (to_read_.empty()) return {};
      if (system_.now() >= deadline) return rift::fail(Code::timeout, trouble_);
      system_.run_until(system_.now() + end_state_look_again);
    }
  }

  // Adds the keys that could not be read to to_read_.
  Result<void> read_once(const std::vector<std::string>& keys) {
    const std::vector<NodeId> nodes = system_.running();
    if (nodes.empty()) return rift::fail(Code::unreachable, "no node is running at the end of the experiment");
    for (std::size_t next = 0; next < keys.size() || open_ > 0;) {
      while (next < keys.size() && open_ < reads_open_max) ask(nodes[next % nodes.size()], keys[next]), ++next;
      system_.run_until(system_.now() + std::chrono::milliseconds(2));
    }
    return {};
  }

  void ask(NodeId node, const std::string& key) {
    caller::Operation request;
    request.keyspace = keyspace_;
    request.key = Bytes(key);
    request.deadline = read_timeout;
    if (is_list(key)) {  // GET cannot read a list of the Redis port
      request.verb = Verb::txn;
      request.operands.ensure().then_steps = {{.key = request.key}};
    }
    ++open_;
    system_.store().submit({.client = reader_client, .node = node, .request = std::move(request)},
                           [this, key](const Response& response, Time) {
                             --open_;
                             if (response.outcome != rift::Outcome::done) {
                               trouble_ = "final read of " + key + ": " + response.why;
                               to_read_.push_back(key);
                             }
                             if (is_list(key) && response.results && !response.results->items.empty())
                               state_[key].front().value = history::Text(response.results->items.front().value.view());
                             else if (response.found)
                               state_[history::recorded_key(key).str()].front().value =
                                   as_recorded(*history::value_in(response));
                           });
  }

  static constexpr std::uint64_t reader_client = 999'999;  // no load has so many
  RiftSystem& system_;
  const std::string& keyspace_;
  const std::map<std::string, bool> lists_;
  std::unordered_map<std::uint64_t, const history::Text*> written_;  // by hash
  check::FinalState state_;
  std::vector<std::string> to_read_;
  std::size_t open_ = 0;
  std::string trouble_;
};

Result<std::vector<check::LedgerRow>> read_ledgers(RiftSystem& system, const std::string& keyspace) {
  const auto held = [](const KeptVersion& kept) {
    check::Held version({}, history::version_text(kept.version));
    if (!kept.deleted) version.value = kept.omitted ? history::Text("(too large)") : history::Text(kept.value.view());
    return version;
  };
  std::map<std::pair<std::string, std::string>, check::LedgerRow> rows;  // by key and lost version
  for (const NodeId node : system.members()) {
    for (const ConcurrentLoss& loss : TRY(told_by(node, system.read_lost_write_log(node, keyspace)))) {
      check::LedgerRow& row = rows[{loss.key, history::version_text(loss.loser.version)}];
      if (row.told_by.empty())
        row = {.key = history::recorded_key(loss.key).str(), .loser = held(loss.loser), .winner = held(loss.winner)};
      row.told_by.push_back(node);
    }
  }
  std::vector<check::LedgerRow> list;
  list.reserve(rows.size());
  for (auto& [id, row] : rows) list.push_back(std::move(row));
  return list;
}

}  // namespace

bool is_moving(const topology::Keyspace& keyspace) {
  return std::ranges::any_of(keyspace.partitions, [](const auto& partition) { return !partition.next_owners.empty(); });
}

EndState read_end_state(RiftSystem& system, const std::string& keyspace, const history::History& history,
                        Duration limit) {
  EndState end;
  const auto note = [&](const Error& error) {
    if (end.trouble.empty()) end.trouble = fmt::format("{}: {}", to_string(error.code), error.detail);
  };
  Keys expiring, lasting;
  for (const auto& [key, operations] : check::by_key(history.operations, keyspace)) {
    const check::Model model = check::model_of(operations);
    if (model == check::Model::expiring || model == check::Model::lock) expiring.emplace(key);
    if (model != check::Model::expiring && model != check::Model::none) lasting.emplace(key);
  }
  const Time deadline = system.now() + limit;
  Result<Copies> copies = rift::fail(Code::not_ready, "no node was queried");
  while (true) {
    const auto map = system.keyspace(keyspace);
    end.owners = map ? most_owners(*map) : 0;
    copies = map ? read_copies(system, *map)
                 : Result<Copies>(rift::fail(Code::unknown_keyspace, "no node knows the keyspace " + keyspace));
    if (copies && map->mode == Mode::ap) fill_in_purged(*copies, expiring);
    if (copies) end.digests = digests_of(*copies, end.owners);
    if ((copies && !is_moving(*map) && check::digests_agree(end.digests)) || system.now() >= deadline) break;
    system.run_until(system.now() + end_state_look_again);
  }
  if (copies && keep_majority(*copies, end.digests)) {
    auto values = ValueReader(system, keyspace, history).read(*copies, lasting);
    values ? void(end.values = std::move(*values)) : note(values.error());
  } else if (!copies) {
    note(copies.error());
  }
  const auto map = system.keyspace(keyspace);
  if (map && map->mode == Mode::ap) {
    auto ledger = read_ledgers(system, keyspace);
    ledger ? void(end.ledger = std::move(*ledger)) : note(ledger.error());
  }
  return end;
}

}  // namespace rift::chaos::experiment
