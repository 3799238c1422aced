// `rift chaos matrix`: runs the rows of the fault matrix one after the other, and writes one
// page over all. Main thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/commands.h"

namespace rift::cli {

struct MatrixOptions {
  std::vector<std::string> rows;  // names or ids; empty: all
  std::string on = "processes";   // or "sim"
  std::uint64_t seed = 1;
  std::string out = "rift-matrix";
  bool strict = false;
};
Exit run_matrix(const Context& context, const MatrixOptions& options);

}  // namespace rift::cli
