// For libFuzzer: `fuzzer CORPUS` runs the target that the folder CORPUS is named after, and first
// writes its seeds there. To repeat one input: RIFT_FUZZ=NAME fuzzer FILE.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>

#include <fmt/core.h>

#include "tests/fuzz/quiet.h"
#include "tests/fuzz/targets.h"

namespace {
std::optional<rift::fuzz::Target> chosen;
}

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  rift::fuzz::quiet_protobuf_log();
  const std::filesystem::path corpus = (*argv)[*argc - 1];
  const char* asked = std::getenv("RIFT_FUZZ");
  for (const rift::fuzz::Target& target : rift::fuzz::targets()) {
    if (target.name == (asked != nullptr ? asked : corpus.filename().string())) chosen = target;
    if (*argc == 1) fmt::print("{}\n", target.name);
  }
  if (!chosen) std::exit(*argc == 1 ? 0 : 1);
  int number = 0;
  for (const std::string& seed : chosen->seeds()) std::ofstream(corpus / fmt::format("seed-{}", ++number)) << seed;
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  chosen->run({reinterpret_cast<const char*>(data), size});
  return 0;
}
