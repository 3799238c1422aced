// Real time needs no arcs. If A ended before B began, and C before D, then also A before D or C
// before B. So a cycle with two such arcs has a shortcut with one, and it suffices to ask whether a
// transaction reaches another that had ended before it began.
#include "chaos/check/cycles.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <unordered_map>

namespace rift::chaos::check {
namespace {

// The arcs that a path may have: ww; also wr; also one rw; also rw, but never two in a row; all.
enum class Paths : std::uint8_t { writes, flow, one_rw, rw_apart, all };

AnomalyKind cycle_kind(Paths paths, bool is_realtime) {
  using enum AnomalyKind;
  constexpr AnomalyKind kinds[][2] = {{g0, g0_realtime},
                                      {g1c, g1c_realtime},
                                      {g_single, g_single_realtime},
                                      {g_nonadjacent, g_nonadjacent_realtime},
                                      {g2, g2_realtime}};
  return kinds[static_cast<std::size_t>(paths)][is_realtime ? 1 : 0];
}

AnomalyKind cycle_kind(const std::vector<Arc>& cycle) {
  const auto count = [&](Dependency wanted) { return std::ranges::count(cycle, wanted, &Arc::dependency); };
  Paths paths = count(Dependency::wr) > 0 ? Paths::flow : Paths::writes;
  if (count(Dependency::rw) > 0) paths = count(Dependency::rw) == 1 ? Paths::one_rw : Paths::rw_apart;
  for (std::size_t i = 0; i < cycle.size(); ++i) {
    if (cycle[i].dependency == Dependency::rw && cycle[(i + 1) % cycle.size()].dependency == Dependency::rw)
      paths = Paths::all;
  }
  return cycle_kind(paths, count(Dependency::realtime) > 0);
}

// A closed path may pass a transaction twice, to keep two rw arcs apart. Returns the loop.
std::vector<Arc> inner_loop(std::vector<Arc> path) {
  std::unordered_map<std::uint32_t, std::vector<Arc>::iterator> arrivals;
  for (auto arc = path.begin(); arc != path.end(); ++arc) {
    if (const auto [first, is_new] = arrivals.emplace(arc->to, arc); !is_new) return {first->second + 1, arc + 1};
  }
  return path;
}

class CycleFinder {
 public:
  explicit CycleFinder(TxnGraph graph)
      : graph_(std::move(graph)), first_arc_(graph_.transactions.size() + graph_.hubs + 1) {
    // Of parallel arcs, keep the one that makes the gravest anomaly.
    auto& arcs = graph_.arcs;
    std::ranges::stable_sort(arcs, {}, [](const Arc& arc) { return std::tuple(arc.from, arc.to, arc.dependency); });
    const auto ends = [](const Arc& arc) { return std::pair(arc.from, arc.to); };
    const auto is_parallel = [&](const Arc& a, const Arc& b) { return ends(a) == ends(b); };
    arcs.erase(std::unique(arcs.begin(), arcs.end(), is_parallel), arcs.end());
    for (const Arc& arc : arcs) ++first_arc_[arc.from + 1];
    std::partial_sum(first_arc_.begin(), first_arc_.end(), first_arc_.begin());
    is_seen_.resize(2 * first_arc_.size());
  }

  std::map<AnomalyKind, std::vector<Arc>> run(Isolation promised) {
    for (const Paths paths : {Paths::all, Paths::rw_apart, Paths::one_rw, Paths::flow, Paths::writes}) {
      paths_ = paths;
      find_components();
      // Only the components of rw_apart contain the cycles with one rw arc.
      if (paths == Paths::rw_apart) search({.paths = Paths::one_rw, .is_realtime = false});
      if (paths != Paths::one_rw) search({.paths = paths, .is_realtime = false});
      search({.paths = paths, .is_realtime = true});
      if (paths == Paths::one_rw && promised == Isolation::strong_read_committed) prefer_stale_read();
    }
    return std::move(found_);
  }

