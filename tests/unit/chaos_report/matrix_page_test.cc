#include "chaos/report/matrix_page.h"

#include <gtest/gtest.h>

namespace rift::chaos::report {
namespace {

check::Row matrix_row(check::Verdict verdict) {
  check::Row row;
  row.verdict = verdict;
  row.measured.majority.all = {.attempts = 4, .available = 4};
  row.measured.staleness.stale = 1200;
  row.sessions.reads_back = 1;
  return row;
}

std::string proof_of_link(std::uint64_t connections, std::uint64_t bytes) {
  std::vector<experiment::InjectedFault> injected(1);
  check::LinkProof& link = injected.front().effect.links.emplace_back();
  link.connections = connections;
  link.bytes_held = bytes;
  return proof_of(injected);
}

TEST(MatrixPage, CountsInSingularAndPluralAndOmitsZeros) {
  EXPECT_EQ(cost_of(matrix_row(check::Verdict::expected), {}),
            "majority served 100 %, 1,200 stale reads, 1 session violation");
  EXPECT_EQ(proof_of_link(2, 64'000), "blocked 2 connections and 64 kB");
  EXPECT_EQ(proof_of_link(0, 64'000), "blocked 64 kB");
  EXPECT_EQ(proof_of_link(1, 0), "blocked 1 connection");
  EXPECT_EQ(proof_of_link(0, 0), "");
}

TEST(MatrixPage, CountsLostWritesAsTheReportDoes) {
  Costs costs;
  costs.toll = Toll{.items = 82, .values = 45};
  EXPECT_EQ(cost_of(matrix_row(check::Verdict::expected), costs),
            "majority served 100 %, 127 lost writes (82 items), 1,200 stale reads, 1 session violation");
}

TEST(MatrixPage, ShowsNoClientImpactForASkippedRow) { EXPECT_EQ(cost_of(matrix_row(check::Verdict::skipped), {}), ""); }

}  // namespace
}  // namespace rift::chaos::report
