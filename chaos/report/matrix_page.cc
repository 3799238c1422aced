#include "chaos/report/matrix_page.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/html_style.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using check::Verdict;

constexpr Literal matrix_style = R"css(
td{white-space:normal}td,tbody th{vertical-align:top}footer{margin-top:14px}td.id,td.num{white-space:nowrap}
td:nth-of-type(4){min-width:215px}
dl{display:grid;grid-template-columns:minmax(0,13em) 1fr;gap:4px 18px;margin:0;font-size:14.5px}dt{font-weight:600}dd{margin:0}
@media(max-width:820px){thead{display:none}tr,tbody th,td,dl{display:block}tbody th,td{border:0;padding:2px 0}
tr{padding:8px 0;border-bottom:1px solid var(--line)}tr:last-child{border:0}dd{margin-bottom:8px}
td.num{text-align:left}td.num:before{content:"ran for "}}
)css";

constexpr Literal matrix_legend = R"html(<section class="card"><h2>How to read the table</h2><dl>
<dt>PASS</dt><dd>Nothing broke, and there is enough evidence to say so.</dd>
<dt>EXPECTED</dt><dd>An anomaly occurred, such as a stale read, and the keyspace permits it.</dd>
<dt>FAIL</dt><dd>A guarantee, or an expectation of the experiment, was violated.</dd>
<dt>NOT SHOWN</dt><dd>The experiment requires an anomaly, and it did not occur.</dd>
<dt>INCONCLUSIVE</dt><dd>There is too little evidence, a fault had no measured effect, a check could not decide,
or the machine was overloaded.</dd>
<dt>SKIPPED</dt><dd>The row cannot run here.</dd>
<dt>ERROR</dt><dd>The run aborted.</dd>
<dt>3/2, at ONE</dt><dd>The nodes on each side of a partition; how many replicas must respond to a request.</dd>
<dt>minority, majority</dt><dd>The clients of the nodes that the fault hit or cut off; the clients of the other nodes.</dd>
<dt>served</dt><dd>The share of their requests during the fault that got a result. After each change, the nodes
get 2.5 s to choose a new leader, and longer between regions. That time does not count. With several faults, the
share covers the time from the first to the last, so a node that was killed can also have served.</dd>
<dt>stale reads</dt><dd>Reads that missed an acknowledged write.</dd>
<dt>lost writes</dt><dd>Acknowledged writes that were overwritten by a write that had not seen them.
Those that are missing from a cart at the end are also counted as items.</dd>
<dt>session violations</dt><dd>Reads that missed the client's own write, or were older than its previous read.</dd>
<dt>non-linearizable objects</dt><dd>Carts or counters that did not behave as a single copy would.</dd>
<dt>measured effect</dt><dd>The proof that the fault really happened.</dd>
<dt>time</dt><dd>How long the row took to run, in real time.</dd>
</dl></section>
)html";

// "a, b" on two lines, so that no figure is torn from its words.
Html one_per_line(std::string_view list) {
  constexpr std::string_view separator = ", ";
  const std::size_t end = list.find(separator);
  if (end == std::string_view::npos) return markup("{}", list);
  return markup("{}<br>{}", list.substr(0, end), one_per_line(list.substr(end + separator.size())));
}

std::string size_text(std::uint64_t bytes) {
  if (bytes < 10'000) return fmt::format("{} bytes", bytes);
  return bytes < 10'000'000 ? fmt::format("{:.0f} kB", static_cast<double>(bytes) / 1e3)
                            : fmt::format("{:.0f} MB", static_cast<double>(bytes) / 1e6);
}

Html line_html(const MatrixLine& line) {
  const Html name =
      line.report.empty() ? excerpt(line.experiment) : markup("<a href=\"{}\">{}</a>", line.report, line.experiment);
  Html reasons;
  for (const std::string& reason : line.reasons) reasons += markup("<br><small>{}</small>", reason);
  return markup(
      "<tr><th scope=\"row\">{}</th><td>{}{}</td><td class=\"id\">{} {}</td><td>{}</td>"
      "<td>{}</td><td>{}</td><td class=\"num\">{:.0f} s</td></tr>\n",
      name, line.title, reasons, line.keyspace, mode_label(line.mode), chip_html(line.verdict), one_per_line(line.cost),
      line.proof, to_seconds(line.took));
}

}  // namespace