 private:
  // Twice the number of a node, plus 1 if the path must not continue with an rw arc.
  using Vertex = std::uint32_t;
  static constexpr std::uint32_t none = ~std::uint32_t{0};
  static constexpr std::size_t steps_min = 1'000'000;

  struct Goal {
    Paths paths;
    bool is_realtime;
    bool is_stale_read = false;  // the rw arc follows real time directly
  };
  struct Visit {
    Vertex vertex;
    std::size_t parent;
    std::size_t depth;
    const Arc* arc;
  };

  bool is_hub(Vertex vertex) const { return vertex / 2 >= graph_.transactions.size(); }
  std::span<const Arc> arcs_of(Vertex vertex) const {
    return {graph_.arcs.data() + first_arc_[vertex / 2], graph_.arcs.data() + first_arc_[vertex / 2 + 1]};
  }
  // A transaction with an unknown outcome may take effect at any later time.
  Time end_of(Vertex vertex) const {
    const Operation* op = is_hub(vertex) ? nullptr : graph_.transactions[vertex / 2];
    return op != nullptr && op->outcome == Outcome::done ? op->complete : Time::max();
  }

  Vertex follow(Vertex from, const Arc& arc) const {
    const Vertex to = 2 * arc.to, is_barred = from % 2;
    if (is_hub(from) || paths_ == Paths::all) return to + is_barred;
    if (arc.dependency == Dependency::rw) return paths_ <= Paths::flow || is_barred == 1 ? none : to + 1;
    if (arc.dependency == Dependency::wr && paths_ == Paths::writes) return none;
    return paths_ == Paths::one_rw ? to + is_barred : to;
  }

  // Tarjan's algorithm, with a stack of its own. Also finds the earliest end within reach.
  void find_components() {
    component_.assign(is_seen_.size(), none);
    earliest_.assign(is_seen_.size(), Time::max());
    struct Frame {
      Vertex vertex;
      std::uint32_t number;
      std::span<const Arc> rest;
    };
    std::vector<Frame> frames;
    std::vector<Vertex> open;
    std::vector<std::uint32_t> low(is_seen_.size(), none);
    std::uint32_t count = 0;
    const auto enter = [&](Vertex vertex) {
      low[vertex] = count;
      earliest_[vertex] = end_of(vertex);
      frames.push_back({vertex, count++, arcs_of(vertex)});
      open.push_back(vertex);
    };
    for (Vertex root = 0; !is_hub(root); root += 2) {
      if (low[root] == none) enter(root);
      while (!frames.empty()) {
        auto& [vertex, number, rest] = frames.back();
        if (rest.empty()) {
          for (; low[vertex] == number && component_[vertex] == none; open.pop_back()) {
            component_[open.back()] = number;
            earliest_[open.back()] = earliest_[vertex];
          }
          frames.pop_back();
        } else if (const Vertex next = follow(vertex, rest.front()); next != none && low[next] == none) {
          enter(next);
        } else {
          rest = rest.subspan(1);
          if (next == none) continue;
          if (component_[next] == none) low[vertex] = std::min(low[vertex], low[next]);
          earliest_[vertex] = std::min(earliest_[vertex], earliest_[next]);
        }
      }
    }
  }

  // Starts that lie on no cycle cost only their own arcs, so the limit never hides the first cycle.
  void search(Goal goal) {
    steps_ = 0;
    for (Vertex start = 0; !is_hub(start) && steps_ < steps_min + 4 * graph_.arcs.size(); start += 2) {
      std::vector<Arc> cycle = inner_loop(shortest_from(start, goal));
      if (cycle.empty()) continue;
      std::vector<Arc>& best = found_[cycle_kind(cycle)];
      if (best.empty() || cycle.size() < best.size()) best = std::move(cycle);
    }
  }

  // Without a snapshot, a transaction may read one key early and another late. So of the cycles
  // with real time and one rw arc, only a stale read is forbidden, and no other may hide it.
  void prefer_stale_read() {
    auto other = found_.extract(AnomalyKind::g_single_realtime);
    search({.paths = Paths::one_rw, .is_realtime = true, .is_stale_read = true});
    found_.insert(std::move(other));
  }

