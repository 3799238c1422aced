#include "chaos/storm/availability/model.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace rift::chaos::storm::model {
namespace {

using Counts = std::function<bool(NodeId)>;

class Judge {
 public:
  Judge(const Faults& faults, const Replicas& replicas, const Ask& ask)
      : faults_(faults), replicas_(replicas), ask_(ask) {}

  // In the worst case: every doubtful replica fails, and the worst one coordinates or leads.
  bool is_owed() const {
    if (!works(ask_.through)) return false;
    if (replicas_.mode == Mode::cp)
      return is_led(replicas_.present) && (replicas_.others.empty() || is_led(replicas_.others));
    if (ask_.level == Level::any && !sees_one_of(replicas_.present)) return may_keep_hints();
    if (has(replicas_.present, ask_.through)) return coordinates(ask_.through);
    Nodes near = ask_.level == Level::local_majority ? in_own_region(replicas_.present) : replicas_.present;
    std::erase_if(near, [&](NodeId node) { return !are_linked(faults_, ask_.through, node) || !works(node); });
    return !near.empty() && std::ranges::all_of(near, [&](NodeId node) { return coordinates(node); });
  }

  // In the best case: any running replica counts to which some chain of links leads.
  bool is_possible() const {
    std::set<NodeId> side = {ask_.through};
    for (std::size_t before = 0; std::exchange(before, side.size()) != side.size();) {
      for (const auto& entry : faults_.regions) {
        const auto is_next = [&](NodeId node) { return are_linked(faults_, node, entry.first); };
        if (std::ranges::any_of(side, is_next)) side.insert(entry.first);
      }
    }
    const Counts is_near = [&](NodeId node) { return side.contains(node); };
    if (replicas_.mode == Mode::ap)
      return (ask_.level == Level::any && may_keep_hints()) || meets(ask_.level, replicas_.present, is_near, {});
    return !replicas_.others.empty() || !replicas_.refilling.empty() ||
           meets(cp_level(), replicas_.present, is_near, {});
  }

 private:
  static bool has(const Nodes& nodes, NodeId node) { return std::ranges::count(nodes, node) > 0; }
  bool may_keep_hints() const {
    return replicas_.homes.empty() || replicas_.homes.contains(faults_.regions.at(ask_.through));
  }
  bool sees_one_of(const Nodes& nodes) const {
    return std::ranges::any_of(nodes, [&](NodeId node) { return are_linked(faults_, ask_.through, node); });
  }
  bool works(NodeId node) const {
    return !faults_.down.contains(node) && !faults_.hanging.contains(node) &&
           (ask_.access != Access::put || !faults_.full.contains(node));
  }
  Nodes in_region(Nodes nodes, const std::string& region) const {
    std::erase_if(nodes, [&](NodeId node) { return faults_.regions.at(node) != region; });
    return nodes;
  }
  Nodes in_own_region(const Nodes& nodes) const { return in_region(nodes, faults_.regions.at(ask_.through)); }

  // A new disk has no vote in cp. In ap it takes writes, and counts for LOCAL_MAJORITY once it has
  // fetched from the other replicas of its region.
  bool has_data(NodeId node) const {
    const auto found = replicas_.refilling.find(node);
    if (found == replicas_.refilling.end() || (replicas_.mode == Mode::ap && ask_.access != Access::read)) return true;
    const Nodes local = in_own_region(replicas_.present);
    const auto is_awaited = [&](NodeId other) { return found->second.contains(other); };
    return ask_.level == Level::local_majority && local.size() > 1 && std::ranges::none_of(local, is_awaited);
  }

