// A short run of every target without libFuzzer: its seeds, and mutations from a fixed seed.
#include <algorithm>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "tests/fuzz/quiet.h"
#include "tests/fuzz/targets.h"

namespace rift::fuzz {
namespace {

std::string mutated(const std::vector<std::string>& seeds, Rng& random) {
  const auto below = [&](std::size_t end) { return static_cast<std::size_t>(random.next() % end); };
  std::string bytes = seeds[below(seeds.size())];
  for (std::size_t changes = 1 + below(3); changes > 0; --changes) {
    const std::string& other = seeds[below(seeds.size())];
    const std::string piece = below(2) == 0 ? other.substr(below(other.size() + 1), below(12))
                                            : std::string(1, static_cast<char>(below(256)));
    const std::size_t at = below(bytes.size() + 1);
    bytes.replace(at, below(2) == 0 ? piece.size() : below(4), piece);
  }
  return bytes;
}

TEST(Fuzz, EveryParserSurvivesMutationsOfItsSeeds) {
  quiet_protobuf_log();
  for (const Target& target : targets()) {
    const std::vector<std::string> seeds = target.seeds();
    EXPECT_GT(std::ranges::count_if(seeds, target.run), 0) << target.name << " accepts none of its seeds";
    Rng random(23);
    const int runs = target.seeded_runs;
    int accepted = 0;
    for (int run = 0; run < runs; ++run) accepted += target.run(mutated(seeds, random)) ? 1 : 0;
    EXPECT_GT(accepted, runs / 100) << target.name << ": the mutations do not get far";
  }
}

}  // namespace
}  // namespace rift::fuzz
