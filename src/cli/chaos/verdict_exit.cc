#include "cli/chaos/verdict_exit.h"

#include "chaos/runner/suite.h"

namespace rift::cli {

Exit verdict_exit(const std::vector<chaos::check::Verdict>& verdicts) {
  using chaos::check::Verdict;
  const Verdict overall = chaos::runner::overall_verdict(verdicts);
  if (overall == Verdict::fail) return Exit::violation;
  if (overall == Verdict::error) return Exit::usage;
  return overall == Verdict::pass ? Exit::done : Exit::not_done;
}

}  // namespace rift::cli
