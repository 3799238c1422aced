// The content of a report: the verdicts of a run, the faults that struck, how each node did over
// time, and what was lost, by name. It is built once from the history and the results. The
// sentences, the table, the JSON and the HTML page read it. No I/O: the caller, `rift chaos run` or
// `rift demo`, writes the files.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "chaos/experiment/cart_story.h"
#include "chaos/experiment/run.h"
#include "chaos/report/comic.h"
#include "chaos/report/costs.h"
#include "chaos/report/pace.h"
#include "chaos/report/promises.h"

namespace rift::chaos::report {

// The strip of one keyspace: for each node, the share of answered attempts in each time step.
struct Strip {
  std::string keyspace;
  Mode mode = Mode::cp;
  std::vector<check::NodeSeries> nodes;
};

struct Story {
  std::string name;  // of the experiment
  std::string title;
  std::string source;  // the file of the experiment
  check::Results results;
  check::Timeline timeline;
  // One for each row of the results, in their order.
  std::vector<Strip> strips;
  std::vector<Costs> costs;
  std::vector<Pace> paces;
  std::vector<Promises> promises;
  std::vector<Comic> comics;
  std::vector<experiment::Leader> leaders;          // ordered by time; may be empty
  std::vector<experiment::InjectedFault> injected;  // the faults, in order
  std::vector<experiment::Moment> moments;          // thinned out: the most hints in each time step
  std::vector<experiment::LeaderClaim> claims;
  std::vector<experiment::Lane> lanes;  // until the end of the load
  std::string why_inconclusive;         // as in check::Evidence
  fault::Geography geography;
  std::optional<experiment::CartStory> cart_story;  // told before the run
  std::shared_ptr<const Story> control;             // the same run without its faults; may be null

  // False if no fault left a part of the nodes without service, or the run broke off before that.
  bool has_sides() const { return !timeline.majority.empty() && !timeline.minority.empty(); }
  // Whether the sides are those of one cut of the network. Else they are the nodes that some fault
  // has hit, and the others.
  bool was_split() const;
  // Whether the run has tested only a store other than RiftKV.
  bool is_of_other_store() const;
  std::string store() const;  // "RiftKV", "etcd", "Redis (down_after=30s)"; fit for a terminal
  std::string row_noun() const { return is_of_other_store() ? "level" : "keyspace"; }
  // `row` must be an element of results.rows.
  const Costs& costs_of(const check::Row& row) const;
};

Story make_story(const experiment::Experiment& experiment, const experiment::Outcome& outcome);

// A summary of the run in a few sentences, built from measured numbers. Fit for a terminal.
struct Summary {
  std::string opening;
  struct Part {
    std::string label;  // "CP bank", or the level of another store
    Mode mode = Mode::cp;
    std::string text;
    // For a terminal, where the table has the details: the service, then the responses.
    std::vector<std::string> brief;
  };
  std::vector<Part> parts;   // one for each row of the results, in their order
  std::string text() const;  // the opening and the brief sentences, in lines of at most 78 columns
};
Summary summarize(const Story& story);

// A table in plain text, at most 78 columns wide, with one column per keyspace; then the latencies
// and the reasons. `colour` adds ANSI colours to the verdicts.
struct TableOptions {
  bool colour = false;
};
std::string table(const Story& story, const TableOptions& options = {});

// Returns results.json (schema: docs/schemas/results.json). With the results alone, it does not
// name the experiment, its faults and what was lost.
std::string results_json(const Story& story);
std::string results_json(const check::Results& results);

// Returns report.html: one self-contained file, safe for any strings in the history.
std::string html(const Story& story);

}  // namespace rift::chaos::report
