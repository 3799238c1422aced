// The isolation levels and the anomalies, and which level forbids which.
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "chaos/check/isolation.h"

namespace rift::chaos::check {
namespace {

constexpr std::array<std::string_view, 4> isolation_levels = {"strict-serializable", "serializable",
                                                              "snapshot-isolation", "read-committed"};

constexpr auto anomaly_names = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"garbage-read", "an element from nowhere"},
    {"duplicate-element", "an append applied twice"},
    {"incompatible-order", "two pasts of one list"},
    {"internal", "a transaction's steps out of order"},
    {"lost-append", "a committed append is gone"},
    {"G0", "write cycle"},
    {"G1a", "aborted read"},
    {"G1b", "intermediate read"},
    {"G1c", "circular information flow"},
    {"lost-update", "two updates of one version"},
    {"G-single", "read skew"},
    {"G-nonadjacent", "long fork"},
    {"G2", "write skew"},
    {"G0-realtime", "writes against real time"},
    {"G1c-realtime", "information flow against real time"},
    {"G-single-realtime", "stale read"},
    {"G-nonadjacent-realtime", "long fork through real time"},
    {"G2-realtime", "write skew through real time"},
});
static_assert(anomaly_names.size() == static_cast<std::size_t>(AnomalyKind::g2_realtime) + 1);

}  // namespace

std::string_view to_string(Isolation level) { return isolation_levels.at(static_cast<std::size_t>(level)); }

std::optional<Isolation> parse_isolation(std::string_view text) {
  const auto found = std::ranges::find(isolation_levels, text);
  if (found == isolation_levels.end()) return std::nullopt;
  return static_cast<Isolation>(found - isolation_levels.begin());
}

std::string_view to_string(AnomalyKind kind) { return anomaly_names.at(static_cast<std::size_t>(kind)).first; }
std::string_view meaning_of(AnomalyKind kind) { return anomaly_names.at(static_cast<std::size_t>(kind)).second; }

std::string_view to_string(Dependency dependency) {
  return std::array{"ww", "wr", "rw", "realtime"}.at(static_cast<std::size_t>(dependency));
}

bool forbids(Isolation level, AnomalyKind kind) {
  using enum AnomalyKind;
  return kind <= std::array{g2_realtime, g2, g_nonadjacent, g1c}.at(static_cast<std::size_t>(level));
}

const Anomaly* IsolationReport::violation() const {
  return !anomalies.empty() && forbids(promised, anomalies.front().kind) ? &anomalies.front() : nullptr;
}

std::string describe(const Anomaly& anomaly) {
  constexpr std::size_t told_max = 6;
  const auto told = std::span(anomaly.sentences).first(std::min(anomaly.sentences.size(), told_max));
  return fmt::format("{} ({}): {}{}", to_string(anomaly.kind), meaning_of(anomaly.kind), fmt::join(told, "; "),
                     told.size() < anomaly.sentences.size() ? "; ..." : "");
}

}  // namespace rift::chaos::check
