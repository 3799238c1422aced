#include "chaos/report/anomalies.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using check::Anomaly;
using check::IsolationReport;

constexpr std::string_view cycle_moral = "Each must come before the next, so no order fits.";

// The JSON has all transactions of a longer cycle.
std::size_t drawn_of(const Anomaly& anomaly) { return std::min<std::size_t>(anomaly.transactions.size(), 12); }

std::string tell_undrawn(const Anomaly& anomaly) {
  const std::size_t rest = anomaly.transactions.size() - drawn_of(anomaly);
  return rest == 0 ? "" : fmt::format("through {} more, ", grouped(rest));
}

std::string anomaly_title(const Anomaly& anomaly, const IsolationReport& report) {
  std::string name = fmt::format("{} ({})", to_string(anomaly.kind), meaning_of(anomaly));
  if (!report.is_demanded) return name;
  return fmt::format("{}, which {} {}", name, to_string(report.promised),
                     forbids(report.promised, anomaly) ? "forbids" : "allows");
}

std::string tell_transactions(const IsolationReport& report) {
  return fmt::format("{} on {}: {} committed, {} overlapped", counted(report.transactions, "transaction"),
                     counted(report.keys, "list"), grouped(report.committed), grouped(report.overlapping));
}

std::string anomaly_text(const Anomaly& anomaly) {
  std::string text;
  const auto add = [&text](std::string_view margin, std::string_view next_margin, const std::string& words) {
    std::istringstream lines(wrapped(printable(words), 74 - next_margin.size(), 0));
    for (std::string line; std::getline(lines, line);)
      text += fmt::format("    {}{}\n", std::exchange(margin, next_margin), line);
  };
  for (std::size_t i = 0; i < drawn_of(anomaly); ++i) {
    const std::string steps = fmt::format("T{}: {}", anomaly.transactions[i].index, anomaly.transactions[i].steps);
    if (anomaly.cycle.empty()) {
      add("", "  ", steps);
      continue;
    }
    add(i == 0 ? "+-> " : "|    v\n    |   ", "|       ", steps);
    add("|    |  ", "|    |  ", fmt::format("{}: {}", to_string(anomaly.cycle[i].dependency), anomaly.sentences[i]));
  }
  if (anomaly.cycle.empty()) {
    add("", "", capitalized(anomaly.sentences.front()) + '.');
    return text;
  }
  return text + fmt::format("    +----+  {}back to T{}\n    {}\n", tell_undrawn(anomaly),
                            anomaly.transactions.front().index, cycle_moral);
}

// The transactions stand in a column, and the last arrow returns on the left.
Html cycle_svg(const Anomaly& anomaly) {
  constexpr std::size_t pitch = 84, box = 36;
  const std::size_t drawn = drawn_of(anomaly);
  Html svg = markup("<svg viewBox='0 0 1000 {}' role='img' aria-label='A cycle of {} transactions'>", drawn * pitch + 4,
                    anomaly.transactions.size());
  for (std::size_t i = 0; i < drawn; ++i) {
    const std::size_t top = 2 + i * pitch;
    const bool is_last = i + 1 == drawn;
    const Anomaly::Edge& edge = anomaly.cycle[i];
    svg += markup(
        "<rect class='sheet' x='44' y='{}' width='950' height='{}' rx='8'/>"
        "<text class='title' x='58' y='{}'>T{}<tspan class='name' dx='12'>{}</tspan></text>"
        "<path class='{}' d='M80 {}{}'/><text class='event' x='96' y='{}'>{}{}{}</text>",
        top, box, top + 23, anomaly.transactions[i].index, excerpt(anomaly.transactions[i].steps, 120),
        edge.dependency == check::Dependency::rw ? "strike" : "arrow", top + box,
        is_last ? "v42H10V20H42m-8 -6l8 6l-8 6" : "v46m-6 -8l6 8l6 -8", top + box + 27, to_string(edge.dependency),
        edge.key.empty() ? Html() : markup(" on {}", excerpt(edge.key, 60)),
        is_last ? fmt::format(", {}back to T{}", tell_undrawn(anomaly), anomaly.transactions.front().index) : "");
  }
  return svg + "</svg>";
}

