#include "chaos/fault/where.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "base/limits.h"
#include "base/nearest.h"
#include "base/node_name.h"
#include "base/text.h"

namespace rift::chaos::fault {
namespace {

struct Word {
  std::string_view name;
  Role role;
};
constexpr Word words[] = {{"c", Role::clients},         {"leader", Role::leader},     {"follower", Role::follower},
                          {"owner", Role::owner},       {"any", Role::any},           {"cut-off", Role::cut_off},
                          {"minority", Role::minority}, {"majority", Role::majority}, {"rest", Role::rest},
                          {"all", Role::all},           {"each", Role::each},         {"ring", Role::ring}};

Selector select_region(const std::string& name, const Geography& geography) {
  Selector selector;
  selector.role = Role::region;
  selector.region.name = name;
  for (std::uint32_t n = 1; n <= limits::members_max; ++n) {
    if (geography.region_of(NodeId(n)) == name) selector.region.nodes.emplace_back(n);
  }
  return selector;
}

std::string no_leader_text(const Selector& selector) {
  return "there is currently no leader" + (selector.keyspace.empty() ? "" : " of " + selector.keyspace);
}

class Resolver {
 public:
  Resolver(const Facts& facts, Rng& rng) : facts_(facts), rng_(rng), free_(facts.nodes) {
    std::sort(free_.begin(), free_.end());
  }

  Result<std::vector<Nodes>> run(const std::vector<std::vector<Selector>>& groups) {
    std::vector<Nodes> resolved(groups.size());
    // Names and leaders first, then regions, so that a random pick does not take them; `rest` last.
    for (const int pass : {0, 1, 2, 3}) {
      for (std::size_t i = 0; i < groups.size(); ++i) {
        for (const Selector& selector : groups[i]) {
          if (pass_of(selector) == pass) TRY(add(selector, resolved[i]));
        }
      }
    }
    for (Nodes& group : resolved) {
      if (group.empty())
        return fail(Code::invalid,
                    "a node group of this fault is empty: all nodes that it could select are already in other groups");
      std::sort(group.begin(), group.end());
    }
    return resolved;
  }

 private:
  static int pass_of(const Selector& selector) {
    const Role role = selector.role;
    if (role == Role::service) return selector.region.nodes.size() == 1 ? 0 : 1;
    if (role == Role::node || role == Role::leader || role == Role::clients || role == Role::all) return 0;
    if (role == Role::region) return 1;
    return role == Role::rest ? 3 : 2;
  }

  Result<void> add(const Selector& selector, Nodes& group) {
    switch (selector.role) {
      case Role::node:
        return take(selector.node, group);
      case Role::region:
      case Role::service:
        for (const NodeId node : selector.region.nodes) {
          if (is_free(node)) TRY(take(node, group));
        }
        return {};
      case Role::clients:
        group.push_back(NodeId());
        return {};
      case Role::leader: {
        const auto leader = facts_.leader(selector.keyspace);
        if (!leader) return fail(Code::not_ready, no_leader_text(selector));
        return take(*leader, group);
      }
      case Role::follower:
      case Role::any:
      case Role::cut_off:
        return draw(1, selector, group);
      case Role::owner: {
        for (const NodeId owner : facts_.owners(selector.keyspace, selector.key)) {
          if (is_free(owner)) return take(owner, group);
        }
        return fail(Code::invalid, "no replica of " + selector.key + " is left to select");
      }
      case Role::minority:
        return draw((running() - 1) / 2, selector, group);
      case Role::majority:
        return draw(running() / 2 + 1, selector, group);
      case Role::rest:
      case Role::each:
      case Role::ring:
        group.insert(group.end(), free_.begin(), free_.end());
        free_.clear();
        return {};
      case Role::all:
        std::erase_if(group, [](NodeId node) { return !is_instance(node); });
        std::ranges::remove_copy_if(facts_.nodes, std::back_inserter(group), is_instance);
        return {};
    }
    return {};
  }

  std::size_t running() const { return facts_.nodes.size() - facts_.stopped.size(); }
  bool is_free(NodeId node) const { return std::find(free_.begin(), free_.end(), node) != free_.end(); }

