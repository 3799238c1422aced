// The fault matrix: choosing its rows, and running them one after the other into one page.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "chaos/experiment/built_in.h"
#include "chaos/report/matrix_page.h"
#include "chaos/runner/suite.h"

namespace rift::chaos::runner {

using Rows = std::vector<const experiment::BuiltIn*>;

Rows rows_with_one_keyspace();
// The built-in experiments among `rows` that `names` select; all of them if there are no names.
Result<Rows> select_rows(const Rows& rows, const std::vector<std::string>& names);

class FaultMatrix {
 public:
  using OnRow = std::function<void(std::size_t row, std::span<const report::MatrixLine> lines)>;

  // `common` gives the system, the seed and the folder of all rows. `command` repeats them all.
  FaultMatrix(Run common, const std::string& command, Listener& listener);

  void add(const experiment::BuiltIn& row, Replay replay);
  // Writes index.html, matrix.json, junit.xml and the report of each row. Returns the overall
  // verdict.
  Result<check::Verdict> run(const OnRow& on_row);
  const report::Matrix& page() const { return page_; }

 private:
  Run common_;
  Suite suite_;
  Rows rows_;
  report::Matrix page_;
};

}  // namespace rift::chaos::runner
