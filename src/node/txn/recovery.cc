#include "node/txn/recovery.h"

#include "node/map/replica_factory.h"

namespace rift::node {

void TxnRecovery::tick(const topology::Catalog& catalog) {
  const Time now = shared_.loop.now().steady;
  std::set<Task> overdue;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (keyspace.mode != Mode::cp) continue;
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!shared_.loop.is_awake(partition.id)) continue;  // a sleeper has no open transaction
      for (const wire::TxnRecord* record : overdue_transactions(*shared_.loop.replica(partition.id), now)) {
        const Task task(partition.id, record->id);
        overdue.insert(task);
        if (!running_.insert(task).second) continue;
        const bool is_intent = record->kind == wire::TxnRecord::Kind::intent;
        is_intent ? end_intent(name, task, *record) : deliver_decision(name, task, *record);
      }
    }
  }
  std::erase_if(delivered_, [&](const auto& known) { return !overdue.contains(known.first); });
}

// Short, because a call into a network partition delays the next one.
Time TxnRecovery::deadline() const { return shared_.loop.now().steady + 2 * txn_patience + 4 * shared_.round_trip; }

void TxnRecovery::end_intent(const std::string& keyspace, const Task& task, const wire::TxnRecord& intent) {
  const auto finish = [this, keyspace, task, bytes = wire::write_bytes_of(intent.part)](const Response& response) {
    auto decision = reply_in(response);
    if (!decision) return static_cast<void>(running_.erase(task));
    shared_.counters.add(NodeCounter::txn_recovered);
    shared_.calls.send({.keyspace = keyspace,
                        .partition = task.first,
                        .message = {.phase = wire::TxnPhase::finish,
                                    .id = task.second,
                                    .branch = decision->branch,
                                    .participants = std::move(decision->participants),
                                    .write_bytes = bytes},
                        .deadline = deadline()},
                       [this, task](const Response&) { running_.erase(task); });
  };
  shared_.calls.send({.keyspace = keyspace,
                      .partition = intent.home,
                      .message = {.phase = wire::TxnPhase::inquire,
                                  .id = intent.id,
                                  .participants = {{.partition = task.first, .index = intent.index}}},
                      .deadline = deadline()},
                     finish);
}

// One writer after the other, so that one without a quorum does not fill the logs of the rest with
// repetitions: they ask for themselves. The next try begins at the writer that has failed.
void TxnRecovery::deliver_decision(const std::string& keyspace, const Task& task, const wire::TxnRecord& decision) {
  std::size_t& next = delivered_[task];
  const auto& all = decision.participants;
  while (next < all.size() && (!all[next].writes() || all[next].partition == decision.home)) ++next;
  if (next >= all.size()) {
    running_.erase(task);
    return shared_.calls.forget(keyspace, decision.home, decision.id);
  }
  shared_.calls.send({.keyspace = keyspace,
                      .partition = all[next].partition,
                      .message = {.phase = wire::TxnPhase::finish,
                                  .id = decision.id,
                                  .branch = decision.branch,
                                  .participants = all,
                                  .write_bytes = limits::entry_bytes_soft},
                      .deadline = deadline()},
                     [this, keyspace, task, decision, asked = next](const Response& response) {
                       if (!reply_in(response)) return static_cast<void>(running_.erase(task));
                       delivered_[task] = asked + 1;
                       deliver_decision(keyspace, task, decision);
                     });
}

}  // namespace rift::node
