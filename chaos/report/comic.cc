#include "chaos/report/comic.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "chaos/check/elements.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using Picture = Panel::Picture;
constexpr std::size_t label_bytes_max = 24;
constexpr std::size_t items_told_max = 6;

std::string name_in(std::string_view value, check::Kind kind) {
  return printable(kind == check::Kind::add ? check::item_name(value) : value, 60);
}

// Another element keeps its suffix if it would look like the lost one.
std::string name_beside(std::string_view element, const Loss& loss) {
  const std::string name = name_in(element, loss.by->kind);
  return name == name_of(loss) ? printable(element, 60) : name;
}

class Artist {
 public:
  Artist(std::span<const check::Row> rows, std::span<const experiment::InjectedFault> injected,
         const check::History& history, const fault::Geography& geography)
      : rows_(rows), injected_(injected), geography_(geography), operations_(history.operations) {}

  Comic draw(std::size_t row, const Loss& loss) const {
    const bool is_item = loss.excerpt.empty();
    return {.topic = Comic::Topic::loss,
            .row = row,
            .title = headline(loss),
            .panels = is_item ? draw_element(loss, rows_[row].keyspace) : draw_register(loss)};
  }

  Comic draw(std::size_t row, const OldRead& old) const {
    const bool is_addition = old.newer.kind == check::Kind::add || old.newer.kind == check::Kind::append;
    return {.topic = Comic::Topic::stale_read,
            .row = row,
            .title = {.place = printable(thing(old.key), 60),
                      .thing = "a stale value",
                      .rest = fmt::format(" was read {} after a newer one had been acknowledged", in_seconds(old.age))},
            .panels = is_addition ? draw_missed_item(old) : draw_read(old)};
  }

  Comic draw(std::size_t row, const Refusal& refusal) const {
    const Deed& write = refusal.write;
    std::vector<Panel> panels{
        {.picture = Picture::write,
         .at = write.began,
         .text = fmt::format("At {}, {} sends a write.", moment(write.began), client_of(write)),
         .node = write.node,
         .label = "write"},
        {.picture = Picture::read,
         .at = write.ended,
         .text = fmt::format("Nothing is stored, and the client gets an error: \"{}\"", printable(refusal.error, 160)),
         .node = write.node,
         .label = "refused"}};
    add_fault(panels, write.began, write.ended);
    return {.topic = Comic::Topic::refusal,
            .row = row,
            .title = {.place = to_string(write.node),
                      .thing = "a write",
                      .rest = " was refused while the node was cut off"},
            .panels = std::move(panels)};
  }

 private:
  std::vector<Panel> draw_element(const Loss& loss, std::string_view keyspace) const {
    const std::string item = name_of(loss), place = printable(thing(loss.key), 60);
    std::vector<Panel> panels{{.picture = Picture::write,
                               .at = loss.by->ended,
                               .text = fmt::format("{} adds {} to {}. The write is acknowledged at {}.",
                                                   client_of(*loss.by), item, place, moment(loss.by->ended)),
                               .node = loss.by->node,
                               .label = '+' + item}};
    if (loss.over) {
      const std::string other = name_beside(loss.over->value, loss);
      panels.push_back(
          {.picture = Picture::overwrite,
           .at = std::max(loss.over->ended, loss.by->ended),
           .text = fmt::format("{} adds {} at {}. It had read {} without {}, so its write drops that item.",
                               client_of(*loss.over), other, moment(loss.over->ended), place, item),
           .node = loss.over->node,
           .label = '+' + other,
           .gone = item});
    }
    const Time last = panels.back().at;
    if (loss.cause != Cause::race) add_fault(panels, loss.by->began, last);
    panels.push_back({.picture = Picture::end,
                      .at = Time::max(),
                      .text = fmt::format("At the end, {} does not contain {}.{}", place, item,
                                          tell_last_read(loss, keyspace, last)),
                      .gone = item});
    return panels;
  }

  // Empty unless the last client to look missed the element too.
  std::string tell_last_read(const Loss& loss, std::string_view keyspace, Time after) const {
    const auto last = std::find_if(operations_.rbegin(), operations_.rend(), [&](const check::Operation& op) {
      return op.kind == check::Kind::read && op.outcome == Outcome::done && op.key == loss.key &&
             op.keyspace == keyspace;
    });
    if (last == operations_.rend() || last->invoke <= after || !last->value ||
        check::has_element(*last->value, loss.value))
      return {};
    std::vector<std::string> items;
    for (const std::string_view element : check::elements_of(*last->value)) items.push_back(name_beside(element, loss));
    if (items.size() > items_told_max) {
      const std::size_t more = items.size() - items_told_max + 1;
      items.resize(items_told_max - 1);
      items.push_back(fmt::format("{} more", more));
    }
    return fmt::format(" The last read returned {}.", items.empty() ? "nothing" : listed(items));
  }

