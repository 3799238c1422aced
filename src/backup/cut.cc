#include "backup/cut.h"

#include <algorithm>

#include "backup/node_dump.h"

namespace rift::backup {
namespace {

// Each attempt renews the pause. It lasts this long only if the client dies.
constexpr Duration cut_pause = std::chrono::seconds(5);
// By then each attempt that was open at the start of a pause has ended: it may hold its locks for
// 8 s, and recovery needs the rest. A pause that brings no cut ends, so that transactions go on.
constexpr Duration cut_drain_time = std::chrono::seconds(12);
// For a member that does not hear of the pause, waiting longer is of no use. These pauses double.
constexpr Duration cut_short_pause = std::chrono::seconds(1);
constexpr Duration cut_rest = std::chrono::seconds(1);
constexpr Duration cut_poll_min = std::chrono::milliseconds(2);
constexpr Duration cut_poll_max = std::chrono::milliseconds(100);

bool is_lasting(const Error& error) { return error.code == Code::denied || error.code == Code::corruption; }

}  // namespace

// Two backups with the same holder could fail, but neither would read a wrong state.
Cut::Cut(Nodes& nodes, const topology::Keyspace& keyspace)
    : nodes_(nodes),
      keyspace_(keyspace),
      holder_(static_cast<std::uint64_t>(nodes.now().time_since_epoch().count()) | 1U) {}

Cut::~Cut() {
  if (!pins_.empty()) tell_members(DumpAction::release);
}

Result<std::unique_ptr<Cut>> Cut::take(Nodes& nodes, const topology::Keyspace& keyspace, Duration limit) {
  auto cut = std::make_unique<Cut>(nodes, keyspace);
  if (cut->is_needed()) TRY(cut->pin_within(limit));
  return cut;
}

// Finds missing quorums and silent members first, so that no pause has to wait for them.
Result<void> Cut::pin_within(Duration limit) {
  const Time end = nodes_.now() + limit;
  for (Duration short_pause = cut_short_pause;; short_pause *= 2) {
    TRY(read_barriers());
    members_.clear();
    const auto catalog = nodes_.catalog();
    for (const auto& [node, member] : catalog->members) members_.push_back(member);
    tell_members(DumpAction::keep);
    if (has_older_member_) return {};  // then no transaction spans partitions, which read() checks
    const Duration pause = members_.size() == catalog->members.size() ? cut_drain_time : short_pause;
    const std::vector<topology::Member> asked = members_;
    auto pinned = pin_during_pause(std::min(nodes_.now() + pause, end));
    members_ = asked;  // one that has not answered in time may have paused all the same
    tell_members(DumpAction::pause);
    if (pinned) return {};
    tell_members(DumpAction::release);
    if (is_lasting(pinned.error()) || nodes_.now() + 2 * cut_rest > end) return pinned;
    nodes_.wait(cut_rest);
  }
}

Result<void> Cut::read_barriers() {
  std::vector<caller::Operation> reads;
  reads.reserve(keyspace_.partitions.size());
  for (const topology::Partition& partition : keyspace_.partitions) reads.push_back(barrier_read(keyspace_, partition));
  auto read = nodes_.execute(std::move(reads));
  if (!read) return read_barriers_in_turn();
  barriers_ = std::move(*read);
  return {};
}

// Unlike reads at once, these fit a low rate limit, and name the partition that fails.
Result<void> Cut::read_barriers_in_turn() {
  barriers_.clear();
  for (const topology::Partition& partition : keyspace_.partitions) {
    auto read = nodes_.execute({barrier_read(keyspace_, partition)});
    if (!read) return failure_in(keyspace_, partition, read.error());
    barriers_.push_back(std::move(read->front()));
  }
  return {};
}

// The last attempt begins after `end`, however long each one takes.
Result<void> Cut::pin_during_pause(Time end) {
  for (Duration poll = cut_poll_min;; poll = std::min(2 * poll, cut_poll_max)) {
    const bool is_last = nodes_.now() >= end;
    tell_members(DumpAction::pause, cut_pause);
    auto pinned = pin_once();
    if (pinned || pinned.error().code != Code::not_ready || is_last) return pinned;
    nodes_.wait(poll);
  }
}

Result<void> Cut::pin_once() {
  const std::vector<Source> before = TRY(ask_partitions(DumpAction::probe));
  TRY(read_barriers());
  kept_at_ = nodes_.now();
  std::vector<Source> pins = TRY(ask_partitions(DumpAction::pin));
  for (std::size_t i = 0; i < pins.size(); ++i) {
    if (pins[i].position.txn_commits == before[i].position.txn_commits) continue;
    return failure_in(keyspace_, keyspace_.partitions[i],
                      {Code::not_ready,
                       "transactions across partitions did not pause; check that this machine reaches every member"});
  }
  pins_ = std::move(pins);
  return {};
}

// Finds an up-to-date replica of each partition. Fails if one has a write intent.
Result<std::vector<Cut::Source>> Cut::ask_partitions(DumpAction action) {
  const auto& partitions = keyspace_.partitions;
  std::vector<Source> found(partitions.size());
  std::vector<std::optional<Error>> errors(partitions.size());
  for (std::size_t round = 0; std::ranges::count(found, NodeId(), &Source::node) > 0; ++round) {
    std::vector<DumpCall> calls;
    std::vector<std::size_t> asked;
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (found[i].node != NodeId()) continue;
      const std::vector<NodeId> sources = sources_after(barriers_[i], partitions[i]);
      if (round == sources.size())
        return failure_in(keyspace_, partitions[i],
                          errors[i].value_or(Error{Code::unreachable, "no replica is reachable"}));
      const auto member = std::ranges::find(members_, sources[round], &topology::Member::node);
      if (member == members_.end()) continue;
      calls.push_back(
          {*member, {.keyspace = keyspace_.name, .partition = partitions[i].id, .action = action, .holder = holder_}});
      asked.push_back(i);
    }
    const auto pages = nodes_.dump_all(calls);
    for (std::size_t call = 0; call < calls.size(); ++call) {
      const std::size_t i = asked[call];
      const NodeId node = calls[call].member.node;
      if (const auto& page = pages[call]; page && page->position && has_reached(*page, barriers_[i])) {
        if (page->position->write_intent != LogIndex())
          return failure_in(keyspace_, partitions[i], open_intent_error(keyspace_, *page->position));
        found[i] = {.node = node, .dump = page->dump, .position = *page->position};
      } else if (!errors[i]) {
        errors[i] = page ? Error{Code::not_ready, to_string(node) + " lags behind"}
                         : Error{page.error().code, to_string(node) + ": " + page.error().detail};
      }
    }
  }
  return found;
}

