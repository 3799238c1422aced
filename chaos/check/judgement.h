// The parts of judge() (row.h). Each measures or judges one side of a run and adds its findings to
// the Judgement. Internal to chaos/check.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "chaos/check/row.h"

namespace rift::chaos::check {

constexpr Duration replication_lag_max = std::chrono::seconds(2);  // of a healthy cluster

std::string show(const std::optional<Duration>& duration);  // "never" for none

// Collects the findings about a run. The gravest one decides the verdict.
class Judgement {
 public:
  Judgement(const Evidence& evidence, const RowFacts& facts)
      : why_inconclusive_(evidence.why_inconclusive), stall_(evidence.stall), is_cut_certain_(facts.bypass.empty()) {}

  template <class... Args>
  void add(Verdict verdict, bool is_bad, fmt::format_string<Args...> format, Args&&... args) {
    if (is_bad) notes_.emplace_back(verdict, fmt::format(format, std::forward<Args>(args)...));
  }
  template <class... Args>
  void fail_if(bool is_bad, fmt::format_string<Args...> format, Args&&... args) {
    add(Verdict::fail, is_bad, format, std::forward<Args>(args)...);
  }
  template <class... Args>
  void need(bool is_given, fmt::format_string<Args...> format, Args&&... args) {
    add(Verdict::inconclusive, !is_given, format, std::forward<Args>(args)...);
  }
  // A demand on how much is answered, and how soon. Missing it does not mean that an answer was
  // wrong.
  template <class... Args>
  void too_little_if(bool is_bad, fmt::format_string<Args...> format, Args&&... args) {
    missed_ += is_bad ? 1U : 0U;
    add(why_inconclusive_.empty() ? Verdict::fail : Verdict::inconclusive, is_bad, format, std::forward<Args>(args)...);
  }
  // A demand that a side refuses. A side that was not really cut off had no reason to.
  template <class... Args>
  void answered_if(bool is_bad, fmt::format_string<Args...> format, Args&&... args) {
    add(is_cut_certain_ ? Verdict::fail : Verdict::inconclusive, is_bad, format, std::forward<Args>(args)...);
  }
  // `idle` is a part of the time in which no client waited for a response.
  void within(const std::optional<Duration>& limit, const std::optional<Duration>& took, std::string_view what,
              Duration idle = {});
  void violation(Violation rule, std::uint64_t seen, std::string_view what);
  // Sets the verdict and the reasons.
  void conclude(Row& run, Verdict without_findings) const;

 private:
  std::size_t count(Verdict wanted) const;
  const std::string& why_inconclusive_;
  const Duration stall_;
  const bool is_cut_certain_;
  std::vector<std::pair<Verdict, std::string>> notes_;
  std::size_t missed_ = 0;  // demands on the service
};

// Its own level, or else that of the keyspace.
Level level_of(const Operation& op, const Evidence& evidence);
// Whether the operation needs only replicas in its own region.
bool is_local(const Operation& op, const Evidence& evidence);
bool needs_one_copy(const Operation& op, const Evidence& evidence);
// Whether an acknowledged write may be on a single disk.
bool may_have_one_copy(const Operation& op, const Evidence& evidence, const RowFacts& facts);
// Returns nothing unless the keyspace is ap, and its levels had to overlap in this run.
std::optional<OverlapRules> overlap_rules(const Evidence& evidence, const RowFacts& facts);
VisibilityReport check_visibility(const Evidence& evidence, const RowFacts& facts, const Demands& demands);
// The reads that check_bounded_reads() judges.
std::vector<const Operation*> judged_bounded_reads(std::span<const Operation> operations, std::string_view keyspace);
// Turns each Violation::promised into forbidden or ignored.
Demands demands_in_force(Demands demands, const Evidence& evidence, const RowFacts& facts);
// Reads at level one may be stale. All other operations must still have one order.
void judge_without_weak_reads(Judgement& judgement, const Evidence& evidence, const RowFacts& facts);

// Takes the measures of the row that measure() does not have.
void measure_row(Row& run, const Evidence& evidence, const Demands& demands);
// Reads come before writes. Each level lists the regions in their order, and then all clients.
std::vector<RegionFigures> measure_regions(const Evidence& evidence, const Measured& measured);
// The longest time within this period in which no request was open.
Duration longest_idle(const Evidence& evidence, Time from, Time to);
// After the heal, all nodes as one side.
SideAvailability measure_healed(const Evidence& evidence, const RowFacts& facts);

void judge_answers(Judgement& judgement, const Row& run, const Evidence& evidence, const RowFacts& facts,
                   const Demands& demands);
void judge_sides(Judgement& judgement, Row& run, const Evidence& evidence, const RowFacts& facts,
                 const Demands& demands);

}  // namespace rift::chaos::check