  // A cycle begins with the kind of arc that distinguishes it from the graver ones.
  static bool suits(Goal goal, const Arc& arc, bool is_first) {
    if ((goal.is_realtime && !goal.is_stale_read) || goal.paths == Paths::writes) return true;
    if (is_first) return arc.dependency == (goal.paths == Paths::flow ? Dependency::wr : Dependency::rw);
    return goal.paths != Paths::one_rw || arc.dependency != Dependency::rw;
  }

  // Searches breadth first. Returns nothing unless the cycle is shorter than the best of its goal.
  std::vector<Arc> shortest_from(Vertex start, Goal goal) {
    const Time begin = graph_.transactions[start / 2]->invoke;
    const auto best = found_.find(cycle_kind(goal.paths, goal.is_realtime));
    const std::size_t depth_max = best == found_.end() ? none : best->second.size() - (goal.is_realtime ? 2 : 1);
    for (const Visit& visit : visits_) is_seen_[visit.vertex] = false;
    visits_.assign(1, {start, 0, 0, nullptr});
    const auto reach = [&](Vertex from, const Arc& arc, std::size_t parent) {
      const Vertex to = follow(from, arc);
      if (to == none || is_seen_[to]) return false;
      if (goal.is_realtime ? earliest_[to] >= begin : component_[to] != component_[start]) return false;
      is_seen_[to] = true;
      visits_.push_back({to, parent, visits_[parent].depth + 1, &arc});
      return true;
    };
    for (std::size_t at = 0; at < visits_.size(); ++at) {
      const Vertex vertex = visits_[at].vertex;
      if (at > 0 && (goal.is_realtime ? end_of(vertex) < begin : vertex == start)) return cycle_to(at, goal);
      if (is_hub(vertex) || visits_[at].depth >= depth_max) continue;
      steps_ += arcs_of(vertex).size();
      for (const Arc& arc : arcs_of(vertex)) {
        if (!suits(goal, arc, at == 0) || !reach(vertex, arc, at) || !is_hub(visits_.back().vertex)) continue;
        const Vertex hub = visits_.back().vertex;
        steps_ += arcs_of(hub).size();
        for (const Arc& onward : arcs_of(hub)) reach(hub, onward, at);
      }
    }
    return {};
  }

  std::vector<Arc> cycle_to(std::size_t at, Goal goal) const {
    std::vector<Arc> cycle;
    const std::uint32_t first = visits_.front().vertex / 2, last = visits_[at].vertex / 2;
    if (last != first) cycle.push_back({.from = last, .to = first, .dependency = Dependency::realtime});
    for (; at > 0; at = visits_[at].parent) {
      cycle.push_back(*visits_[at].arc);
      cycle.back().from = visits_[visits_[at].parent].vertex / 2;
    }
    std::ranges::reverse(cycle);
    // A ww or wr arc says more than real time or a hub between the same transactions.
    for (Arc& arc : cycle) {
      if (goal.is_stale_read && arc.dependency == Dependency::realtime) continue;
      const std::span<const Arc> arcs = arcs_of(2 * arc.from);
      const auto direct = std::ranges::lower_bound(arcs, arc.to, {}, &Arc::to);
      if (direct != arcs.end() && direct->to == arc.to && direct->dependency != Dependency::rw) arc = *direct;
    }
    return cycle;
  }

  TxnGraph graph_;
  std::vector<std::size_t> first_arc_;  // by node
  Paths paths_ = Paths::all;
  std::vector<std::uint32_t> component_;  // this and the next two: by vertex
  std::vector<Time> earliest_;
  std::vector<bool> is_seen_;
  std::vector<Visit> visits_;
  std::size_t steps_ = 0;
  std::map<AnomalyKind, std::vector<Arc>> found_;
};

}  // namespace

std::map<AnomalyKind, std::vector<Arc>> find_cycles(TxnGraph graph, Isolation promised) {
  return CycleFinder(std::move(graph)).run(promised);
}

}  // namespace rift::chaos::check