// A node of an earlier release misses the partition, and so begins no dump.
void Cut::tell_members(DumpAction action, Duration pause) {
  std::vector<DumpCall> calls;
  calls.reserve(members_.size());
  for (const topology::Member& member : members_)
    calls.push_back(
        {member, {.keyspace = keyspace_.name, .partition = {}, .action = action, .holder = holder_, .pause = pause}});
  const auto pages = nodes_.dump_all(calls);
  members_.clear();
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const Code code = pages[i] ? Code::ok : pages[i].error().code;
    has_older_member_ = has_older_member_ || code == Code::wrong_node;
    const bool has_pin = std::ranges::count(pins_, calls[i].member.node, &Source::node) > 0;
    if (has_pin || (code != Code::unreachable && code != Code::timeout)) members_.push_back(calls[i].member);
  }
}

void Cut::keep_alive() {
  if (pins_.empty() || nodes_.now() - kept_at_ < keep_alive_interval) return;
  tell_members(DumpAction::keep);
  kept_at_ = nodes_.now();
}

Result<LiveRecords> Cut::read(const topology::Partition& partition) {
  if (!is_needed()) return read_live(nodes_, keyspace_, partition);
  Source pin;
  Result<std::shared_ptr<NodeDump>> dump = fail(Code::not_ready, "a member ran an earlier release");
  if (!pins_.empty()) {
    const auto& all = keyspace_.partitions;
    pin = pins_.at(
        static_cast<std::size_t>(std::ranges::find(all, partition.id, &topology::Partition::id) - all.begin()));
    dump = NodeDump::begin(*nodes_.catalog(), pin.node,
                           {.keyspace = keyspace_.name, .partition = partition.id, .dump = pin.dump}, nodes_);
  }
  if (!dump) {
    // A later state fits too, if it holds the same transactions.
    const Error lost = dump.error();
    keep_alive();
    dump = begin_current_dump(nodes_, keyspace_, partition);
    if (dump && (*dump)->position().txn_commits != pin.position.txn_commits)
      dump = fail(lost.code,
                  lost.detail + ", and transactions across partitions have written since; run the command again");
  }
  if (!dump) return failure_in(keyspace_, partition, dump.error());
  return LiveRecords{.records = [this, open = *dump] { return open->next([this] { keep_alive(); }); },
                     .revision = (*dump)->revision()};
}

}  // namespace rift::backup
