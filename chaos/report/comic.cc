#include "chaos/report/comic.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "base/difference.h"
#include "chaos/check/elements.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using Picture = Panel::Picture;
constexpr std::size_t label_bytes_max = 24;
constexpr std::size_t items_told_max = 6;

// A loss that the history explains, from its first event to its last.
struct Candidate {
  std::size_t row = 0;
  const Loss* loss = nullptr;
  const OldRead* read = nullptr;
  bool is_element = false;
  Duration gap{};  // how long the loser had been confirmed when the other client wrote, or read
};

// Elements are easiest to follow, and old reads are the mildest. The later the other client came,
// the worse: it could have known.
std::vector<Candidate> find_candidates(std::span<const Costs> costs) {
  std::vector<Candidate> all;
  const auto add = [&](std::size_t row, const Loss& loss, bool is_element) {
    if (!loss.by || !loss.over || loss.is_delete) return;
    all.push_back({.row = row, .loss = &loss, .is_element = is_element, .gap = loss.over->began - loss.by->ended});
  };
  for (std::size_t row = 0; row < costs.size(); ++row) {
    for (const Loss& loss : costs[row].elements) add(row, loss, true);
    for (const Loss* loss : costs[row].registers()) add(row, *loss, false);
    for (const OldRead& read : costs[row].old_reads) all.push_back({.row = row, .read = &read, .gap = read.age});
  }
  const auto rank = [](const Candidate& one) { return one.is_element ? 0 : one.loss != nullptr ? 1 : 2; };
  std::stable_sort(all.begin(), all.end(), [&](const Candidate& a, const Candidate& b) {
    return rank(a) != rank(b) ? rank(a) < rank(b) : a.gap > b.gap;
  });
  return all;
}

std::string name_in(std::string_view value, check::Kind kind) {
  return printable(kind == check::Kind::add ? check::item_name(value) : value, 60);
}

class Artist {
 public:
  Artist(std::span<const experiment::Struck> struck, const check::History& history)
      : struck_(struck), operations_(history.operations) {}

  Comic draw(const Candidate& one, const std::string& keyspace) {
    Comic comic{.keyspace = keyspace, .title = {}, .is_loss = one.loss != nullptr};
    if (one.loss != nullptr) {
      comic.title = headline(*one.loss);
      comic.panels = one.is_element ? draw_element(*one.loss) : draw_register(*one.loss);
    } else {
      comic.title = {
          .place = printable(thing(one.read->key), 60),
          .thing = "a stale value",
          .rest = fmt::format(" was read {} after a newer one had been acknowledged", in_seconds(one.read->age))};
      comic.panels = draw_read(*one.read);
    }
    std::stable_sort(comic.panels.begin(), comic.panels.end(),
                     [](const Panel& a, const Panel& b) { return a.at < b.at; });
    return comic;
  }

 private:
  std::vector<Panel> draw_element(const Loss& loss) const {
    const std::string item = name_of(loss), place = printable(thing(loss.key), 60);
    std::vector<Panel> panels{
        {.picture = Picture::write,
         .at = loss.by->ended,
         .text = fmt::format("{} adds {} to {}. The write is acknowledged at {}.", client_of(*loss.by), item, place,
                             moment(loss.by->ended)),
         .node = loss.by->node,
         .label = '+' + item},
        {.picture = Picture::overwrite,
         .at = std::max(loss.over->ended, loss.by->ended),
         .text = fmt::format("{} adds {} at {}. It had read {} without {}, so its write drops that item.",
                             client_of(*loss.over), name_in(loss.over->value, loss.over->kind),
                             moment(loss.over->ended), place, item),
         .node = loss.over->node,
         .label = '+' + name_in(loss.over->value, loss.over->kind),
         .gone = item}};
    add_fault(panels, loss.by->began, loss.over->ended);
    panels.push_back({.picture = Picture::end, .at = Time::max(), .text = tell_end(loss, item, place), .gone = item});
    return panels;
  }

