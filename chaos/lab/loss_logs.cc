#include "chaos/lab/loss_logs.h"

#include <algorithm>

namespace rift::chaos::lab {

bool LossLogs::catch_up(const Scene& scene) {
  bool is_complete = true;
  for (const auto& [node, status] : scene.statuses) {
    Progress wanted{0, scene.healed};
    for (const ReplicaStatus& replica : status.replicas) wanted.first += replica[Counter::concurrent_losses];
    for (const topology::KeyspaceSpec& keyspace : scene.keyspaces) {
      if (keyspace.mode == Mode::cp) continue;
      Log& log = logs_[{keyspace.name, node}];
      if (log.read != wanted && !std::exchange(log.is_reading, true)) {
        if (std::exchange(log.began, scene.now) <= unordered_until_) log.cursor.clear();
        read_from({keyspace.name, node}, std::string(log.cursor), wanted);
      }
      is_complete = is_complete && log.read == wanted;
    }
  }
  return is_complete;
}

// The rows of a clock that was ahead stay last until the true time has passed their dates.
void LossLogs::note_clocks(const Situation& ended, Time now) {
  for (const Trouble& trouble : ended.troubles) {
    if (const auto* clock = std::get_if<fault::StepClock>(&trouble.fault))
      unordered_until_ = std::max(unordered_until_, now + std::max<Duration>(clock->by, Duration::zero()));
  }
}

void LossLogs::read_from(const Lanes::Row& row, const std::string& cursor, Progress wanted) {
  read_(row, cursor, [=, this](const Result<LossPage>& page) {
    Log& log = logs_.at(row);
    log.is_reading = page && !page->next.empty();
    if (!page) return;
    if (!page->losses.empty()) log.cursor = cursor;
    for (const ConcurrentLoss& loss : page->losses) on_loss_(row.first, loss);
    if (log.is_reading) return read_from(row, page->next, wanted);
    log.read = wanted;
  });
}

}  // namespace rift::chaos::lab
