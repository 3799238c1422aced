#include "chaos/report/control.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/figures.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/objects.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using check::Verdict;

// Two runs also differ by chance, so the faults must at least double a figure to be blamed for it.
constexpr int blame_factor_min = 2;
constexpr Duration blamed_delay_min = std::chrono::milliseconds(50);
constexpr std::string_view control_title = "With and without the faults";
constexpr std::string_view control_note =
    "The control run has the same seed, length and loads, but no faults. The figures cover each whole run.";

struct Harm {
  std::string_view one;
  std::string_view more;
  std::optional<std::uint64_t> count;  // nothing: not measured
  bool is_always_shown = false;
};

// What one run gave for a keyspace or for the application.
struct RunFigures {
  Verdict verdict = Verdict::error;
  std::vector<std::string> reasons{};
  std::vector<Harm> harms{};  // empty, or the same kinds in every run
  std::optional<Duration> p99{};
};

struct Contrast {
  std::string name;
  RunFigures with;
  RunFigures without;
};

std::vector<Harm> harms_of(const Story& story, std::size_t number) {
  const check::Row& row = story.results.rows[number];
  const check::Measured& m = row.measured;
  const Fates fates = number < story.paces.size() ? story.paces[number].whole : Fates();
  const std::optional<Toll>& toll = story.costs_of(row).toll;
  const auto known = [](bool is_known, std::uint64_t count) { return is_known ? std::optional(count) : std::nullopt; };
  const auto broken = [&m](check::Model model) -> std::uint64_t {
    if (!m.merge.empty()) return 0;  // its objects only lag, which the stale reads show
    return static_cast<std::uint64_t>(
        std::ranges::count_if(m.objects.findings, [model](const check::ObjectFinding& object) {
          return object.model == model && object.finding.answer == check::Linearizable::no;
        }));
  };
  return {{"unserved request", "unserved requests", known(fates.total() > 0, fates.refused + fates.silent), true},
          {"stale read", "stale reads", known(m.staleness.reads > 0, m.staleness.stale), true},
          {"lost write", "lost writes", known(toll.has_value(), toll.value_or(Toll()).total()), true},
          {"lost increment", "lost increments", known(m.has_final_state, m.counters.lost)},
          {"resurrected key", "resurrected keys", known(m.has_final_state, m.zombies.lost.size())},
          {"oversold item", "oversold items", count_oversold(m)},
          {"wallet with a wrong total", "wallets with a wrong total", broken(check::Model::wallet)},
          {"counter with a wrong count", "counters with a wrong count", broken(check::Model::counter)},
          {"violated lock", "violated locks", broken(check::Model::lock)},
          {"lost update under a lock", "lost updates under a lock", check::count_lost_updates(m.guarded)},
          {"mistimed expiry", "mistimed expiries", broken(check::Model::expiring)},
          {"lost job", "lost jobs", m.jobs.lost.size()},
          {"repeated job", "repeated jobs", m.jobs.repeated.size()},
          {"isolation anomaly", "isolation anomalies", m.isolation.anomalies.size()}};
}

RunFigures run_figures(const Story& story, const std::string& keyspace) {
  const auto& rows = story.results.rows;
  const auto row = std::ranges::find(rows, keyspace, &check::Row::keyspace);
  if (row == rows.end()) {
    // A run that could not start has one row, without a name.
    if (!rows.empty() && rows.front().keyspace.empty()) return {.reasons = rows.front().reasons};
    return {.verdict = Verdict::skipped};
  }
  RunFigures figures{row->verdict, row->reasons, harms_of(story, static_cast<std::size_t>(row - rows.begin()))};
  for (const check::RegionFigures& one : row->regions) {
    if (one.region.empty()) figures.p99 = std::max(figures.p99, one.p99);
  }
  return figures;
}

RunFigures application_figures(const Story& story) {
  const auto& application = story.results.application;
  return application ? RunFigures{application->verdict, application->reasons} : run_figures(story, "");
}

std::vector<Contrast> contrasts_of(const Story& story) {
  if (!story.control) return {};
  std::vector<Contrast> all;
  const auto add = [&](const check::Row& row) {
    const std::string name = row_name(row);
    if (row.keyspace.empty() || std::ranges::count(all, name, &Contrast::name) > 0) return;
    all.push_back({name, run_figures(story, row.keyspace), run_figures(*story.control, row.keyspace)});
  };
  std::ranges::for_each(story.results.rows, add);
  std::ranges::for_each(story.control->results.rows, add);
  if (story.results.application || story.control->results.application)
    all.push_back({"Application", application_figures(story), application_figures(*story.control)});
  return all;
}

bool is_judged(const RunFigures& run) {
  return run.verdict != Verdict::error && run.verdict != Verdict::skipped && run.verdict != Verdict::inconclusive;
}

std::string verdict_and_reason(const RunFigures& run) {
  const std::string reason = run.reasons.empty() ? "" : " (" + printable(on_one_line(run.reasons.front())) + ")";
  return std::string(to_string(run.verdict)) + reason;
}