  Result<void> take(NodeId node, Nodes& group) {
    if (std::erase(free_, node) == 0)
      return fail(Code::invalid, to_string(node) + " is named twice or is not a running node");
    group.push_back(node);
    return {};
  }

  Result<void> draw(std::size_t count, const Selector& selector, Nodes& group) {
    Nodes candidates = free_;
    for (const NodeId node : facts_.stopped) std::erase(candidates, node);
    if (selector.role == Role::cut_off)
      std::erase_if(candidates, [&](NodeId node) {
        return std::find(facts_.cut_off.begin(), facts_.cut_off.end(), node) == facts_.cut_off.end();
      });
    if (selector.role == Role::follower) {
      const auto leader = facts_.leader(selector.keyspace);
      if (!leader) return fail(Code::not_ready, no_leader_text(selector));
      const Nodes voters = facts_.voters ? facts_.voters(selector.keyspace) : facts_.nodes;
      std::erase_if(candidates, [&](NodeId node) {
        return node == *leader || std::find(voters.begin(), voters.end(), node) == voters.end();
      });
    }
    if (candidates.size() < count)
      return fail(Code::invalid,
                  "this experiment step needs more nodes in a role (such as follower) than are available");
    for (; count > 0; --count) {
      const auto drawn = candidates.begin() + static_cast<std::ptrdiff_t>(rng_.below(candidates.size()));
      TRY(take(*drawn, group));
      candidates.erase(drawn);
    }
    return {};
  }

