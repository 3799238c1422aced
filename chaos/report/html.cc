// Builds report.html: the first screen, and below it one part for each question (html_parts.h).
#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/conditions.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/leadership.h"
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
Html reason_of(const check::Row& row) {
  if (row.reasons.empty()) return {};
  const bool is_good = row.verdict == check::Verdict::pass || row.verdict == check::Verdict::expected;
  Html reason = excerpt(row.reasons.front(), 300);
  const std::vector<std::string>& errors = row.measured.sufficiency.errors;
  if (row.verdict == check::Verdict::inconclusive && !errors.empty())
    reason += markup("<br>{}", excerpt(errors.front(), 300));
  return is_good ? markup("<p><small>{}</small></p>", reason) : markup("<p class='reason'>{}</p>", reason);
}

Html sentences(const Story& story) {
  const Summary summary = summarize(story);
  Html out = markup("<div class='pair'>{}", application_html(story));
  for (std::size_t i = 0; i < summary.parts.size(); ++i) {
    const Summary::Part& part = summary.parts[i];
    const check::Row& row = story.results.rows[i];
    out += markup("<section class='card say {}'><h2>{} <small>{} &middot; {}</small>{}</h2><p>{}</p>{}</section>",
                  to_string(part.mode), mode_label(row), excerpt(row.keyspace, 64), motto(row), chip_html(row),
                  excerpt(capitalized(part.text), 2000), reason_of(row));
  }
  return out + "</div>";
}

Html links_html(const Story& story) {
  const bool has_packets = story.results.subject.network == check::NetworkKind::packets;
  Listing links{titled("Cut links",
                       {"from", "cut at", "bytes blocked", has_packets ? "packets dropped" : "connections blocked"})};
  for (const experiment::InjectedFault& injected : story.injected) {
    for (const check::LinkProof& link : injected.effect.links)
      links.add({fmt::format("{} to {}", to_string(link.from), to_string(link.to)), moment(injected.begin),
                 grouped(link.bytes_held), grouped(has_packets ? link.packets : link.connections)});
  }
  return links.all == 0 ? Html() : details_html("Cut links", links.html());
}

Html topology(const Story& story) {
  Html keys;
  const auto add = [&keys](int width, int height, const Html& sign, std::string_view meaning) {
    keys +=
        markup("<span><svg width='{}' height='{}' aria-hidden='true'>{}</svg>{}</span>", width, height, sign, meaning);
  };
  const auto add_side = [&add](check::Side side, std::string_view name, std::size_t nodes) {
    if (nodes > 0) add(12, 12, node_svg(6, 6, 5, side, ""), fmt::format("{}, {}", name, counted(nodes, "node")));
  };
  const std::string_view others = story.has_sides() ? "unaffected" : "the cluster";
  add_side(check::Side::majority, story.was_split() ? "majority" : others, story.timeline.majority.size());
  add_side(check::Side::minority, story.was_split() ? "minority" : "affected by a fault",
           story.timeline.minority.size());
  for (const fault::Region& region : story.geography.regions)
    keys += markup("<span>{}: {}</span>", region.name, listed(region.nodes));
  const Html links = links_html(story);
  if (!links.empty()) add(26, 8, markup("<line x1='0' y1='4' x2='26' y2='4' class='cut'/>"), "cut");
  if (!story.leaders.empty()) {
    add(16, 12, crown_svg(1, 11, 13, false, ""), "leader");
    add(16, 12, crown_svg(1, 11, 13, true, ""), "leader before the fault");
  }
  return section_html("Network topology", markup("{}<p class='key'>{}</p>{}", topology_svg(story), keys, links));
}

// The share of answers in a few equal spans of time.
Html strips_table(const Story& story) {
  constexpr std::size_t spans = 10;
  const auto span = (story.timeline.end - story.timeline.start) / spans;
  Table shares = titled("Share of requests served", {"node"});
  for (std::size_t i = 0; i < spans; ++i) shares.columns.push_back({"from " + moment(story.timeline.start + span * i)});
  for (const Strip& strip : story.strips) {
    for (const check::NodeSeries& series : strip.nodes) {
      Cells cells{markup("{} <small>{}</small>", node_label(series.node), excerpt(strip.keyspace, 64))};
      for (std::size_t i = 0; i < spans; ++i) {
        check::Tally sum;
        for (std::size_t at = series.steps.size() * i / spans; at < series.steps.size() * (i + 1) / spans; ++at) {
          sum.attempts += series.steps[at].tally.attempts;
          sum.available += series.steps[at].tally.available;
        }
        cells.push_back(answered(sum));
      }
      shares.add(cells);
    }
  }
  return details_html("Values", table::html(shares));
}

