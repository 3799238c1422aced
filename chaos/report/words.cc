#include "chaos/report/words.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/node_list.h"
#include "base/printable.h"
#include "base/text.h"

namespace rift::chaos::report {

std::string percent(double ratio) {
  const double tenths = std::floor(ratio * 1000 + 1e-9);
  if (tenths == 0 && ratio > 0) return "< 0.1 %";
  return tenths == 0 || tenths == 1000 ? fmt::format("{:.0f} %", tenths / 10) : fmt::format("{:.1f} %", tenths / 10);
}

std::string answered(const check::Tally& tally) { return tally.attempts == 0 ? "-" : percent(tally.ratio()); }

std::string in_seconds(Duration duration) {
  const double seconds = to_seconds(duration);
  return seconds > 0 && seconds < 0.1 ? fmt::format("{:.0f} ms", std::ceil(seconds * 1000))
                                      : fmt::format("{:.1f} s", seconds);
}

std::string moment(Time time) { return fmt::format("{:.1f} s", to_seconds(time.time_since_epoch())); }

std::string listed(const std::vector<std::string>& things) {
  std::string text;
  for (std::size_t i = 0; i < things.size(); ++i)
    text += (i == 0 ? "" : i + 1 == things.size() ? " and " : ", ") + things[i];
  return text;
}

std::string listed(const std::vector<NodeId>& nodes) { return listed(short_names(nodes)); }

// Copies are compared periodically during the run, and digests once at the end. So the end may be
// the first time at which they are seen to be equal.
std::string agreement(const check::Measured& measured) {
  if (measured.has_digests && !measured.digests_equal) return "never";
  if (measured.convergence.took) return in_seconds(*measured.convergence.took);
  return measured.has_digests ? "at the end" : "-";
}

std::string blocking_links(const check::Row& row) {
  const auto has_blocked = [](const check::LinkProof& link) { return link.proof() > 0; };
  return fmt::format("{} of {}", std::ranges::count_if(row.links, has_blocked), row.links.size());
}

std::string mode_label(const check::Row& row) {
  return printable(row.store.empty() ? mode_label(row.mode) : row.store, 64);
}

std::string node_label(NodeId node) { return node == check::any_node ? "any" : to_string(node); }

std::string_view mode_label(Mode mode) {
  switch (mode) {
    case Mode::cp:
      return "CP";
    case Mode::ap:
      return "AP";
  }
  return "";
}

std::string thing(std::string_view key) {
  const std::size_t colon = key.find(':');
  const bool is_numbered = colon != std::string_view::npos && colon > 0 && colon + 1 < key.size() &&
                           key.find_first_not_of("0123456789-", colon + 1) == std::string_view::npos;
  std::string name(key);
  if (is_numbered) name[colon] = ' ';
  return name;
}

std::string capitalized(std::string text) {
  const bool is_node = text.size() > 1 && text[0] == 'n' && text[1] >= '0' && text[1] <= '9';
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z' && !is_node) text[0] = static_cast<char>(text[0] - 'a' + 'A');
  return text;
}

std::string on_one_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  text.erase(text.find_last_not_of(' ') + 1);
  return text;
}

}  // namespace rift::chaos::report
