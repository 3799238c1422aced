#include "backup/torn.h"

#include <algorithm>
#include <map>
#include <set>

#include "backup/node_dump.h"

namespace rift::backup {
namespace {

constexpr Duration torn_poll = std::chrono::milliseconds(200);
// Also after the limit, so that the intents of running clients can end.
constexpr Duration torn_wait_min = std::chrono::seconds(2);

class TornSearch {
 public:
  TornSearch(Nodes& nodes, const topology::Keyspace& keyspace) : nodes_(nodes), keyspace_(keyspace) {}

  TornReport run(Time end) {
    report_.keyspace = keyspace_.name;
    for (const topology::Partition& partition : keyspace_.partitions) {
      Evidence& evidence = evidence_[partition.id];
      evidence.name = topology::partition_name(keyspace_, partition);
      if (const auto read = examine(partition, evidence, std::max(end, nodes_.now() + torn_wait_min)); !read)
        report_.unchecked.push_back({.partition = evidence.name, .why = read.error().detail});
    }
    for (const auto& [id, txn] : partial_) judge(id, txn);
    return std::move(report_);
  }

 private:
  using State = TornTransaction::State;
  // A partition has an intent or a commit record for each committed transaction that it prepared
  // from `first` to `last`. A quorum recovery moves `last` beyond all lost entries.
  struct Evidence {
    std::string name{};
    LogIndex first{};
    LogIndex last{};  // 0: not read
    std::set<wire::TxnId> intents{};
  };
  struct Partial {
    std::size_t writer_count = 0;
    std::map<PartitionId, wire::TxnParticipant> writers{};  // those that a record names
    std::vector<PartitionId> applied{};
  };

  Result<std::shared_ptr<NodeDump>> await_dump(const topology::Partition& partition, DumpAction action, Time end) {
    for (;; nodes_.wait(torn_poll)) {
      auto dump = begin_current_dump(nodes_, keyspace_, partition, action);
      if (dump && !(*dump)->page().position) return fail(Code::unsupported, "its node runs an earlier release");
      if (dump || dump.error().code == Code::denied || nodes_.now() >= end) return dump;
    }
  }

  // Returns the index up to which intents should have ended. Later ones are of running clients.
  Result<LogIndex> await_intents(const topology::Partition& partition, Time end) {
    std::optional<LogIndex> begun;
    for (;; nodes_.wait(torn_poll)) {
      const DumpPosition position = TRY(await_dump(partition, DumpAction::probe, end))->position();
      if (!begun) begun = position.index;
      if (nodes_.now() >= end || !has_intent_up_to(*begun, position)) return *begun;
    }
  }

  static bool has_intent_up_to(LogIndex index, const DumpPosition& position) {
    return position.write_intent != LogIndex() && position.write_intent <= index;
  }

  Result<void> examine(const topology::Partition& partition, Evidence& evidence, Time end) {
    const LogIndex begun = TRY(await_intents(partition, end));
    const auto dump = TRY(await_dump(partition, DumpAction::read_transactions, end));
    const DumpPosition position = dump->position();
    LogIndex oldest = position.index;
    std::uint64_t commits = 0;
    while (const auto record = TRY(dump->next())) {
      const wire::TxnRecord txn = TRY(wire::decode_txn_record(record->state));
      if (txn.kind == wire::TxnRecord::Kind::intent) evidence.intents.insert(txn.id);
      if (txn.kind != wire::TxnRecord::Kind::commit) continue;
      ++commits;
      oldest = std::min(oldest, txn.index);
      note_commit(partition.id, txn);
    }
    const std::uint64_t kept =
        std::min<std::uint64_t>(position.txn_commits - position.txn_records_dropped, wire::txn_commits_kept);
    if (commits < kept)
      return fail(Code::corruption, "it has lost commit records to corruption, so a missing one proves nothing");
    evidence.last = position.index;
    if (position.txn_commits > kept) {
      evidence.first = position.txn_records_dropped > 0 ? position.txn_dropped_index : oldest;
      report_.truncated.push_back(evidence.name);
    }
    if (has_intent_up_to(begun, position)) return Failed(open_intent_error(keyspace_, position));
    return {};
  }

  void note_commit(PartitionId partition, const wire::TxnRecord& commit) {
    Partial& txn = partial_[commit.id];
    txn.writer_count = std::max(commit.writers, wire::count_writers(commit.participants));
    for (const wire::TxnParticipant& one : commit.participants) {
      if (one.writes()) txn.writers.try_emplace(one.partition, one);
    }
    txn.applied.push_back(partition);
    if (txn.applied.size() < txn.writer_count) return;
    ++report_.whole;
    partial_.erase(commit.id);
  }

  void judge(const wire::TxnId& id, const Partial& txn) {
    TornTransaction torn{.id = id, .unnamed = txn.writer_count - std::min(txn.writer_count, txn.writers.size())};
    torn.writes.reserve(txn.writers.size());
    for (const auto& [partition, writer] : txn.writers) {
      const Evidence& evidence = evidence_[partition];
      const bool has_ended =
          evidence.first <= writer.index && writer.index <= evidence.last && !evidence.intents.contains(id);
      State state = has_ended ? State::not_applied : State::unknown;
      if (std::ranges::count(txn.applied, partition) > 0) state = State::applied;
      torn.writes.push_back({.partition = evidence.name, .key = writer.key, .state = state});
    }
    if (std::ranges::count(torn.writes, State::not_applied, &TornTransaction::Write::state) > 0)
      report_.torn.push_back(std::move(torn));
  }

  Nodes& nodes_;
  const topology::Keyspace& keyspace_;
  std::map<PartitionId, Evidence> evidence_;
  std::map<wire::TxnId, Partial> partial_;  // those of which a commit record has not been seen
  TornReport report_;
};

}  // namespace

TornReport find_torn(Nodes& nodes, const topology::Keyspace& keyspace, Duration limit) {
  return TornSearch(nodes, keyspace).run(nodes.now() + limit);
}

}  // namespace rift::backup
