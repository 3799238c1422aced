// The page over all rows of the experiment matrix: what each fault cost, with the proof that it had
// an effect. It links to the report of each row. The caller, `rift chaos matrix`, writes the files.
#pragma once

#include <string>
#include <vector>

#include "chaos/check/row.h"
#include "chaos/experiment/run.h"
#include "chaos/report/costs.h"

namespace rift::chaos::report {

// One keyspace of one row of the matrix.
struct MatrixLine {
  std::string row;           // its id: "C5-halves"
  std::string experiment{};  // "even-split"
  std::string title{};
  std::string keyspace{};
  Mode mode = Mode::cp;
  check::Verdict verdict = check::Verdict::error;
  std::vector<std::string> reasons{};
  std::string proof{};  // what the faults did: "cut: 51 connections and 8.1 MB held"
  std::string cost{};   // "minority refused, 12 lost"
  Duration took{};
  std::string replay{};  // the command that repeats it
  std::string report{};  // the path of its report beside this page; empty: there is none
};

struct Matrix {
  std::string on;  // "processes" or "sim"
  std::uint64_t seed = 1;
  std::string machine;  // "2 cores, Linux 6.1"
  std::string command;  // the command that made it
  std::vector<MatrixLine> lines{};
};

// What the faults of a run did, in a few words. Empty if there was no fault.
std::string proof_of(const std::vector<experiment::InjectedFault>& injected);
// What the fault cost the clients of one keyspace, in a few words. Empty if the row was skipped.
// The lost writes come from `costs`, so the matrix and the row's report give the same number.
std::string cost_of(const check::Row& row, const Costs& costs);

std::string matrix_html(const Matrix& matrix);
std::string matrix_json(const Matrix& matrix);  // schema: docs/schemas/chaos_matrix.json

}  // namespace rift::chaos::report
