#include "cp/storage/start.h"

#include "cp/repair/repair_requests.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

Result<Start> load_all(Space space, Health health, const Options& options, Turn& turn) {
  auto found = TRY(recover(space, turn));
  auto applier = TRY(load_applier(space, options.dedup, turn));
  return Start{.found = std::move(found), .applier = std::move(applier), .health = health};
}

// The start of a replica whose records cannot be read. Its state is empty, because nothing is ever
// stored under generation_max. It keeps the stored term, if that can be read, so that it does not
// fall back to an earlier one.
Result<Start> begin_with_nothing(Space space, const Options& options, Turn& turn) {
  auto applier =
      TRY(load_applier({.partition = space.partition, .generation = Generation(generation_max)}, options.dedup, turn));
  Recovered nothing;
  const auto stored = TRY(turn.get(env::Table::meta, wire::partition_meta_key(space.partition, "hard_state")));
  const auto term = stored ? wire::decode_hard_state(*stored) : Result<raft::HardState>(raft::HardState{});
  if (term) nothing.raft.hard_state = *term;
  return Start{.found = std::move(nothing), .applier = std::move(applier), .health = Health::recovering};
}

bool others_can_restore(Space space, const Options& options, Turn& turn) {
  const auto known = newest_config(space, turn);
  std::vector<NodeId> helpers;
  if (options.view && options.view->catalog) helpers = owners_of(options.partition, *options.view->catalog);
  std::erase(helpers, options.self);
  return others_can_decide(known && *known ? &(**known).config : nullptr, helpers, options.self);
}

}  // namespace

Result<Start> load_start(Space space, const Options& options, Turn& turn) {
  const Health health = TRY(read_health(space.partition, turn));
  auto start = load_all(space, health, options, turn);
  const auto durable = TRY(read_unreadable(space.partition, turn));
  if (start && durable && start->found.raft.last_index >= *durable) {
    MARK(turn.recorder(), "cp.log_readable_again");
    start->health = Health::quarantined;
    start->checks_state = true;
    put_unreadable(space.partition, start->health, LogIndex(0), turn);
  }
  if (start || start.error().code != Code::corruption || !others_can_restore(space, options, turn)) return start;
  LOG_ERROR(turn.log(), "cp.forgetful",
            "group={}: {}; the replica neither votes nor serves requests until it receives a snapshot", options.name,
            start.error().detail);
  TRY(put_gave_up(space.partition, LogIndex(0), turn));
  return begin_with_nothing(space, options, turn);
}

}  // namespace rift::cp
