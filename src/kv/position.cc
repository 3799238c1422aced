#include "kv/position.h"

#include <charconv>
#include <limits>

#include "base/limits.h"

namespace rift {
namespace {

template <class Number>
bool read_number(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

bool add_entry(std::string_view text, WatchPosition& position) {
  const std::size_t colon = text.find(':');
  std::uint32_t partition = 0;
  std::uint64_t revision = 0;
  return colon != std::string_view::npos && read_number(text.substr(0, colon), partition) &&
         read_number(text.substr(colon + 1), revision) &&
         revision < std::numeric_limits<std::uint64_t>::max() &&  // there must be a next one
         position.emplace(PartitionId(partition), Revision(revision)).second;
}

}  // namespace

std::string position_text(const WatchPosition& position) {
  std::string text;
  for (const auto& [partition, revision] : position) {
    if (!text.empty()) text += ',';
    text += std::to_string(partition.value()) + ':' + std::to_string(revision.value());
  }
  return text;
}

Result<WatchPosition> parse_watch_position(std::string_view text) {
  // A position that was kept in a file may have got a line end.
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  WatchPosition position;
  for (bool has_more = !text.empty(); has_more;) {
    const std::size_t comma = text.find(',');
    if (position.size() == limits::partitions_per_keyspace_max || !add_entry(text.substr(0, comma), position))
      return fail(Code::invalid, "invalid watch position; use one that a watch has reported, such as 3:120,4:77");
    has_more = comma != std::string_view::npos;
    if (has_more) text.remove_prefix(comma + 1);
  }
  return position;
}

}  // namespace rift
