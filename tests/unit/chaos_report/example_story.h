// An invented run for the tests of the reports: 35 s, five nodes, and a cut from 5 s to 25 s with
// the leader n1 on the minority side. Milk is lost from cart 7, and a value from the register k7.
#pragma once

#include "base/rng.h"
#include "chaos/report/story.h"

namespace rift::chaos::report {

inline Time at_ms(std::int64_t milliseconds) { return Time(Duration(milliseconds * 1'000'000)); }

inline check::Timeline example_timeline() {
  return {.start = at_ms(0),
          .cut = at_ms(5012),
          .heal = at_ms(25020),
          .end = at_ms(35000),
          .majority = {NodeId(2), NodeId(3), NodeId(5)},
          .minority = {NodeId(1), NodeId(4)}};
}

inline check::History example_history() {
  check::History history;
  Rng rng(3);
  const check::Timeline timeline = example_timeline();
  for (std::int64_t now = 0; now < 35000; now += 25) {
    for (NodeId node : timeline.nodes()) {
      for (const char* keyspace : {"bank", "carts"}) {
        check::Operation op;
        op.index = history.operations.size() * 2;
        op.keyspace = keyspace;
        op.node = node;
        op.kind = rng.chance(0.5) ? check::Kind::read : check::Kind::write;
        op.key = "k";
        op.value = "v";
        op.scheduled = op.invoke = at_ms(now);
        op.complete = at_ms(now + 2);
        op.outcome = Outcome::done;
        const bool is_cut = timeline.is_cut_at(op.scheduled) && std::string_view(keyspace) == "bank";
        const bool is_refused = timeline.side_of(node) == check::Side::minority
                                    ? is_cut || (now >= 25000 && now < 25400)
                                    : is_cut && now < 6100;
        if (is_refused && std::string_view(keyspace) == "bank")
          op.outcome = Outcome::not_done, op.code = Code::no_leader;
        if (rng.chance(0.0004)) op.outcome = Outcome::unknown, op.code = Code::timeout;
        history.operations.push_back(op);
      }
    }
  }
  history.faults.push_back({.at = at_ms(0), .name = "leader", .keyspace = "bank", .node = NodeId(1)});
  history.faults.push_back({.at = at_ms(5012), .name = "cut"});
  history.faults.push_back({.at = at_ms(6080), .name = "leader", .keyspace = "bank", .node = NodeId(3)});
  return history;
}

constexpr std::uint64_t milk_index = 100'000;  // behind those of example_history()

// The operations behind the losses. Their node, kind, key, value and end are all that matters.
inline std::vector<check::Operation> example_losses() {
  using check::Kind;
  const auto op = [](std::uint64_t number, std::uint32_t node, Kind kind, const char* key, const char* value,
                     std::int64_t end) {
    check::Operation made;
    made.index = milk_index + 2 * number;
    made.keyspace = "carts";
    made.node = NodeId(node);
    made.client = node;
    made.kind = kind;
    made.key = key;
    made.value = value;
    made.version = "1a2aa1fe1b70000." + std::to_string(node) + ".1d0c83f41." + std::to_string(number);
    made.scheduled = made.invoke = at_ms(end - 3);
    made.complete = at_ms(end);
    made.outcome = Outcome::done;
    return made;
  };
  return {op(0, 1, Kind::add, "cart:7", "milk.7.31", 8200), op(1, 5, Kind::add, "cart:7", "tea.9.12", 11400),
          op(2, 2, Kind::read, "cart:7", "bread.2.5 tea.9.12", 12000), op(3, 1, Kind::write, "k7", "c1,4", 9000),
          op(4, 3, Kind::write, "k7", "c3,8", 10500)};
}

inline check::Row example_row(Mode mode) {
  check::Row row;
  row.id = "T1";
  row.mode = mode;
  row.keyspace = mode == Mode::cp ? "bank" : "carts";
  check::Measured& m = row.measured;
  m.linearizability.operations = 14000;
  m.coverage.checked = m.coverage.outcomes.ok = 14000;
  m.staleness.reads = m.lost.judged = 7000;
  m.contended_keys = 40;
  m.fault_proof = 14;
  m.has_final_state = true;
  m.has_digests = m.digests_equal = true;
  m.convergence.took = std::chrono::milliseconds(mode == Mode::cp ? 200 : 900);
  for (std::uint32_t a : {2U, 3U, 5U}) {
    for (std::uint32_t b : {1U, 4U}) {
      row.links.push_back({NodeId(a), NodeId(b), 14, 0});
      row.links.push_back({NodeId(b), NodeId(a), 5120, 2});
    }
  }
  m.majority.outcomes = {
      .ok = mode == Mode::cp ? 2293U : 2399U, .not_done = mode == Mode::cp ? 106U : 0U, .unknown = 1};
  m.majority.all = {.attempts = 2100, .available = 2099};
  m.majority.first_success = std::chrono::milliseconds(mode == Mode::cp ? 1087 : 3);
  m.minority.all = {.attempts = 1400, .available = mode == Mode::cp ? 0U : 1399U};
  m.minority.outcomes = {.ok = mode == Mode::cp ? 0U : 1600U,
                         .not_done = mode == Mode::cp ? 1588U : 0U,
                         .unknown = mode == Mode::cp ? 12U : 0U};
  if (mode == Mode::cp) {
    row.verdict = check::Verdict::pass;
    row.must_be_linearizable = row.must_keep_writes = true;
    return row;
  }
  row.verdict = check::Verdict::expected;
  m.linearizability.answer = check::Linearizable::no;
  m.staleness.stale = 1212;
  m.staleness.worst = std::chrono::milliseconds(19780);
  m.has_ledger = true;
  m.lost.lost = {milk_index + 6};
  m.elements.lost = {{.added = milk_index, .key = "cart:7", .element = "milk.7.31", .overwritten_by = milk_index + 2}};
  m.losses = {{.row = {.key = "k7",
                       .loser = {"c1,4", "1a2aa1fe1b70000.1.1d0c83f41.3"},
                       .winner = {"c3,8", "1a2aa1fe1b70000.3.1d0c83f41.4"}},
               .loser = milk_index + 6,
               .winner = milk_index + 8,
               .is_acknowledged = true}};
  row.witness = {2310, 2388, 2402};
  row.witness_reason =
      "n4's read at 12.301 s returned \"c31,140\", although n2's write had established \"c25,148\" at 12.118 s; n4's "
      "write had established the older one at 11.960 s, before n2's write of the newer one began at 12.116 s";
  return row;
}

inline experiment::InjectedFault example_cut() {
  experiment::InjectedFault cut{.text = "cut n1 n4 / n2 n3 n5",
                                .fault = fault::Cut{{{NodeId(1), NodeId(4)}, {NodeId(2), NodeId(3), NodeId(5)}}},
                                .begin = at_ms(5012),
                                .end = at_ms(25020)};
  cut.minority = {NodeId(1), NodeId(4)};
  cut.effect.links = example_row(Mode::cp).links;
  return cut;
}

inline experiment::Experiment example_experiment() {
  experiment::Experiment experiment;
  experiment.name = "split-brain";
  experiment.title = "Five nodes, split 3|2";
  experiment.source = "[[step]]\nat = \"5s\"\ncut = \"n1 n4 / rest\"\n";
  experiment.steps.resize(1);
  return experiment;
}

inline experiment::Outcome example_outcome() {
  experiment::Outcome outcome;
  outcome.history = example_history();
  Rng rng(4);
  check::Row ap = example_row(Mode::ap);
  auto& staleness = ap.measured.staleness;
  for (const check::Operation& op : outcome.history.operations) {
    const double age = static_cast<double>((op.scheduled - at_ms(5012)).count()) / 20e9;
    if (op.keyspace != "carts" || op.kind != check::Kind::read || age < 0 || op.scheduled > at_ms(25400)) continue;
    if (rng.chance(std::min(0.75, 8 * age) * (op.scheduled > at_ms(25020) ? 0.4 : 1)))
      staleness.indexes.push_back(op.index);
  }
  staleness.stale = staleness.indexes.size();
  for (check::Operation& op : example_losses()) outcome.history.operations.push_back(std::move(op));
  outcome.results = {
      .seed = 42, .replay = "rift chaos run split-brain --seed 42", .rows = {example_row(Mode::cp), std::move(ap)}};
  outcome.timeline = example_timeline();
  outcome.injected = {example_cut()};
  const std::vector<check::FaultSpan> faults{{example_cut().text, at_ms(5012), at_ms(25020), example_cut().minority}};
  for (check::Row& row : outcome.results.rows) {
    const Level level = row.mode == Mode::cp ? Level::majority : Level::one;
    row.latencies = check::measure_latency(outcome.history.operations, row.keyspace, {faults, level, level});
  }
  outcome.leaders = {{at_ms(0), "bank", NodeId(1)}, {at_ms(6080), "bank", NodeId(3)}};
  outcome.moments = {{at_ms(4000), 0}, {at_ms(15000), 900}, {at_ms(26000), 0}};
  return outcome;
}

inline Story example_story() { return make_story(example_experiment(), example_outcome()); }

// The sentences of the page, on one line.
inline std::string full_summary(const Story& story) {
  const Summary summary = summarize(story);
  std::string text = summary.opening;
  for (const Summary::Part& part : summary.parts) text += " " + part.label + ": " + part.text;
  return text;
}

}  // namespace rift::chaos::report
