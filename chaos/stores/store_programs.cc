#include "chaos/stores/store_programs.h"

#include <filesystem>

#include <fmt/core.h>

#include "chaos/live/programs.h"
#include "history/adds.h"

namespace rift::chaos::stores {
namespace {

constexpr auto program_start_limit = std::chrono::seconds(30);

}  // namespace

Result<void> StorePrograms::start(const std::string& command, const std::string& folder, StoreCluster& cluster) {
  started_ = std::chrono::steady_clock::now();
  std::error_code error;
  for (const NodeId node : cluster.nodes()) {
    const std::string path = fmt::format("{}/program-{}-{}.out", folder, outputs_.size() + 1, to_string(node));
    std::filesystem::remove(path, error);  // of an earlier run
    std::string words = command;
    live::replace_all(words, "{node}", to_string(node));
    // The cluster takes any exit of a client for a failure.
    TRY(cluster.start(
        {.node = node, .is_client = true},
        fmt::format("cd {} && ({}\n) </dev/null >{} && exec sleep 1000000",
                    live::shell_quoted(std::filesystem::current_path(error)), words, live::shell_quoted(path))));
    outputs_.emplace_back(node, path);
  }
  return {};
}

Result<bool> StorePrograms::have_begun() const {
  for (const auto& [node, path] : outputs_) {
    if (std::error_code error; std::filesystem::file_size(path, error) > 0 && !error) continue;
    if (std::chrono::steady_clock::now() < started_ + program_start_limit) return false;
    return rift::fail(Code::invalid, fmt::format("the program for {} printed no history within {} s", to_string(node),
                                                 program_start_limit.count()));
  }
  return true;
}

std::uint64_t StorePrograms::count_operations() {
  for (const auto& [node, path] : outputs_) operations_ += live::count_completions(path, counted_to_[path]);
  return operations_;
}

Result<std::vector<history::History>> StorePrograms::read(const std::string& keyspace) const {
  std::vector<history::History> histories;
  for (const auto& [node, path] : outputs_) {
    history::HistoryReader reader;
    TRY(live::read_lines(path, /*is_printed=*/true, reader));
    for (history::Operation& op : histories.emplace_back(reader.take()).operations) {
      op.keyspace = keyspace;
      op.node = node;
    }
  }
  TRY(history::resolve_adds(histories));
  return histories;
}

}  // namespace rift::chaos::stores
