#include "cli/admin/replication_factor.h"

#include <charconv>

#include <fmt/core.h>

#include "base/limits.h"
#include "topology/region_copies.h"

namespace rift::cli {
namespace {

Result<void> read_factor(std::string_view text, ReplicationFactor into) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), into.copies);
  if (error != std::errc() || end != text.end()) {
    into.copies = 0;
    into.shares = TRY(topology::parse_region_copies(text));
    return topology::check_region_copies(into.shares);
  }
  if (into.copies > 0 || into.allows_zero) return {};
  return rift::fail(
      Code::invalid,
      fmt::format("the replication factor must be from 1 to {}, and at most the number of nodes", limits::members_max));
}

}  // namespace

void add_replication_factor(Command& command, ReplicationFactor into, std::string_view help) {
  const auto take = [into](const std::string& text) -> Result<void> {
    const auto read = read_factor(text, into);
    if (!read) return rift::fail(Code::invalid, text + ": " + read.error().detail);
    return {};
  };
  command.add_read("--copies,--replication-factor", take, help).value_name = "N|REGION=N,...";
}

}  // namespace rift::cli
