#include "cli/chaos/verdict_exit.h"

#include <algorithm>

namespace rift::cli {

using chaos::check::Verdict;

Exit verdict_exit(const std::vector<Verdict>& verdicts) {
  const auto has = [&](Verdict verdict) {
    return std::find(verdicts.begin(), verdicts.end(), verdict) != verdicts.end();
  };
  if (has(Verdict::fail)) return Exit::violation;
  if (has(Verdict::error) || verdicts.empty()) return Exit::usage;
  return has(Verdict::inconclusive) || has(Verdict::not_shown) ? Exit::not_done : Exit::done;
}

}  // namespace rift::cli
