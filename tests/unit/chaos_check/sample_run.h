// A small run with a cut, for the tests of judge(). All is as the default demands want it.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"
#include "chaos/check/row.h"

namespace rift::chaos::check {

constexpr std::int64_t cut_ms = 5'000;
constexpr std::int64_t heal_ms = 25'000;
constexpr std::int64_t end_ms = 35'000;
constexpr std::int64_t step_ms = 40;

// Node 1 is on the majority side and only writes. Node 2 is alone and only reads. They use
// different keys, so no read is stale.
class Sample {
 public:
  Sample() {
    std::uint64_t revision = 0;
    for (std::int64_t at = 0; at < end_ms; at += step_ms) {
      const std::string key = "k" + std::to_string(at / step_ms % 25);
      Operation put = write("v" + std::to_string(at), {at, at + 5}, 1);
      put.key = key;
      put.revision = ++revision;
      put.version = std::to_string(revision);
      operations.push_back(put);
      Operation refused = read(std::nullopt, {at + 1, at + 6}, 2);
      refused.key = key;
      refused.outcome = Outcome::not_done;
      refused.code = Code::no_leader;
      const bool is_cut = at >= cut_ms && at < heal_ms;
      if (!is_cut) {
        refused = read(put.value, {at + 6, at + 8}, 2);
        refused.key = key;
        refused.version = put.version;
      }
      refused.client = 2;
      operations.push_back(refused);
      (*last)[key] = {Held(put.value, put.version)};
    }
    for (std::size_t i = 0; i < operations.size(); ++i) operations[i].index = i;
    demands.majority.reads = Service::any;  // node 1 only writes
    demands.minority = {.reads = Service::none, .writes = Service::none};
  }

  Row judge() const { return check::judge(evidence(), facts, demands); }
  Evidence evidence() const {
    Evidence evidence;
    evidence.keyspace = "bank";
    evidence.mode = mode;
    evidence.atomic = atomic;
    evidence.samples = samples;
    evidence.operations = operations;
    evidence.timeline = {.start = at_ms(0),
                         .cut = at_ms(cut_ms),
                         .heal = at_ms(heal_ms),
                         .end = at_ms(end_ms),
                         .changes = {},
                         .majority = {NodeId(1)},
                         .minority = {NodeId(2)}};
    LinkProof link;
    link.from = NodeId(1);
    link.to = NodeId(2);
    link.connections = proof;
    evidence.links = {link};
    evidence.final_state = last;
    evidence.owners = 2;
    evidence.digests = digests;
    evidence.ledger = ledger;
    evidence.why_inconclusive = why_inconclusive;
    evidence.trouble = trouble;
    return evidence;
  }
  Operation& first(Kind kind, std::int64_t from) {
    return *std::find_if(operations.begin(), operations.end(),
                         [&](const Operation& op) { return op.kind == kind && op.scheduled >= at_ms(from); });
  }
  // The write that left the final value of the key.
  Operation& last_write(const std::string& key) {
    return *std::find_if(operations.rbegin(), operations.rend(),
                         [&](const Operation& op) { return op.kind == Kind::write && op.key == key; });
  }
  // Nobody answers the operations of node 1 that were due in this time.
  void silence(std::int64_t from, std::int64_t to) {
    for (Operation& op : operations) {
      if (op.node != NodeId(1) || op.scheduled < at_ms(from) || op.scheduled >= at_ms(to)) continue;
      op.outcome = Outcome::not_done;
      op.code = Code::no_leader;
      op.revision = 0;
      op.version = {};
    }
  }

  std::vector<Operation> operations;
  std::optional<FinalState> last{std::in_place};
  RowFacts facts;
  Demands demands;
  Mode mode = Mode::cp;
  bool atomic = false;
  std::vector<VersionSample> samples;
  std::uint64_t proof = 1;
  std::vector<std::string> digests = {"same", "same"};
  std::optional<std::vector<LedgerRow>> ledger{std::in_place};
  std::string why_inconclusive;
  std::string trouble;
};

inline void expect(const Row& run, Verdict verdict, const std::string& reason) {
  EXPECT_EQ(to_string(run.verdict), to_string(verdict));
  EXPECT_THAT(run.reasons, ::testing::Contains(::testing::HasSubstr(reason)));
}

// The sample with the versions of an ap keyspace.
inline Sample ap_sample() {
  Sample run;
  run.mode = Mode::ap;
  const auto version_of = [](const Text& revision) {
    return revision.empty() ? std::string() : fmt::format("{:x}.1.7.{}", std::stoull(revision.str()), revision.view());
  };
  for (Operation& op : run.operations) {
    op.version = version_of(op.version);
    op.revision = 0;
  }
  for (auto& [key, held] : *run.last) held.front().version = version_of(held.front().version);
  return run;
}

}  // namespace rift::chaos::check
