#include "cli/admin/replication_factor.h"

#include <charconv>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "base/assert.h"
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

CLI::Option* add_replication_factor(CLI::App& command, ReplicationFactor into, const std::string& help) {
  const auto refusal = [allows_zero = into.allows_zero](const std::string& text) {
    std::uint32_t copies = 0;
    topology::RegionCopies shares;
    const auto read = read_factor(text, {copies, shares, allows_zero});
    return read ? std::string() : text + ": " + read.error().detail;
  };
  const auto take = [into](const std::string& text) { ASSERT(read_factor(text, into).has_value()); };
  return command.add_option_function<std::string>("--copies,--replication-factor", take, help)
      ->type_name("N|REGION=N,...")
      ->check(CLI::Validator(refusal, ""));
}

}  // namespace rift::cli