Html strips(const Story& story) {
  Html keys = key_html("ok", "served") + key_html("old", "stale read");
  keys += key_html("wait", "waiting over " + in_seconds(check::wait_min));
  keys += key_html("no", "refused or no response") + key_html("lane", "no requests");
  if (std::ranges::any_of(story.injected, was_injected))
    keys += markup("<span>%: served during the faults, without the first {} after each change</span>",
                   in_seconds(story.timeline.grace()));
  if (std::ranges::any_of(story.paces, [](const Pace& pace) { return pace.find(check::Side::none) != nullptr; }))
    keys += "<span>any: roaming clients, which choose their nodes themselves</span>";
  return markup(
      "<section class='card'><h2>Availability by node</h2><div class='on-wide'>{}</div><div "
      "class='on-narrow'>{}</div><p class='key'>{}</p>{}</section>",
      strips_svg(story, Screen::wide), strips_svg(story, Screen::narrow), keys, strips_table(story));
}

// For rows that come from the run of another store than the subject.
Html store_html(const Story& story) {
  if (!story.results.subject.store.empty()) return {};
  const auto row = std::ranges::find_if(story.results.rows, [](const check::Row& one) { return !one.store.empty(); });
  if (row == story.results.rows.end() || row->store_version.empty()) return {};
  return markup("<p class='more'><b>{}</b> &middot; {}</p>", row->store_version,
                excerpt(on_one_line(row->store_settings), settings_bytes_max));
}

// A doubt may change the verdict, so it stands beside it.
Html doubt_html(const Story& story) {
  const std::string doubt = tell_doubt(story);
  return doubt.empty() ? Html() : markup("<p class='more'><b class='warn'>{}</b></p>", doubt);
}

Html conditions_html(const Story& story) {
  Html content;
  for (const std::string& told : tell_conditions(story)) {
    if (told != tell_doubt(story)) content += markup("<p class='more'>{}</p>", excerpt(told, table::whole));
  }
  content += store_html(story);
  return content.empty() ? Html() : folded_html("Settings and network", content);
}

// The levels of other stores are neither cp nor ap.
Html theorem_html(const Story& story) {
  if (story.results.rows.empty() || story.is_of_other_store() || story.cart_story) return {};
  return markup(
      "<p class='theorem'>The CAP theorem says that during a network partition, a store must either refuse some "
      "requests to stay consistent (CP), or stay available and risk stale reads and lost writes (AP).</p>");
}

Html leadership_html(const Story& story) {
  Html text;
  for (const std::string& told : tell_leadership(story)) text += markup("{} ", told);
  if (text.empty()) return {};
  return section_html(story.claims.empty() ? "When writes were lost" : "Who led when",
                      markup("<p>{}</p>", text) + scrollable("Timeline", leaders_svg(story)));
}

bool has_nodes(const Story& story) { return !story.timeline.majority.empty() || !story.timeline.minority.empty(); }

}  // namespace

Html overview_html(const Story& story) {
  const Html cards =
      theorem_html(story) + sentences(story) + doubt_html(story) + control_html(story) + lanes_html(story);
  if (!has_nodes(story)) return cards + leadership_html(story);
  const Html view = cards + "<div class='view'>" + topology(story);
  if (story.strips.empty()) return view + leadership_html(story) + "</div>" + regions_html(story);
  return view + strips(story) + "</div>" + regions_html(story) + leadership_html(story);
}

Html appendix_html(const Story& story) {
  return isolation_html(story) + verdicts_html(story) + latency_html(story) + promises_html(story) +
         objects_html(story) + course_html(story) + faults_html(story) + source_html(story) + conditions_html(story);
}

std::string html(const Story& story) {
  const Html opening = excerpt(summarize(story).opening, 1000);
  Html top = markup("<h1>{}</h1>", opening);
  if (story.cart_story)
    top = markup(
        "{}<h2 id='load'>The same under load</h2><p>{} The keyspace bank is the CP store, carts the AP store, and "
        "sets the merging one. The cards count the requests during the partition.</p>",
        cart_story_html(*story.cart_story), opening);
  return page_html(story.store(), story, top + overview_html(story) + losses_html(story) + appendix_html(story));
}

}  // namespace rift::chaos::report
