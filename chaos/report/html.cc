// Builds report.html: the first screen, and below it one part for each question (html_parts.h).
#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/application.h"
#include "chaos/report/cart_pages.h"
#include "chaos/report/conditions.h"
#include "chaos/report/control.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/latency_table.h"
#include "chaos/report/leadership.h"
#include "chaos/report/region_table.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

std::string_view motto(const check::Row& row) {
  if (!row.store.empty()) return row.level_description;
  if (row.mode == Mode::cp) return "prefers consistency to availability";
  const std::string& merge = row.measured.merge;
  if (merge.empty()) return "the last write wins";
  return merge == "set"       ? "merges sets by union"
         : merge == "counter" ? "adds up all increments"
                              : "keeps concurrent writes as siblings";
}

// The cause of a bad verdict, or a caveat of a good one.
std::string reason_of(const check::Row& row) {
  if (row.reasons.empty()) return "";
  const bool is_good = row.verdict == check::Verdict::pass || row.verdict == check::Verdict::expected;
  std::string reason = escaped(row.reasons.front(), 300);
  const std::vector<std::string>& errors = row.measured.sufficiency.errors;
  if (row.verdict == check::Verdict::inconclusive && !errors.empty()) reason += "<br>" + escaped(errors.front(), 300);
  return is_good ? "<p><small>" + reason + "</small></p>" : "<p class='reason'>" + reason + "</p>";
}

std::string sentences(const Story& story) {
  const Summary summary = summarize(story);
  std::string out = "<div class='pair'>" + application_html(story);
  for (std::size_t i = 0; i < summary.parts.size(); ++i) {
    const Summary::Part& part = summary.parts[i];
    const check::Row& row = story.results.rows[i];
    out += fmt::format("<section class='card say {}'><h2>{} <small>{} &middot; {}</small>{}</h2><p>{}</p>{}</section>",
                       to_string(part.mode), escaped(mode_label(row)), escaped(row.keyspace, 64), escaped(motto(row)),
                       chip_html(row), escaped(capitalized(part.text), 2000), reason_of(row));
  }
  return out + "</div>";
}

std::string links_html(const Story& story) {
  const bool has_packets = story.results.subject.network == check::NetworkKind::packets;
  std::string rows;
  std::size_t all = 0;
  for (const experiment::InjectedFault& injected : story.injected) {
    for (const check::LinkProof& link : injected.effect.links) {
      if (++all <= rows_max)
        rows += row_html({fmt::format("{} to {}", to_string(link.from), to_string(link.to)), moment(injected.begin),
                          grouped(link.bytes_held), grouped(has_packets ? link.packets : link.connections)});
    }
  }
  if (all == 0) return "";
  return details_html(
      "Cut links",
      table_html("Cut links",
                 {"from", "cut at", "bytes blocked", has_packets ? "packets dropped" : "connections blocked"}, rows) +
          more_html(rows_max, all));
}

std::string topology(const Story& story) {
  const auto key = [](const std::string& sign, const std::string& text) { return "<span>" + sign + text + "</span>"; };
  const auto svg = [](int width, int height, const std::string& content) {
    return fmt::format("<svg width='{}' height='{}' aria-hidden='true'>{}</svg>", width, height, content);
  };
  const auto& timeline = story.timeline;
  std::string keys;
  if (!timeline.majority.empty())
    keys += key(svg(12, 12, node_svg(6, 6, 5, check::Side::majority, "")),
                fmt::format("{}, {}",
                            story.was_split()   ? "majority"
                            : story.has_sides() ? "unaffected"
                                                : "the cluster",
                            counted(timeline.majority.size(), "node", "nodes")));
  if (!timeline.minority.empty())
    keys += key(svg(12, 12, node_svg(6, 6, 5, check::Side::minority, "")),
                fmt::format("{}, {}", story.was_split() ? "minority" : "affected by a fault",
                            counted(timeline.minority.size(), "node", "nodes")));
  for (const fault::Region& region : story.geography.regions)
    keys += key("", escaped(region.name) + ": " + listed(region.nodes));
  const std::string links = links_html(story);
  if (!links.empty()) keys += key(svg(26, 8, "<line x1='0' y1='4' x2='26' y2='4' class='cut'/>"), "cut");
  if (!story.leaders.empty())
    keys += key(svg(16, 12, crown_svg(1, 11, 13, false, "")), "leader") +
            key(svg(16, 12, crown_svg(1, 11, 13, true, "")), "leader before the fault");
  return "<section class='card'><h2>Network topology</h2>" + topology_svg(story) + "<p class='key'>" + keys + "</p>" +
         links + "</section>";
}