std::string proof_of(const std::vector<experiment::InjectedFault>& injected) {
  std::uint64_t bytes = 0;
  std::uint64_t connections = 0;
  std::map<std::string, std::uint64_t> others;
  for (const experiment::InjectedFault& one : injected) {
    for (const check::LinkProof& link : one.effect.links) {
      bytes += link.bytes_held;
      connections += link.connections;
    }
    for (const check::FaultProof& proof : one.effect.proofs) others[proof.what] += proof.count;
  }
  std::vector<std::string> blocked;
  if (connections > 0) blocked.push_back(counted(connections, "connection"));
  if (bytes > 0) blocked.push_back(size_text(bytes));
  std::string text = blocked.empty() ? "" : "blocked " + listed(blocked);
  for (const auto& [what, count] : others)
    text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", what, grouped(count));
  return text;
}

std::string cost_of(const check::Row& row, const Costs& costs) {
  // A skipped row did not run its whole scenario, so its figures would mislead.
  if (row.verdict == Verdict::skipped) return "";
  const check::Measured& m = row.measured;
  std::vector<std::string> parts;
  const auto add = [&](std::uint64_t count, const char* what) {
    if (count > 0) parts.push_back(counted(count, what));
  };
  if (m.majority.all.attempts > 0) parts.push_back(fmt::format("majority served {}", percent(m.majority.all.ratio())));
  if (m.minority.all.attempts > 0) parts.push_back(fmt::format("minority served {}", percent(m.minority.all.ratio())));
  const Toll lost = costs.toll.value_or(Toll());
  add(lost.total(), "lost write");
  if (lost.items > 0) parts.back() += fmt::format(" ({})", counted(lost.items, "item"));
  add(m.staleness.stale, "stale read");
  add(m.objects.findings.size(), "non-linearizable object");
  for (const check::Anomaly& anomaly : m.isolation.anomalies) parts.emplace_back(to_string(anomaly.kind));
  add(row.sessions.broken(), "session violation");
  std::string text;
  for (const std::string& part : parts) text += (text.empty() ? "" : ", ") + part;
  return text;
}

std::string matrix_html(const Matrix& matrix) {
  std::map<std::string, std::size_t> counts;
  for (const MatrixLine& line : matrix.lines) ++counts[std::string(check::to_string(line.verdict))];
  std::string sums;
  for (const auto& [verdict, count] : counts) sums += fmt::format("{}{} {}", sums.empty() ? "" : ", ", count, verdict);
  Html lines;
  for (const MatrixLine& line : matrix.lines) lines += line_html(line);
  const Html page = markup(
      "<!doctype html>\n"
      "<html lang=\"en\"><head><meta charset=\"utf-8\"><meta http-equiv=\"Content-Security-Policy\" "
      "content=\"default-src 'none'; style-src 'unsafe-inline'\"><meta name=\"viewport\" "
      "content=\"width=device-width,initial-scale=1\"><title>RiftKV: the experiment "
      "matrix</title><style>{}{}</style></head><body><main><h1>Fault matrix results</h1>\n"
      "<p>{} {}: {}. Seed {}, {}.</p>\n"
      "<div class=\"card wide\" tabindex=\"0\" role=\"region\" aria-label=\"All rows\"><table><thead><tr><th "
      "scope=\"col\">Row</th><th scope=\"col\">Scenario</th><th scope=\"col\">Keyspace</th><th "
      "scope=\"col\">Verdict</th><th scope=\"col\">Client impact</th><th scope=\"col\">Measured effect of the "
      "fault</th><th scope=\"col\">Time</th></tr></thead>\n"
      "<tbody>{}</tbody></table></div>\n{}"
      "<footer>To reproduce: <code>{}</code></footer></main></body></html>\n",
      html_style, matrix_style, matrix.lines.size(),
      matrix.on == "sim" ? "rows in the simulator" : "rows on real processes", sums, matrix.seed, matrix.machine, lines,
      matrix_legend, matrix.command);
  return page.str();
}

std::string matrix_json(const Matrix& matrix) {
  using json = nlohmann::ordered_json;
  json rows = json::array();
  for (const MatrixLine& line : matrix.lines) {
    rows.push_back({{"row", line.row},
                    {"experiment", line.experiment},
                    {"title", line.title},
                    {"keyspace", line.keyspace},
                    {"mode", to_string(line.mode)},
                    {"verdict", check::to_string(line.verdict)},
                    {"reasons", line.reasons},
                    {"proof", line.proof},
                    {"cost", line.cost},
                    {"took_s", to_seconds(line.took)},
                    {"replay", line.replay},
                    {"report", line.report}});
  }
  const json value = {{"schema", "rift.chaos_matrix/1"},     {"on", matrix.on},
                      {"seed", std::to_string(matrix.seed)}, {"machine", matrix.machine},
                      {"command", matrix.command},           {"rows", std::move(rows)}};
  return value.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace rift::chaos::report
