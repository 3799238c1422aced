#include "cli/data/read_text.h"

#include <fmt/core.h>

#include "kv/map_age.h"

namespace rift::cli {
namespace {

constexpr std::size_t seen_bytes_max = 200;

using Tenths = std::chrono::duration<std::int64_t, std::deci>;

// Without a proved bound, the age of the node's cluster map says most: it grows while the node
// reaches no majority.
std::string age_text(const Receipt& receipt) {
  if (receipt.staleness_bound)
    return fmt::format("which is at most {:.1f} s behind",
                       to_seconds(std::chrono::ceil<Tenths>(*receipt.staleness_bound)));
  if (receipt.map_age == map_age_unknown) return "and has not reached a quorum since it started";
  return fmt::format("and has not reached a quorum for {:.0f} s", to_seconds(receipt.map_age));
}

}  // namespace

std::string staleness_text(const Receipt& receipt) {
  if (receipt.read_path != ReadPath::local) return {};
  const std::string node = to_string(receipt.served_by) + (receipt.region.empty() ? "" : " in " + receipt.region);
  // Nothing suggests that the replica lags, and nothing proves that it does not.
  if (!receipt.staleness_bound && receipt.map_age < map_age_fresh)
    return fmt::format("{} did not ask the other replicas: any read at ONE may be stale", node);
  return fmt::format("may be stale: {} read only its local replica, {}", node, age_text(receipt));
}

// Only a cp replica has a term. A read of several partitions has none, so the last sentence must
// hold in both modes.
std::string staleness_advice(const Receipt& receipt) {
  if (receipt.teaching != Teaching())
    return "in this teaching keyspace, a read at any level can miss an acknowledged write";
  if (receipt.term != Term()) return "use -c majority for a read that is never stale";
  return "to be sure to see every write, read with -c all in ap, or with -c majority in cp";
}

std::string seen_text(const Response& response) {
  if (!response.found) return "(absent)";
  const std::string_view value = response.value.view();
  if (value.size() <= seen_bytes_max) return std::string(value);
  std::size_t end = seen_bytes_max;
  // Do not cut a UTF-8 character.
  while (end > 0 && (static_cast<unsigned char>(value[end]) & 0xC0U) == 0x80U) --end;
  return fmt::format("{}...   ({} bytes; rift get shows the full value)", value.substr(0, end), value.size());
}

}  // namespace rift::cli