std::vector<std::string> tell_harms(const RunFigures& with, const RunFigures& without) {
  std::vector<std::string> caused, raised, usual_too;
  for (std::size_t i = 0; i < std::min(with.harms.size(), without.harms.size()); ++i) {
    const Harm& harm = with.harms[i];
    if (!harm.count || !without.harms[i].count) continue;
    const std::uint64_t count = *harm.count, usual = *without.harms[i].count;
    if (usual == 0) {
      if (count > 0) caused.push_back(counted(count, harm.one, harm.more));
    } else if (count >= blame_factor_min * usual) {
      raised.push_back(fmt::format("{} from {} to {}", harm.more, grouped(usual), grouped(count)));
    } else {
      usual_too.push_back(fmt::format("{} ({} with them)", counted(usual, harm.one, harm.more), grouped(count)));
    }
  }
  if (with.p99 && without.p99 && *with.p99 >= blame_factor_min * *without.p99 + blamed_delay_min)
    raised.push_back(fmt::format("the p99 latency from {} to {}", in_seconds(*without.p99), in_seconds(*with.p99)));
  std::vector<std::string> told;
  if (!caused.empty())
    told.push_back(fmt::format("The faults caused {}; without them there were none.", listed(caused)));
  if (!raised.empty())
    told.push_back(fmt::format("{} raised {}.", told.empty() ? "The faults" : "They", listed(raised)));
  if (!usual_too.empty()) told.push_back(fmt::format("Even without the faults, it had {}.", listed(usual_too)));
  return told;
}

std::string tell_contrast(const Contrast& contrast) {
  const auto& [name, with, without] = contrast;
  std::vector<std::string> told;
  if (without.verdict == Verdict::fail)
    told.push_back(fmt::format("Even without the faults, the verdict is {}.", verdict_and_reason(without)));
  if (!is_judged(without)) {
    told.push_back(fmt::format("The runs cannot be compared: the control run is {}.", verdict_and_reason(without)));
  } else if (!is_judged(with)) {
    told.push_back(fmt::format("The runs cannot be compared: the run with the faults is {}.", to_string(with.verdict)));
  } else {
    if (with.verdict == Verdict::fail && without.verdict != Verdict::fail)
      told.emplace_back("It fails only with the faults.");
    std::ranges::move(tell_harms(with, without), std::back_inserter(told));
  }
  if (told.empty()) told.emplace_back("The faults made no clear difference.");
  return fmt::format("{}", fmt::join(told, " "));
}

Table contrast_table(const Contrast& contrast) {
  const auto& [name, with, without] = contrast;
  Table lines = titled(name, {markup("figure"), "with the faults", "without them"});
  lines.inset = 2;
  lines.add({"verdict", to_string(with.verdict), to_string(without.verdict)});
  const std::vector<Harm>& kinds = with.harms.empty() ? without.harms : with.harms;
  for (std::size_t i = 0; i < kinds.size(); ++i) {
    const auto count = [i](const RunFigures& run) { return run.harms.empty() ? std::nullopt : run.harms[i].count; };
    const auto cell = [&](const RunFigures& run) { return count(run) ? grouped(*count(run)) : "-"; };
    if (kinds[i].is_always_shown ? count(with) || count(without) : count(with) > 0U || count(without) > 0U)
      lines.add({kinds[i].more, cell(with), cell(without)});
  }
  const auto latency = [](const RunFigures& run) { return run.p99 ? in_seconds(*run.p99) : "-"; };
  if (with.p99 || without.p99) lines.add({"p99 latency, slowest request type", latency(with), latency(without)});
  return on_grid(lines, {.first = 38, .others = 20});
}

}  // namespace

std::vector<std::string> tell_control(const Story& story) {
  std::vector<std::string> told;
  for (const Contrast& contrast : contrasts_of(story)) told.push_back(contrast.name + ": " + tell_contrast(contrast));
  return told;
}

std::string control_text(const Story& story) {
  if (!story.control) return "";
  constexpr std::size_t width = 78;
  std::string text = fmt::format("\n{}\n", wrapped(control_note, width, 0)) + terminal_heads(contrast_table({}));
  for (const Contrast& contrast : contrasts_of(story))
    text += contrast.name + '\n' + terminal_rows(contrast_table(contrast));
  text += '\n';
  for (const std::string& told : tell_control(story)) text += wrapped(told, width, 4) + '\n';
  return text;
}

Html control_html(const Story& story) {
  if (!story.control) return {};
  Html parts;
  for (const Contrast& contrast : contrasts_of(story))
    parts += markup("<div><h3>{}</h3><p>{}</p>{}</div>", contrast.name, excerpt(tell_contrast(contrast), 2000),
                    table::html(contrast_table(contrast)));
  return markup("<section class='card control'><h2>{}<small>{}</small></h2><div class='pair'>{}</div></section>",
                control_title, control_note, parts);
}

}  // namespace rift::chaos::report