  // The levels of the manual. A lost replica counts as one that does not answer, in its own region,
  // but no level needs more replicas than are left.
  bool meets(Level level, const Nodes& nodes, const Counts& counts, const std::vector<std::string>& lost) const {
    const auto has_majority = [&](const Nodes& group, std::ptrdiff_t gone) {
      return !group.empty() &&
             std::ranges::count_if(group, counts) >= std::min((std::ssize(group) + gone) / 2 + 1, std::ssize(group));
    };
    const auto has_majority_with = [&](NodeId node) {
      const std::string& region = faults_.regions.at(node);
      return has_majority(in_region(nodes, region), std::ranges::count(lost, region));
    };
    if (level == Level::all) return std::ranges::all_of(nodes, counts);
    if (level == Level::local_majority) return has_majority_with(ask_.through);
    if (level == Level::majority) return has_majority(nodes, std::ssize(lost));
    if (level != Level::each_majority) return std::ranges::any_of(nodes, counts);
    return std::ranges::all_of(nodes, has_majority_with) && has_majority(nodes, std::ssize(lost));
  }

  // ap. During a move, levels above ONE need the next replicas too.
  bool coordinates(NodeId node) const {
    const Counts answers = [&](NodeId other) { return works(other) && are_linked(faults_, node, other); };
    const Counts counts = [&](NodeId other) { return answers(other) && has_data(other); };
    if (ask_.level == Level::one || ask_.level == Level::any) return meets(Level::one, replicas_.present, counts, {});
    return meets(ask_.level, replicas_.present, counts,
                 ask_.access == Access::read ? replicas_.lost : std::vector<std::string>()) &&
           (replicas_.others.empty() || meets(ask_.level, replicas_.others, answers, {}));
  }

  // A write at ONE needs a quorum too.
  Level cp_level() const {
    return ask_.level == Level::one && ask_.access != Access::read ? Level::majority : ask_.level;
  }

  // Raft is sure to elect a leader only among `needed` voters that all hear each other. If one
  // voter alone joins the others, its log may be too short to get their votes.
  bool can_elect(Nodes left, Nodes chosen, std::size_t needed) const {
    if (chosen.size() >= needed || left.empty()) return chosen.size() >= needed;
    const NodeId next = left.back();
    left.pop_back();
    if (can_elect(left, chosen, needed)) return true;
    chosen.push_back(next);
    const auto hears = [&](NodeId other) { return are_linked(faults_, next, other); };
    return std::ranges::all_of(chosen, hears) && can_elect(left, chosen, needed);
  }

  // cp. Any voter that hears a majority may lead, and the request must reach it.
  bool is_led(const Nodes& voters) const {
    const auto counts_for = [&](NodeId leader) -> Counts {
      return [this, leader](NodeId voter) {
        return works(voter) && has_data(voter) && are_linked(faults_, leader, voter);
      };
    };
    if (cp_level() == Level::one) return meets(Level::one, voters, counts_for(ask_.through), {});
    Nodes leaders = voters;
    std::erase_if(leaders, [&](NodeId leader) {
      return !meets(Level::majority, voters, [&](NodeId voter) { return are_linked(faults_, leader, voter); }, {});
    });
    return can_elect(voters, {}, voters.size() / 2 + 1) && std::ranges::all_of(leaders, [&](NodeId leader) {
             return are_linked(faults_, ask_.through, leader) && meets(cp_level(), voters, counts_for(leader), {});
           });
  }

  const Faults& faults_;
  const Replicas& replicas_;
  Ask ask_;
};

}  // namespace

bool are_linked(const Faults& faults, NodeId a, NodeId b) {
  return !faults.down.contains(a) && !faults.down.contains(b) && !faults.cuts.contains({a, b}) &&
         !faults.cuts.contains({b, a});
}

Duty duty_of(const Faults& faults, const Replicas& replicas, const Ask& ask) {
  Ask in_effect = ask;
  if (faults.regions.at(ask.through).empty() && is_regional(ask.level)) in_effect.level = Level::majority;
  const Judge judge(faults, replicas, in_effect);
  return judge.is_owed() ? Duty::must : judge.is_possible() ? Duty::may : Duty::must_not;
}

}  // namespace rift::chaos::storm::model
