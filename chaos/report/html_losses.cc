// What was lost, by name: the worst cases as comic strips, the rest as tables.
#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/objects.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t text_max = 60;  // bytes of a key or value in a table

Html title_html(const Headline& title) { return markup("{}: <em>{}</em>{}", title.place, title.thing, title.rest); }

Html panels_html(const Comic& comic, const check::Timeline& timeline) {
  Html out("<ol class='comic'>");
  for (const Panel& panel : comic.panels)
    out += markup("<li>{}<p>{}</p></li>", panel_svg(panel, timeline), excerpt(capitalized(panel.text), 600));
  return out + "</ol>";
}

Html value_html(std::string_view value, bool is_absent) {
  return is_absent ? Html("<i>deleted</i>") : markup("<b>{}</b>", excerpt(value, text_max));
}

std::string deed_text(const std::optional<Deed>& deed) {
  return deed ? fmt::format("{} at {}", client_of(*deed), moment(deed->ended)) : std::string("not known");
}

std::string cause_text(Cause cause) {
  if (cause == Cause::two_leaders) return "two leaders";
  return cause == Cause::partition ? "network partition" : cause == Cause::race ? "race" : "not determined";
}

// `noun` names what one row is.
Html losses_details(const Listing& losses, std::string_view noun) {
  if (losses.all == 0) return {};
  const std::string shown = losses.all > rows_max ? fmt::format(" (the first {})", rows_max) : "";
  return details_html(counted(losses.all, noun) + shown, losses.html());
}

Html elements_html(const Story& story) {
  Listing items{
      titled("Missing items", {"where", story.row_noun(), "item", "acknowledged to", "overwritten by", "cause"})};
  for (std::size_t i = 0; i < story.costs.size(); ++i) {
    for (const Loss& loss : story.costs[i].elements)
      items.add({excerpt(thing(loss.key), text_max), excerpt(story.strips[i].keyspace, 64),
                 value_html(name_of(loss), false), deed_text(loss.by), deed_text(loss.over), cause_text(loss.cause)});
  }
  return losses_details(items, "lost item");
}

Html registers_html(const Story& story) {
  Listing values{titled("Lost values",
                        {"key", story.row_noun(), "lost", "acknowledged to", "kept instead", "written by", "cause"})};
  for (std::size_t i = 0; i < story.costs.size(); ++i) {
    for (const Loss* loss : story.costs[i].values())
      values.add(
          {excerpt(thing(loss->key), text_max), excerpt(story.strips[i].keyspace, 64),
           value_html(loss->excerpt, loss->is_delete), deed_text(loss->by),
           loss->winner_version.empty() ? Html("not known") : value_html(loss->winner_excerpt, loss->is_winner_delete),
           deed_text(loss->over), cause_text(loss->cause)});
  }
  return losses_details(values, "lost value");
}

Html old_reads_html(const Story& story) {
  Listing reads{titled("Stale reads",
                       {"key", story.row_noun(), "found", "read by", "newer value", "acknowledged to", "stale by"})};
  std::uint64_t all = 0;
  for (std::size_t i = 0; i < story.costs.size() && i < story.results.rows.size(); ++i) {
    if (!story.costs[i].old_reads.empty()) all += story.results.rows[i].measured.staleness.stale;
    for (const OldRead& old : story.costs[i].old_reads)
      reads.add({excerpt(thing(old.key), text_max), excerpt(story.strips[i].keyspace, 64),
                 old.read.is_absent ? Html("<i>nothing</i>") : value_html(old.read.value, false),
                 fmt::format("{} at {}", client_of(old.read), moment(old.read.began)),
                 value_html(old.newer.value, old.newer.is_absent), deed_text(old.newer), in_seconds(old.age)});
  }
  if (reads.all == 0) return {};
  return details_html("The worst of " + counted(all, "stale read"), table::html(reads.table));
}

// "Data loss · AP carts"
Html topic_html(std::string_view topic, const check::Row& row) {
  return markup("{} &middot; {} {}", topic, mode_label(row), excerpt(row.keyspace, 64));
}

Html finding_html(const Html& topic, const Html& headline, const Html& content) {
  return markup("<section class='card'><h2><small>{}</small> {}</h2>{}</section>", topic, headline, content);
}

Html guarded_html(const Story& story) {
  Html out;
  for (const check::Row& row : story.results.rows) {
    for (const check::GuardedReport& report : row.measured.guarded) {
      Html steps;
      for (const std::string& step : report.example) steps += markup("<li>{}.</li>", capitalized(step));
      if (steps.empty()) continue;
      out += finding_html(topic_html("Lock", row), excerpt(capitalized(tell_guarded(report))),
                          markup("<ol>{}</ol>", steps));
    }
  }
  return out;
}

// For a run in which no loss can be told as a comic.
Html plain_headline(const Story& story) {
  const auto& rows = story.results.rows;
  const auto is_counted = [&story](const check::Row& row) { return story.costs_of(row).toll.has_value(); };
  const auto is_open = [&](const check::Row& row) {
    return (!is_counted(row) || !row.measured.sufficiency.is_enough()) && row.verdict != check::Verdict::skipped;
  };
  const bool is_known = std::ranges::any_of(rows, is_counted) && std::ranges::none_of(rows, is_open);
  for (const Costs& costs : story.costs) {
    if (costs.elements.empty()) continue;
    const Loss& first = costs.elements.front();
    return markup("{}: {} was acknowledged, and is missing", excerpt(thing(first.key), text_max),
                  excerpt(name_of(first), text_max));
  }
  const bool is_lost = std::any_of(rows.begin(), rows.end(), [](const check::Row& row) {
    return !row.measured.lost.lost.empty() || !row.measured.vanished.lost.empty() || row.measured.counters.lost > 0;
  });
  if (std::ranges::any_of(rows, [](const check::Row& row) { return !row.measured.zombies.lost.empty(); }))
    return markup("Deleted keys reappeared");
  const auto has_lost_updates = [](const check::Row& row) {
    return check::count_lost_updates(row.measured.guarded) > 0;
  };
  if (!is_lost && is_known && std::ranges::any_of(rows, has_lost_updates))
    return markup("Clients overwrote each other's updates, but the final values show no other loss");
  if (is_lost) return markup("Acknowledged writes were lost");
  return excerpt(is_known ? "No acknowledged write was lost" : "Lost writes could not be determined");
}

}  // namespace

Html losses_html(const Story& story) {
  if (story.costs.empty()) return {};
  const Html lists = elements_html(story) + registers_html(story);
  Html out = guarded_html(story);
  if (story.comics.empty() || story.comics.front().topic != Comic::Topic::loss)
    out += finding_html(markup("Data loss"), plain_headline(story), lists);
  for (const Comic& comic : story.comics) {
    const check::Row& row = story.results.rows[comic.row];
    const auto add = [&](std::string_view topic, const Html& details) {
      out +=
          finding_html(topic_html(topic, row), title_html(comic.title), panels_html(comic, story.timeline) + details);
    };
    if (comic.topic == Comic::Topic::loss) add("Data loss", lists);
    if (comic.topic == Comic::Topic::stale_read) add("Stale read", old_reads_html(story));
    if (comic.topic == Comic::Topic::refusal) add("Refusal", {});
  }
  return out;
}

}  // namespace rift::chaos::report