// The share of answers in a few equal spans of time.
std::string strips_table(const Story& story) {
  constexpr std::size_t spans = 10;
  Cells heads{"node"};
  for (std::size_t i = 0; i < spans; ++i)
    heads.push_back("from " + moment(story.timeline.start + (story.timeline.end - story.timeline.start) / spans * i));
  std::string rows;
  for (const Strip& strip : story.strips) {
    for (const check::NodeSeries& series : strip.nodes) {
      Cells cells{fmt::format("{} <small>{}</small>", node_label(series.node), escaped(strip.keyspace, 64))};
      for (std::size_t i = 0; i < spans; ++i) {
        check::Tally sum;
        for (std::size_t at = series.steps.size() * i / spans; at < series.steps.size() * (i + 1) / spans; ++at) {
          sum.attempts += series.steps[at].tally.attempts;
          sum.available += series.steps[at].tally.available;
        }
        cells.push_back(answered(sum));
      }
      rows += row_html(cells);
    }
  }
  return details_html("Values", table_html("Share of requests served", heads, rows));
}

std::string strips(const Story& story) {
  std::string keys;
  const auto add = [&keys](std::string_view css, std::string_view text) {
    keys += fmt::format(
        "<span><svg width='14' height='11' aria-hidden='true'><rect width='14' height='11' class='{}'/></svg>{}</span>",
        css, text);
  };
  add("ok", "served");
  add("old", "stale read");
  add("wait", "waiting over " + in_seconds(check::wait_min));
  add("no", "refused or no response");
  add("lane", "no requests");
  if (std::ranges::any_of(story.injected, was_injected))
    keys += "<span>%: served during the faults, without the first " + in_seconds(story.timeline.grace()) +
            " after each change</span>";
  if (std::ranges::any_of(story.paces, [](const Pace& pace) { return pace.find(check::Side::none) != nullptr; }))
    keys += "<span>any: roaming clients, which choose their nodes themselves</span>";
  return fmt::format(
      "<section class='card'><h2>Availability by node</h2><div class='on-wide'>{}</div><div "
      "class='on-narrow'>{}</div><p class='key'>{}</p>{}</section>",
      strips_svg(story, Screen::wide), strips_svg(story, Screen::narrow), keys, strips_table(story));
}

// For rows that come from the run of another store than the subject.
std::string store_html(const Story& story) {
  if (!story.results.subject.store.empty()) return "";
  const auto row = std::ranges::find_if(story.results.rows, [](const check::Row& one) { return !one.store.empty(); });
  if (row == story.results.rows.end() || row->store_version.empty()) return "";
  return fmt::format("<p class='more'><b>{}</b> &middot; {}</p>", escaped(row->store_version),
                     escaped(on_one_line(row->store_settings), settings_bytes_max));
}

// A doubt may change the verdict, so it stands beside it.
std::string doubt_html(const Story& story) {
  const std::string doubt = tell_doubt(story);
  return doubt.empty() ? "" : "<p class='more'><b class='warn'>" + escaped(doubt) + "</b></p>";
}

std::string conditions_html(const Story& story) {
  std::string content;
  for (const std::string& told : tell_conditions(story)) {
    if (told != tell_doubt(story)) content += "<p class='more'>" + escaped(told, told.size()) + "</p>";
  }
  content += store_html(story);
  return content.empty() ? "" : folded_html("Settings and network", content);
}

// The levels of other stores are neither cp nor ap.
std::string theorem_html(const Story& story) {
  if (story.results.rows.empty() || story.is_of_other_store() || story.cart_story) return "";
  return "<p class='theorem'>The CAP theorem says that during a network partition, a store must either refuse some "
         "requests to stay consistent (CP), or stay available and risk stale reads and lost writes (AP).</p>";
}

std::string leadership_html(const Story& story) {
  std::string text;
  for (const std::string& told : tell_leadership(story)) text += escaped(told) + ' ';
  if (text.empty()) return "";
  return section_html(story.claims.empty() ? "When writes were lost" : "Who led when",
                      "<p>" + text + "</p>" + picture_html("Timeline", leaders_svg(story)));
}

bool has_nodes(const Story& story) { return !story.timeline.majority.empty() || !story.timeline.minority.empty(); }

}  // namespace

std::string overview_html(const Story& story) {
  const std::string cards =
      theorem_html(story) + sentences(story) + doubt_html(story) + control_html(story) + lanes_html(story);
  if (!has_nodes(story)) return cards + leadership_html(story);
  const std::string view = cards + "<div class='view'>" + topology(story);
  if (story.strips.empty()) return view + leadership_html(story) + "</div>" + regions_html(story);
  return view + strips(story) + "</div>" + regions_html(story) + leadership_html(story);
}

std::string appendix_html(const Story& story) {
  return isolation_html(story) + verdicts_html(story) + latency_html(story) + promises_html(story) +
         objects_html(story) + course_html(story) + faults_html(story) + source_html(story) + conditions_html(story);
}

std::string html(const Story& story) {
  const std::string opening = escaped(summarize(story).opening, 1000);
  const std::string top = story.cart_story ? cart_story_html(*story.cart_story) +
                                                 "<h2 id='load'>The same under load</h2><p>" + opening +
                                                 " The keyspace bank is the CP store, carts the AP store, and sets the "
                                                 "merging one. The cards count the requests during the partition.</p>"
                                           : "<h1>" + opening + "</h1>";
  return page_html(story.store(), story, top + overview_html(story) + losses_html(story) + appendix_html(story));
}

}  // namespace rift::chaos::report
