#include "chaos/lab/sim/split_vote.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

// Each candidate must win the pre-vote without the other candidate and the leader.
constexpr std::size_t split_voters_min = 5;
// For the last entries of the leader to reach the disks. Their sync restarts the timers.
constexpr Duration append_drain_time = std::chrono::milliseconds(50);
// Longer than a node needs for the requests that have queued during its pause.
constexpr Duration delay_between_groups = std::chrono::milliseconds(60);
// Longer than the round trip of a pre-vote to the other group.
constexpr Duration delay_between_candidates = 3 * delay_between_groups;

}  // namespace

Result<NodeId> SplitVote::healthy_leader(const std::map<NodeId, NodeStatus>& statuses) const {
  if (!injector_.situation().is_whole())
    return fail(Code::invalid, "a split vote starts from a healthy cluster; heal everything first");
  const RaftEvents::State& first = events_.state(group_.voters().front());
  for (const NodeId node : group_.voters()) {
    const RaftEvents::State& state = events_.state(node);
    const bool follows = state.is_up && state.leader != NodeId() && state.leader == first.leader;
    if (!follows || statuses.at(node).reachable.size() < statuses.size())
      return fail(Code::not_ready, "the nodes are still reconnecting or electing a leader; let a second pass first");
  }
  return first.leader;
}

Result<void> SplitVote::begin(const std::map<NodeId, NodeStatus>& statuses) {
  if (group_.voters().size() < split_voters_min)
    return fail(Code::invalid, "a split vote needs five replicas: with fewer, the pre-vote leaves only one candidate");
  if (!injector_.situation().geography.empty())
    return fail(Code::invalid, "a split vote needs links of equal speed; use a cluster without regions");
  const NodeId leader = TRY(healthy_leader(statuses));
  followers_ = group_.voters();
  std::erase(followers_, leader);
  TRY(inject(fault::Cut{.groups = {{leader}, followers_}}));
  TRY(injector_.begin(fault::Kill{{leader}}));
  enter(Phase::killed,
        fmt::format("The lab cuts off and kills the leader {}, so the others notice only by their timers.",
                    to_string(leader)));
  return {};
}

void SplitVote::tick() {
  if (phase_ == Phase::idle) return;
  if (injector_.situation() == expected_ && go_on()) return;
  end_faults(std::vector(own_));
  phase_ = Phase::idle;
}

Result<void> SplitVote::go_on() {
  const auto has_run_out = [this](NodeId node) { return group_.timer(node) == Duration::zero(); };
  if (phase_ == Phase::killed && now_() - entered_ >= append_drain_time) return pause();
  if (phase_ == Phase::paused && std::ranges::all_of(followers_, has_run_out)) return resume();
  if (phase_ != Phase::resumed) return {};
  end_faults(std::vector(own_));
  enter(Phase::idle, {});
  return {};
}

Result<void> SplitVote::pause() {
  TRY(inject(fault::Pause{followers_}));
  enter(Phase::paused,
        fmt::format("The lab pauses {} until all their timers have run out.", report::listed(followers_)));
  return {};
}

// The order is that in which pre-candidates give way, so each group follows its first node.
Result<void> SplitVote::resume() {
  std::ranges::stable_sort(followers_, std::greater(), [this](NodeId node) { return events_.state(node).last; });
  std::array<fault::Nodes, 2> groups;
  for (std::size_t i = 0; i < followers_.size(); ++i) groups.at(i % 2).push_back(followers_[i]);
  const std::vector<Trouble> cut_and_pauses = own_;
  for (const NodeId one : groups[0]) {
    for (const NodeId other : groups[1]) {
      const bool are_candidates = one == groups[0].front() && other == groups[1].front();
      TRY(inject(fault::Delay{.links = {{one, other}, {other, one}},
                              .delay = are_candidates ? delay_between_candidates : delay_between_groups}));
    }
  }
  end_faults(cut_and_pauses);
  enter(Phase::resumed, fmt::format("The lab resumes them together. For a moment it slows the links from {} to {}, or "
                                    "the pre-vote would leave only one candidate.",
                                    report::listed(groups[0]), report::listed(groups[1])));
  return {};
}

Result<void> SplitVote::inject(const fault::Fault& fault) {
  const std::vector<Trouble>& all = injector_.situation().troubles;
  const auto before = std::ssize(all);
  const auto begun = injector_.begin(fault);
  own_.insert(own_.end(), all.begin() + before, all.end());
  TRY(begun);
  return {};
}

void SplitVote::end_faults(const std::vector<Trouble>& troubles) {
  for (const Trouble& trouble : troubles) {
    (void)injector_.end(trouble);  // cannot fail in the simulator
    std::erase(own_, trouble);
  }
}

void SplitVote::enter(Phase phase, std::string words) {
  phase_ = phase;
  entered_ = now_();
  expected_ = injector_.situation();
  events_.note_situation(expected_, std::move(words), entered_);
}

}  // namespace rift::chaos::lab