  std::vector<Panel> draw_register(const Loss& loss) const {
    const std::string key = printable(thing(loss.key), 60);
    const std::string value = printable(loss.excerpt, label_bytes_max);
    const std::string winner = loss.is_winner_delete ? "the delete" : printable(loss.winner_excerpt, label_bytes_max);
    std::vector<Panel> panels{{.picture = Picture::write,
                               .at = loss.by->ended,
                               .text = fmt::format("{} writes {} to {}. The write is acknowledged at {}.",
                                                   client_of(*loss.by), value, key, moment(loss.by->ended)),
                               .node = loss.by->node,
                               .label = value}};
    if (!loss.over) {
      add_fault(panels, loss.by->began, loss.by->ended);
      panels.push_back({.picture = Picture::end,
                        .at = Time::max(),
                        .text = fmt::format("At the end, {} is missing from {}.", value, key),
                        .gone = value});
      return panels;
    }
    panels.push_back(
        {.picture = Picture::overwrite,
         .at = loss.over->ended,
         .text = fmt::format("{} {} at {}. It has not seen {}.", client_of(*loss.over),
                             loss.is_winner_delete ? "deletes " + key : fmt::format("writes {} to {}", winner, key),
                             moment(loss.over->ended), value),
         .node = loss.over->node,
         .label = winner,
         .gone = value});
    if (loss.cause != Cause::race) add_fault(panels, loss.by->began, std::max(loss.over->ended, loss.by->ended));
    panels.push_back(
        {.picture = Picture::end,
         .at = Time::max(),
         .text = fmt::format("Only one write can win. The replicas keep {}, and {} is lost.", winner, value),
         .label = winner,
         .gone = value});
    return panels;
  }

  std::vector<Panel> draw_read(const OldRead& old) const {
    const std::string key = printable(thing(old.key), 60), value = printable(old.newer.value, label_bytes_max);
    const std::string found = old.read.is_absent ? "nothing" : printable(old.read.value, label_bytes_max);
    std::vector<Panel> panels{
        {.picture = Picture::write,
         .at = old.newer.ended,
         .text = fmt::format("{} {}. The write is acknowledged at {}.", client_of(old.newer),
                             old.newer.is_absent ? "deletes " + key : fmt::format("writes {} to {}", value, key),
                             moment(old.newer.ended)),
         .node = old.newer.node,
         .label = old.newer.is_absent ? "delete" : value},
        {.picture = Picture::read,
         .at = old.read.began,
         .text = fmt::format("At {}, {} reads {} and still gets {}.", moment(old.read.began), client_of(old.read), key,
                             found),
         .node = old.read.node,
         .label = found}};
    add_fault(panels, old.newer.began, old.read.ended);
    return panels;
  }

  std::vector<Panel> draw_missed_item(const OldRead& old) const {
    const std::string item = name_in(old.newer.value, old.newer.kind), place = printable(thing(old.key), 60);
    std::vector<Panel> panels{{.picture = Picture::write,
                               .at = old.newer.ended,
                               .text = fmt::format("{} adds {} to {}. The write is acknowledged at {}.",
                                                   client_of(old.newer), item, place, moment(old.newer.ended)),
                               .node = old.newer.node,
                               .label = '+' + item},
                              {.picture = Picture::read,
                               .at = old.read.began,
                               .text = fmt::format("At {}, {} reads {} and still gets it without {}.",
                                                   moment(old.read.began), client_of(old.read), place, item),
                               .node = old.read.node,
                               .label = "no " + item}};
    add_fault(panels, old.newer.began, old.read.ended);
    return panels;
  }

  // The fault that lasted while the two clients worked; a cut explains most.
  void add_fault(std::vector<Panel>& panels, Time from, Time to) const {
    const experiment::InjectedFault* found = nullptr;
    for (const experiment::InjectedFault& one : injected_) {
      const bool has_ended = one.end != Time() && one.end < from;
      if (!was_injected(one) || one.begin > to || has_ended) continue;
      if (found == nullptr || (is_cut(one) && !is_cut(*found))) found = &one;
    }
    if (found == nullptr) return;
    Panel panel{.picture = Picture::fault, .at = found->begin, .groups = groups_of(*found)};
    panel.text = fmt::format("At {}: {}.", moment(found->begin), tell(*found, geography_));
    if (is_cut(*found) && panel.groups.size() == 2 && !is_one_way(*found))
      panel.text = fmt::format("Starting at {}, {} cannot reach {}.", moment(found->begin),
                               people(panel.groups[0], geography_), people(panel.groups[1], geography_));
    panels.push_back(std::move(panel));
  }

  std::span<const check::Row> rows_;
  std::span<const experiment::InjectedFault> injected_;
  const fault::Geography& geography_;
  const std::vector<check::Operation>& operations_;
};

}  // namespace

std::vector<Comic> draw_comics(std::span<const check::Row> rows, std::span<const Costs> costs,
                               std::span<const experiment::InjectedFault> injected, const check::History& history,
                               const fault::Geography& geography) {
  std::vector<Comic> comics;
  const Artist artist(rows, injected, history, geography);
  const auto draw_first = [&](auto pick) {
    for (std::size_t row = 0; row < costs.size(); ++row) {
      const auto* subject = pick(costs[row]);
      if (subject == nullptr) continue;
      comics.push_back(artist.draw(row, *subject));
      std::ranges::stable_sort(comics.back().panels, {}, &Panel::at);
      return;
    }
  };
  draw_first([](const Costs& one) { return one.example(); });
  draw_first([](const Costs& one) { return one.old_reads.empty() ? nullptr : &one.old_reads.front(); });
  draw_first([](const Costs& one) { return one.refusal ? &*one.refusal : nullptr; });
  return comics;
}

}  // namespace rift::chaos::report
