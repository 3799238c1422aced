// Where a fault strikes, in the words of an experiment file: "leader(bank), any / rest". parse()
// checks the text when the file is read; resolve() replaces roles by nodes when the fault is due.
//
//   n1, n2 ...            these nodes; c: the clients that are pinned to the others
//   us, eu ...            the nodes of this region, except those named by number or as the leader
//   shop, shop(n2)        all instances of this service; the one beside n2
//   leader, follower      of the cp keyspace, or leader(NAME)
//   owner(NAME,KEY)       the first owner of a key that is not named yet
//   any                   a random node that is not named yet
//   minority, majority    as many of them as are one
//   cut-off               a node that a cut keeps from the majority
//   rest, all             everybody else; every node
//   each                  (cut) every node alone
//   ring                  (cut) each node reaches only its neighbours in a ring
// Groups are separated by "/". "a > b" is one way: only what a sends to b. Roles and nodes may be
// written in capital letters.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/rng.h"
#include "chaos/fault/fault.h"
#include "chaos/fault/geography.h"

namespace rift::chaos::fault {

enum class Role : std::uint8_t {
  node,
  clients,
  leader,
  follower,
  owner,
  any,
  cut_off,
  minority,
  majority,
  rest,
  all,
  each,
  ring,
  region,
  service
};

struct Selector {
  Role role = Role::any;
  NodeId node{};         // Role::node
  std::string keyspace;  // empty: the first cp keyspace
  std::string key;       // Role::owner
  // Role::region, with the nodes that may join later; Role::service, with its instances.
  Region region{};
  friend bool operator==(const Selector&, const Selector&) = default;
};

struct Where {
  std::vector<std::vector<Selector>> groups;
  bool is_one_way = false;
  bool names(Role role) const;
  friend bool operator==(const Where&, const Where&) = default;
};

// `services` has the names of services and of instances. Errors: invalid, with the nearest known
// word.
Result<Where> parse_where(std::string_view text, const Geography& geography = {},
                          const std::vector<Region>& services = {});
// The same for one word.
Result<Selector> parse_selector(std::string_view text, const Geography& geography,
                                const std::vector<Region>& services = {});
bool is_selector_word(std::string_view word);  // a node or a role, in small letters

// The state of the cluster when a fault is due.
struct Facts {
  Nodes nodes;  // those that the fault can strike
  // Those among them that no draw takes: dead or paused nodes, and instances of services.
  Nodes stopped{};
  Nodes cut_off;  // those that a cut keeps from the majority
  // Nothing if no leader is known now. The name is empty for the first cp keyspace.
  std::function<std::optional<NodeId>(const std::string& keyspace)> leader;
  std::function<Nodes(const std::string& keyspace, const std::string& key)> owners;
  // The nodes from which followers are drawn. Without it, all nodes.
  std::function<Nodes(const std::string& keyspace)> voters{};
};

// One group of nodes for each of `where`. Errors: not_ready, if a leader is wanted and none is
// known; invalid, if there are too few nodes.
Result<std::vector<Nodes>> resolve(const Where& where, const Facts& facts, Rng& rng);
// The same for a cut: "each" and "ring" need more than one.
Result<std::vector<Cut>> resolve_cuts(const Where& where, const Facts& facts, Rng& rng);
// The links of "a > b", and those both ways of "a / b" or of "a" to everybody else.
Result<Links> resolve_links(const Where& where, const Facts& facts, Rng& rng);

}  // namespace rift::chaos::fault