  // The last client to look tells what is there.
  std::string tell_end(const Loss& loss, const std::string& item, const std::string& place) const {
    const check::Operation* last = nullptr;
    for (auto op = operations_.rbegin(); op != operations_.rend() && op->index > loss.over->index && last == nullptr;
         ++op) {
      const bool has_looked =
          op->kind == check::Kind::read && op->outcome == Outcome::done && op->value && op->invoke > loss.over->ended;
      if (has_looked && op->key == loss.key && !check::has_element(*op->value, loss.value)) last = &*op;
    }
    std::string text = fmt::format("At the end, no replica of {} contains {}.", place, item);
    if (last == nullptr) return text;
    std::vector<std::string> items;
    for (const std::string_view element : check::elements_of(*last->value))
      items.push_back(name_in(element, loss.by->kind));
    if (items.size() > items_told_max) {
      const std::size_t more = items.size() - items_told_max + 1;
      items.resize(items_told_max - 1);
      items.push_back(fmt::format("{} more", more));
    }
    return text + fmt::format(" The last read returned {}.", items.empty() ? "nothing" : listed(items));
  }

  std::vector<Panel> draw_register(const Loss& loss) const {
    const std::string key = printable(thing(loss.key), 60);
    const std::string value = printable(from_difference(loss.value, loss.winner_value), label_bytes_max);
    const std::string winner = loss.is_winner_delete
                                   ? "the delete"
                                   : printable(from_difference(loss.winner_value, loss.value), label_bytes_max);
    std::vector<Panel> panels{
        {.picture = Picture::write,
         .at = loss.by->ended,
         .text = fmt::format("{} writes {} to {}. The write is acknowledged at {}.", client_of(*loss.by), value, key,
                             moment(loss.by->ended)),
         .node = loss.by->node,
         .label = value},
        {.picture = Picture::overwrite,
         .at = loss.over->ended,
         .text = fmt::format("{} {} at {}. It has not seen {}.", client_of(*loss.over),
                             loss.is_winner_delete ? "deletes " + key : fmt::format("writes {} to {}", winner, key),
                             moment(loss.over->ended), value),
         .node = loss.over->node,
         .label = winner,
         .gone = value}};
    add_fault(panels, loss.by->began, std::max(loss.over->ended, loss.by->ended));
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
         .text =
             fmt::format("{} later, {} reads {} and gets {}.", in_seconds(old.age), client_of(old.read), key, found),
         .node = old.read.node,
         .label = found}};
    add_fault(panels, old.newer.began, old.read.ended);
    return panels;
  }

  // The fault that lasted while the two clients worked; a cut explains most.
  void add_fault(std::vector<Panel>& panels, Time from, Time to) const {
    const experiment::Struck* found = nullptr;
    for (const experiment::Struck& one : struck_) {
      const bool has_ended = one.end != Time() && one.end < from;
      if (!has_struck(one) || one.begin > to || has_ended) continue;
      if (found == nullptr || (is_cut(one) && !is_cut(*found))) found = &one;
    }
    if (found == nullptr) return;
    Panel panel{.picture = Picture::fault, .at = found->begin, .groups = groups_of(*found)};
    panel.text = fmt::format("At {}: {}.", moment(found->begin), tell(*found));
    if (is_cut(*found) && panel.groups.size() == 2 && !is_one_way(*found))
      panel.text = fmt::format("Starting at {}, {} cannot reach {}.", moment(found->begin), listed(panel.groups[0]),
                               listed(panel.groups[1]));
    panels.push_back(std::move(panel));
  }

  std::span<const experiment::Struck> struck_;
  const std::vector<check::Operation>& operations_;
};

}  // namespace

std::vector<Comic> draw_comics(std::span<const check::Row> rows, std::span<const Costs> costs,
                               std::span<const experiment::Struck> struck, const check::History& history) {
  std::vector<Comic> comics;
  std::set<std::pair<std::size_t, std::string>> drawn;  // one for each key
  for (const Candidate& one : find_candidates(costs)) {
    if (comics.size() == comics_max) break;
    if (!drawn.emplace(one.row, one.loss != nullptr ? one.loss->key : one.read->key).second) continue;
    comics.push_back(Artist(struck, history).draw(one, rows[one.row].keyspace));
  }
  return comics;
}

}  // namespace rift::chaos::report