Html anomaly_html(const Anomaly& anomaly, const std::string& label) {
  const bool is_cycle = !anomaly.cycle.empty();
  Html items;
  for (std::size_t i = 0; i < drawn_of(anomaly); ++i) {
    const auto& [index, steps] = anomaly.transactions[i];
    items += markup("<li>{}</li>", is_cycle ? anomaly.sentences[i] + '.' : fmt::format("T{}: {}", index, steps));
  }
  return markup("{}<ul>{}</ul><p>{}</p>", is_cycle ? scrollable(label, cycle_svg(anomaly)) : Html(), items,
                is_cycle ? excerpt(cycle_moral) : markup("{}.", capitalized(anomaly.sentences.front())));
}

}  // namespace

std::string tell_anomalies(const IsolationReport& report) {
  if (report.anomalies.empty()) return {};
  const std::size_t others = report.anomalies.size() - 1;
  return fmt::format("transactions showed {}{}", anomaly_title(report.anomalies.front(), report),
                     others == 0 ? "" : ", and " + counted(others, "other anomaly", "other anomalies"));
}

std::string isolation_text(const IsolationReport& report) {
  std::string text = fmt::format("  {}\n", tell_transactions(report));
  for (const Anomaly& anomaly : report.anomalies)
    text += fmt::format("  {}:\n{}", anomaly_title(anomaly, report), anomaly_text(anomaly));
  return text;
}

std::string isolation_json(const IsolationReport& report) {
  using Object = nlohmann::ordered_json;
  Object anomalies = Object::array();
  for (const Anomaly& anomaly : report.anomalies) {
    Object transactions = Object::array(), cycle = Object::array();
    for (const auto& [index, steps] : anomaly.transactions)
      transactions.push_back({{"index", std::to_string(index)}, {"steps", steps}});
    for (const auto& [dependency, key] : anomaly.cycle)
      cycle.push_back({{"dependency", to_string(dependency)}, {"key", key}});
    anomalies.push_back({{"name", to_string(anomaly.kind)},
                         {"forbidden", report.is_demanded ? forbids(report.promised, anomaly)
                                                          : anomaly.kind == check::AnomalyKind::garbage_read},
                         {"transactions", std::move(transactions)},
                         {"cycle", std::move(cycle)},
                         {"sentences", anomaly.sentences}});
  }
  const Object value = {{"promised", report.is_demanded ? to_string(report.promised) : "none"},
                        {"transactions", std::to_string(report.transactions)},
                        {"committed", std::to_string(report.committed)},
                        {"overlapping", std::to_string(report.overlapping)},
                        {"anomalies", std::move(anomalies)}};
  return value.dump(-1, ' ', false, Object::error_handler_t::replace);
}

Html isolation_html(const Story& story) {
  Html content;
  for (const check::Row& row : story.results.rows) {
    const IsolationReport& report = row.measured.isolation;
    if (report.transactions == 0) continue;
    content += markup("<h3>{}</h3><p>{}. {}</p>", keyspace_html(row), tell_transactions(report),
                      report.anomalies.empty() ? Literal("No anomaly was found.")
                                               : Literal("A transaction's number is its index in history.jsonl."));
    for (const Anomaly& anomaly : report.anomalies) {
      const std::string title = anomaly_title(anomaly, report);
      const Html body = anomaly_html(anomaly, row.keyspace + ": " + title);
      content += &anomaly == &report.anomalies.front() ? markup("<p class='lead'>{}</p>{}", title, body)
                                                       : details_html(title, body);
    }
  }
  return content.empty() ? Html() : section_html("Isolation of transactions", content);
}

}  // namespace rift::chaos::report