  const Facts& facts_;
  Rng& rng_;
  Nodes free_;
};

bool is_shape(const Where& where, Role role) {
  return where.groups.size() == 1 && where.groups[0].size() == 1 && where.groups[0][0].role == role;
}

// Arranges the nodes in a random ring and cuts the links between those that are more than a quarter
// of it apart. With five nodes, each reaches two others: a majority.
std::vector<Cut> ring(Nodes nodes, Rng& rng) {
  for (std::size_t i = nodes.size(); i > 1; --i) std::swap(nodes[i - 1], nodes[rng.below(i)]);
  std::vector<Cut> cuts;
  const std::size_t reach = nodes.size() / 4;
  for (std::size_t a = 0; a < nodes.size(); ++a) {
    for (std::size_t b = a + 1; b < nodes.size(); ++b) {
      if (std::min(b - a, a + nodes.size() - b) > reach) cuts.push_back({.groups = {{nodes[a]}, {nodes[b]}}});
    }
  }
  return cuts;
}

}  // namespace

Result<Selector> parse_selector(std::string_view text, const Geography& geography,
                                const std::vector<Region>& services) {
  if (text.empty()) return fail(Code::invalid, "a group of nodes is empty");
  Selector selector;
  if (const auto node = parse_node_name(text)) {
    selector.role = Role::node;
    selector.node = *node;
    return selector;
  }
  if (std::ranges::count(geography.regions, ascii_lower(text), &Region::name) > 0)
    return select_region(ascii_lower(text), geography);
  if (const auto service = std::ranges::find(services, ascii_lower(text), &Region::name); service != services.end()) {
    selector.role = Role::service;
    selector.region = *service;
    return selector;
  }
  const auto open = text.find('(');
  const std::string name = ascii_lower(trimmed(text.substr(0, open)));
  const auto* word = std::find_if(std::begin(words), std::end(words), [&](const Word& w) { return w.name == name; });
  if (word == std::end(words)) {
    std::vector<std::string> known = {"n1"};
    for (const Word& w : words) known.emplace_back(w.name);
    for (const Region& region : geography.regions) known.push_back(region.name);
    for (const Region& service : services) known.push_back(service.name);
    return fail(Code::invalid,
                fmt::format("'{}' is neither a node nor a role{}{}; did you mean '{}'?", text,
                            geography.empty() ? "" : " nor a region", services.empty() ? "" : " nor a service",
                            nearest(services.empty() ? name : ascii_lower(text), known)));
  }
  selector.role = word->role;
  const bool takes_keyspace = word->role == Role::leader || word->role == Role::follower || word->role == Role::owner;
  if (open == std::string_view::npos) {
    if (word->role == Role::owner) return fail(Code::invalid, "expected the form owner(KEYSPACE,KEY)");
    return selector;
  }
  if (!takes_keyspace) return fail(Code::invalid, fmt::format("'{}' does not accept arguments", name));
  if (!text.ends_with(')')) return fail(Code::invalid, fmt::format("missing ')' in '{}'", text));
  const std::string_view inside = text.substr(open + 1, text.size() - open - 2);
  const auto comma = inside.find(',');
  selector.keyspace = trimmed(inside.substr(0, comma));
  if (comma != std::string_view::npos) selector.key = trimmed(inside.substr(comma + 1));
  if ((word->role == Role::owner) == selector.key.empty())
    return fail(Code::invalid, word->role == Role::owner ? "expected the form owner(KEYSPACE,KEY)"
                                                         : fmt::format("expected the form {}(KEYSPACE)", name));
  return selector;
}

bool is_selector_word(std::string_view word) {
  return parse_node_name(word) || std::ranges::count(words, word, &Word::name) > 0;
}

bool Where::names(Role role) const {
  const auto has_it = [role](const auto& group) { return std::ranges::count(group, role, &Selector::role) > 0; };
  return std::ranges::any_of(groups, has_it);
}

Result<Where> parse_where(std::string_view text, const Geography& geography, const std::vector<Region>& services) {
  Where where;
  where.is_one_way = split_list(text, '>').size() > 1;
  std::set<std::string> named;
  for (const std::string_view group : split_list(text, where.is_one_way ? '>' : '/')) {
    auto& selectors = where.groups.emplace_back();
    for (const std::string_view word : split_list(group, ',')) {
      const Selector selector = selectors.emplace_back(TRY(parse_selector(word, geography, services)));
      const std::string name = selector.role == Role::node ? to_string(selector.node) : selector.region.name;
      if (!name.empty() && !named.insert(name).second) return fail(Code::invalid, name + " is named twice");
    }
  }
  if (where.is_one_way && where.groups.size() != 2)
    return fail(Code::invalid, "a one-way fault needs exactly two groups, as in: n1 > n2");
  return where;
}

Result<std::vector<Nodes>> resolve(const Where& where, const Facts& facts, Rng& rng) {
  return Resolver(facts, rng).run(where.groups);
}

Result<std::vector<Cut>> resolve_cuts(const Where& where, const Facts& facts, Rng& rng) {
  if (is_shape(where, Role::ring)) return ring(facts.nodes, rng);
  if (is_shape(where, Role::each)) {
    Cut cut;
    for (const NodeId node : facts.nodes) cut.groups.push_back({node});
    return std::vector<Cut>{cut};
  }
  Cut cut{.groups = TRY(resolve(where, facts, rng)), .is_one_way = where.is_one_way};
  if (cut.groups.size() < 2) return fail(Code::invalid, "a cut needs two groups, as in: leader / rest");
  return std::vector<Cut>{std::move(cut)};
}

Result<Links> resolve_links(const Where& where, const Facts& facts, Rng& rng) {
  const std::vector<Nodes> groups = TRY(resolve(where, facts, rng));
  if (groups.size() == 1 && links_between(groups[0], facts.nodes).empty())
    return fail(Code::invalid, "a network fault needs at least two nodes");
  if (where.is_one_way) return links_between(groups[0], groups[1]);
  Links links;
  const auto add = [&](const Links& some) { links.insert(links.end(), some.begin(), some.end()); };
  if (groups.size() > 1) {
    add(Cut{.groups = groups}.links());
    return links;
  }
  // The links among the named nodes appear in both directions already.
  add(links_between(groups[0], facts.nodes));
  for (const Link& link : links_between(facts.nodes, groups[0])) {
    if (std::find(links.begin(), links.end(), link) == links.end()) links.push_back(link);
  }
  return links;
}

}  // namespace rift::chaos::fault
